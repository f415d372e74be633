// What an operation finds when it comes to its minter, and what it does to the object there.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The name of one operation of one client: whatever is retried, through whichever node, keeps it.
public struct OperationID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Drawn at random by each client, so that no two are equal.
    public let client: UInt64
    /// The client's count of its operations.
    public let number: UInt64
    /// The latest round of the cluster that the client had been told when it gave the name; 0 where it knew none. It says
    /// how long the name is recognised: one of round 0 for 24 hours, or for 10 minutes in a key that is a quarter full.
    public let round: UInt64

    public init(client: UInt64, number: UInt64, round: UInt64 = 0) {
        self.client = client
        self.number = number
        self.round = round
    }

    public static func < (a: Self, b: Self) -> Bool {
        if a.client != b.client { return a.client < b.client }
        return a.number != b.number ? a.number < b.number : a.round < b.round
    }

    /// Such as `3f9k/17@12`; without the round where there is none.
    public var description: String { "\(String(client, radix: 36))/\(number)" + (round > 0 ? "@\(round)" : "") }
}

/// Where and when an operation is performed.
public struct Occasion: Hashable, Sendable {
    /// Whose dots the operation gets.
    public var minter: ReplicaID
    /// What the client had seen, where it said so: then the operation acts on that. Nil: it acts on what the minter has.
    public var observed: VersionVector?
    /// By the minter's clock, never trusted beyond the order of concurrent writes.
    public var now: WallTime
    /// The operation's name, where the client gave it one.
    public var id: OperationID?
    /// Whether the object has been merged with what a majority of the owners had. Else this owner may have missed what was
    /// acknowledged: what can take nothing back that it has not seen needs no more.
    public var hasReadMajority: Bool
    /// The bytes that the object may have. The node sees to that afterwards: only a type that can make much of a short operation looks here.
    public var maxObjectBytes: Int
    @usableFromInline package var expiry = ExpiryRules()
    /// See `ReplicatedCounter.hasRoomForID`.
    package var hasRoomForID = true
    /// The identities of the key's other owners that can be reached, for a type that shares something out among them.
    package var otherOwners: [ReplicaID] = []
    /// Of a register's key, where the object that the operation sees leaves out an expired value or holds a removed rank.
    package var greatestRank: HybridTime?
    /// Only tests set it: an ordered assignment ranks like a plain one (against Rules, section 10, rule 13).
    package var ranksByClock = false

    @inlinable public init(
        minter: ReplicaID, observed: VersionVector? = nil, now: WallTime, id: OperationID? = nil,
        hasReadMajority: Bool = true, maxObjectBytes: Int = .max
    ) {
        self.minter = minter
        self.observed = observed
        self.now = now
        self.id = id
        self.hasReadMajority = hasReadMajority
        self.maxObjectBytes = maxObjectBytes
    }

    /// The rank of an assignment that replaces values of at most the rank `latest`.
    public func rank(after latest: HybridTime?) -> HybridTime {
        ranksByClock ? .next(at: now, after: latest) : .rank(of: minter, at: now, after: latest)
    }

    /// Whether the operation acts on this live dot of the minter's object.
    public func acts(on dot: Dot) -> Bool { observed?.covers(dot) ?? true }
}

/// What an operation does: which live dots it drops, and what it puts under new ones.
public struct TypeChange: Hashable, Sendable {
    /// Live dots of the object, in any order.
    public var drops: [Dot]
    /// One dot is minted for each; for none of them one without a payload.
    public var payloads: [ByteBuffer]
    /// The client's context, where the operation replaces the whole object. (See `CausalEvent.joined`.)
    public var joined: VersionVector
    /// The operation was applied before, by its id: nothing is minted, what is here must be made as safe as a new write.
    public var isRepeat: Bool

    @inlinable public init(drops: [Dot] = [], payloads: [ByteBuffer] = [], joined: VersionVector = VersionVector()) {
        self.drops = drops
        self.payloads = payloads
        self.joined = joined
        isRepeat = false
    }

    /// Nothing, because it was done before.
    public static var repeated: TypeChange {
        var change = TypeChange()
        change.isRepeat = true
        return change
    }
}

extension TypeChange {
    /// The event of this change, with dots from `first` on.
    ///
    /// - Parameter observed: the client's context: the object must cover it, unless the change joins it.
    /// - Returns: nil of a repeated operation.
    public func event(
        on object: CausalObject, first: Dot, observed: VersionVector?
    ) throws(TypeFault) -> CausalEvent? {
        if let observed, !joined.descends(observed), !object.context.descends(observed) { throw .behind(observed) }
        if isRepeat { return nil }
        return CausalEvent(
            run: DotRun(first, count: max(1, payloads.count)), base: object.context, dropped: drops,
            payloads: payloads, joined: joined)
    }
}
