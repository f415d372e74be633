// What a replica had the right to when its process ended passes to the next life of its member. The rights of a member that owns
// the key no more pass to the first owner (`FoldOccasion.isHeir`).
//
// Sold twice is what a unit must never be: the new life must know all that the old one took. What the old one wrote may be at
// any owner, and not here: a tail of the log that was lost, a backup that was restored. So the new life first says that it is
// about to inherit, once nothing of the old one is under way any more (`FoldOccasion.isOver`). When every owner has that, and
// the new life all that each of them had by then, it knows all that anybody knows of the old one. What it inherits is then a
// part of its own totals, restated with each of its operations: no unit of it can be taken by an event that does not bring it.
//
// A former owner may become an owner again, and the first owner may change. So a claim also binds the others: a life that is claimed
// uses none of its rights, and nobody inherits from it while another claim on it is live.
//
// A take that was acknowledged and is lost everywhere (by one owner alone, at w=1, whose disk is gone) is sold again.

import CoterieCausality
import NIOCore
import CoteriePrimitives

extension BoundedCounter {
    public static var folds: Bool { true }

    public static func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        holders(in: object).contains { $0.member == minter.member && $0 != minter }
    }

    /// Any holder may have restarted or left, and no update need come to the owner that inherits.
    public static func isHandedBack(_ object: CausalObject, to isMeant: (MemberNumber) -> Bool) -> Bool {
        let claimants = (try? claims(in: object))?.map(\.dot.replica) ?? []
        return (holders(in: object) + claimants).contains { isMeant($0.member) }
    }

    /// A claim, or what it leads to.
    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        let minter = occasion.minter
        func hasEnded(_ life: ReplicaID) -> Bool {
            life != minter && !life.isOrdered
                && (occasion.mayFold(life) || occasion.isHeir && occasion.hasLeft(life.member))
        }
        let claims = try claims(in: object)
        let (own, left) = (claims.filter { $0.dot.replica == minter }, claims.filter { hasEnded($0.dot.replica) })
        let contested = claims.filter { $0.dot.replica != minter && !hasEnded($0.dot.replica) }.flatMap(\.lives)
        let open = usable(try rights(in: object)).rights
            .filter { $0.amount > 0 && hasEnded($0.replica) && !contested.contains($0.replica) }
        var change = TypeChange(drops: (own + left).map(\.dot))
        guard !own.isEmpty else {
            if !open.isEmpty { change.payloads = [BoundedEntry.claim(open.map(\.replica)).encoded()] }
            return change == TypeChange() ? nil : change
        }
        guard own.allSatisfy({ occasion.isSettled($0.dot) }) else { return nil }
        let inherited = open.filter { right in own.contains { $0.lives.contains(right.replica) } }
        if inherited.isEmpty { return change }
        var writer = try TotalsWriter(of: minter, in: object)
        for right in inherited { try writer.inherit(right.amount, from: right.replica) }
        return TypeChange(drops: change.drops + writer.change.drops, payloads: writer.change.payloads)
    }

    /// Whether another replica is about to inherit this one's rights.
    static func isClaimed(_ life: ReplicaID, in object: CausalObject) throws(TypeFault) -> Bool {
        try claims(in: object).contains { $0.lives.contains(life) }
    }

    private static func claims(in object: CausalObject) throws(TypeFault) -> [(dot: Dot, lives: [ReplicaID])] {
        var claims: [(dot: Dot, lives: [ReplicaID])] = []
        for sibling in object.siblings where sibling.payload.readableBytesView.first == BoundedEntry.claimKind {
            if case .claim(let lives) = try BoundedEntry(sibling) { claims.append((sibling.dot, lives)) }
        }
        return claims
    }

    /// The plain replicas that have rights, in any order.
    private static func holders(in object: CausalObject) -> [ReplicaID] {
        (try? rights(in: object))?.compactMap { $0.value > 0 && !$0.key.isOrdered ? $0.key : nil } ?? []
    }
}
