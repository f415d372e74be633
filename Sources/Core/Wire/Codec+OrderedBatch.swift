// Codec of ordered batches and acceptor records, on the wire and in the store.

import CoterieCausality
import CoteriePrimitives
import NIOCore

extension ByteBuffer {
    mutating func writeOptional(_ field: Int, _ stamp: Stamp?) {
        guard let stamp else { return }
        write(atMost: 80) {
            $0.present(field) {
                $0.field(1, varint: stamp.ballot.epoch.rawValue)
                $0.field(2, varint: stamp.ballot.number)
                $0.field(3, varint: UInt64(stamp.ballot.member.rawValue))
                $0.field(4, fixed64: stamp.ballot.nonce)
                $0.field(5, varint: stamp.number)
            }
        }
    }
}

extension ProtobufReader {
    mutating func stamp() throws(ProtobufError) -> Stamp {
        try message { (reader) throws(ProtobufError) in
            var stamp = Stamp(OrderingBallot(epoch: Epoch(0), number: 0, member: MemberNumber(0), nonce: 0), 0)
            while try reader.next() {
                switch reader.field {
                case 1: stamp.ballot.epoch = try reader.epoch()
                case 2: stamp.ballot.number = try reader.varint()
                case 3: stamp.ballot.member = try reader.member()
                case 4: stamp.ballot.nonce = try reader.fixed64()
                case 5: stamp.number = try reader.varint()
                default: try reader.skip()
                }
            }
            return stamp
        }
    }
}

extension AcceptorRecord {
    /// Never empty, because an empty metadata record is a removal.
    public func encoded() -> ByteBuffer {
        var out = ByteBuffer(capacity: 256 + (unapplied?.encoded.readableBytes ?? 0))
        encode(into: &out)
        return out
    }

    public init(decoding bytes: ByteBuffer) throws(ProtobufError) {
        var reader = ProtobufReader(bytes)
        try self.init(decoding: &reader)
    }

    func encode(into out: inout ByteBuffer) {
        out.writeOptional(1, promised.map { Stamp($0, 0) })
        out.writeOptional(2, stamp)
        switch accepted {
        case .unapplied(let batch): out.writeField(3, bytes: batch.encoded)
        case .applied(let outline): out.writeField(4) { outline.encode(into: &$0) }
        case nil: break
        }
        out.writePresent(5, bool: isLost)
        if isLossAccepted { out.writePresent(6, bool: true) }
        if isSuspended { out.writePresent(7, bool: true) }
    }

    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        self.init()
        while try reader.next() {
            switch reader.field {
            case 1: promised = try reader.stamp().ballot
            case 2: stamp = try reader.stamp()
            case 3: accepted = .unapplied(try reader.message(OrderedBatch.init(decoding:)))
            case 4: accepted = .applied(try reader.message(BatchOutline.init(decoding:)))
            case 5: isLost = try reader.bool()
            case 6: isLossAccepted = try reader.bool()
            case 7: isSuspended = try reader.bool()
            default: try reader.skip()
            }
        }
        if (stamp == nil) != (accepted == nil) { throw .missingField(stamp == nil ? 2 : 3) }
    }
}

extension OrderedBatch {
    static func encode(
        id: Stamp, slot: Int, round: UInt64, position: UInt64, isExempt: Bool, isSuspended: Bool,
        predecessor: BatchOutline?, base: [Base], writes: [Write]
    ) -> ByteBuffer {
        var out = ByteBuffer(capacity: writes.reduce(256) { $0 + 128 + $1.payloadBytes })
        out.writeOptional(1, id)
        out.write(atMost: 50) {
            $0.field(2, count: slot)
            $0.field(3, varint: round)
            $0.field(4, varint: position)
            $0.field(5, varint: isExempt ? 1 : 0)
        }
        if let predecessor { out.writeField(6) { predecessor.encode(into: &$0) } }
        for read in base {
            out.writeField(7) {
                $0.writeField(1, bytes: read.key.bytes)
                $0.writeField(2, vector: read.context)
                $0.writeField(3, varint: UInt64(read.siblings))
            }
        }
        for write in writes {
            out.writeField(8, expecting: 64 + write.payloadBytes) { write.encode(into: &$0) }
        }
        if isSuspended { out.writePresent(9, bool: true) }
        return out
    }

    convenience init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        let encoded = reader.unread
        var id: Stamp?
        var (slot, round, position, isExempt, isSuspended) = (0, 0 as UInt64, 0 as UInt64, false, false)
        var (predecessor, base, writes) = (nil as BatchOutline?, [Base](), [Write]())
        while try reader.next() {
            switch reader.field {
            case 1: id = try reader.stamp()
            case 2: slot = try reader.count()
            case 3: round = try reader.varint()
            case 4: position = try reader.varint()
            case 5: isExempt = try reader.bool()
            case 6: predecessor = try reader.message(BatchOutline.init(decoding:))
            case 7: base.append(try reader.message(Base.init(decoding:)))
            case 8: writes.append(try reader.message(Write.init(decoding:)))
            case 9: isSuspended = try reader.bool()
            default: try reader.skip()
            }
        }
        guard let id else { throw .missingField(1) }
        self.init(
            id: id, slot: slot, round: round, position: position, isExempt: isExempt, isSuspended: isSuspended,
            predecessor: predecessor, base: base, writes: writes, encoded: encoded)
    }
}

extension OrderedBatch.Base {
    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var (key, context, siblings) = (nil as ObjectKey?, VersionVector(), 0)
        while try reader.next() {
            switch reader.field {
            case 1: key = try reader.key()
            case 2: context = try reader.vector()
            case 3: siblings = try reader.count()
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(1) }
        self.init(key: key, context: context, siblings: siblings)
    }
}

extension OrderedBatch.Write {
    fileprivate func encode(into out: inout ByteBuffer) {
        out.writeField(1, bytes: key.bytes)
        for run in runs {
            out.write(atMost: 30 + ByteWriter.mostDotSize) {
                $0.present(2) {
                    $0.present(1) { $0.dot(run.first) }
                    $0.field(2, count: run.count)
                }
            }
        }
        if let object { out.writeField(3, bytes: object) }
        for event in events { out.writeField(4, bytes: event) }
    }

    fileprivate convenience init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var (key, runs, object, events) = (nil as ObjectKey?, [DotRun](), nil as ByteBuffer?, [ByteBuffer]())
        while try reader.next() {
            switch reader.field {
            case 1: key = try reader.key()
            case 2: runs.append(try reader.message(DotRun.init(decoding:)))
            case 3: object = try reader.slice()
            case 4: events.append(try reader.slice())
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(1) }
        guard !runs.isEmpty else { throw .missingField(2) }
        self.init(key: key, runs: runs, object: object, events: events)
    }
}

extension DotRun {
    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var (first, count) = (nil as Dot?, 0)
        while try reader.next() {
            switch reader.field {
            case 1: first = try reader.dot()
            case 2: count = try reader.count()
            default: try reader.skip()
            }
        }
        guard let first else { throw .missingField(1) }
        guard (1 ... Limits.maxEventDots).contains(count), UInt64(count) - 1 <= Dot.maximumCounter - first.counter
        else { throw .valueOutOfRange(field: 2) }
        self.init(first, count: count)
    }
}

extension BatchOutline {
    fileprivate func encode(into out: inout ByteBuffer) {
        out.writeOptional(1, id)
        out.writeField(2, varint: position)
        for write in writes {
            out.write(atMost: 40 + write.key.bytes.readableBytes + ByteWriter.mostDotSize) {
                $0.present(3) {
                    $0.present(1, bytes: write.key.bytes)
                    $0.present(2) { $0.dot(write.dot) }
                }
            }
        }
    }

    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var (id, position, writes) = (nil as Stamp?, 0 as UInt64, [Write]())
        while try reader.next() {
            switch reader.field {
            case 1: id = try reader.stamp()
            case 2: position = try reader.varint()
            case 3: writes.append(try reader.message(Write.init(decoding:)))
            default: try reader.skip()
            }
        }
        guard let id else { throw .missingField(1) }
        self.init(id: id, position: position, writes: writes)
    }
}

extension BatchOutline.Write {
    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var (key, dot) = (nil as ObjectKey?, nil as Dot?)
        while try reader.next() {
            switch reader.field {
            case 1: key = try reader.key()
            case 2: dot = try reader.dot()
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(1) }
        guard let dot else { throw .missingField(2) }
        self.init(key: key, dot: dot)
    }
}

extension ClientReply {
    /// As the operation ledger keeps it: a `Response` without an id.
    package func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        Response(id: RequestID(origin: 0, sequence: 0), reply: self).encode(into: &out)
        return out
    }

    package init(decoding bytes: ByteBuffer) throws(ProtobufError) {
        self = try Response(decoding: ProtobufReader(bytes)).reply
    }
}
