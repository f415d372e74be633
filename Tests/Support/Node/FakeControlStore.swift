// All that control asks of the replica, as a dictionary.

import CoterieControl
import CoterieNodeBase
import CoterieStorage
import NIOCore

/// A store whose barriers complete when a test says so.
package final class FakeControlStore: ControlStore {
    package var service = Service.serving
    package let isDoubtful = false
    package let hasUnrecordedMark = false
    package let hintCount = 0
    package let oldestHintRound: UInt64? = nil
    package let hasLeftovers = false
    package let awaitsNextLayout = false
    /// What `record` throws.
    package var refusal: StorageFailure?
    /// The ids that wait for `ControlInput.durable`.
    package var barriers: [UInt64] = []
    private var records: [String: ByteBuffer] = [:]

    package func metadata(_ name: String) -> ByteBuffer? { records[name] }

    package func record(_ changes: [MetadataChange]) throws(StorageFailure) {
        if let refusal { throw refusal }
        for change in changes { records[change.name] = change.value.readableBytes == 0 ? nil : change.value }
    }

    package func whenDurable(_ token: WaitToken?) { if case .control(let id)? = token { barriers.append(id) } }
}
