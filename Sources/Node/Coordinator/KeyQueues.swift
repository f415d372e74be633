// A listener may send the next command of a pipeline as soon as the node has accepted a write of the same key. A ranked write is
// minted a round trip later, so the node keeps the order itself.
//
// What must hold: requests of the node's own listeners that arrive behind a ranked write of their key begin, in the order of their
// arrival, once that write is minted or answered.

import CoteriePrimitives
import DequeModule
import NIOCore

/// For each key that a ranked write holds, the requests that wait behind the write.
struct KeyQueues {
    /// A key's hash. Keys with the same hash share a queue, which only makes a request wait needlessly.
    struct Mark: OwnNumber {
        let rawValue: UInt64
    }

    /// Where a request stands.
    enum Turn {
        /// The request holds no key, and waits for none.
        case free
        case holding(Mark)
        /// The request is queued. `willHold`: its listener was told that later requests come after it.
        case waiting(willHold: Bool)

        var isWaiting: Bool { if case .waiting = self { true } else { false } }
    }

    private var waiting: [Mark: Deque<UInt64>] = [:]
    private var released: Deque<Mark> = []
    /// Clients do not know it, and so cannot choose keys that crowd the dictionary.
    private let seed: UInt32

    init(seed: UInt32) { self.seed = seed }

    /// Queues a request if its key is held. Otherwise the request takes the key, if `holds` is true.
    @inline(__always)
    mutating func join(_ key: @autoclosure () -> ObjectKey, _ slot: UInt64, holds: Bool) -> Turn {
        guard holds || !waiting.isEmpty else { return .free }
        let mark = Mark(rawValue: key().bytes.withUnsafeReadableBytes { [seed] in quickHash($0, seed: seed) })
        if let place = waiting.index(forKey: mark) {
            waiting.values[place].append(slot)
            return .waiting(willHold: holds)
        }
        guard holds else { return .free }
        waiting[mark] = []
        return .holding(mark)
    }

    /// The request is minted or answered. Its key stays held until `next` has emptied the queue.
    @inline(__always)
    mutating func release(_ turn: inout Turn) {
        if case .holding(let mark) = turn { released.append(mark) }
        turn = .free
    }

    mutating func nextReleased() -> Mark? { released.popFirst() }

    /// Removes the first request that waits for a released key. If none waits, the key becomes free.
    mutating func next(for key: Mark) -> UInt64? {
        guard let place = waiting.index(forKey: key) else { return nil }
        if !waiting.values[place].isEmpty { return waiting.values[place].removeFirst() }
        waiting.remove(at: place)
        return nil
    }
}
