// The limits of a write to a key that very many incarnations have written.
//
// What must hold: **no key becomes impossible to overwrite or delete.** Its context, and the entries that its type keeps for each
// incarnation, grow without any client's doing. So limits apply to what a request brings, not to what the key has.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Up to this many entries a context counts towards `maxObjectBytes` like the values.
    private static let countedEntries = 1_000
    /// Room for each further entry, and for what a type keeps for that incarnation.
    private static let bytesPerEntry = 128

    /// Refuses a context with too many entries that this cluster never wrote. Only an owner can tell: other nodes pass the request on.
    func checkContext(_ context: VersionVector?, of key: ObjectKey) throws(Failure) {
        guard let context, context.count > limits.maxContextEntries, service == .serving,
            let group = ownGroup(of: key)
        else { return }
        let unknown = context.lastDots.count { !knowledge.hasHandled($0, in: group) }
        guard unknown > limits.maxContextEntries else { return }
        throw Failure(
            .contextTooLarge,
            "the context has \(unknown) entries that the key does not have; at most \(limits.maxContextEntries) are allowed"
        )
    }

    /// Whether an update writes too much. Beyond the limit it may write one entry for each incarnation whose entries it removes.
    func hasTooManyEntries(_ event: CausalEvent) -> Bool {
        let excess = event.run.count - limits.maxUpdateEntries
        guard excess > 0 else { return false }
        return excess > Set(event.dropped.map(\.replica)).count || event.run.count > Limits.maxEventDots
    }

    /// Whether an object beyond `maxObjectBytes` is that large only by what its key has gathered, and by the removal entries that
    /// this write has put in the place of tallies.
    func isLargeByHistory(_ object: CausalObject, over local: CausalObject, _ rule: TypeRule) -> Bool {
        guard object.context.count <= local.context.count + 1 else { return false }
        var allowance = max(0, local.context.count - Self.countedEntries) * Self.bytesPerEntry
        if rule.name == RedisUnion.name {
            object.siblings.visit {
                if $0.isNote, !local.holdsOrCovers($0.dot) { allowance += $0.payload.readableBytes }
            }
        }
        return object.isMarker || !object.isLarger(than: limits.maxObjectBytes + allowance)
    }
}
