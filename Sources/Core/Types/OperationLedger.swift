// The answers of ordered commands that had an operation id (Rules, section 10, rule 14). Each bucket type has one ledger in each
// partition, under a reserved key. Only ordered batches write it, so its writes are serial and each one sees all earlier ones.
//
// What must hold: **an answer stays while any member would run its id again**, or for the stated time if the id was made up
// (Counter+Retention.swift).
//
// Each new entry pays for a look at a few others, at a place that its id chooses, and drops those that have expired. Under steady
// load about one entry in `window` has expired and is still there. A ledger that gets no new entries is swept by an update of
// its own (`IdleLedgers`).
//
//     payload := version (1), name, date (8 bytes), answer
//     name := client, number, round, hash of the key (8 bytes each)
//     date := milliseconds; `byRound` or `undated` in their place

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Remembers answers by operation id and key. No bucket type can have this type.
package enum OperationLedger: ReplicatedType {
    /// The answer that a command got.
    package struct Record: Canonical, Hashable, Sendable {
        fileprivate let name: ByteBuffer
        fileprivate let id: OperationID
        private let keyHash: UInt64
        fileprivate let answer: ByteBuffer
        fileprivate let round: UInt64

        /// - Parameter round: the round of the node that runs the command.
        package init(id: OperationID, key: ObjectKey, answer: ByteBuffer, round: UInt64) {
            self.init(id, keyHash: key.hash(with: OperationLedger.hashKey), answer: answer, round: round)
        }

        /// No answer: the update that drops what has expired when some member is in this round.
        package static func sweep(in round: UInt64) -> Record {
            Record(OperationID(client: 0, number: 0, round: 0), keyHash: 0, answer: ByteBuffer(), round: round)
        }

        fileprivate var isSweep: Bool { keyHash == 0 && answer.readableBytes == 0 }

        private init(_ id: OperationID, keyHash: UInt64, answer: ByteBuffer, round: UInt64) {
            (self.id, self.keyHash, self.answer, self.round) = (id, keyHash, answer, round)
            name = Entry.name(of: id, keyHash: keyHash)
        }

        package func append(to out: inout ByteBuffer) {
            for number in [id.client, id.number, id.round, keyHash, round] { number.append(to: &out) }
            answer.append(to: &out)
        }

        package init(from reader: inout TypeReader) throws(TypeFault) {
            let id = OperationID(
                client: try reader.varint("client"), number: try reader.varint("number"),
                round: try reader.varint("id's round"))
            let (keyHash, round) = (try reader.varint("key's hash"), try reader.varint("round"))
            self.init(id, keyHash: keyHash, answer: try ByteBuffer(from: &reader), round: round)
        }
    }

    /// When a sweep will gain enough: at either of the two.
    package struct NextSweep: Sendable {
        /// By then half of the dated entries have expired, so a ledger takes few sweeps.
        fileprivate let time: WallTime?
        /// By then all entries that end with a round have expired.
        package let round: UInt64?

        package func isDue(at now: WallTime, round current: UInt64) -> Bool {
            time.map { $0 <= now } == true || round.map { $0 <= current } == true
        }
    }

    package static let name = "ledger"
    package static let ending: Record? = .sweep(in: 0)
    package static let settles = false
    package static let allowsDelete = false
    package static let type = AnyReplicatedType(Self.self)

    package static let noRoom =
        "the partition has no room for another operation id (limits.maxObjectBytes): write without an id, or wait until "
        + "older ids have expired, which needs every member"

    private static let hashKey = HashKey(0, 0)
    /// How many neighbouring entries a record looks at, and how many spread ones before it is refused.
    private static let window = (usual: 16, whenFull: 512)
    /// The most entries that a record and a sweep date, and that a sweep drops.
    private static let datedAtOnce = (byRecord: 3, bySweep: 10)
    private static let droppedAtOnce = 32_768
    /// A smaller ledger is not worth a round: each one shortens the time in which clients can retry.
    private static let entriesWorthARound = 64
    /// A member may be one round behind this one, and still takes the ids of the round before its own.
    private static let closingRounds: UInt64 = 3
    private static let byRoundKind: UInt8 = 1

    /// The remembered answer. Of a ledger in pages only the labels are searched.
    package static func answer(to id: OperationID, of key: ObjectKey, in object: CausalObject) -> ByteBuffer? {
        entry(named: Entry.name(of: id, keyHash: key.hash(with: hashKey)), in: object)?.answer
    }

    /// Whether rounds should advance, so that entries can be dropped.
    package static func wantsRound(_ object: CausalObject) -> Bool {
        object.siblings.count >= entriesWorthARound
            && object.siblings.anySatisfy(kinds: byRoundKind, by: Self.self) { Entry($0)?.date == Entry.byRound }
    }

    package static func end(of object: CausalObject) -> WallTime? { object.siblings.isEmpty ? nil : .ofLedgers }

    /// Nil if the ledger has no entry. O(entries × log entries).
    package static func nextSweep(of object: CausalObject) -> NextSweep? {
        var (ends, round) = ([Int64](), UInt64?.none)
        for entry in object.siblings.lazy.compactMap(Entry.init) {
            switch entry.date {
            case Entry.byRound: round = max(round ?? 0, entry.round + closingRounds)
            case Entry.undated: return NextSweep(time: .immediately, round: nil)
            default: ends.append(entry.date + IDRetention.usual)
            }
        }
        let time = ends.isEmpty ? nil : WallTime(milliseconds: ends.sorted()[ends.count / 2])
        return time == nil && round == nil ? nil : NextSweep(time: time, round: round)
    }

    /// `occasion.now` is 0 while no majority confirms the clock. A later record then dates the entry.
    package static func apply(
        _ record: Record, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        guard entry(named: record.name, in: object) == nil else { return .repeated }
        let (bytes, most) = (object.memory, occasion.maxObjectBytes)
        // An idle ledger needs no room, so its ids get their full time.
        let isCrowded = bytes > most / 4 && !record.isSweep
        let retention =
            occasion.now.milliseconds > 0
            ? IDRetention(isCrowded: isCrowded, now: occasion.now, round: record.round) : nil
        if record.isSweep {
            let change = sweep(object, for: record, retention, isFull: false)
            return change.drops.isEmpty ? .repeated : change
        }
        let isFull = bytes > most - most / 8
        var change = sweep(object, for: record, retention, isFull: isFull)
        // Dating is a step towards room. A ledger that has filled up undated would else stay full.
        if isFull, change.drops.isEmpty { throw .refused(noRoom) }
        let date = record.id.isMadeUp(in: record.round) ? retention?.now.milliseconds ?? Entry.undated : Entry.byRound
        change.payloads.append(Entry.payload(name: record.name, date: date, answer: record.answer))
        return change
    }

    /// Drops the expired entries among a few, or for a sweep among all, and dates those that were written without a clock.
    private static func sweep(_ object: CausalObject, for record: Record, _ retention: IDRetention?, isFull: Bool)
        -> TypeChange
    {
        let count = object.siblings.count
        let looks = record.isSweep ? count : min(count, isFull ? window.whenFull : window.usual)
        let mostDated = record.isSweep ? datedAtOnce.bySweep : datedAtOnce.byRecord
        let start = Int(record.name.withUnsafeReadableBytes { stableHash($0, key: hashKey) } >> 2)
        var change = TypeChange()
        for look in 0 ..< looks where change.drops.count < droppedAtOnce {
            let sibling = object.siblings[(start + (isFull ? look * count / looks : look)) % count]
            guard let entry = Entry(sibling) else { continue }
            switch entry.date {
            case Entry.byRound:
                if record.round >= closingRounds, entry.round <= record.round - closingRounds {
                    change.drops.append(sibling.dot)
                }
            case Entry.undated:
                guard let now = retention?.now, change.payloads.count < mostDated else { continue }
                change.drops.append(sibling.dot)
                change.payloads.append(Entry.payload(name: entry.name, date: now.milliseconds, answer: entry.answer))
            default:
                if retention?.hasPassed(since: WallTime(milliseconds: entry.date)) == true {
                    change.drops.append(sibling.dot)
                }
            }
        }
        return change
    }

    /// How many answers there are.
    package static func value(of object: CausalObject) throws(TypeFault) -> Int64 { Int64(object.siblings.count) }

    package static func label(of payload: UnsafeRawBufferPointer) -> Label {
        guard payload.count >= Entry.headSize else { return Label(kinds: 0) }
        let date = Int64(bigEndian: payload.loadUnaligned(fromByteOffset: Entry.dateOffset, as: Int64.self))
        return Label(
            kinds: date == Entry.byRound ? byRoundKind : 0,
            name: Label.Name(UnsafeRawBufferPointer(rebasing: payload[1 ..< Entry.dateOffset])))
    }

    private static func entry(named name: ByteBuffer, in object: CausalObject) -> Entry? {
        object.siblings.candidates(names: [Label.Name(name)], by: Self.self).lazy.compactMap(Entry.init)
            .first { $0.name == name }
    }
}

extension WallTime {
    /// Stands for the end of a ledger with entries. Only a look at all of them tells the real one (`OperationLedger.nextSweep`).
    package static var ofLedgers: WallTime { WallTime(milliseconds: 2) }
}

/// One remembered answer.
private struct Entry {
    static let byRound: Int64 = -1
    static let undated: Int64 = 0
    private static let nameSize = 32
    static let dateOffset = 1 + nameSize
    static let headSize = dateOffset + 8

    let name: ByteBuffer
    /// The id's round.
    let round: UInt64
    let date: Int64
    let answer: ByteBuffer

    init?(_ sibling: Sibling) {
        var bytes = sibling.payload
        guard bytes.readInteger(as: UInt8.self) == 1, let name = bytes.readSlice(length: Self.nameSize),
            let round = name.getInteger(at: 16, as: UInt64.self), let date = bytes.readInteger(as: Int64.self)
        else { return nil }
        (self.name, self.round, self.date, answer) = (name, round, date, bytes.slice())
    }

    static func name(of id: OperationID, keyHash: UInt64) -> ByteBuffer {
        ByteBuffer(atMost: nameSize) {
            $0.integer(id.client)
            $0.integer(id.number)
            $0.integer(id.round)
            $0.integer(keyHash)
        }
    }

    static func payload(name: ByteBuffer, date: Int64, answer: ByteBuffer) -> ByteBuffer {
        ByteBuffer(atMost: headSize + answer.readableBytes) {
            $0.byte(1)
            $0.raw(name)
            $0.integer(date)
            $0.raw(answer)
        }
    }
}
