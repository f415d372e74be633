// DtFetchReq, DtUpdateReq and the old counters' requests.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

/// A read of a replicated type.
struct FetchRequest: Sendable {
    let bucket: RiakBucket
    let key: ByteBuffer?
    var options = RiakOptions()
    var includesContext = true

    init(_ body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbFetch = try body.decoded()
        (bucket, options, includesContext) = (RiakBucket(proto), try RiakOptions(proto), proto.includeContext)
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        try options.add(read: proto)
    }

    /// RpbCounterGetReq.
    init(counter body: ByteBuffer, type: ByteBuffer) throws(ProtobufError) {
        let proto: RpbCounterRead = try body.decoded()
        bucket = RiakBucket(type: type, bucket: ByteBuffer(proto: proto.bucket, if: proto.hasBucket))
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        try options.add(read: proto)
    }
}

/// An update of a replicated type.
struct UpdateRequest: Sendable {
    let bucket: RiakBucket
    let key: ByteBuffer?
    var context: ByteBuffer?
    let operation: RiakOperation?
    var options = RiakOptions()
    var includesContext = true

    init(_ body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbUpdate = try body.decoded()
        (bucket, options, includesContext) = (RiakBucket(proto), try RiakOptions(proto), proto.includeContext)
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        context = ByteBuffer(proto: proto.context, if: proto.hasContext)
        operation = try RiakOperation(proto.op)
        options.add(id: proto)
        try options.add(write: proto)
    }

    /// RpbCounterUpdateReq.
    init(counter body: ByteBuffer, type: ByteBuffer) throws(ProtobufError) {
        let proto: RpbCounterChange = try body.decoded()
        bucket = RiakBucket(type: type, bucket: ByteBuffer(proto: proto.bucket, if: proto.hasBucket))
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        operation = proto.hasAmount ? .counter(proto.amount) : nil
        try options.add(write: proto)
    }
}
