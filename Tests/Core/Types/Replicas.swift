// Replicas of one key, for stories told by hand: each mints its own dots, and they take in what others have.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

extension ByteBuffer: @retroactive ExpressibleByUnicodeScalarLiteral {}
extension ByteBuffer: @retroactive ExpressibleByExtendedGraphemeClusterLiteral {}
extension ByteBuffer: @retroactive ExpressibleByStringLiteral {
    public init(stringLiteral text: String) { self.init(string: text) }
}

/// One replica's object of a key of the type.
struct Keeper<T: ReplicatedType> {
    let identity: ReplicaID
    private(set) var object = CausalObject()
    private var counter: UInt64 = 0
    private(set) var orderedCounter: UInt64 = 0
    /// Who gets a share of what it adds to a bounded counter.
    var otherOwners: [ReplicaID] = []

    init(_ member: UInt32, _ type: T.Type, life: UInt64 = 1, isOrdered: Bool = false) {
        let plain = ReplicaID(member: MemberNumber(member), incarnation: Incarnation(nonce: life))
        identity = isOrdered ? plain.ordered : plain
    }

    /// The next life of the same member, with what was left of this one.
    func reborn(with rest: CausalObject) -> Keeper {
        var next = Keeper(identity.member.rawValue, T.self, life: identity.incarnation.nonce + 1)
        next.object = rest
        return next
    }

    /// Performs an operation; nil where it was applied before.
    @discardableResult
    mutating func perform(
        _ operation: T.Operation, seen: VersionVector? = nil, at clock: Int64 = 0, as number: UInt64? = nil,
        in round: UInt64 = 1
    ) throws(TypeFault) -> CausalEvent? {
        var occasion = Occasion(
            minter: identity, observed: seen, now: WallTime(milliseconds: clock),
            id: number.map { OperationID(client: 1, number: $0, round: round) })
        occasion.otherOwners = otherOwners
        let event = try T.event(of: operation, on: object, first: Dot(identity, counter + 1), occasion)
        if let event { take(event) }
        return event
    }

    /// Performs an operation as an ordered command.
    mutating func order(_ operation: T.Operation, at clock: Int64 = 0, maxBytes: Int = .max) throws(TypeFault) {
        var occasion = Occasion(minter: identity.ordered, now: WallTime(milliseconds: clock), maxObjectBytes: maxBytes)
        occasion.otherOwners = otherOwners
        let first = Dot(identity.ordered, orderedCounter + 1)
        guard let event = try T.event(of: operation, on: object, first: first, occasion) else { return }
        T.apply(event, to: &object)
        orderedCounter = event.run.last.counter
    }

    /// Deletes the key, on what a client saw or on all that is here.
    mutating func delete(seen: VersionVector? = nil) {
        let seen = seen ?? object.context
        take(
            CausalEvent(
                run: DotRun(Dot(identity, counter + 1)), base: object.context,
                dropped: object.liveDots.filter { seen.covers($0) }, payloads: [], joined: seen))
    }

    /// Folds what nobody retries; false where there is nothing to gain.
    ///
    /// - Parameters:
    ///   - isSettled: whether everybody has all that this replica has.
    ///   - isOver: whether nothing of its earlier lives is under way any more.
    mutating func fold(isSettled: Bool = true, isOver: Bool = false) throws(TypeFault) -> Bool {
        var steps = 0
        while try foldOneStep(isSettled: isSettled, isOver: isOver) { steps += 1 }
        return steps > 0
    }

    /// One event of a fold: of a counter's the closing, or what follows it.
    mutating func foldOneStep(isSettled: Bool = true, isOver: Bool = false) throws(TypeFault) -> Bool {
        let occasion = FoldOccasion(
            minter: identity, closedBefore: .max, isSettled: { _ in isSettled }, isOver: { _ in isOver })
        return try write(T.fold(object, occasion))
    }

    /// Mints a step of a fold; false if there is none.
    mutating func write(_ change: TypeChange?) throws(TypeFault) -> Bool {
        guard let event = try change?.event(on: object, first: Dot(identity, counter + 1), observed: nil)
        else { return false }
        take(event)
        return true
    }

    /// As a node keeps a large object.
    mutating func page() { object.page(by: T.self) }

    mutating func merge(_ other: Keeper) { T.merge(other.object, into: &object) }

    mutating func receive(_ event: CausalEvent) -> EventArrival { T.apply(event, to: &object) }

    var value: T.Value { get throws(TypeFault) { try T.value(of: object) } }

    private mutating func take(_ event: CausalEvent) {
        T.apply(event, to: &object)
        counter = max(counter, event.run.last.counter)
    }
}
