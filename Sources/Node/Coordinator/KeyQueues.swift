// A listener may send the next command of a pipeline as soon as the node has accepted a write of the same key. A ranked write is
// minted a round trip later, so the node keeps the order itself.
//
// What must hold: requests of the node's own listeners that arrive behind a ranked write of their key begin, in the order of their
// arrival, once that write is minted or answered.

import CoteriePrimitives
import DequeModule

/// For each key that a ranked write holds, the requests that wait behind the write.
struct KeyQueues {
    /// Where a request stands.
    enum Turn {
        /// The request holds no key, and waits for none.
        case free
        case holding
        /// The request is queued. `willHold`: its listener was told that later requests come after it.
        case waiting(willHold: Bool)

        var isWaiting: Bool { if case .waiting = self { true } else { false } }
    }

    private var waiting: [ObjectKey: Deque<UInt64>] = [:]
    private var released: [ObjectKey] = []

    var hasReleased: Bool { !released.isEmpty }

    func isHeld(_ key: ObjectKey) -> Bool { !waiting.isEmpty && waiting[key] != nil }

    /// Queues a request if its key is held. Otherwise the request takes the key, if `holds` is true.
    mutating func join(_ key: ObjectKey, _ slot: UInt64, holds: Bool) -> Turn {
        if isHeld(key) {
            waiting[key]?.append(slot)
            return .waiting(willHold: holds)
        }
        guard holds else { return .free }
        waiting[key] = []
        return .holding
    }

    /// The request is minted or answered. Its key stays held until `next` has emptied the queue.
    mutating func release(_ key: ObjectKey, _ turn: inout Turn) {
        if case .holding = turn { released.append(key) }
        turn = .free
    }

    mutating func takeReleased() -> [ObjectKey] { exchange(&released, with: []) }

    /// Removes the first request that waits for a released key. If none waits, the key becomes free.
    mutating func next(for key: ObjectKey) -> UInt64? {
        guard let place = waiting.index(forKey: key) else { return nil }
        if let slot = waiting.values[place].popFirst() { return slot }
        waiting.remove(at: place)
        return nil
    }
}
