// DtFetchReq, DtUpdateReq and the old counters' requests.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// A read of a replicated type.
struct FetchRequest: Sendable {
    var bucket = RiakBucket()
    var key: ByteBuffer?
    var options = RiakOptions()
    var includesContext = true

    init(_ body: ByteBuffer) throws(ProtobufError) {
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: bucket.type = try reader.slice()
            case 4: options.given.r = try reader.quorum()
            case 5: options.given.pr = try reader.quorum()
            case 6: options.given.basicQuorum = try reader.bool()
            case 7: options.given.notfoundOK = try reader.bool()
            case 8: options.given.timeout = try reader.timeout()
            case 9: options.given.sloppy = try reader.bool()
            case 10: options.given.n = try reader.integer()
            case 11: includesContext = try reader.bool()
            case 12: options.nodeConfirms = try reader.quorum()
            default: return false
            }
            return true
        }
    }

    /// RpbCounterGetReq, whose fields have other numbers.
    init(counter body: ByteBuffer, type: ByteBuffer) throws(ProtobufError) {
        bucket.type = type
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: options.given.r = try reader.quorum()
            case 4: options.given.pr = try reader.quorum()
            case 5: options.given.basicQuorum = try reader.bool()
            case 6: options.given.notfoundOK = try reader.bool()
            case 7: options.nodeConfirms = try reader.quorum()
            default: return false
            }
            return true
        }
    }
}

/// An update of a replicated type.
struct UpdateRequest: Sendable {
    var bucket = RiakBucket()
    var key: ByteBuffer?
    var context: ByteBuffer?
    var operation: RiakOperation?
    var options = RiakOptions()
    var includesContext = true

    init(_ body: ByteBuffer) throws(ProtobufError) {
        var message: ByteBuffer?
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: bucket.type = try reader.slice()
            case 4: context = try reader.slice()
            case 5: try reader.merge(into: &message)
            case 6: options.given.w = try reader.quorum()
            case 7: options.given.dw = try reader.quorum()
            case 8: options.given.pw = try reader.quorum()
            case 9: options.given.returnBody = try reader.bool()
            case 10: options.given.timeout = try reader.timeout()
            case 11: options.given.sloppy = try reader.bool()
            case 12: options.given.n = try reader.integer()
            case 13: includesContext = try reader.bool()
            case 14: options.nodeConfirms = try reader.quorum()
            default: return false
            }
            return true
        }
        if let message { operation = try RiakOperation(message) }
    }

    /// RpbCounterUpdateReq.
    init(counter body: ByteBuffer, type: ByteBuffer) throws(ProtobufError) {
        bucket.type = type
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: bucket.bucket = try reader.slice()
            case 2: key = try reader.slice()
            case 3: operation = .counter(try reader.zigzag())
            case 4: options.given.w = try reader.quorum()
            case 5: options.given.dw = try reader.quorum()
            case 6: options.given.pw = try reader.quorum()
            case 7: options.given.returnBody = try reader.bool()
            case 8: options.nodeConfirms = try reader.quorum()
            default: return false
            }
            return true
        }
    }
}
