// Properties of buckets and types, and where a key lives.

import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieWire
import NIOCore

extension RiakProtocol {
    func bucket(_ code: RequestCode, _ body: ByteBuffer) throws(RiakError) -> Step {
        let isOfType = code == .getBucketType || code == .setBucketType
        let request = try Self.decoded(code) { () throws(ProtobufError) in
            try BucketRequest(body, type: isOfType ? 1 : code == .setBucket ? 3 : 2, hasBucket: !isOfType)
        }
        let type = try type(request.bucket.type)
        let bucket = isOfType ? nil : try request.bucket.named()
        let prefix = ObjectKey.bucketPrefix(type: request.bucket.type, bucket: bucket ?? ByteBuffer())
        let form = PropertiesJSON(type: type, bucket: bucket)
        switch code {
        case .getBucket, .getBucketType:
            return .properties(bucket: prefix, of: type) { [isDurable = node.info.isDurable] effective in
                let members = form.members(effective, isDurable: isDurable)
                return .answer(code) { out in out.writeField(1) { RiakProperties.write(members, into: &$0) } }
            }
        case .resetBucket:
            return .set(.reset, bucket: prefix) { (reply) throws(RiakError) in try Self.set(code, reply) }
        default:
            guard let properties = request.properties else { throw .bad("the field props is missing") }
            let patch: PropertiesPatch
            do throws(RiakConventions.Refusal) { patch = try form.patch(properties) } catch { throw .bad(error.text) }
            return .set(patch, bucket: prefix) { (reply) throws(RiakError) in try Self.set(code, reply) }
        }
    }

    private static func set(_ code: RequestCode, _ reply: ClientReply) throws(RiakError) -> Step {
        if let failure = reply.result.failure { throw RiakError(failure.code, failure.message) }
        return .answer(code)
    }

    /// RpbGetBucketKeyPreflistResp.
    func preferenceList(_ body: ByteBuffer) throws(RiakError) -> Step {
        var bucket = RiakBucket()
        var name: ByteBuffer?
        try Self.decoded(.preferenceList) { () throws(ProtobufError) in
            try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
                switch reader.field {
                case 1: bucket.bucket = try reader.slice()
                case 2: name = try reader.slice()
                case 3: bucket.type = try reader.slice()
                default: return false
                }
                return true
            }
        }
        let layout = node.layout
        let group = layout.group(for: try bucket.key(name), n: try type(bucket.type).n)
        let members = layout.preferenceList(for: group).primaries.compactMap { layout.member($0)?.name }
        return .answer(.preferenceList) { out in
            for member in members {
                out.writeField(1) {
                    $0.writePresent(1, varint: UInt64(group.partition.rawValue))
                    $0.writePresent(2, string: member)
                    $0.writePresent(3, bool: true)
                }
            }
        }
    }
}
