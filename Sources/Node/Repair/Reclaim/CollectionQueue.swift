// The keys that have given up pages. They have a queue of their own, because a collection takes many steps: in a queue that is full of
// TTLs each step would wait for the scrub.
//
// What must hold: **a key stays known until it is seen without leftovers**, or a walk over the store is asked for.

import CoterieNodeBase
import CoteriePrimitives

/// Says which key to look at next.
struct CollectionQueue {
    /// Keys that were stored or found since they were last looked at.
    private var changed: FoldQueue
    /// Keys that had leftovers then. A step may fail, and so may the owner whose turn it is.
    private var unfinished: FoldQueue
    private var repeatAt: Instant?

    private static let pause = TimeSpan.seconds(5)

    init(limit: Int) { (changed, unfinished) = (FoldQueue(limit: limit), FoldQueue(limit: limit)) }

    var hasWork: Bool { changed.count > 0 || unfinished.backlog > 0 }
    var hasUnfinished: Bool { unfinished.count > 0 }
    var needsWalk: Bool { changed.needsWalk || unfinished.needsWalk }

    mutating func walkBegins() { (changed.isIncomplete, unfinished.isIncomplete) = (false, false) }
    mutating func add(_ key: KeptKey) { changed.add(key) }
    mutating func putBack(_ key: KeptKey) { unfinished.append(key) }

    mutating func look(at now: Instant) {
        guard hasUnfinished else { return repeatAt = nil }
        if let repeatAt, now < repeatAt { return }
        if repeatAt != nil { unfinished.lookAgain() }
        repeatAt = now + Self.pause
    }

    mutating func next() -> KeptKey? {
        changed.lookAgain()
        return unfinished.next() ?? changed.next()
    }
}
