// A message that is longer than a frame travels in pieces: frames of its kind, flagged as pieces, whose bodies together are
// its body. Whole frames may pass between them; the pieces of two messages do not mix.
//
// Writes keep an object within `Limits.maxObjectBytes`, but merges cannot be refused: replicas and fallbacks that could not
// reach each other may have taken any number of siblings. Every message that carries an object can therefore outgrow a frame.

import NIOCore

/// Which part of its message a frame is; the raw value is the header's flags.
enum FramePiece: UInt16, Sendable {
    case notLast = 0x8000
    case last = 0xc000
}

/// The rest of a long message that is being sent.
public struct MessagePieces: Sendable {
    private let kind: MessageKind
    private var body: ByteBuffer

    /// - Parameter encoded: all that `Message.encode` wrote for one message.
    public init(kind: MessageKind, encoded: ByteBuffer) {
        self.kind = kind
        body = encoded
        body.moveReaderIndex(forwardBy: Frame.headerBytes)
    }

    /// Bytes of the body that are not written yet.
    public var remainingBytes: Int { body.readableBytes }

    /// Appends the next piece, as a frame of at most `frameBytes`.
    public mutating func writeNext(into out: inout ByteBuffer, frameBytes: Int) {
        guard let part = body.readSlice(length: min(frameBytes - Frame.headerBytes, remainingBytes)) else { return }
        let piece: FramePiece = remainingBytes == 0 ? .last : .notLast
        _ = out.writeFrame(kind, flags: piece.rawValue) { $0.writeImmutableBuffer(part) }
    }
}

/// The beginning of a long message that is being received. It grows with what has arrived.
struct MessageAssembly: Sendable {
    private var kind: MessageKind?
    private var body = ByteBuffer()

    /// Takes a piece; returns the whole message with the last one.
    mutating func add(_ frame: Frame, _ piece: FramePiece, maxMessageBytes: Int) throws(FrameError) -> Frame? {
        if let kind, kind != frame.kind { throw .mixedPieces(kind, frame.kind) }
        let bytes = Frame.headerBytes + body.readableBytes + frame.body.readableBytes
        guard bytes <= maxMessageBytes else { throw .messageTooLong(limit: maxMessageBytes) }
        kind = frame.kind
        body.writeImmutableBuffer(frame.body)
        guard piece == .last else { return nil }
        defer { self = MessageAssembly() }
        return Frame(kind: frame.kind, body: body)
    }
}
