// What the owners of a group agree on for ordered commands, and what each of them keeps of that (design, section 10).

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
public struct OrderedBatch: Hashable, Sendable {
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
    public struct Write: Hashable, Sendable {
        public var key: ObjectKey
        /// The dots of the commands, ascending; never empty.
        public var runs: [DotRun]
        /// The encoded object after the commands; nil for a large object.
        public var object: ByteBuffer?
        /// Otherwise the encoded `CausalEvent`s, in order.
        public var events: [ByteBuffer]

        public init(key: ObjectKey, runs: [DotRun], object: ByteBuffer?, events: [ByteBuffer] = []) {
            (self.key, self.runs, self.object, self.events) = (key, runs, object, events)
        }

        public var lastDot: Dot { runs[runs.count - 1].last }
    }

    public var id: Stamp
    /// The slot of the owner that ran the commands.
    public var slot: Int
    /// In which the base left its store.
    public var round: UInt64
    /// How many commands of the group have written, these included.
    public var position: UInt64
    /// The base is known to be fresh, so no owner tests whether it is ahead.
    public var isExempt: Bool
    /// The batch that was chosen before; nil for a group's first.
    public var predecessor: BatchOutline?
    public var base: [Base]
    public var writes: [Write]

    public init(
        id: Stamp, slot: Int, round: UInt64, position: UInt64, isExempt: Bool, predecessor: BatchOutline?,
        base: [Base] = [], writes: [Write] = []
    ) {
        (self.id, self.slot, self.round, self.position) = (id, slot, round, position)
        (self.isExempt, self.predecessor, self.base, self.writes) = (isExempt, predecessor, base, writes)
    }

    public var outline: BatchOutline {
        BatchOutline(
            id: id, position: position, writes: writes.map { BatchOutline.Write(key: $0.key.detached, dot: $0.lastDot) }
        )
    }

    /// The keys whose objects an owner needs to accept the batch. A key may stand twice.
    public var keys: [ObjectKey] { base.map(\.key) + (predecessor?.writes.map(\.key) ?? []) }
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
        case applied(BatchOutline)
    }

    public var promised: OrderingBallot?
    /// Under which `accepted` was accepted last.
    public var stamp: Stamp?
    public var accepted: Accepted?
    /// The owner may have promised and accepted more than this record says.
    public var isLost = false

    public init() {}

    public var unapplied: OrderedBatch? { if case .unapplied(let batch) = accepted { batch } else { nil } }

    public var batchID: Stamp? {
        switch accepted {
        case .unapplied(let batch): batch.id
        case .applied(let outline): outline.id
        case nil: nil
        }
    }
}
