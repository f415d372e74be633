// Bucket types and their properties as messages of `layout.proto`.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension BucketType: ProtobufConvertible {
    package init(proto: ProtoBucketType) throws(ProtobufError) {
        let kind: TypeKind
        switch (proto.kind, proto.kindName) {
        case (.siblings, ""): kind = .siblings
        case (.lww, ""): kind = .lww
        case (.unspecified, ""): throw .missingField(3)
        case (.UNRECOGNIZED, _): throw .valueOutOfRange(field: 3)
        // A kind that has a number is never given by name, so that a layout has one encoding.
        case (.unspecified, let name) where name != TypeKind.siblings.rawValue && name != TypeKind.lww.rawValue:
            kind = TypeKind(rawValue: name)
        default: throw .malformedValue(field: 5)
        }
        try self.init(
            name: proto.name, n: narrow(proto.n, "n"), kind: kind, properties: BucketProperties(proto: proto.properties)
        )
    }

    package func fill(_ proto: inout ProtoBucketType) {
        (proto.name, proto.n, proto.properties) = (name, UInt64(n), properties.proto)
        switch kind {
        case .siblings: proto.kind = .siblings
        case .lww: proto.kind = .lww
        default: proto.kindName = kind.rawValue
        }
    }
}

extension BucketProperties: ProtobufConvertible {
    package init(proto: ProtoProperties) throws(ProtobufError) {
        let more: ProtoMoreProperties = try ByteBuffer(proto: proto.more).decoded()
        try self.init(
            r: proto.hasR ? Quorum(code: proto.r, field: 1) : nil,
            w: proto.hasW ? Quorum(code: proto.w, field: 2) : nil,
            pr: proto.hasPr ? Quorum(code: proto.pr, field: 3) : nil,
            pw: proto.hasPw ? Quorum(code: proto.pw, field: 4) : nil,
            dw: proto.hasDw ? Quorum(code: proto.dw, field: 5) : nil,
            nodeConfirms: proto.hasNodeConfirms ? Quorum(code: proto.nodeConfirms, field: 6) : nil,
            basicQuorum: proto.hasBasicQuorum ? proto.basicQuorum : nil,
            notfoundOK: proto.hasNotfoundOk ? proto.notfoundOk : nil,
            sloppy: proto.hasSloppy ? proto.sloppy : nil,
            returnBody: proto.hasReturnBody ? proto.returnBody : nil,
            timeout: proto.hasTimeoutNanoseconds
                ? TimeSpan(nanoseconds: Int64(clamping: proto.timeoutNanoseconds)) : nil,
            ordered: OrderedMode(number: proto.ordered),
            ttl: more.hasTtlNanoseconds ? TTL(code: more.ttlNanoseconds) : nil,
            feed: more.hasFeedNanoseconds
                ? FeedRetention(TimeSpan(nanoseconds: Int64(clamping: more.feedNanoseconds))) : nil)
        feed?.rounds = more.feedRounds
        feed?.firstRound = more.feedFirstRound
        feed?.lastRound = more.feedLastRound
        for (bit, quorum) in Self.quorums.enumerated() where more.localQuorums >> bit & 1 == 1 {
            self[keyPath: quorum] = .localQuorum
        }
        guard ordered != nil || proto.ordered == 0 else { throw .valueOutOfRange(field: 12) }
    }

    /// In the order of their fields.
    private static var quorums: [WritableKeyPath<Self, Quorum?>] { [\.r, \.w, \.pr, \.pw, \.dw, \.nodeConfirms] }

    package func fill(_ proto: inout ProtoProperties) {
        func code(_ quorum: Quorum) -> UInt64 { (quorum == .localQuorum ? .quorum : quorum).code }
        if let r { proto.r = code(r) }
        if let w { proto.w = code(w) }
        if let pr { proto.pr = code(pr) }
        if let pw { proto.pw = code(pw) }
        if let dw { proto.dw = code(dw) }
        if let nodeConfirms { proto.nodeConfirms = code(nodeConfirms) }
        if let basicQuorum { proto.basicQuorum = basicQuorum }
        if let notfoundOK { proto.notfoundOk = notfoundOK }
        if let sloppy { proto.sloppy = sloppy }
        if let returnBody { proto.returnBody = returnBody }
        if let timeout { proto.timeoutNanoseconds = UInt64(clamping: timeout.nanoseconds) }
        if let ordered { proto.ordered = ordered.number }
        var (more, bytes) = (ProtoMoreProperties(), ByteBuffer())
        for (bit, quorum) in Self.quorums.enumerated() where self[keyPath: quorum] == .localQuorum {
            more.localQuorums |= 1 << bit
        }
        if let ttl { more.ttlNanoseconds = ttl.code }
        if let feed {
            more.feedNanoseconds = UInt64(clamping: feed.span.nanoseconds)
            (more.feedRounds, more.feedFirstRound, more.feedLastRound) = (feed.rounds, feed.firstRound, feed.lastRound)
        }
        bytes.writeMessage(more)
        proto.more = bytes.proto
    }
}

extension Quorum {
    /// The quorum's number in layouts and messages: a count up to 65,535, or Riak's number for the word. Riak has none for
    /// `local_quorum`, which follows Riak's `default`.
    package var code: UInt64 {
        switch self {
        case .one: 4_294_967_294
        case .quorum: 4_294_967_293
        case .all: 4_294_967_292
        case .localQuorum: 4_294_967_290
        case .count(let count): UInt64(UInt16(clamping: count))
        }
    }

    package init(code: UInt64, field: Int) throws(ProtobufError) {
        switch code {
        case Quorum.one.code: self = .one
        case Quorum.quorum.code: self = .quorum
        case Quorum.all.code: self = .all
        case Quorum.localQuorum.code: self = .localQuorum
        case ...UInt64(UInt16.max): self = .count(Int(code))
        default: throw .valueOutOfRange(field: field)
        }
    }
}
