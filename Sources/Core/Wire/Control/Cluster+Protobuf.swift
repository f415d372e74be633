// What members tell each other about the cluster: layouts, gossip, bucket properties, introductions and rounds.

import CoteriePrimitives
import CoterieProtobuf
import CoterieRing
import NIOCore

extension LayoutRequest: ProtobufConvertible {
    package init(proto: ProtoLayoutRequest) {
        self.init(epoch: Epoch(proto.epoch), exchange: proto.exchange, era: Epoch(proto.era))
    }

    package func fill(_ proto: inout ProtoLayoutRequest) {
        (proto.epoch, proto.exchange, proto.era) = (epoch.rawValue, exchange, era.rawValue)
    }
}

extension LayoutReply: ProtobufConvertible {
    package init(proto: ProtoLayoutReply) throws(ProtobufError) {
        try require(proto.hasLayout, field: 1)
        self.init(
            layout: ByteBuffer(proto: proto.layout), round: proto.round, exchange: proto.exchange,
            voteLoss: proto.voteLoss)
    }

    package func fill(_ proto: inout ProtoLayoutReply) {
        (proto.layout, proto.round, proto.exchange, proto.voteLoss) = (layout.proto, round, exchange, voteLoss)
    }
}

extension Gossip: ProtobufConvertible {
    package init(proto: ProtoGossip) throws(ProtobufError) {
        try require(proto.hasContent, field: 2)
        let wall = WallTime(milliseconds: proto.wallMilliseconds)
        self.init(epoch: Epoch(proto.epoch), content: ByteBuffer(proto: proto.content), wall: wall)
    }

    package func fill(_ proto: inout ProtoGossip) {
        (proto.epoch, proto.content) = (epoch.rawValue, content.proto)
        proto.wallMilliseconds = wall.milliseconds
    }
}

extension Introduce: ProtobufConvertible {
    package init(proto: ProtoIntroduce) throws(ProtobufError) {
        try require(proto.hasStore, field: 2)
        self.init(epoch: Epoch(proto.epoch), store: proto.store)
    }

    package func fill(_ proto: inout ProtoIntroduce) {
        (proto.epoch, proto.store) = (epoch.rawValue, store)
    }
}

extension IntroduceReply: ProtobufConvertible {
    /// An empty reply must not pass for "you are new".
    package init(proto: ProtoIntroduceReply) throws(ProtobufError) {
        try require(proto.hasKnownBefore, field: 2)
        self.init(
            epoch: Epoch(proto.epoch), knownBefore: proto.knownBefore, known: try Array(protos: proto.known),
            round: proto.round, mayHaveAccepted: proto.mayHaveAccepted)
    }

    package func fill(_ proto: inout ProtoIntroduceReply) {
        (proto.epoch, proto.knownBefore, proto.known) = (epoch.rawValue, knownBefore, known.map(\.proto))
        (proto.round, proto.mayHaveAccepted) = (round, mayHaveAccepted)
    }
}

extension KnownStore: ProtobufConvertible {
    package init(proto: ProtoKnownStore) throws(ProtobufError) {
        try require(proto.hasStore, field: 2)
        self.init(try MemberNumber(proto: proto.member), store: proto.store)
    }

    package func fill(_ proto: inout ProtoKnownStore) {
        (proto.member, proto.store) = (member.proto, store)
    }
}

extension RoundReport: ProtobufConvertible {
    package init(proto: ProtoRoundReport) {
        self.init(epoch: Epoch(proto.epoch), round: proto.round, heard: proto.heard, wanted: proto.wanted)
        clusterID = proto.clusterID
    }

    package func fill(_ proto: inout ProtoRoundReport) {
        (proto.epoch, proto.clusterID) = (epoch.rawValue, clusterID)
        (proto.round, proto.heard, proto.wanted) = (round, heard, wanted)
    }
}
