// A counter that never goes below zero, even in a partition: an escrow (Balegas et al., "Extending eventually consistent
// cloud databases for enforcing numeric invariants", 2015).
//
// Each unit belongs to one replica, its right. A replica that adds shares the rights among the owners; it takes away only
// what it has a right to, and gives rights to others. Each replica's totals are one payload, written by it alone, which
// restates them at each of its operations. What a replica knows of its own totals is exact, and what it has not heard of
// others' can only add to its rights: so it never takes what it has not, and the sum of rights is the value.
//
// Ordered commands of a key are serial, and each sees all earlier ones. So all ordered identities use one account of rights, whichever
// owner runs them. Each moves units into the account or out of it within its own event, and keeps none.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What can be done to a bounded counter. Amounts are positive.
public enum BoundedCounterOperation: Canonical, Hashable, Sendable {
    /// Adds units, whose rights are shared among the owners that can be reached.
    case add(Int64)
    /// Takes units away; an owner with fewer rights asks the others for theirs.
    case take(Int64)
    /// Gives rights to another replica; refused where the minter has fewer.
    case give(Int64, to: ReplicaID)
    /// Gives as many of these rights as the minter has. An owner that runs short asks for this.
    case spare(Int64, to: ReplicaID)

    public func append(to out: inout ByteBuffer) {
        switch self {
        case .add(let amount):
            out.writeInteger(1 as UInt8)
            out.writeSigned(amount)
        case .take(let amount):
            out.writeInteger(2 as UInt8)
            out.writeSigned(amount)
        case .give(let amount, let replica):
            out.writeInteger(3 as UInt8)
            out.writeSigned(amount)
            out.write(replica)
        case .spare(let amount, let replica):
            out.writeInteger(4 as UInt8)
            out.writeSigned(amount)
            out.write(replica)
        }
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        let kind = try reader.byte("kind")
        let amount = try reader.signed("amount")
        guard amount > 0 else { throw reader.fault("an amount is positive, not \(amount)") }
        switch kind {
        case 1: self = .add(amount)
        case 2: self = .take(amount)
        case 3: self = .give(amount, to: try reader.replica())
        case 4: self = .spare(amount, to: try reader.replica())
        default: throw reader.fault("there is no operation \(kind)")
        }
    }
}

/// What a bounded counter holds.
public struct BoundedCounterValue: Canonical, Hashable, Sendable {
    /// The rights of one replica.
    public struct Rights: Canonical, Hashable, Sendable {
        public let replica: ReplicaID
        public let amount: Int64

        public init(_ replica: ReplicaID, _ amount: Int64) {
            self.replica = replica
            self.amount = amount
        }

        public func append(to out: inout ByteBuffer) {
            out.write(replica)
            out.writeSigned(amount)
        }

        public init(from reader: inout TypeReader) throws(TypeFault) {
            self.init(try reader.replica(), try reader.signed("amount"))
        }
    }

    /// Who may take how much, ascending by replica; who may take nothing is not named.
    public let rights: [Rights]

    /// How many units there are.
    public var amount: Int64 { Int64(clamping: rights.reduce(0 as Int128) { $0 + Int128($1.amount) }) }

    public init(_ rights: [Rights]) { self.rights = rights }

    public func append(to out: inout ByteBuffer) { rights.append(to: &out) }
    public init(from reader: inout TypeReader) throws(TypeFault) { rights = try [Rights](from: &reader) }
}

/// Never below zero. A key of it cannot be deleted: who has not heard of the delete would go on taking.
public enum BoundedCounter: ReplicatedType {
    public static let name = "bcounter"
    public static let allowsDelete = false

    /// Holds the rights that ordered commands use. Nothing is minted under it.
    public static let orderedAccount = ReplicaID(member: MemberNumber(0), incarnation: Incarnation(nonce: 0)).ordered

    /// Whose rights a replica uses.
    package static func account(of replica: ReplicaID) -> ReplicaID { replica.isOrdered ? orderedAccount : replica }

    public static func apply(
        _ operation: BoundedCounterOperation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        let (all, own) = (try Self.rights(in: object), account(of: occasion.minter))
        let rights = try isClaimed(own, in: object) ? 0 : max(0, Int64(clamping: all[own] ?? 0))
        var writer = try TotalsWriter(of: occasion.minter, in: object)
        switch operation {
        case .add(let amount):
            try CounterRange.check(adding: amount, to: all.values.reduce(0, +))
            try writer.add(amount, sharingWith: sharers(occasion))
        case .take(let amount):
            if amount > rights { throw lack(of: amount, having: rights, in: usable(all), object, occasion) }
            try writer.take(amount)
        case .give(let amount, let replica):
            guard amount <= rights else {
                throw .refused("\(name(of: own)) has rights to \(rights) units, and \(amount) were asked for")
            }
            try writer.give(amount, to: account(of: replica))
        case .spare(let amount, let replica):
            // The answer brings the object all the same, so the asker learns where the units have gone.
            guard rights > 0 else { return .repeated }
            try writer.give(min(amount, rights), to: account(of: replica))
        }
        return writer.change
    }

    /// Who gets a share of an addition beside the minter. An ordered one leaves its own member a share too, for a partition.
    private static func sharers(_ occasion: Occasion) -> Set<ReplicaID> {
        var sharers = Set(occasion.otherOwners)
        if occasion.minter.isOrdered, !sharers.isEmpty { sharers.insert(occasion.minter.plain) }
        return sharers
    }

    fileprivate static func name(of account: ReplicaID) -> String {
        account.isOrdered ? "the account of ordered commands" : "\(account)"
    }

    /// Throws where concurrent additions have taken the sum beyond 64 bits. Units can still be taken then.
    public static func value(of object: CausalObject) throws(TypeFault) -> BoundedCounterValue {
        let rights = try rights(in: object)
        _ = try CounterRange.value(of: rights.values.reduce(0, +))
        return usable(rights)
    }

    /// The rights as far as one operation can use them.
    static func usable(_ rights: [ReplicaID: Int128]) -> BoundedCounterValue {
        BoundedCounterValue(
            rights.filter { $0.value != 0 }.sorted { $0.key < $1.key }.map { .init($0.key, Int64(clamping: $0.value)) })
    }

    static func rights(in object: CausalObject) throws(TypeFault) -> [ReplicaID: Int128] {
        var rights: [ReplicaID: Int128] = [:]
        for sibling in object.siblings {
            guard case .totals(let totals) = try BoundedEntry(sibling) else { continue }
            var own = Int128(totals.added) - Int128(totals.taken)
            for (replica, amount) in totals.given {
                rights[replica, default: 0] += Int128(amount)
                own -= Int128(amount)
            }
            for (replica, amount) in totals.inherited {
                rights[replica, default: 0] -= Int128(amount)
                own += Int128(amount)
            }
            rights[sibling.dot.replica, default: 0] += own
        }
        return rights
    }

    /// What is missing is asked of those who have most: half of what they have, so that not every unit is asked for.
    private static func lack(
        of amount: Int64, having rights: Int64, in value: BoundedCounterValue, _ object: CausalObject,
        _ occasion: Occasion
    ) -> TypeFault {
        let (minter, own) = (occasion.minter, account(of: occasion.minter))
        let why =
            "\(name(of: own)) has rights to \(rights) of \(max(0, value.amount)) units, and \(amount) were asked for"
        // This owner may have missed an addition, so only a majority can say that the counter is sold out.
        guard amount <= value.amount else { return occasion.hasReadMajority ? .refused(why) : .behind(object.context) }
        // The own member answers without a round trip, and the ordered account needs a majority.
        func turn(_ holder: BoundedCounterValue.Rights) -> (Int, Int64, ReplicaID) {
            (holder.replica == minter.plain ? 0 : holder.replica.isOrdered ? 2 : 1, -holder.amount, holder.replica)
        }
        let holders = value.rights.filter { $0.replica != own && $0.amount > 0 }.sorted { turn($0) < turn($1) }
        return .demands(
            why,
            holders.map { holder in
                let gift = BoundedCounterOperation.spare(max(amount - rights, holder.amount / 2), to: own)
                return TypeDemand(holder.replica.isOrdered ? minter.ordered : holder.replica, gift.canonicalBytes())
            })
    }
}

/// Restates one minter's totals after an operation.
struct TotalsWriter {
    private let account: ReplicaID
    private var totals = Totals()
    private var replaced: [Dot] = []

    init(of minter: ReplicaID, in object: CausalObject) throws(TypeFault) {
        account = BoundedCounter.account(of: minter)
        for sibling in object.siblings where sibling.dot.replica == minter {
            guard case .totals(let own) = try BoundedEntry(sibling) else { continue }
            totals = own
            replaced.append(sibling.dot)
        }
    }

    var change: TypeChange { TypeChange(drops: replaced, payloads: [BoundedEntry.totals(totals).encoded()]) }

    /// What cannot be divided stays with the minter.
    mutating func add(_ amount: Int64, sharingWith others: Set<ReplicaID>) throws(TypeFault) {
        try Totals.add(amount, to: &totals.added)
        let share = amount / Int64(others.count + 1)
        for other in others where share > 0 { try Totals.add(share, to: &totals.given[other, default: 0]) }
        guard account.isOrdered else { return }
        try Totals.add(amount - share * Int64(others.count), to: &totals.given[account, default: 0])
    }

    mutating func take(_ amount: Int64) throws(TypeFault) {
        try withdraw(amount)
        try Totals.add(amount, to: &totals.taken)
    }

    mutating func give(_ amount: Int64, to other: ReplicaID) throws(TypeFault) {
        guard other != account else {
            throw .refused("\(BoundedCounter.name(of: account)) cannot give rights to itself")
        }
        try withdraw(amount)
        try Totals.add(amount, to: &totals.given[other, default: 0])
    }

    mutating func inherit(_ amount: Int64, from other: ReplicaID) throws(TypeFault) {
        try Totals.add(amount, to: &totals.inherited[other, default: 0])
    }

    private mutating func withdraw(_ amount: Int64) throws(TypeFault) {
        if account.isOrdered { try inherit(amount, from: account) }
    }
}

/// The payload behind one live dot of a bounded counter.
///
///     payload := kind (1 byte), rest
///     kind 1: a replica's totals; rest: added, taken, count of gifts, each a replica and an amount
///     kind 2: the same, and behind it what it has inherited: a count, each a replica and an amount
///     kind 3: a claim; rest: a count, replicas that ascend
enum BoundedEntry: Hashable {
    case totals(Totals)
    /// The minter is about to inherit the rights of these incarnations.
    case claim([ReplicaID])

    static let claimKind: UInt8 = 3

    init(_ sibling: Sibling) throws(TypeFault) {
        var reader = TypeReader(sibling.payload, of: "a payload of the type bcounter")
        switch try reader.byte("kind") {
        case 1: self = .totals(try Totals(from: &reader, inherits: false))
        case 2: self = .totals(try Totals(from: &reader, inherits: true))
        case Self.claimKind:
            var lives: [ReplicaID] = []
            for _ in 0 ..< (try reader.count("lives")) { lives.append(try reader.replica()) }
            try reader.expectAscending(lives, "lives", by: <)
            self = .claim(lives)
        case let other: throw reader.fault("there is no entry \(other)")
        }
        try reader.expectEnd()
    }

    func encoded() -> ByteBuffer {
        switch self {
        case .totals(let totals): return totals.encoded()
        case .claim(let lives):
            var out = ByteBuffer(integer: Self.claimKind)
            out.writeVarint(UInt64(lives.count))
            for life in lives { out.write(life) }
            return out
        }
    }
}

/// All that one replica did.
struct Totals: Hashable {
    var added: Int64 = 0
    var taken: Int64 = 0
    var given: [ReplicaID: Int64] = [:]
    /// The rights that it took over from other incarnations, or from the account of ordered commands.
    var inherited: [ReplicaID: Int64] = [:]

    init() {}

    fileprivate init(from reader: inout TypeReader, inherits: Bool) throws(TypeFault) {
        added = try reader.signed("units added")
        taken = try reader.signed("units taken")
        given = try reader.amounts("gifts")
        if inherits { inherited = try reader.amounts("inheritances") }
    }

    func encoded() -> ByteBuffer {
        var out = ByteBuffer(integer: inherited.isEmpty ? 1 : 2 as UInt8)
        out.writeSigned(added)
        out.writeSigned(taken)
        out.write(given)
        if !inherited.isEmpty { out.write(inherited) }
        return out
    }

    static func add(_ amount: Int64, to total: inout Int64) throws(TypeFault) {
        guard amount > 0 else { throw .refused("an amount is positive, not \(amount)") }
        let (sum, overflows) = total.addingReportingOverflow(amount)
        // A quarter of the range: a few owners that add at once cannot overflow the sum.
        guard !overflows, sum <= .max / 4 else {
            throw .refused(
                "a total would be \(Int128(total) + Int128(amount)); one replica's may be at most \(Int64.max / 4)")
        }
        total = sum
    }
}

extension ByteBuffer {
    fileprivate mutating func write(_ replica: ReplicaID) { writeReplicaID(replica) }

    fileprivate mutating func write(_ amounts: [ReplicaID: Int64]) {
        writeVarint(UInt64(amounts.count))
        for (replica, amount) in amounts.sorted(by: { $0.key < $1.key }) {
            write(replica)
            writeSigned(amount)
        }
    }
}

extension TypeReader {
    fileprivate mutating func amounts(_ what: String) throws(TypeFault) -> [ReplicaID: Int64] {
        var amounts: [ReplicaID: Int64] = [:]
        for _ in 0 ..< (try count(what)) {
            let replica = try replica()
            amounts[replica] = try signed("amount")
        }
        return amounts
    }

    fileprivate mutating func replica() throws(TypeFault) -> ReplicaID {
        guard let replica = take({ $0.readReplicaID() }) else { throw fault("no replica identity") }
        return replica
    }
}
