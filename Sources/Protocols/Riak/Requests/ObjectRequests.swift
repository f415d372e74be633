// RpbGetReq, RpbPutReq and RpbDelReq as requests of the node.

import CoterieCausality
import CoteriePrimitives
import CoterieProtobuf
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// A read.
struct GetRequest: Sendable {
    let bucket: RiakBucket
    let key: ByteBuffer?
    var options: RiakOptions
    /// The client has the object with this context, and wants only a different one.
    let known: ByteBuffer?
    /// Whether the answer has the context of a deleted key.
    let wantsDeleted: Bool

    init(_ body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbGet = try body.decoded()
        (bucket, options) = (RiakBucket(proto), try RiakOptions(proto))
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        known = ByteBuffer(proto: proto.ifModified, if: proto.hasIfModified)
        wantsDeleted = proto.deletedvclock
        try options.add(read: proto)
        options.given.head = proto.head
    }
}

/// A store.
struct PutRequest: Sendable {
    let bucket: RiakBucket
    let key: ByteBuffer?
    let vclock: ByteBuffer?
    let content: Content?
    var options: RiakOptions
    let ifNotModified: Bool
    let ifNoneMatch: Bool
    /// The answer has the metadata and no values.
    let returnsHead: Bool

    init(_ body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbPut = try body.decoded()
        (bucket, options) = (RiakBucket(proto), try RiakOptions(proto))
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        vclock = ByteBuffer(proto: proto.vclock, if: proto.hasVclock)
        content = proto.hasContent ? try Content(riak: proto.content) : nil
        (ifNotModified, ifNoneMatch, returnsHead) = (proto.ifNotModified, proto.ifNoneMatch, proto.returnHead)
        try options.add(write: proto)
        options.add(id: proto)
        if returnsHead { options.given.returnBody = true }
    }

    /// The store's one condition. As in Riak, if_none_match goes first, and a missing vclock matches no object.
    func condition(_ context: VersionVector?) -> Condition? {
        if ifNoneMatch { return .absent }
        return ifNotModified ? .unmodified(context ?? VersionVector()) : nil
    }
}

/// A delete.
struct DeleteRequest: Sendable {
    let bucket: RiakBucket
    let key: ByteBuffer?
    let vclock: ByteBuffer?
    var options: RiakOptions

    init(_ body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbDelete = try body.decoded()
        (bucket, options) = (RiakBucket(proto), try RiakOptions(proto))
        key = ByteBuffer(proto: proto.key, if: proto.hasKey)
        vclock = ByteBuffer(proto: proto.vclock, if: proto.hasVclock)
        options.add(id: proto)
        let both = try Quorum(riak: proto.rw)
        options.given.r = try Quorum(riak: proto.r) ?? both
        options.given.w = try Quorum(riak: proto.w) ?? both
        options.given.pr = try Quorum(riak: proto.pr)
        options.given.pw = try Quorum(riak: proto.pw)
        options.given.dw = try Quorum(riak: proto.dw)
    }
}
