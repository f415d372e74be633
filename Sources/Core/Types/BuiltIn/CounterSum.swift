// A busy counter has an entry for each addition that may still be retried, and is read again and again. Its sum follows it from one state
// to the next, and decodes only the entries that differ.
//
// What must hold: it tells what `ReplicatedCounter.value` would, whichever states it has followed before.

import CoterieCausality
import NIOCore

/// The sum of one state of a counter.
package struct CounterSum {
    private var object: CausalObject
    private var sum: Int128
    /// How many entries were summed since it began.
    private(set) var entriesSummed: Int

    /// With changes in more than one of so many entries it sums all.
    private static let shareOfChanges = 4

    /// O(live dots).
    package init(_ object: CausalObject) throws(TypeFault) {
        (self.object, sum, entriesSummed) = (object, try ReplicatedCounter.sum(of: object), object.siblings.count)
    }

    /// Becomes that of another state of the same key, earlier or later.
    package mutating func follow(_ next: CausalObject) throws(TypeFault) {
        let changes = next.siblings.differing(from: object.siblings)
        // A reset's names decide on additions that have not changed.
        if changes.count > next.siblings.count / Self.shareOfChanges || changes.contains(where: CounterEntry.isTaken) {
            sum = try ReplicatedCounter.sum(of: next)
            entriesSummed += next.siblings.count
        } else if !changes.isEmpty {
            let (before, after) = (
                Self.entries(of: object, decidedBy: changes), Self.entries(of: next, decidedBy: changes)
            )
            sum +=
                try ReplicatedCounter.sum(of: after.siblings, in: next)
                - ReplicatedCounter.sum(of: before.siblings, in: object)
            entriesSummed += before.siblings.count + after.siblings.count
        }
        object = next
    }

    /// The changed entries, all additions that share a name with one, and the folds, whose anchors may have changed.
    private static func entries(of object: CausalObject, decidedBy changes: [Sibling]) -> CausalObject {
        var (names, unnamed) = (NameTable(), [Sibling]())
        for change in changes {
            change.payload.withUnsafeReadableBytes { payload in
                guard let name = CounterEntry.name(in: payload) else { return }
                if !name.isEmpty { _ = names.insert(name) } else if object.holds(change.dot) { unnamed.append(change) }
            }
        }
        let candidates = object.siblings.candidates(
            kinds: ReplicatedCounter.noAddition, names: names.labelNames, by: ReplicatedCounter.self)
        var entries = unnamed
        candidates.visit { entry in
            let isMeant = entry.payload.withUnsafeReadableBytes { payload in
                CounterEntry.name(in: payload).map { names.number(of: $0) != nil } ?? true
            }
            if isMeant { entries.append(entry) }
        }
        return object.keeping(entries.sorted { $0.dot < $1.dot })
    }

    /// The counter as one addition, with the same value and context. Nil if it has no value, or one beyond 64 bits. **It must never be
    /// stored.**
    package var asOneEntry: CausalObject? {
        guard let amount = Int64(exactly: sum), let last = object.siblings.last, ReplicatedCounter.isThere(object)
        else { return nil }
        let payload = CounterEntry.addition(amount, nil).encoded(by: last.dot.replica)
        return object.keeping([Sibling(dot: last.dot, payload: payload)])
    }

    /// About what it holds on to, in bytes.
    package var memory: Int { object.memory }
}
