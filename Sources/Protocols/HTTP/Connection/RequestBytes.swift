// Feeds a connection's bytes to the HTTP decoder, up to each place where a head or a message can end: an empty line, or the end of a
// body of known length. That serves two ends.
//
// The decoder cannot pause. Given one read's bytes, it would decode thousands of pipelined requests at once, on the node's event loop.
//
// The decoder turns bytes that are not UTF-8 into U+FFFD, so its output cannot tell them from a U+FFFD that the client sent. This
// handler counts the real ones in each request head.

import CoteriePrimitives
import DequeModule
import NIOCore

/// Stands before the decoder.
final class RequestBytesHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private var context: ChannelHandlerContext?
    private var unfed = Deque<ByteBuffer>()
    private var isPaused = false
    private var wantsRead = false
    /// Whether the input has ended behind `unfed`.
    private var owesEnd = false
    /// Encoded U+FFFD characters since the previous request ended.
    private(set) var replacementCharacters = 0
    /// Bytes of the current body that pass without a look.
    private var bodyBytesLeft = 0
    private var lastFourBytes: UInt32 = 0

    private static let emptyLine: UInt32 = 0x0d0a_0d0a
    private static let replacementCharacter: UInt32 = 0xef_bfbd

    func headEnded(bodyBytes: Int) { bodyBytesLeft = bodyBytes }

    func requestEnded() { replacementCharacters = 0 }

    /// Feeds and reads nothing more until `resume`.
    func pause() { isPaused = true }

    func resume() {
        guard let context else { return }
        isPaused = false
        while !isPaused, let bytes = unfed.popFirst() {
            if let rest = feed(bytes, context) { unfed.prepend(rest) }
        }
        if unfed.isEmpty, exchange(&owesEnd, with: false) {
            context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        }
        if !isPaused, exchange(&wantsRead, with: false) { context.read() }
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func read(context: ChannelHandlerContext) {
        if isPaused { wantsRead = true } else { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if let rest = feed(unwrapInboundIn(data), context) { unfed.append(rest) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .some(.inputClosed) = event as? ChannelEvent, !unfed.isEmpty {
            owesEnd = true
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }

    /// - Returns: what a pause has left of the bytes.
    private func feed(_ bytes: consuming ByteBuffer, _ context: ChannelHandlerContext) -> ByteBuffer? {
        while !isPaused, bytes.readableBytes > 0, let piece = bytes.readSlice(length: nextPiece(of: bytes)) {
            context.fireChannelRead(wrapInboundOut(piece))
        }
        return bytes.readableBytes > 0 ? bytes : nil
    }

    /// How many of the bytes the decoder gets next.
    private func nextPiece(of bytes: ByteBuffer) -> Int {
        if bodyBytesLeft > 0 {
            let length = min(bodyBytesLeft, bytes.readableBytes)
            bodyBytesLeft -= length
            return length
        }
        return bytes.withUnsafeReadableBytes { raw in
            func fourBytes(before end: Int) -> UInt32 {
                raw[in: max(0, end - 4) ..< end].reduce(lastFourBytes) { $0 << 8 | UInt32($1) }
            }
            func end(of pattern: UInt32, mask: UInt32, in range: Range<Int>) -> Int? {
                let (part, last) = (raw[in: 0 ..< range.upperBound], UInt8(truncatingIfNeeded: pattern))
                var end = part.place(of: last, from: range.lowerBound) + 1
                while end <= part.count, fourBytes(before: end) & mask != pattern {
                    end = part.place(of: last, from: end) + 1
                }
                return end <= part.count ? end : nil
            }
            let length = end(of: Self.emptyLine, mask: .max, in: raw.indices) ?? raw.count
            var start = 0
            while let next = end(of: Self.replacementCharacter, mask: 0xff_ffff, in: start ..< length) {
                (start, replacementCharacters) = (next, replacementCharacters + 1)
            }
            lastFourBytes = fourBytes(before: length)
            return length
        }
    }
}
