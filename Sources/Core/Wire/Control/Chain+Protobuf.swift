// The messages of the layout chain. A voter also stores its `Pledge` in this encoding.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

extension Ballot: ProtobufConvertible {
    package init(proto: ProtoBallot) {
        self.init(number: proto.number, nonce: proto.nonce)
    }

    package func fill(_ proto: inout ProtoBallot) {
        (proto.number, proto.nonce) = (number, nonce)
    }
}

extension Prepare: ProtobufConvertible {
    package init(proto: ProtoPrepare) {
        self.init(
            epoch: Epoch(proto.epoch), ballot: Ballot(proto: proto.ballot), restores: proto.restores,
            demanded: Restoration(epoch: Epoch(proto.demandedEpoch), ballot: Ballot(proto: proto.demanded)))
    }

    package func fill(_ proto: inout ProtoPrepare) {
        (proto.epoch, proto.ballot, proto.restores) = (epoch.rawValue, ballot.proto, restores)
        if demanded != .none {
            (proto.demanded, proto.demandedEpoch) = (demanded.ballot.proto, demanded.epoch.rawValue)
        }
    }
}

extension Promised: ProtobufConvertible {
    /// An empty reply must not pass for a promise.
    package init(proto: ProtoPromised) throws(ProtobufError) {
        let outcome: Outcome =
            switch proto.outcome {
            case .promised(let pledge): .promised(try Pledge(proto: pledge))
            case .refused(let ballot): .refused(Ballot(proto: ballot))
            case .voteless(true): .voteless
            case .voteless(false), nil: throw .missingField(3)
            }
        self.init(epoch: Epoch(proto.epoch), ballot: Ballot(proto: proto.ballot), outcome: outcome)
    }

    package func fill(_ proto: inout ProtoPromised) {
        (proto.epoch, proto.ballot) = (epoch.rawValue, ballot.proto)
        switch outcome {
        case .promised(let pledge): proto.promised = pledge.proto
        case .refused(let ballot): proto.refused = ballot.proto
        case .voteless: proto.voteless = true
        }
    }
}

extension Pledge: ProtobufConvertible {
    package init(proto: ProtoPromised.Pledge) throws(ProtobufError) {
        try self.init(
            accepted: proto.hasAccepted ? AcceptedLayout(proto: proto.accepted) : nil,
            restored: Restoration(epoch: Epoch(proto.restoredEpoch), ballot: Ballot(proto: proto.restored)),
            others: Array(protos: proto.others))
    }

    package func fill(_ proto: inout ProtoPromised.Pledge) {
        if let accepted { proto.accepted = accepted.proto }
        if restored != .none {
            (proto.restored, proto.restoredEpoch) = (restored.ballot.proto, restored.epoch.rawValue)
        }
        proto.others = others.map(\.proto)
    }

    // For a voter's record. These shadow the protocol's, so that their user need not import CoterieProtobuf.
    public func encode(into out: inout ByteBuffer) { out.writeMessage(proto) }

    public init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        try self.init(proto: reader.unread.decoded())
    }
}

extension AcceptedLayout: ProtobufConvertible {
    package init(proto: ProtoPromised.AcceptedLayout) throws(ProtobufError) {
        try require(proto.hasLayout, field: 2)
        self.init(ballot: Ballot(proto: proto.ballot), layout: ByteBuffer(proto: proto.layout))
    }

    package func fill(_ proto: inout ProtoPromised.AcceptedLayout) {
        (proto.ballot, proto.layout) = (ballot.proto, layout.proto)
    }
}

extension RestoredVoter: ProtobufConvertible {
    package init(proto: ProtoPromised.RestoredVoter) throws(ProtobufError) {
        let restored = Restoration(epoch: Epoch(proto.epoch), ballot: Ballot(proto: proto.ballot))
        self.init(try MemberNumber(proto: proto.member), restored)
    }

    package func fill(_ proto: inout ProtoPromised.RestoredVoter) {
        (proto.member, proto.ballot, proto.epoch) = (member.proto, restored.ballot.proto, restored.epoch.rawValue)
    }
}

extension Accept: ProtobufConvertible {
    package init(proto: ProtoAccept) throws(ProtobufError) {
        try require(proto.hasLayout, field: 3)
        self.init(
            epoch: Epoch(proto.epoch), ballot: Ballot(proto: proto.ballot), layout: ByteBuffer(proto: proto.layout))
    }

    package func fill(_ proto: inout ProtoAccept) {
        (proto.epoch, proto.ballot, proto.layout) = (epoch.rawValue, ballot.proto, layout.proto)
    }
}

extension Accepted: ProtobufConvertible {
    package init(proto: ProtoAccepted) {
        let refused = proto.hasRefused ? Ballot(proto: proto.refused) : nil
        self.init(epoch: Epoch(proto.epoch), ballot: Ballot(proto: proto.ballot), refused: refused)
    }

    package func fill(_ proto: inout ProtoAccepted) {
        (proto.epoch, proto.ballot) = (epoch.rawValue, ballot.proto)
        if let refused { proto.refused = refused.proto }
    }
}
