// Anti-entropy's adverts and pulls, and the scrub's comparisons.

import CoterieCausality
import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension Adverts: ProtobufConvertible {
    package init(proto: ProtoAdverts) throws(ProtobufError) {
        self.init(
            epoch: Epoch(proto.epoch), number: proto.number, round: proto.round,
            adverts: try Array(protos: proto.adverts))
    }

    package func fill(_ proto: inout ProtoAdverts) {
        (proto.epoch, proto.number, proto.round) = (epoch.rawValue, number, round)
        proto.adverts = adverts.map { $0.proto }
    }
}

extension Adverts.Advert: ProtobufConvertible {
    package init(proto: ProtoAdverts.Advert) throws(ProtobufError) {
        try require(proto.hasClock, field: 3)
        try self.init(
            group: Group(proto: (proto.partition, proto.n)),
            clock: PartitionClock(ByteBuffer(proto: proto.clock), field: 3),
            pending: proto.hasPending ? PartitionClock(ByteBuffer(proto: proto.pending), field: 4) : PartitionClock())
    }

    package func fill(_ proto: inout ProtoAdverts.Advert) {
        (proto.partition, proto.n) = group.proto
        proto.clock = clock.encoded().proto
        if pending != PartitionClock() { proto.pending = pending.encoded().proto }
    }
}

extension Pull: ProtobufConvertible {
    package init(proto: ProtoPull) throws(ProtobufError) {
        try require(proto.hasHandled, field: 5)
        try self.init(
            exchange: proto.exchange, epoch: Epoch(proto.epoch), group: Group(proto: (proto.partition, proto.n)),
            handled: PartitionClock(ByteBuffer(proto: proto.handled), field: 5),
            wanted: [ByteBuffer](proto: proto.wanted).map { (key) throws(ProtobufError) in try ObjectKey(key, field: 6)
            },
            maxBytes: narrow(proto.maxBytes, "max_bytes"))
    }

    package func fill(_ proto: inout ProtoPull) {
        (proto.exchange, proto.epoch) = (exchange, epoch.rawValue)
        (proto.partition, proto.n) = group.proto
        (proto.handled, proto.wanted) = (handled.encoded().proto, wanted.map(\.bytes.proto))
        proto.maxBytes = UInt64(maxBytes)
    }
}

extension Compare: ProtobufConvertible {
    package init(proto: ProtoCompare) throws(ProtobufError) {
        try self.init(
            exchange: proto.exchange, epoch: Epoch(proto.epoch), group: Group(proto: (proto.partition, proto.n)),
            start: ByteBuffer(proto: proto.start), end: proto.hasEnd ? ByteBuffer(proto: proto.end) : nil,
            keys: narrow(proto.keys, "keys"), digest: proto.digest, maxKeys: narrow(proto.maxKeys, "max_keys"),
            maxBytes: narrow(proto.maxBytes, "max_bytes"))
    }

    package func fill(_ proto: inout ProtoCompare) {
        (proto.exchange, proto.epoch) = (exchange, epoch.rawValue)
        (proto.partition, proto.n) = group.proto
        (proto.start, proto.keys, proto.digest) = (start.proto, UInt64(keys), digest)
        if let end { proto.end = end.proto }
        (proto.maxKeys, proto.maxBytes) = (UInt64(maxKeys), UInt64(maxBytes))
    }
}

extension Comparison: ProtobufConvertible {
    package init(proto: ProtoComparison) throws(ProtobufError) {
        let status: Status =
            switch proto.status {
            case .same(true): .same
            case .same(false): throw .valueOutOfRange(field: 3)
            case .differs(let list):
                .differs(try Array(protos: list.entries), end: list.hasEnd ? ByteBuffer(proto: list.end) : nil)
            case .refused(let code): .refused(UInt16(exactly: code.rawValue).flatMap(ErrorCode.init) ?? .internalError)
            case nil: throw .missingField(4)
            }
        self.init(exchange: proto.exchange, epoch: Epoch(proto.epoch), status: status)
    }

    package func fill(_ proto: inout ProtoComparison) {
        (proto.exchange, proto.epoch) = (exchange, epoch.rawValue)
        switch status {
        case .same: proto.same = true
        case .differs(let entries, let end):
            proto.differs.entries = entries.map { $0.proto }
            if let end { proto.differs.end = end.proto }
        case .refused(let code): proto.refused = ProtoErrorCode(rawValue: Int(code.rawValue)) ?? .errorInternalError
        }
    }
}

extension Comparison.Entry: ProtobufConvertible {
    package init(proto: ProtoComparison.Entry) throws(ProtobufError) {
        try require(proto.hasKey, field: 1)
        try require(proto.hasDigest, field: 2)
        self.init(key: try ObjectKey(ByteBuffer(proto: proto.key), field: 1), digest: proto.digest)
    }

    package func fill(_ proto: inout ProtoComparison.Entry) {
        (proto.key, proto.digest) = (key.bytes.proto, digest)
    }
}
