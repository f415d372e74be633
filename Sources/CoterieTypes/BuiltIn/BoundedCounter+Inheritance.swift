// What a replica had the right to when its process ended passes to the next life of its member.
//
// Sold twice is what a unit must never be: the new life must know all that the old one took. What the old one wrote may be at
// any owner, and not here: a tail of the log that was lost, a backup that was restored. So the new life first says that it is
// about to inherit, once nothing of the old one is under way any more (`FoldOccasion.isOver`). When every owner has that, and
// the new life all that each of them had by then, it knows all that anybody knows of the old one. What it inherits is then a
// part of its own totals, restated with each of its operations: no unit of it can be taken by an event that does not bring it.
//
// A take that was acknowledged and is lost everywhere (by one owner alone, at w=1, whose disk is gone) is sold again.

import CoterieCausality

extension BoundedCounter {
    public static var folds: Bool { true }

    public static func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        guard let value = try? usable(rights(in: object)) else { return false }
        return value.rights.contains { $0.replica.member == minter.member && $0.replica != minter && $0.amount > 0 }
    }

    /// A claim, or what it leads to.
    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        let minter = occasion.minter
        let rights = usable(try Self.rights(in: object)).rights
        var (totals, totalsDot, claimed): (Totals, Dot?, [ReplicaID]) = (Totals(), nil, [])
        var (own, left): ([Dot], [Dot]) = ([], [])
        for sibling in object.siblings where occasion.mayFold(sibling.dot.replica) {
            switch try BoundedEntry(sibling) {
            case .totals(let its): if sibling.dot.replica == minter { (totals, totalsDot) = (its, sibling.dot) }
            case .claim(let lives):
                if sibling.dot.replica == minter {
                    own.append(sibling.dot)
                    claimed += lives
                } else {
                    left.append(sibling.dot)
                }
            }
        }
        guard !own.isEmpty else {
            let lives = rights.filter { $0.amount > 0 && $0.replica != minter && occasion.mayFold($0.replica) }
            if lives.isEmpty { return nil }
            return TypeChange(drops: left, payloads: [BoundedEntry.claim(lives.map(\.replica)).encoded()])
        }
        guard own.allSatisfy(occasion.isSettled) else { return nil }
        var change = TypeChange(drops: own + left)
        for right in rights where right.amount > 0 && claimed.contains(right.replica) {
            try Totals.add(right.amount, to: &totals.inherited[right.replica, default: 0])
            change.payloads = [BoundedEntry.totals(totals).encoded()]
        }
        if !change.payloads.isEmpty, let totalsDot { change.drops.append(totalsDot) }
        return change
    }
}
