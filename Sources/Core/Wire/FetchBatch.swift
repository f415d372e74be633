// Fetches as `KeyRows`. A batch means what its parts mean, one after the other, and is answered as they are.
//
//     rest := nanoseconds left (8 bytes), [digest (8)], [allowance (4)], [`FetchDetails` of coterie.proto]
//
// The two lowest bits of the flags are the `Fetch.Wait`.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Fetches for one peer, all under one epoch.
public struct FetchBatch: Hashable, Sendable {
    public let epoch: Epoch
    package private(set) var rows: KeyRows

    private enum Flag {
        static let wait: UInt8 = 3, digest: UInt8 = 4, allowance: UInt8 = 8, hints: UInt8 = 16
    }

    package init(epoch: Epoch, capacity: Int = 0) { (self.epoch, rows) = (epoch, KeyRows(capacity: capacity)) }

    /// The batch has the epoch of the first fetch.
    public init(fetches: [Fetch]) {
        self.init(epoch: fetches.first?.epoch ?? Epoch(0))
        for fetch in fetches { append(fetch) }
    }

    /// O(count).
    public var fetches: [Fetch] { rows.map { self[$0] } }

    package mutating func append(_ fetch: Fetch) {
        rows.append(atMost: fetch.mostBytes) { Self.write(fetch, into: &$0) }
    }

    fileprivate static func write(_ fetch: Fetch, into out: inout ByteWriter) {
        var flags = fetch.wait.rawValue | (fetch.hints ? Flag.hints : 0)
        flags |= (fetch.digest == nil ? 0 : Flag.digest) | (fetch.allowance == nil ? 0 : Flag.allowance)
        out.row(fetch.exchange, fetch.group, fetch.key, flags: flags) {
            $0.integer(fetch.timeLeft.nanoseconds, .little)
            if let digest = fetch.digest { $0.integer(digest, .little) }
            if let allowance = fetch.allowance { $0.integer(allowance, .little) }
            if fetch.hasDetails { fetch.encodeDetails(into: &$0) }
        }
    }

    /// The fetch of one of `rows`. Its key shares their memory.
    package subscript(row: KeyRow) -> Fetch {
        guard let rest = rows.bytes.withUnsafeReadableBytes({ try? Rest(row, $0) }) else {
            preconditionFailure("a row was neither written nor checked")
        }
        var fetch = Fetch(
            exchange: row.exchange, epoch: epoch, group: row.group, key: rows.key(of: row), digest: rest.digest,
            hints: row.has(flag: Flag.hints), timeLeft: rest.timeLeft)
        (fetch.allowance, fetch.wait) = (rest.allowance, rest.wait)
        if !rest.details.isEmpty { fetch.details = try? Fetch.Details(decoding: rows.bytes.slice(rest.details)) }
        return fetch
    }

    private struct Rest {
        let wait: Fetch.Wait
        let timeLeft: TimeSpan
        let digest: UInt64?
        let allowance: UInt32?
        let details: Range<Int>

        @inline(__always)
        init(_ row: KeyRow, _ raw: UnsafeRawBufferPointer) throws(ProtobufError) {
            guard let wait = Fetch.Wait(rawValue: row.flags & Flag.wait) else {
                throw .valueOutOfRange(field: KeyRows.field)
            }
            var reader = RowReader(row, raw)
            (self.wait, timeLeft) = (wait, TimeSpan(nanoseconds: try reader.take()))
            digest = row.has(flag: Flag.digest) ? try reader.take(UInt64.self) : nil
            allowance = row.has(flag: Flag.allowance) ? try reader.take(UInt32.self) : nil
            details = reader.rest
        }
    }

    func encode(into out: inout ByteBuffer) { rows.encode(under: epoch, into: &out) }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        let fields = try reader.rows()
        epoch = fields.epoch
        rows = try KeyRows(checking: fields.bytes) { (row, raw) throws(ProtobufError) in
            let details = try Rest(row, raw).details
            if !details.isEmpty { _ = try Fetch.Details(decoding: fields.bytes.slice(details)) }
        }
    }
}

/// A lone fetch travels as a batch of one.
extension Fetch {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 40 + mostBytes) {
            $0.field(1, varint: epoch.rawValue)
            $0.present(KeyRows.field) { FetchBatch.write(self, into: &$0) }
        }
    }

    fileprivate var mostBytes: Int { KeyRow.headBytes + key.bytes.readableBytes + 20 + mostDetailBytes }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        let batch = try FetchBatch(decoding: reader)
        self = batch[try batch.rows.sole()]
    }

    /// What the floor and the abridgement take at most.
    package var mostDetailBytes: Int {
        hasDetails ? 20 + floor.count * ByteWriter.mostDotSize + (abridgement?.mostBytes ?? 0) : 0
    }

    @inline(never)
    fileprivate func encodeDetails(into out: inout ByteWriter) {
        if !floor.isEmpty { out.present(1, vector: floor) }
        abridgement?.encode(into: &out, fields: (projection: 2, seen: 3))
    }
}

extension Fetch.Details {
    fileprivate init?(decoding bytes: ByteBuffer) throws(ProtobufError) {
        var (reader, floor, abridgement) = (ProtobufReader(bytes), VersionVector(), nil as Abridgement?)
        while try reader.next() {
            switch reader.field {
            case 1: floor = try reader.vector()
            case 2: abridgement = .projection(try reader.message(Projection.init(decoding:)))
            case 3: abridgement = .delta(beyond: try reader.vector())
            default: try reader.skip()
            }
        }
        self.init(floor, abridgement)
    }
}
