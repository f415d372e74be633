// Stores as `KeyRows`. A batch means what its parts mean, one after the other, and is answered as they are.
//
//     rest  := round (8 bytes), [event], [digest (8)], [owner for whom a hint is kept (4)], object
//     event := nonce (8), sub-number (4), member (4), counter (8), previous counter (8), count of dots (4)

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Stores for one peer, all under one epoch.
public struct StoreBatch: Hashable, Sendable {
    public let epoch: Epoch
    package private(set) var rows: KeyRows

    private enum Flag {
        static let event: UInt8 = 1, digest: UInt8 = 2, hint: UInt8 = 4, durable: UInt8 = 8
        static let patient: UInt8 = 16, mayPutOffFsync: UInt8 = 32, fromOldCopy: UInt8 = 64
    }

    package init(epoch: Epoch, capacity: Int = 0) { (self.epoch, rows) = (epoch, KeyRows(capacity: capacity)) }

    /// The batch has the epoch of the first store.
    public init(stores: [Store]) {
        self.init(epoch: stores.first?.epoch ?? Epoch(0))
        for store in stores { append(store) }
    }

    /// O(count).
    public var stores: [Store] { rows.map { self[$0] } }

    /// - Parameter putsOffFsync: whatever the store says.
    package mutating func append(_ store: Store, putsOffFsync: Bool = false) {
        rows.append(atMost: Self.size(of: store)) { Self.write(store, putsOffFsync: putsOffFsync, into: &$0) }
    }

    /// The exact length of the store's row.
    fileprivate static func size(of store: Store) -> Int {
        KeyRow.headBytes + store.key.bytes.readableBytes + 8 + (store.event == nil ? 0 : 36)
            + (store.digest == nil ? 0 : 8)
            + (store.hintFor == nil ? 0 : 4) + store.object.readableBytes
    }

    fileprivate static func write(_ store: Store, putsOffFsync: Bool, into out: inout ByteWriter) {
        var flags = (store.event == nil ? 0 : Flag.event) | (store.digest == nil ? 0 : Flag.digest)
        flags |= (store.hintFor == nil ? 0 : Flag.hint) | (store.durable ? Flag.durable : 0)
        flags |= (store.isPatient ? Flag.patient : 0) | (store.isFromOldCopy ? Flag.fromOldCopy : 0)
        flags |= store.mayPutOffFsync || putsOffFsync ? Flag.mayPutOffFsync : 0
        out.row(store.exchange, store.group, store.key, flags: flags) {
            $0.integer(store.round, .little)
            if let event = store.event {
                $0.integer(event.dot.replica.incarnation.nonce, .little)
                $0.integer(event.dot.replica.incarnation.sub, .little)
                $0.integer(event.dot.replica.member.rawValue, .little)
                $0.integer(event.dot.counter, .little)
                $0.integer(event.previous, .little)
                $0.integer(UInt32(event.count), .little)
            }
            if let digest = store.digest { $0.integer(digest, .little) }
            if let owner = store.hintFor { $0.integer(owner.rawValue, .little) }
            $0.raw(store.object)
        }
    }

    /// The store of one of `rows`. Its key and object share their memory.
    package subscript(row: KeyRow) -> Store {
        guard let rest = rows.bytes.withUnsafeReadableBytes({ try? Rest(row, $0) }) else {
            preconditionFailure("a row was neither written nor checked")
        }
        var store = Store(
            exchange: row.exchange, epoch: epoch, round: rest.round, group: row.group, key: rows.key(of: row),
            object: rows.bytes.slice(rest.object), digest: rest.digest, event: rest.event,
            durable: row.has(flag: Flag.durable), isPatient: row.has(flag: Flag.patient),
            mayPutOffFsync: row.has(flag: Flag.mayPutOffFsync), hintFor: rest.hintFor)
        store.isFromOldCopy = row.has(flag: Flag.fromOldCopy)
        return store
    }

    private struct Rest {
        let round: UInt64
        let event: Store.Event?
        let digest: UInt64?
        let hintFor: MemberNumber?
        let object: Range<Int>

        @inline(__always)
        init(_ row: KeyRow, _ raw: UnsafeRawBufferPointer) throws(ProtobufError) {
            var reader = RowReader(row, raw)
            round = try reader.take()
            event = row.has(flag: Flag.event) ? try Self.event(&reader) : nil
            digest = row.has(flag: Flag.digest) ? try reader.take(UInt64.self) : nil
            hintFor = row.has(flag: Flag.hint) ? MemberNumber(try reader.take()) : nil
            object = reader.rest
        }

        @inline(__always)
        private static func event(_ reader: inout RowReader) throws(ProtobufError) -> Store.Event {
            let incarnation = Incarnation(nonce: try reader.take(), sub: try reader.take())
            let replica = ReplicaID(member: MemberNumber(try reader.take()), incarnation: incarnation)
            let (counter, previous) = (try reader.take(UInt64.self), try reader.take(UInt64.self))
            let count = Int(try reader.take(UInt32.self))
            guard previous < counter, counter <= Dot.maximumCounter, (1 ... Limits.maxEventDots).contains(count),
                UInt64(count - 1) <= Dot.maximumCounter - counter
            else { throw .valueOutOfRange(field: KeyRows.field) }
            return Store.Event(dot: Dot(replica, counter), previous: previous, count: count)
        }
    }

    func encode(into out: inout ByteBuffer) { rows.encode(under: epoch, into: &out) }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        let fields = try reader.rows()
        epoch = fields.epoch
        rows = try KeyRows(checking: fields.bytes) { (row, raw) throws(ProtobufError) in _ = try Rest(row, raw) }
    }
}

/// A lone store travels as a batch of one.
extension Store {
    func encode(into out: inout ByteBuffer) {
        let size = StoreBatch.size(of: self)
        out.write(atMost: 40 + size) {
            $0.field(1, varint: epoch.rawValue)
            $0.prefix(KeyRows.field, length: size)
            StoreBatch.write(self, putsOffFsync: false, into: &$0)
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        let batch = try StoreBatch(decoding: reader)
        self = batch[try batch.rows.sole()]
    }
}
