// What a cursor holds: for each group, the events whose keys were reported.
//
//     cursor := version (1), hash of the scope (8 bytes), length varint, state, CRC-32 (4 bytes)
//     state  := turn, positions      (compressed if it is shorter than the length says)

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// A replica's clock, and the round in which the replica had nothing more.
struct Milestone: Canonical, Equatable {
    let clock: PartitionClock
    let round: UInt64

    init(_ clock: PartitionClock, round: UInt64) { (self.clock, self.round) = (clock, round) }

    func append(to out: inout ByteBuffer) {
        clock.append(to: &out)
        round.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(try PartitionClock(from: &reader), round: try UInt64(from: &reader))
    }
}

/// How far a watcher has come in one group.
struct FeedPosition: Canonical, Equatable {
    /// Each key with one of these events was reported in a state that includes the event. Nil until a snapshot is complete.
    var reported: Milestone?
    /// A walk over the keys that has not ended: what it will have reported, and the key at which it goes on.
    var walk: (goal: Milestone, next: ByteBuffer)?
    /// All events that reported states include, if those are more than the goal's or the reported ones.
    var shown: PartitionClock?

    init() {}

    /// What an owner must have handled to answer. Otherwise it could report an older state after a newer one.
    var required: PartitionClock { shown ?? walk?.goal.clock ?? reported?.clock ?? PartitionClock() }

    /// The tombstones of all deletes since this round are needed.
    var round: UInt64? { (reported ?? walk?.goal)?.round }

    /// A walk over all keys, whose goal is this position.
    var asSnapshot: FeedPosition {
        var position = FeedPosition()
        position.walk = reported.map { ($0, ByteBuffer()) }
        return position
    }

    static func == (a: Self, b: Self) -> Bool {
        (a.reported, a.walk?.goal, a.walk?.next, a.shown) == (b.reported, b.walk?.goal, b.walk?.next, b.shown)
    }

    func append(to out: inout ByteBuffer) {
        reported.append(to: &out)
        (walk?.goal).append(to: &out)
        walk?.next.append(to: &out)
        shown.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        reported = try Milestone?(from: &reader)
        if let goal = try Milestone?(from: &reader) { walk = (goal, try ByteBuffer(from: &reader)) }
        shown = try PartitionClock?(from: &reader)
    }
}

/// A decoded cursor.
struct FeedState: Canonical, Equatable {
    /// The partition that is read first, so that a busy one starves no other.
    var turn: UInt64 = 0
    /// By partition.
    var positions: [FeedPosition]

    private static let version: UInt8 = 1
    private static let mostBytes: UInt64 = 32 << 20

    init(partitions: Int) { positions = Array(repeating: FeedPosition(), count: partitions) }

    func append(to out: inout ByteBuffer) {
        turn.append(to: &out)
        positions.append(to: &out)
    }

    init(from reader: inout TypeReader) throws(TypeFault) {
        (turn, positions) = (try UInt64(from: &reader), try [FeedPosition](from: &reader))
    }

    private static func hash(of scope: ObjectKey) -> UInt64 { scope.hash(with: HashKey(0x6375_7273_6f72, 1)) }

    func cursor(of scope: ObjectKey) -> FeedCursor {
        let state = canonicalBytes(expecting: 64 * positions.count)
        var out = ByteBuffer(integer: Self.version)
        out.writeInteger(Self.hash(of: scope))
        out.writeVarint(UInt64(state.readableBytes))
        out.writeImmutableBuffer(state.compressed() ?? state)
        out.writeInteger(out.withUnsafeReadableBytes { crc32($0) })
        return FeedCursor(bytes: out)
    }

    init(_ cursor: FeedCursor, of scope: ObjectKey, partitions: Int) throws(Failure) {
        let damaged = Failure(.badRequest, "the cursor is damaged or cut short: give one that the feed has sent, whole")
        var bytes = cursor.bytes
        guard bytes.readableBytes > 4, var body = bytes.readSlice(length: bytes.readableBytes - 4),
            bytes.readInteger() == body.withUnsafeReadableBytes({ crc32($0) }),
            let (version, hash) = body.readMultipleIntegers(as: (UInt8, UInt64).self), version == Self.version
        else { throw damaged }
        guard hash == Self.hash(of: scope) else {
            throw Failure(
                .badRequest, "the cursor is of another bucket or prefix: resume it with those that it was made for")
        }
        var reader = TypeReader(body, of: "a cursor")
        guard let length = try? reader.varint("length"), length <= Self.mostBytes, case let rest = reader.rest(),
            let plain = rest.readableBytes == length ? rest : rest.decompressed(to: Int(length)),
            let state = try? FeedState(decoding: plain, as: "a cursor")
        else { throw damaged }
        guard state.positions.count == partitions else { throw Failure.cursorOfLostWrites }
        self = state
    }
}

extension PartitionClock: Canonical {
    public func append(to out: inout ByteBuffer) { encode(into: &out) }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        guard let clock = reader.take({ try? PartitionClock(decoding: &$0) }) else {
            throw reader.fault("a clock is malformed")
        }
        self = clock
    }
}

extension Failure {
    private static let remedy = "begin again with a snapshot"

    static let cursorIsTooOld = Failure(
        .cursorTooOld, "the cursor is older than the bucket's feed keeps changes (its property feed): \(remedy)")
    static let cursorOfLostWrites = Failure(
        .cursorTooOld, "the cursor is of another cluster, or names writes that this one has lost: \(remedy)")
}
