// Records a history as it happens: a call before the request leaves, and a return after its answer has come.

import CoterieHistory
import CoteriePrimitives
import CoterieWire
import NIOCore
import Synchronization

/// The history of a run while it grows. Several loads and tasks may share it.
package final class HistoryRecorder: Sendable {
    private let state: Mutex<(history: History, processes: UInt32)>
    /// The history's times count from here.
    private let begin = NIODeadline.now()

    package init(rules: [String: BucketRule], retention: Retention = .everything) {
        state = Mutex((History(rules: rules, retention: retention), 0))
    }

    package var history: History { state.withLock { $0.history } }

    private var now: Instant { Instant(nanoseconds: (NIODeadline.now() - begin).nanoseconds) }

    package func newProcess() -> ProcessNumber {
        state.withLock { state in
            state.processes += 1
            return ProcessNumber(state.processes)
        }
    }

    /// A value that nobody has written.
    package func freshValue() -> ValueID { state.withLock { $0.history.freshValue() } }

    package func call(_ request: ClientRequest, by process: ProcessNumber) -> RecordID {
        state.withLock { $0.history.call(request, by: process, at: now) }
    }

    package func complete(_ record: RecordID, with reply: LoadReply) {
        state.withLock { state in
            if let native = reply.native { return state.history.complete(record, with: native, at: now) }
            guard let failure = reply.failure else { preconditionFailure("a history needs the native client") }
            state.history.complete(
                record, failure.outcome == .unknown ? .unknown : .notApplied, code: ErrorCode(named: failure.code),
                at: now)
        }
    }
}
