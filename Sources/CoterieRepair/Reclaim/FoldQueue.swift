// The keys in which something waits for this node to fold it. Only so many are remembered: a walk over the store, or their next update, brings the others.

import CoterieNodeBase
import DequeModule

/// Each key is in it once, and is looked at once in a tick at most.
struct FoldQueue {
    /// Not looked at yet: they do not stand behind those that wait.
    private var fresh: Deque<KeptKey> = []
    private var waiting: Deque<KeptKey> = []
    private var known: Set<KeptKey> = []
    /// So many of each are still to be looked at before the next tick, and so many more of those that wait in vain.
    private var looks = (fresh: 0, waiting: 0, inVain: 0)
    /// Some found no room since the last walk began.
    var isIncomplete = false
    private let limit: Int

    /// In one tick.
    private static let looksInVain = 256

    init(limit: Int) { self.limit = limit }

    var count: Int { known.count }

    /// How many are to be looked at now.
    var backlog: Int { looks.fresh + (looks.inVain > 0 ? looks.waiting : 0) }

    /// Whether some are not remembered, and there is room for them again.
    var needsWalk: Bool { isIncomplete && known.count <= limit / 4 }

    mutating func add(_ key: KeptKey) { if admits(key) { fresh.append(key) } }

    /// Behind all that wait.
    mutating func append(_ key: KeptKey) { if admits(key) { waiting.append(key) } }

    /// Nothing came of a look. Those at fresh ones do not count: however many come, the others get their turn.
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

    /// The tick. `most`: of those that wait.
    mutating func lookAgain(atMost most: Int = .max) {
        looks = (fresh.count, min(most, waiting.count), Self.looksInVain)
    }

    /// Takes out one of the `backlog`.
    mutating func next() -> KeptKey? {
        guard backlog > 0 else { return nil }
        let isFresh = looks.fresh > 0
        if isFresh { looks.fresh -= 1 } else { looks.waiting -= 1 }
        return known.remove(isFresh ? fresh.removeFirst() : waiting.removeFirst())
    }
}
