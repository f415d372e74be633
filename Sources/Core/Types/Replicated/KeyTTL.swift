// The TTL of a key of a replicated type (docs/internals/types.md, "Expiry"). The type knows nothing of it.
//
// Each update under a TTL writes a *mark*: a deadline for all that its minter has seen. Marks whose periods overlap form a
// *generation*, which lasts until its latest deadline. An entry has expired when a mark of an expired generation covers it.
//
// What must hold:
//   - **An expired entry never returns.** An update after the deadline begins a new generation, and leaves the old marks. So does an
//     update at a replica that has never seen the key.
//   - **No plain write removes an expired entry**, because its replica may have missed an extension. So no write needs a majority.
//   - **A key inherits no TTL** from entries that were removed.
//
//     mark := tag (8 bytes), since, until (zigzag varints of milliseconds), version vector

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What the marks of one object say.
package struct KeyTTL {
    /// The deadline of a key whose TTL was cleared. A mark says so, in order to win over a concurrent deadline.
    package static let never = WallTime(milliseconds: .max)

    private struct Generation {
        var since: WallTime
        var until: WallTime
        var marks: [Dot]
        /// Includes the marks.
        var covered: VersionVector
    }

    /// Ascending; each begins at or after the end of the one before.
    private var generations: [Generation] = []

    /// O(marks), beside finding them.
    package init(of object: CausalObject) {
        if object.hasTTLMarks { add(object.ttlMarks) }
    }

    private mutating func add(_ marks: [Sibling]) {
        for mark in marks.map(Self.generation).sorted(by: { $0.since < $1.since }) {
            guard let last = generations.indices.last, mark.since < generations[last].until else {
                generations.append(mark)
                continue
            }
            generations[last].until = max(generations[last].until, mark.until)
            generations[last].marks += mark.marks
            generations[last].covered.merge(mark.covered)
        }
    }

    /// A malformed mark expires at once, and takes nothing along.
    private static func generation(of mark: Sibling) -> Generation {
        var reader = TypeReader(mark.behind(head: 8).payload, of: "a mark")
        guard let since = try? reader.signed("since"), let until = try? reader.signed("until"),
            var covered = reader.take({ $0.readVersionVector() })
        else {
            return Generation(since: .immediately, until: .immediately, marks: [mark.dot], covered: VersionVector())
        }
        covered.observe(mark.dot)
        return Generation(
            since: WallTime(milliseconds: since), until: WallTime(milliseconds: until), marks: [mark.dot],
            covered: covered)
    }

    package var isEmpty: Bool { generations.isEmpty }

    /// When something expires next, or has expired.
    package var end: WallTime? { generations.first.flatMap { $0.until == Self.never ? nil : $0.until } }

    /// When the key expires as a whole.
    package var deadline: WallTime? { generations.last.flatMap { $0.until == Self.never ? nil : $0.until } }

    /// Whether all entries share one deadline that lies ahead, or none. Only then may entries be folded into one.
    package func isUniform(at now: WallTime?) -> Bool {
        guard let end else { return true }
        return generations.count == 1 && now.map { $0 < end } == true
    }

    /// The live dots that have expired, with their marks and the values that had lost to them; ascending. O(siblings) if there are any.
    package func expired(in object: CausalObject, _ ranked: (any Ranked.Type)?, at now: WallTime) -> [Dot] {
        let ended = generations.prefix { $0.until <= now }
        if ended.isEmpty { return [] }
        let covered = ended.reduce(VersionVector()) { $0.merged(with: $1.covered) }
        let (endedMarks, laterMarks) = (ended.flatMap(\.marks), generations[ended.count...].flatMap(\.marks))
        let expired = object.siblings.dots { covered.covers($0) && !laterMarks.contains($0) || endedMarks.contains($0) }
        return ranked.map { RankedEntries(of: object, $0).withLosers(expired) } ?? expired
    }

    /// The object as clients and operations see it. **It must never be stored.**
    package func unexpired(_ object: CausalObject, _ ranked: (any Ranked.Type)?, at now: WallTime) -> CausalObject {
        if isEmpty { return object }
        var rest = object
        rest.drop(expired(in: object, ranked, at: now))
        return rest.withoutTTLMarks
    }

    /// Adds a mark to an update's change, if the key has a TTL or gets one.
    ///
    /// - Parameters:
    ///   - until: the key's new deadline; nil keeps the present one.
    ///   - isThere: whether the key had a value before the change. It is asked only of a key with a TTL.
    /// - Returns: whether a mark was added.
    @discardableResult
    package func mark(
        _ change: inout TypeChange, on object: CausalObject, until: WallTime?, at now: WallTime, isThere: () -> Bool
    ) -> Bool {
        guard !change.isRepeat, !isEmpty || until != nil else { return false }
        var present = generations.last.flatMap { now < $0.until ? $0 : nil }
        let replaced = present?.marks ?? []
        if present != nil, !isThere() { present = nil }
        guard let deadline = until ?? present?.until, deadline != Self.never || present != nil else {
            change.drops += replaced
            return false
        }
        // A cleared TTL need not cover later entries.
        if deadline == Self.never, present?.until == Self.never { return false }
        var payload = ByteBuffer(integer: Sibling.ttlMarkTag)
        payload.writeSigned(min(present?.since ?? now, now).milliseconds)
        payload.writeSigned(deadline.milliseconds)
        payload.writeVersionVector(object.context)
        change.drops += replaced
        change.payloads.append(payload)
        return true
    }
}
