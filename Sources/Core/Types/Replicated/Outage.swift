// Folding while some owners are away.
//
// An ordinary fold waits for every owner, because a removal at any of them may have seen a part of what is folded. During an outage
// a minter writes an *exclusion* instead, which names the absent owners. It then folds its later entries with the other owners alone.
//
// What must hold: **no removal takes a part of a fold.**
//
// - An object that has one of those later entries also has the exclusion, because objects are causally closed.
// - An owner that holds an exclusion of itself leaves removals to the other owners.
// - An owner takes in what a delete's context covers before it deletes, so it cannot remove entries without seeing their exclusion.
// - An owner that sees the exclusion dropped has also seen every closing that was written under it.
//
// Entries from before the exclusion wait for all owners, since the absent ones may be removing some of them.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What is known where an object is folded while some owners are away.
package struct Outage {
    let minter: ReplicaID
    let absent: Exclusion
    /// As `FoldOccasion.isSettled`, among the other owners.
    let isSettled: (Dot) -> Bool

    /// - Parameter nextOrdered: a counter above all that the minter's ordered identity has used, also in an open batch.
    package init(
        minter: ReplicaID, absent: [MemberNumber], nextOrdered: UInt64, isSettled: @escaping (Dot) -> Bool
    ) {
        (self.minter, self.isSettled) = (minter, isSettled)
        self.absent = Exclusion(members: absent.sorted(), firstOrdered: nextOrdered)
    }

    /// Whether the object is too large to wait for the absent owners. A short outage should exclude nobody.
    package static func isUrgent(_ object: CausalObject, foldedEntries: Int, maxObjectBytes: Int) -> Bool {
        object.siblings.count / 32 >= foldedEntries || object.isLarger(than: maxObjectBytes / 16)
    }
}

/// The owners that a minter does not wait for when it folds its later entries.
package struct Exclusion: Hashable {
    /// Ascending.
    let members: [MemberNumber]
    /// The minter's ordered entries lie behind the exclusion from this counter on. An earlier one may enter the object later.
    let firstOrdered: UInt64

    static let refusal = "the key was compacted while this owner was away, so another owner must take the removal"

    func append(to out: inout ByteBuffer) {
        out.writeVarint(UInt64(members.count))
        for member in members { out.writeVarint(UInt64(member.rawValue)) }
        out.writeVarint(firstOrdered)
    }
}

extension Exclusion {
    init(from reader: inout TypeReader) throws(TypeFault) {
        var members: [MemberNumber] = []
        for _ in 0 ..< (try reader.count("members")) {
            guard let number = UInt32(exactly: try reader.varint("member")) else {
                throw reader.fault("a member's number has more than 32 bits")
            }
            members.append(MemberNumber(number))
        }
        try reader.expectAscending(members, "members", by: <)
        self.init(members: members, firstOrdered: try reader.varint("first ordered counter"))
    }
}

/// A type that goes on folding while owners are away.
package protocol OutageFolding: ReplicatedType {
    /// The label kinds that find every exclusion.
    static var bookkeepingKinds: UInt8 { get }

    /// Nil of other entries.
    static func exclusion(in entry: Sibling) -> Exclusion?

    /// Clients take a key with any entry for present, so they are not shown bookkeeping alone.
    static func isAllBookkeeping(_ object: CausalObject) -> Bool

    /// Whether only owners need the entry.
    static func isBookkeeping(_ entry: Sibling) -> Bool

    /// As `ReplicatedType.fold`.
    static func fold(_ object: CausalObject, during outage: Outage) throws(TypeFault) -> TypeChange?
}

extension OutageFolding {
    package static func isAllBookkeeping(_ object: CausalObject) -> Bool {
        !object.siblings.anySatisfy { !isBookkeeping($0) }
    }

    static func hasExclusion(_ object: CausalObject, where fits: (Exclusion) -> Bool = { _ in true }) -> Bool {
        object.siblings.anySatisfy(kinds: bookkeepingKinds, by: Self.self) { exclusion(in: $0).map(fits) ?? false }
    }

    /// Passes a removal on to another owner if this one is excluded.
    package static func checkExclusions(of member: MemberNumber, in object: CausalObject) throws(TypeFault) {
        if hasExclusion(object, where: { $0.members.contains(member) }) { throw .elsewhere(Exclusion.refusal) }
    }

    /// The next step of an outage fold: the exclusion, or a step of `fold` on the minter's entries behind it.
    ///
    /// - Parameters:
    ///   - payload: encodes an exclusion.
    ///   - mayFold: whether the present owners can decide on an entry alone.
    static func foldBehindExclusion(
        _ object: CausalObject, _ outage: Outage, payload: (Exclusion) -> ByteBuffer,
        where mayFold: (Sibling) -> Bool = { _ in true }
    ) throws(TypeFault) -> TypeChange? {
        let own = exclusions(in: object).last { $0.dot.replica == outage.minter }
        func isBehind(_ dot: Dot) -> Bool {
            if dot.replica == outage.minter { return dot.counter > own?.dot.counter ?? 0 }
            return dot.replica == outage.minter.ordered && dot.counter >= own?.exclusion.firstOrdered ?? 0
        }
        var entries: [Sibling] = []
        object.siblings.visit { if isBehind($0.dot), mayFold($0) { entries.append($0) } }
        if own?.exclusion.members == outage.absent.members {
            let occasion = FoldOccasion(
                minter: outage.minter, closedBefore: 0, isSettled: outage.isSettled, isOver: { _ in false })
            return try fold(object.keeping(entries), occasion)
        }
        guard own != nil || entries.count >= FoldOccasion.leastEntries else { return nil }
        return TypeChange(drops: own.map { [$0.dot] } ?? [], payloads: [payload(outage.absent)])
    }

    /// An ordinary fold, which first drops the exclusions that every owner has. It folds nothing while the minter's own one is live:
    /// a fold behind an exclusion must hold no entry from before it.
    static func foldAfterOutage(
        _ object: CausalObject, _ occasion: FoldOccasion, _ fold: () throws(TypeFault) -> TypeChange?
    ) throws(TypeFault) -> TypeChange? {
        let dots = exclusions(in: object).map(\.dot)
        let ended = dots.filter { occasion.mayFold($0.replica) || occasion.hasLeft($0.replica.member) }
            .filter(occasion.isSettled)
        if !ended.isEmpty { return TypeChange(drops: ended) }
        return dots.contains { $0.replica == occasion.minter } ? nil : try fold()
    }

    private static func exclusions(in object: CausalObject) -> [(dot: Dot, exclusion: Exclusion)] {
        object.siblings.candidates(kinds: bookkeepingKinds, by: Self.self).compactMap { entry in
            exclusion(in: entry).map { (entry.dot, $0) }
        }
    }
}
