// What clients have asked of one node since its start, for `INFO`.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore
import Synchronization

/// Any thread. Its lock is taken only for an error.
final class Usage: Sendable {
    /// The calls of one command.
    final class Calls: Sendable {
        let count = Atomic(0)
        let microseconds = Atomic(0)
        /// Refused before they began; not among `count`.
        let rejected = Atomic(0)
        let failed = Atomic(0)
    }

    let receivedBytes = Atomic(0)
    let sentBytes = Atomic(0)
    let hits = Atomic<UInt64>(0)
    let misses = Atomic<UInt64>(0)
    let ofGet = Calls()
    let ofSet = Calls()
    private let ofCommands: [ObjectIdentifier: Calls]
    /// By the error's first word.
    private let errorCounts = Mutex<[String: Int]>([:])

    /// Scripts can invent kinds of errors. Further ones count as `ERR`.
    private static let mostKindsOfErrors = 128

    init() {
        let usual = ["GET": ofGet, "SET": ofSet]
        ofCommands = Dictionary(
            uniqueKeysWithValues: Command.all.map { (ObjectIdentifier($0), usual[$0.name] ?? Calls()) })
    }

    var errors: [String: Int] { errorCounts.withLock { $0 } }

    func calls(of command: Command) -> Calls? { ofCommands[ObjectIdentifier(command)] }

    func add(_ lookups: Lookups) {
        if lookups.hits > 0 { hits.wrappingAdd(lookups.hits, ordering: .relaxed) }
        if lookups.misses > 0 { misses.wrappingAdd(lookups.misses, ordering: .relaxed) }
    }

    func reject(_ command: Command) { calls(of: command)?.rejected.add(1, ordering: .relaxed) }

    @inline(__always)
    func add(_ answer: RESPValue, after duration: TimeSpan, to calls: Calls) {
        if case .error(let error) = answer {
            guard !error.description.hasPrefix("NOAUTH"), !error.description.hasPrefix("NOPERM") else {
                return _ = calls.rejected.add(1, ordering: .relaxed)
            }
            calls.failed.add(1, ordering: .relaxed)
        }
        calls.count.add(1, ordering: .relaxed)
        calls.microseconds.wrappingAdd(Int(duration.microseconds), ordering: .relaxed)
    }

    func add(_ error: RESPError) {
        let word = String(error.description.prefix(32).prefix { $0.isASCII && $0.isLetter })
        errorCounts.withLock { counts in
            let isKept = !word.isEmpty && (counts[word] != nil || counts.count < Self.mostKindsOfErrors)
            counts[isKept ? word : "ERR", default: 0] += 1
        }
    }
}
