// Members and their addresses as messages of `layout.proto`.

import CoteriePrimitives
import CoterieProtobuf

extension Member: ProtobufConvertible {
    package init(proto: ProtoMember) throws(ProtobufError) {
        guard let standing = UInt8(exactly: proto.standing.rawValue).flatMap(Standing.init) else {
            throw .valueOutOfRange(field: 7)
        }
        try self.init(
            number: MemberNumber(narrow(proto.number, "number")), name: proto.name, zone: proto.zone,
            weight: narrow(proto.weight, "weight"), peer: Endpoint(proto: proto.peer),
            http: Endpoint(proto: proto.http), standing: standing)
    }

    package func fill(_ proto: inout ProtoMember) {
        (proto.number, proto.name, proto.zone, proto.weight) = (UInt64(number.rawValue), name, zone, UInt64(weight))
        (proto.peer, proto.http) = (peer.proto, http.proto)
        proto.standing = ProtoStanding(rawValue: Int(standing.rawValue)) ?? .staying
    }
}

extension Endpoint: ProtobufConvertible {
    package init(proto: ProtoEndpoint) throws(ProtobufError) {
        self.init(host: proto.host, port: Int(try narrow(proto.port, "port", to: UInt16.self)))
    }

    package func fill(_ proto: inout ProtoEndpoint) { (proto.host, proto.port) = (host, UInt64(clamping: port)) }
}
