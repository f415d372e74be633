// What most requests have: a bucket with its type, quorums and the like, in the encodings that Riak chose.

import CoteriePrimitives
import CoterieProtobuf
import CoterieRing
import CoterieWire
import NIOCore

/// A request that is answered with an error; the connection goes on.
struct RiakError: Error, Hashable, Sendable {
    let code: ErrorCode
    let message: String

    init(_ code: ErrorCode, _ message: String) {
        self.code = code
        self.message = message
    }

    static func bad(_ message: String) -> RiakError { RiakError(.badRequest, message) }

    init(_ fault: ProtobufError, in message: String) { self.init(.badRequest, "\(message): \(fault)") }
}

/// The symbolic quorums: numbers from the top of 32 bits.
package enum SymbolicQuorum {
    static let one: UInt32 = 4_294_967_294
    static let quorum: UInt32 = 4_294_967_293
    static let all: UInt32 = 4_294_967_292
    static let `default`: UInt32 = 4_294_967_291

    package static func code(of quorum: Quorum) -> UInt32 {
        switch quorum {
        case .one: one
        case .quorum: Self.quorum
        case .localQuorum: Self.quorum
        case .all: all
        case .count(let count): UInt32(count)
        }
    }
}

extension Quorum {
    /// Nil where the request leaves the quorum to the bucket.
    init?(riak code: UInt64) throws(ProtobufError) {
        switch try narrow(code, "a quorum", to: UInt32.self) {
        case SymbolicQuorum.one: self = .one
        case SymbolicQuorum.quorum: self = .quorum
        case SymbolicQuorum.all: self = .all
        case SymbolicQuorum.default: return nil
        case let count: self = .count(Int(count))
        }
    }
}

extension TimeSpan {
    /// Nil for 0 milliseconds, which leaves the timeout to the node.
    init?(riak milliseconds: UInt64) throws(ProtobufError) {
        guard milliseconds > 0 else { return nil }
        self = .milliseconds(Int64(try narrow(milliseconds, "timeout", to: UInt32.self)))
    }
}

extension ProtobufReader {
    /// Adds an embedded message to the earlier occurrences of its field. Protocol buffers merge them, which is the same as
    /// reading one behind the other.
    mutating func merge(into message: inout ByteBuffer?) throws(ProtobufError) {
        let part = try slice()
        if message == nil { message = part } else { message?.writeImmutableBuffer(part) }
    }

    /// Walks over all fields; what `take` does not take is skipped.
    static func fields(
        of body: ByteBuffer, _ take: (inout ProtobufReader) throws(ProtobufError) -> Bool
    ) throws(ProtobufError) {
        var reader = ProtobufReader(body)
        while try reader.next() {
            if try !take(&reader) { try reader.skip() }
        }
    }
}

/// Where a request's key lies.
struct RiakBucket: Hashable, Sendable {
    static let defaultType = ByteBuffer(string: BucketType.defaultName)

    var type = RiakBucket.defaultType
    var bucket: ByteBuffer?

    func named() throws(RiakError) -> ByteBuffer {
        guard let bucket else { throw .bad("the field bucket is missing") }
        guard bucket.readableBytes > 0 else { throw .bad("Bucket cannot be zero-length") }
        return bucket
    }

    func key(_ key: ByteBuffer?) throws(RiakError) -> ObjectKey {
        let bucket = try named()
        guard let key else { throw .bad("the field key is missing") }
        guard key.readableBytes > 0 else { throw .bad("Key cannot be zero-length") }
        return ObjectKey(type: type, bucket: bucket, key: key)
    }
}
