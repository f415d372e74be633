// Staged changes of the members.

import CoteriePrimitives
import CoterieProtobuf
import CoterieRing

extension JoinRequest: ProtobufConvertible {
    package init(proto: ProtoJoinRequest) throws(ProtobufError) {
        try require(proto.hasChange, field: 1)
        self.init(change: try StagedChange(proto: proto.change))
    }

    package func fill(_ proto: inout ProtoJoinRequest) {
        proto.change = change.proto
    }
}

extension StagedChange: ProtobufConvertible {
    package init(proto: ProtoStagedChange) throws(ProtobufError) {
        self.init(node: proto.node)
        if proto.hasJoining {
            joining = try Joining(
                peer: Endpoint(proto: proto.joining.peer), http: Endpoint(proto: proto.joining.http),
                process: proto.joining.process)
        }
        if proto.hasStanding {
            standing = UInt8(exactly: proto.standing).flatMap(Member.Standing.init)
            guard standing != nil else { throw .valueOutOfRange(field: 3) }
        }
        if proto.hasWeight { weight = Int(clamping: proto.weight) }
        if proto.hasZone { zone = proto.zone }
        if proto.hasReplaces { replaces = proto.replaces }
    }

    package func fill(_ proto: inout ProtoStagedChange) {
        proto.node = node
        if let joining {
            (proto.joining.peer, proto.joining.http) = (joining.peer.proto, joining.http.proto)
            proto.joining.process = joining.process
        }
        if let standing { proto.standing = UInt64(standing.rawValue) }
        if let weight { proto.weight = UInt64(clamping: weight) }
        if let zone { proto.zone = zone }
        if let replaces { proto.replaces = replaces }
    }
}
