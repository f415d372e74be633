// Requests for lists of buckets and keys, and queries of secondary indexes.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

/// RpbListBucketsReq, RpbListKeysReq and RpbIndexReq.
struct ListRequest: Sendable {
    var bucket = RiakBucket()
    var timeout: TimeSpan?
    var isStream = false
    var index = ByteBuffer()
    var isRange = false
    /// The term that is asked for, or the ends of the range.
    var terms: (equal: ByteBuffer?, least: ByteBuffer?, greatest: ByteBuffer?)
    var returnsTerms = false
    var maxResults: Int?
    var continuation: String?
    var hasPattern = false
    var wantsBodies = false

    init(buckets body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbListBuckets = try body.decoded()
        if proto.hasType { bucket.type = ByteBuffer(proto: proto.type) }
        if proto.hasTimeout { timeout = try Self.timeout(proto.timeout) }
        isStream = proto.stream
    }

    init(keys body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbListKeys = try body.decoded()
        (bucket, isStream) = (RiakBucket(proto), true)
        if proto.hasTimeout { timeout = try Self.timeout(proto.timeout) }
    }

    init(index body: ByteBuffer) throws(ProtobufError) {
        let proto: RpbIndexRequest = try body.decoded()
        (bucket, index, isRange) = (RiakBucket(proto), ByteBuffer(proto: proto.index), proto.kind == 1)
        terms.equal = ByteBuffer(proto: proto.term, if: proto.hasTerm)
        terms.least = ByteBuffer(proto: proto.least, if: proto.hasLeast)
        terms.greatest = ByteBuffer(proto: proto.greatest, if: proto.hasGreatest)
        (isStream, returnsTerms, wantsBodies) = (proto.stream, proto.returnTerms, proto.returnBody)
        hasPattern = ByteBuffer(proto: proto.termRegex).readableBytes > 0
        if proto.hasMaxResults { maxResults = try narrow(proto.maxResults, "max_results") }
        if proto.hasContinuation { continuation = try String(proto: proto.continuation, field: 10) }
        if proto.hasTimeout { timeout = try Self.timeout(proto.timeout) }
    }

    /// For a listing, 0 stands for as long as a request may take at all.
    private static func timeout(_ milliseconds: UInt64) throws(ProtobufError) -> TimeSpan {
        try TimeSpan(riak: milliseconds) ?? TimeSpan(nanoseconds: .max)
    }
}
