// What the node of a poll and the owners say to each other. Only the feed's machine reads the body.

import CoteriePrimitives
import NIOCore

/// A question about the change feed, or its answer.
public struct FeedMessage: Hashable, Sendable {
    /// The asker's own number; comes back in the answer.
    public var correlationID: UInt64
    public var epoch: Epoch
    public var body: ByteBuffer

    public init(correlationID: UInt64, epoch: Epoch, body: ByteBuffer) {
        self.correlationID = correlationID
        self.epoch = epoch
        self.body = body
    }

    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 40 + body.readableBytes) {
            $0.field(1, varint: correlationID)
            $0.field(2, varint: epoch.rawValue)
            if body.readableBytes > 0 { $0.present(3, bytes: body) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(correlationID: 0, epoch: Epoch(0), body: ByteBuffer())
        while try reader.next() {
            switch reader.field {
            case 1: correlationID = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: body = try reader.slice()
            default: try reader.skip()
            }
        }
    }
}
