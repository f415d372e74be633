// Cuts a connection's bytes into frames: a length of four bytes, big-endian, which counts the code and the body; the
// code; the body.

import CoterieGateway
import CoteriePrimitives
import NIOCore

/// One message as it came.
package struct RiakFrame: Hashable, Sendable {
    package let code: UInt8
    /// Protocol buffers; a slice of what was received.
    package let body: ByteBuffer
}

/// Bytes that cannot be frames: the connection ends.
package enum FrameFault: Error, Hashable, Sendable, CustomStringConvertible {
    case empty
    case tooLong(bytes: Int, limit: Int)

    package var description: String {
        switch self {
        case .empty: "a frame without a message code"
        case .tooLong(let bytes, let limit): "a frame of \(bytes) bytes; limits.maxFrameBytes is \(limit)"
        }
    }
}

/// What has come and is not read yet.
package struct FrameReader: Sendable {
    let maxBytes: Int
    private var buffer = ByteBuffer()

    package init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// Bytes that wait: whole frames, and the beginning of one.
    var waiting: Int { buffer.readableBytes }

    package mutating func receive(_ bytes: ByteBuffer) {
        if buffer.readableBytes == 0 {
            buffer = bytes
        } else {
            buffer.discardReadBytes()
            buffer.writeImmutableBuffer(bytes)
        }
    }

    /// The next whole frame; nil where more bytes have to come.
    package mutating func next() throws(FrameFault) -> RiakFrame? {
        guard let length = buffer.getInteger(at: buffer.readerIndex, as: UInt32.self).map(Int.init) else { return nil }
        guard length > 0 else { throw .empty }
        guard length <= maxBytes else { throw .tooLong(bytes: length, limit: maxBytes) }
        guard buffer.readableBytes >= 4 + length else { return nil }
        buffer.moveReaderIndex(forwardBy: 4)
        guard let code = buffer.readInteger(as: UInt8.self), let body = buffer.readSlice(length: length - 1) else {
            return nil
        }
        buffer.releaseReadBytes()
        return RiakFrame(code: code, body: body)
    }
}

extension ByteBuffer {
    /// Appends a frame whose body `write` writes.
    package mutating func writeFrame<Failure>(_ code: UInt8, _ write: (inout ByteBuffer) throws(Failure) -> Void)
        throws(Failure)
    {
        let start = writerIndex
        self.write(atMost: 5) {
            $0.integer(0 as UInt32)
            $0.byte(code)
        }
        try write(&self)
        setInteger(UInt32(writerIndex - start - 4), at: start)
    }

    package mutating func writeFrame(_ code: UInt8) { writeFrame(code) { _ in } }
}
