// RpbGetReq, RpbPutReq and RpbDelReq as requests of the node.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// A read.
struct GetRequest: Sendable {
    var bucket = RiakBucket()
    var key: ByteBuffer?
    var options = RiakOptions()
    /// The client has what has this context: it wants the object only if it is another one.
    var known: ByteBuffer?
    /// Whether the answer tells the context of a key that is deleted.
    var wantsDeleted = false

    init(_ body: ByteBuffer) throws(ProtobufError) {
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: options.given.r = try reader.quorum()
            case 4: options.given.pr = try reader.quorum()
            case 5: options.given.basicQuorum = try reader.bool()
            case 6: options.given.notfoundOK = try reader.bool()
            case 7: known = try reader.slice()
            case 8: options.given.head = try reader.bool()
            case 9: wantsDeleted = try reader.bool()
            case 10: options.given.timeout = try reader.timeout()
            case 11: options.given.sloppy = try reader.bool()
            case 12: options.given.n = try reader.integer()
            case 13: bucket.type = try reader.slice()
            case 14: options.nodeConfirms = try reader.quorum()
            default: return false
            }
            return true
        }
    }
}

/// A store.
struct PutRequest: Sendable {
    var bucket = RiakBucket()
    var key: ByteBuffer?
    var vclock: ByteBuffer?
    var content: Content?
    var options = RiakOptions()
    var ifNotModified = false
    var ifNoneMatch = false
    /// The answer has the metadata and no values.
    var returnsHead = false

    init(_ body: ByteBuffer) throws(ProtobufError) {
        var message: ByteBuffer?
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: vclock = try reader.slice()
            case 4: try reader.merge(into: &message)
            case 5: options.given.w = try reader.quorum()
            case 6: options.given.dw = try reader.quorum()
            case 7: options.given.returnBody = try reader.bool()
            case 8: options.given.pw = try reader.quorum()
            case 9: ifNotModified = try reader.bool()
            case 10: ifNoneMatch = try reader.bool()
            case 11: returnsHead = try reader.bool()
            case 12: options.given.timeout = try reader.timeout()
            case 14: options.given.sloppy = try reader.bool()
            case 15: options.given.n = try reader.integer()
            case 16: bucket.type = try reader.slice()
            case 17: options.nodeConfirms = try reader.quorum()
            default: return false
            }
            return true
        }
        if let message { content = try Content(riak: message) }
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
    var bucket = RiakBucket()
    var key: ByteBuffer?
    var vclock: ByteBuffer?
    var options = RiakOptions()

    init(_ body: ByteBuffer) throws(ProtobufError) {
        var both: Quorum?
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: both = try reader.quorum()
            case 4: vclock = try reader.slice()
            case 5: options.given.r = try reader.quorum()
            case 6: options.given.w = try reader.quorum()
            case 7: options.given.pr = try reader.quorum()
            case 8: options.given.pw = try reader.quorum()
            case 9: options.given.dw = try reader.quorum()
            case 10: options.given.timeout = try reader.timeout()
            case 11: options.given.sloppy = try reader.bool()
            case 12: options.given.n = try reader.integer()
            case 13: bucket.type = try reader.slice()
            default: return false
            }
            return true
        }
        options.given.r = options.given.r ?? both
        options.given.w = options.given.w ?? both
    }
}
