// Messages that are longer than a frame.

import CoteriePrimitives
import CoterieWire
import NIOCore
import Testing

struct MessagePiecesTests {
    private static let frameBytes = 40

    /// The frames of a message, none longer than `frameBytes`.
    private func frames(of message: Message) -> [ByteBuffer] {
        var encoded = ByteBuffer()
        message.encode(into: &encoded)
        if encoded.readableBytes <= Self.frameBytes { return [encoded] }
        var pieces = MessagePieces(kind: message.kind, encoded: encoded)
        var frames: [ByteBuffer] = []
        while pieces.remainingBytes > 0 {
            frames.append(ByteBuffer())
            pieces.writeNext(into: &frames[frames.count - 1], frameBytes: Self.frameBytes)
        }
        return frames
    }

    private func decode(_ frames: [ByteBuffer], maxMessageBytes: Int? = 1 << 20, read: Int = .max) throws -> [Message] {
        var decoder = FrameDecoder(maxFrameBytes: Self.frameBytes)
        decoder.maxMessageBytes = maxMessageBytes
        var bytes = ByteBuffer(bytes: frames.flatMap(\.readableBytesView))
        var messages: [Message] = []
        while let next = bytes.readSlice(length: max(1, min(read, bytes.readableBytes))) {
            decoder.append(next)
            while let frame = try decoder.next() { messages.append(try Message.decode(frame)) }
        }
        return messages
    }

    private let long = Message.refused(Refusal(.malformed, String(repeating: "x", count: 200)))

    @Test(arguments: [1, 17, Int.max]) func everyKindOfMessageArrivesInPieces(read: Int) throws {
        var random = RandomMessages(seed: 1)
        let messages = MessageKind.allCases.map { random.next($0) }
        #expect(try decode(messages.flatMap(frames), read: read) == messages)
    }

    @Test func aWholeFrameOvertakesThePieces() throws {
        let short = Message.refused(Refusal(.malformed, "x"))
        var stream = frames(of: long)
        stream.insert(contentsOf: frames(of: short), at: 2)
        #expect(try decode(stream) == [short, long])
    }

    @Test func piecesAreRefusedWhereNotExpectedBeyondTheLimitOrMixed() {
        let pieces = frames(of: long)
        #expect(throws: FrameError.reservedBitsSet(0x8000)) { try decode(pieces, maxMessageBytes: nil) }
        #expect(throws: FrameError.messageTooLong(limit: 100)) { try decode(pieces.dropLast(), maxMessageBytes: 100) }
        #expect(throws: FrameError.mixedPieces(.refused, .request)) {
            try decode([pieces[0]] + frames(of: Samples.request(.get)))
        }
    }
}
