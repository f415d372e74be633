// The limits on what a write may make of its object.
//
// What must hold: **no key becomes impossible to overwrite or delete.** A key's context, and the entries that its type keeps for each
// incarnation, grow without any client's doing. So limits apply to what a request brings, not to what the key has.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// Refuses writes that would make an object too large.
final class WriteLimits: NodePart {
    let view: ClusterView

    init(_ view: ClusterView) { self.view = view }

    /// Up to this many entries a context counts towards `maxObjectBytes` like the values.
    private static let countedEntries = 1_000
    /// Room for each further entry, and for what a type keeps for that incarnation.
    private static let bytesPerEntry = 128

    /// Beyond the limit an update may write one entry for each incarnation whose entries it removes.
    func hasTooManyEntries(_ event: CausalEvent) -> Bool {
        let excess = event.run.count - limits.maxUpdateEntries
        guard excess > 0 else { return false }
        return excess > Set(event.dropped.map(\.replica)).count || event.run.count > Limits.maxEventDots
    }

    func checkSize(
        of object: CausalObject, over local: CausalObject, _ rule: TypeRule, _ key: ObjectKey, _ effects: inout Effects
    ) throws(Failure) {
        let count = object.entryCount
        if object.isLarger(than: limits.maxObjectBytes), object.isLarger(than: local.encodedSize),
            !isLargeByHistory(object, over: local, rule)
        {
            throw Failure(
                .valueTooLarge,
                "the key's \(count) live values would have \(object.encodedSize) bytes; at most \(limits.maxObjectBytes) are "
                    + "allowed: read it and write with the context of the answer, or take something away")
        }
        if rule.isTyped { return }
        if count > limits.maxSiblings, addsSibling(object, over: local) {
            throw Failure(
                .tooManySiblings,
                "the key would have \(count) siblings; at most \(limits.maxSiblings) are allowed: read it and write with the context of the answer"
            )
        }
        if count > limits.warnSiblings {
            counters.siblingWarnings += 1
            effects.append(.note(.manySiblings(key, count: count)))
        }
    }

    /// Whether an object exceeds `maxObjectBytes` only by the context that its key has gathered, and by the removal entries that this
    /// write has put in the place of tallies.
    private func isLargeByHistory(_ object: CausalObject, over local: CausalObject, _ rule: TypeRule) -> Bool {
        guard object.context.count <= local.context.count + 1 else { return false }
        var allowance = max(0, local.context.count - Self.countedEntries) * Self.bytesPerEntry
        if case .typed(let type) = rule, let recording = type.removalRecording {
            object.siblings.visit {
                if recording.isRemovalEntry($0), !local.holdsOrCovers($0.dot) { allowance += $0.payload.readableBytes }
            }
        }
        return object.isTombstone || !object.isLarger(than: limits.maxObjectBytes + allowance)
    }

    /// Whether a write leaves more siblings, or too many of this member's. Two owners that replace one sibling make two of it, so the
    /// total is bounded only because no member has more than `maxSiblings` of its own.
    private func addsSibling(_ object: CausalObject, over local: CausalObject) -> Bool {
        func own(_ object: CausalObject) -> Int { object.siblings.count { $0.dot.replica.member == me } }
        return object.siblings.count > local.siblings.count || own(object) > max(limits.maxSiblings, own(local))
    }
}
