// The messages of a connection itself: hello, refusal and heartbeat.

import CoteriePrimitives
import CoterieProtobuf

extension Hello: ProtobufConvertible {
    package init(proto: ProtoHello) throws(ProtobufError) {
        let speaker: Speaker =
            switch proto.speaker {
            case .client(let client): .client(name: client.name)
            case .member(let it): .member(number: try MemberNumber(proto: it.number), name: it.name, nonce: it.nonce)
            case nil: throw .missingField(3)
            }
        try self.init(
            clusterName: proto.clusterName, speaker: speaker, minVersion: narrow(proto.minVersion, "min_version"),
            maxVersion: narrow(proto.maxVersion, "max_version"), epoch: Epoch(proto.epoch),
            layoutDigest: proto.layoutDigest)
        clusterID = proto.clusterID
        ports = try ProtocolPorts(resp: narrow(proto.respPort, "resp_port"), riak: narrow(proto.riakPort, "riak_port"))
        if !proto.client.user.isEmpty { login = Login(user: proto.client.user, password: proto.client.password) }
    }

    package func fill(_ proto: inout ProtoHello) {
        switch speaker {
        case .client(let name):
            (proto.client.name, proto.client.user, proto.client.password) = (
                name, login?.user ?? "", login?.password ?? ""
            )
        case .member(let number, let name, let nonce):
            (proto.member.number, proto.member.name, proto.member.nonce) = (number.proto, name, nonce)
        }
        (proto.clusterName, proto.clusterID) = (clusterName, clusterID)
        (proto.respPort, proto.riakPort) = (UInt64(ports.resp), UInt64(ports.riak))
        (proto.minVersion, proto.maxVersion) = (UInt64(minVersion), UInt64(maxVersion))
        (proto.epoch, proto.layoutDigest) = (epoch.rawValue, layoutDigest)
    }
}

extension Refusal: ProtobufConvertible {
    /// An unknown reason becomes `other`; the text still explains it.
    package init(proto: ProtoRefusal) {
        self.init(UInt8(exactly: proto.reason.rawValue).flatMap(Reason.init) ?? .other, proto.text)
    }

    package func fill(_ proto: inout ProtoRefusal) {
        proto.reason = ProtoRefusal.Reason(rawValue: Int(reason.rawValue)) ?? .other
        proto.text = text
    }
}

extension Heartbeat: ProtobufConvertible {
    package init(proto: ProtoHeartbeat) {
        self.init(sequence: proto.sequence, isReply: proto.isReply, epoch: Epoch(proto.epoch))
    }

    package func fill(_ proto: inout ProtoHeartbeat) {
        (proto.sequence, proto.isReply, proto.epoch) = (sequence, isReply, epoch.rawValue)
    }
}
