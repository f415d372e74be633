// The messages about properties and staged changes, to and from control.proto.

import CoteriePrimitives
import CoterieProtobuf
import CoterieRing
import NIOCore

extension PropertiesUpdate: ProtobufConvertible {
    package init(proto: ProtoPropertiesUpdate) throws(ProtobufError) {
        let values = try BucketProperties(decoding: ProtobufReader(ByteBuffer(proto: proto.properties)))
        let patch = PropertiesPatch(values, untouched: proto.untouched)
        try require(proto.hasBucket, field: 1)
        try require(proto.hasProperties, field: 2)
        let stamp = SettingStamp(time: proto.time, author: try MemberNumber(proto: proto.author))
        self.init(bucket: ByteBuffer(proto: proto.bucket), patch: patch, stamp: stamp)
    }

    package func fill(_ proto: inout ProtoPropertiesUpdate) {
        var values = ByteBuffer()
        patch.values.encode(into: &values)
        (proto.bucket, proto.properties, proto.untouched) = (bucket.proto, values.proto, patch.untouched)
        (proto.time, proto.author) = (stamp.time, stamp.author.proto)
    }
}

extension StagedUpdate: ProtobufConvertible {
    package init(proto: ProtoStagedUpdate) throws(ProtobufError) {
        try require(proto.hasChange, field: 1)
        try self.init(
            change: StagedChange(proto: proto.change),
            state: proto.isWithdrawn ? .withdrawn : proto.isDone ? .done : .waiting,
            stamp: SettingStamp(time: proto.time, author: MemberNumber(proto: proto.author)))
    }

    package func fill(_ proto: inout ProtoStagedUpdate) {
        (proto.change, proto.isWithdrawn, proto.isDone) = (change.proto, state == .withdrawn, state == .done)
        (proto.time, proto.author) = (stamp.time, stamp.author.proto)
    }
}

extension SettingsExchange: ProtobufConvertible {
    package init(proto: ProtoSettingsExchange) throws(ProtobufError) {
        try self.init(
            id: proto.id, isAnswer: proto.isAnswer, bucket: proto.hasBucket ? ByteBuffer(proto: proto.bucket) : nil,
            properties: Array(protos: proto.properties), staged: Array(protos: proto.staged))
    }

    package func fill(_ proto: inout ProtoSettingsExchange) {
        (proto.id, proto.isAnswer) = (id, isAnswer)
        if let bucket { proto.bucket = bucket.proto }
        (proto.properties, proto.staged) = (properties.map(\.proto), staged.map(\.proto))
    }
}
