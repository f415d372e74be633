// Looks at a connection's bytes before the HTTP decoder does.
//
// The decoder turns bytes that are not UTF-8 into U+FFFD, so its output cannot tell them from a U+FFFD that the client
// sent. This handler counts the real ones in each request head. To know which bytes belong to a head, it feeds the decoder
// up to each place where a head or a message can end: an empty line, or the end of a body of known length.

import NIOCore

/// Counts the U+FFFD characters in the request head that is being decoded.
final class RequestBytesHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    /// Encoded U+FFFD characters since the previous request ended.
    private(set) var replacementCharacters = 0
    /// Bytes of the current body that pass without a look.
    private var bodyBytesLeft = 0
    private var lastFourBytes: UInt32 = 0

    private static let emptyLine: UInt32 = 0x0d0a_0d0a
    private static let replacementCharacter: UInt32 = 0xef_bfbd

    func headEnded(bodyBytes: Int) { bodyBytesLeft = bodyBytes }

    func requestEnded() { replacementCharacters = 0 }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        while bytes.readableBytes > 0, let piece = bytes.readSlice(length: nextPiece(of: bytes)) {
            context.fireChannelRead(wrapInboundOut(piece))
        }
    }

    /// How many of the bytes the decoder gets next.
    private func nextPiece(of bytes: ByteBuffer) -> Int {
        if bodyBytesLeft > 0 {
            let length = min(bodyBytesLeft, bytes.readableBytes)
            bodyBytesLeft -= length
            return length
        }
        var (window, found) = (lastFourBytes, 0)
        defer { (lastFourBytes, replacementCharacters) = (window, replacementCharacters + found) }
        return bytes.withUnsafeReadableBytes { raw in
            for offset in raw.indices {
                window = window << 8 | UInt32(raw[offset])
                if window == Self.emptyLine { return offset + 1 }
                if window & 0xff_ffff == Self.replacementCharacter { found += 1 }
            }
            return raw.count
        }
    }
}
