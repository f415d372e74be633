// What the owners of a group agree on for ordered commands, and what each of them keeps of that (Rules, section 10).

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Names one attempt of an owner to hold a group. No two attempts have the same ballot.
public struct OrderingBallot: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var epoch: Epoch
    public var number: UInt64
    public var member: MemberNumber
    /// The member's incarnation.
    public var nonce: UInt64

    public init(epoch: Epoch, number: UInt64, member: MemberNumber, nonce: UInt64) {
        (self.epoch, self.number, self.member, self.nonce) = (epoch, number, member, nonce)
    }

    public static func < (a: Self, b: Self) -> Bool {
        (a.epoch.rawValue, a.number, a.member.rawValue, a.nonce) < (
            b.epoch.rawValue, b.number, b.member.rawValue, b.nonce
        )
    }

    public var description: String { "\(epoch.rawValue).\(number)@\(member)" }
}

/// Names one proposal of a holder. A batch's id is the stamp under which it was first proposed.
public struct Stamp: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var ballot: OrderingBallot
    /// Counts the ballot's proposals from 1.
    public var number: UInt64

    public init(_ ballot: OrderingBallot, _ number: UInt64) { (self.ballot, self.number) = (ballot, number) }

    public static func < (a: Self, b: Self) -> Bool { a.ballot == b.ballot ? a.number < b.number : a.ballot < b.ballot }
    public var description: String { "\(ballot)/\(number)" }
}

/// The effect of some ordered commands of one group. It enters no object until it is chosen.
///
/// A class of constants: a batch is handed on a dozen times at each owner, and is encoded only where it is made.
public final class OrderedBatch: Hashable, Sendable {
    /// What the commands have read of one key.
    public struct Base: Hashable, Sendable {
        public var key: ObjectKey
        public var context: VersionVector
        /// How many dots were live.
        public var siblings: Int

        public init(key: ObjectKey, context: VersionVector, siblings: Int) {
            (self.key, self.context, self.siblings) = (key, context, siblings)
        }
    }

    /// What the commands have done to one key.
    public final class Write: Hashable, Sendable {
        public let key: ObjectKey
        /// The dots of the commands, ascending; never empty.
        public let runs: [DotRun]
        /// The encoded object after the commands; nil for a large object.
        public let object: ByteBuffer?
        /// Otherwise the encoded `CausalEvent`s, in order.
        public let events: [ByteBuffer]
        public let lastDot: Dot

        public init(key: ObjectKey, runs: [DotRun], object: ByteBuffer?, events: [ByteBuffer] = []) {
            (self.key, self.runs, self.object, self.events) = (key, runs, object, events)
            lastDot = runs[runs.count - 1].last
        }

        /// The bytes of its object or events.
        var payloadBytes: Int { events.reduce(object?.readableBytes ?? 0) { $0 + $1.readableBytes } }

        public static func == (a: Write, b: Write) -> Bool {
            (a.key, a.runs, a.object, a.events) == (b.key, b.runs, b.object, b.events)
        }

        public func hash(into hasher: inout Hasher) { hasher.combine(lastDot) }
    }

    public let id: Stamp
    /// The slot of the owner that ran the commands.
    public let slot: Int
    /// In which the base left its store.
    public let round: UInt64
    /// How many commands of the group have written, these included.
    public let position: UInt64
    /// The base is known to be fresh, so no owner tests whether it is ahead.
    public let isExempt: Bool
    /// From this batch on the group refuses commands, until an operator accepts that most owners had lost their records.
    public let isSuspended: Bool
    /// The batch that was chosen before; nil for a group's first.
    public let predecessor: BatchOutline?
    public let base: [Base]
    public let writes: [Write]
    /// The bytes of its objects and events.
    public let payloadBytes: Int
    /// As messages and acceptor records hold it.
    let encoded: ByteBuffer

    public convenience init(
        id: Stamp, slot: Int, round: UInt64, position: UInt64, isExempt: Bool, isSuspended: Bool = false,
        predecessor: BatchOutline?, base: [Base] = [], writes: [Write] = []
    ) {
        let encoded = Self.encode(
            id: id, slot: slot, round: round, position: position, isExempt: isExempt, isSuspended: isSuspended,
            predecessor: predecessor, base: base, writes: writes)
        self.init(
            id: id, slot: slot, round: round, position: position, isExempt: isExempt, isSuspended: isSuspended,
            predecessor: predecessor, base: base, writes: writes, encoded: encoded)
    }

    init(
        id: Stamp, slot: Int, round: UInt64, position: UInt64, isExempt: Bool, isSuspended: Bool,
        predecessor: BatchOutline?, base: [Base], writes: [Write], encoded: ByteBuffer
    ) {
        (self.id, self.slot, self.round, self.position) = (id, slot, round, position)
        (self.isExempt, self.predecessor, self.base, self.writes) = (isExempt, predecessor, base, writes)
        payloadBytes = writes.reduce(0) { $0 + $1.payloadBytes }
        (self.isSuspended, self.encoded) = (isSuspended, encoded)
    }

    /// The same batch, which no owner is to test.
    public func exempted(isSuspended: Bool) -> OrderedBatch {
        OrderedBatch(
            id: id, slot: slot, round: round, position: position, isExempt: true, isSuspended: isSuspended,
            predecessor: predecessor, base: base, writes: writes)
    }

    public var outline: BatchOutline {
        BatchOutline(
            id: id, position: position, writes: writes.map { BatchOutline.Write(key: $0.key.detached, dot: $0.lastDot) }
        )
    }

    /// The keys whose objects an owner needs to accept the batch. A key may stand twice.
    public var keys: [ObjectKey] { base.map(\.key) + (predecessor?.writes.map(\.key) ?? []) }

    public static func == (a: OrderedBatch, b: OrderedBatch) -> Bool {
        (a.id, a.slot, a.round, a.position, a.isExempt) == (b.id, b.slot, b.round, b.position, b.isExempt)
            && (a.isSuspended, a.predecessor, a.base, a.writes) == (b.isSuspended, b.predecessor, b.base, b.writes)
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(id) }
}

/// What is kept of a batch once it is applied.
public struct BatchOutline: Hashable, Sendable {
    public struct Write: Hashable, Sendable {
        public var key: ObjectKey
        /// The batch's last dot of the key.
        public var dot: Dot

        public init(key: ObjectKey, dot: Dot) { (self.key, self.dot) = (key, dot) }
    }

    public var id: Stamp
    public var position: UInt64
    public var writes: [Write]

    public init(id: Stamp, position: UInt64, writes: [Write]) {
        (self.id, self.position, self.writes) = (id, position, writes)
    }
}

/// All that one owner has promised and accepted in one group. Its encoding is a stored format.
public struct AcceptorRecord: Hashable, Sendable {
    /// The last batch that was accepted.
    public enum Accepted: Hashable, Sendable {
        case unapplied(OrderedBatch)
        indirect case applied(BatchOutline)
    }

    public var promised: OrderingBallot?
    /// Under which `accepted` was accepted last.
    public var stamp: Stamp?
    public var accepted: Accepted?
    /// The owner may have promised and accepted more than this record says.
    public var isLost = false
    /// With `isLost`: the slot comes from a lost owner, and an operator has accepted the loss of most owners.
    public var isLossAccepted = false
    /// Of the proposal that has `stamp`.
    public var isSuspended = false

    public init() {}

    @inlinable public var unapplied: OrderedBatch? {
        if case .unapplied(let batch) = accepted { batch } else { nil }
    }

    public var batchID: Stamp? {
        switch accepted {
        case .unapplied(let batch): batch.id
        case .applied(let outline): outline.id
        case nil: nil
        }
    }
}
