// The keys that wait for this node to fold them. The queue is bounded. A walk over the store, or a key's next update, finds the other keys.

import CoterieNodeBase
import DequeModule

/// Each key is queued once, and is checked at most once in a tick.
struct FoldQueue {
    /// Keys that have not been checked yet. They go before the keys in `waiting`.
    private var fresh: Deque<KeptKey> = []
    private var waiting: Deque<KeptKey> = []
    private var known: Set<KeptKey> = []
    /// How many keys of each queue are left to check in this tick, and how many more checks of waiting keys may be fruitless.
    private var looks = (fresh: 0, waiting: 0, inVain: 0)
    /// Some keys have found no room since the last walk began.
    var isIncomplete = false
    private let limit: Int

    /// The most fruitless checks in one tick.
    private static let looksInVain = 256

    init(limit: Int) { self.limit = limit }

    var count: Int { known.count }

    /// How many keys are to be checked now.
    var backlog: Int { looks.fresh + (looks.inVain > 0 ? looks.waiting : 0) }

    /// Whether some keys were missed, and the queue has room for them again.
    var needsWalk: Bool { isIncomplete && known.count <= limit / 4 }

    mutating func add(_ key: KeptKey) { if admits(key) { fresh.append(key) } }

    /// Queues the key behind all waiting keys.
    mutating func append(_ key: KeptKey) { if admits(key) { waiting.append(key) } }

    /// Records a fruitless check. Checks of fresh keys do not count, so that waiting keys get their turn however many fresh ones come.
    mutating func lookedInVain() { if looks.fresh == 0 { looks.inVain -= 1 } }

    mutating func putBack(_ key: KeptKey) {
        lookedInVain()
        append(key)
    }

    private mutating func admits(_ key: KeptKey) -> Bool {
        if known.count < limit { return known.insert(key).inserted }
        if !known.contains(key) { isIncomplete = true }
        return false
    }

    /// Begins a tick, in which at most `most` waiting keys are checked.
    mutating func lookAgain(atMost most: Int = .max) {
        looks = (fresh.count, min(most, waiting.count), Self.looksInVain)
    }

    /// Removes and returns a key of the `backlog`.
    mutating func next() -> KeptKey? {
        guard backlog > 0 else { return nil }
        let isFresh = looks.fresh > 0
        if isFresh { looks.fresh -= 1 } else { looks.waiting -= 1 }
        return known.remove(isFresh ? fresh.removeFirst() : waiting.removeFirst())
    }
}
