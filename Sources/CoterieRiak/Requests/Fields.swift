// What most requests have: a bucket with its type, quorums and the like, in the encodings that Riak chose.

import CoteriePrimitives
import CoterieRiakConventions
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
        case .all: all
        case .count(let count): UInt32(count)
        }
    }
}

extension ProtobufReader {
    /// A quorum; nil where it is the bucket's.
    mutating func quorum() throws(ProtobufError) -> Quorum? {
        switch try integer(UInt32.self) {
        case SymbolicQuorum.one: return .one
        case SymbolicQuorum.quorum: return .quorum
        case SymbolicQuorum.all: return .all
        case SymbolicQuorum.default: return nil
        case let count: return .count(Int(count))
        }
    }

    /// Milliseconds; 0 stands for the node's own.
    mutating func timeout() throws(ProtobufError) -> TimeSpan? {
        let milliseconds = try integer(UInt32.self)
        return milliseconds == 0 ? nil : .milliseconds(Int64(milliseconds))
    }

    /// Milliseconds that a listing may take; 0 stands for as long as a request may take at all.
    mutating func listingTimeout() throws(ProtobufError) -> TimeSpan {
        try timeout() ?? TimeSpan(nanoseconds: .max)
    }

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

/// A request's options as they are read. Some can be resolved only with the bucket type.
struct RiakOptions: Sendable {
    var given = RequestOptions()
    var nodeConfirms: Quorum?

    func resolved(for type: BucketType) -> RequestOptions {
        var options = given
        options.nodeConfirms = nodeConfirms?.resolved(n: type.n)
        RiakConventions.replaceZeroQuorums(in: &options)
        return options
    }
}

/// Where a request's key lies.
struct RiakBucket: Hashable, Sendable {
    var type = ByteBuffer(string: BucketType.defaultName)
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
