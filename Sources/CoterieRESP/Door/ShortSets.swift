// Most writes are a `SET` of a short value. Key and operation are made in memory that the connection keeps, and lent to the node
// (`RESPNode.update`): a request, with its allocations, is made only of one that it does not take so.

import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// The `SET`s that a connection has read ahead, as a node wants them.
struct ShortSets: ~Copyable {
    /// Where one lies.
    struct Place {
        fileprivate let start: Int
        fileprivate let keyEnd: Int
        fileprivate let end: Int
    }

    /// Bytes of a command. A longer one would be copied once more, and its memory be kept.
    static let longest = 2 << 10

    private var bytes = ByteBuffer()

    /// - Parameter bucket: see `ObjectKey.bucketPrefix`.
    @inline(__always)
    mutating func add(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, in bucket: ByteBuffer) -> Place {
        let start = bytes.writerIndex
        var keyEnd = start
        bytes.write(
            atMost: bucket.readableBytes + 2 * name.count + 2 + RedisOperation.mostBytesBesideValue + value.count
        ) {
            ObjectKey.write(in: bucket, key: name, into: &$0)
            keyEnd += $0.count
            RedisOperation.write(assigning: value, into: &$0)
        }
        return Place(start: start, keyEnd: keyEnd, end: bytes.writerIndex)
    }

    /// Shows `body` the bytes of key and operation.
    @inline(__always)
    func look<Result>(at place: Place, _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Result) -> Result {
        bytes.withUnsafeReadableBytes { body($0[in: place.start ..< place.keyEnd], $0[in: place.keyEnd ..< place.end]) }
    }

    func request(at place: Place, _ options: RequestOptions) -> ClientRequest {
        look(at: place) { key, operation in
            ClientRequest(
                key: ObjectKey(copying: key), operation: .update(ByteBuffer(copying: operation), context: nil, id: nil),
                options: options)
        }
    }

    mutating func removeAll() { if bytes.writerIndex > 0 { bytes.clear() } }
}
