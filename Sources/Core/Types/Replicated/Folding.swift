// Making an object smaller that grows with its operations. What a type needs to know for that, and only a node can tell.

import CoterieCausality
import CoteriePrimitives

/// What is known where an object is folded.
public struct FoldOccasion {
    /// Whose dots the fold gets.
    public var minter: ReplicaID
    /// Operation ids that their clients were told in an earlier round than this one are taken nowhere any more.
    public var closedBefore: UInt64
    /// Whether every owner has handled the dot's event, and the minter all that each of them had handled by then.
    public var isSettled: (Dot) -> Bool
    /// Whether an earlier life of the minter's member is over: all that it has minted, and that can still arrive anywhere, is
    /// known to the minter.
    public var isOver: (ReplicaID) -> Bool
    /// The same of all lives of another member, which owns the key no more. Several owners may act on that at once.
    public var hasLeft: (MemberNumber) -> Bool
    /// Nil while the time is not known.
    package var retention: IDRetention?
    /// Whether the minter alone acts for the members that have left, and knows all that its predecessors did for them.
    package var isHeir = false

    public init(
        minter: ReplicaID, closedBefore: UInt64, isSettled: @escaping (Dot) -> Bool,
        isOver: @escaping (ReplicaID) -> Bool, hasLeft: @escaping (MemberNumber) -> Bool = { _ in false }
    ) {
        self.minter = minter
        self.closedBefore = closedBefore
        self.isSettled = isSettled
        self.isOver = isOver
        self.hasLeft = hasLeft
    }

    /// What will be known once all waiting is over.
    /// Waiting for ids to expire is not meant: that takes hours, and the key's next update notices it.
    package static func inTheEnd(
        minter: ReplicaID, retention: IDRetention? = nil, isHeir: Bool = false,
        hasLeft: @escaping (MemberNumber) -> Bool
    ) -> Self {
        var occasion = Self(
            minter: minter, closedBefore: .max, isSettled: { _ in true }, isOver: { _ in true }, hasLeft: hasLeft)
        (occasion.retention, occasion.isHeir) = (retention, isHeir)
        return occasion
    }

    /// Whether the minter may fold what this life has written: its own, or an earlier one's of its member. The identity under which
    /// the minter runs ordered commands is neither: it goes on writing, and its latest write may not be in the object yet.
    public func mayFold(_ life: ReplicaID) -> Bool {
        life == minter || (life.member == minter.member && life != minter.ordered && isOver(life))
    }

    /// The same for a fold that leaves later entries of that life alone, so that it may go on writing. An ordered identity writes no
    /// folds of its own.
    func mayFoldPrefix(of life: ReplicaID) -> Bool { life == minter.ordered || mayFold(life) }
}

extension ReplicatedType {
    public static var folds: Bool { false }
    public static func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        object.siblings.count >= entries
    }
    public static func isHandedBack(_ object: CausalObject, to isMeant: (MemberNumber) -> Bool) -> Bool { false }
    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? { nil }
    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool { true }

    /// Throws if a removal by this member could take a part of a fold. `observed` is its client's context, if it has one.
    package static func checkRemoval(
        _ observed: VersionVector?, by member: MemberNumber, of object: CausalObject
    ) throws(TypeFault) {
        try (Self.self as? any OutageFolding.Type)?.checkExclusions(of: member, in: object)
        if let observed, !seesFolds(observed, of: object) { throw .refused(FoldOccasion.refusal) }
    }
}

extension FoldOccasion {
    /// One event has no room for the entries of all fields of a large map, or all notes: the next fold goes on behind so many.
    package static let entriesAtOnce = 500
    /// A fold costs two writes and leaves two entries, so fewer than these are not folded.
    static let leastEntries = 4

    /// Why a context is not taken.
    public static let refusal =
        "the context is too old: additions that it has not seen were joined since with such that it may have seen; read "
        + "the key again"
}
