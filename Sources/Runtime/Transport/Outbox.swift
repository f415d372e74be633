// The answers that a client has not read yet. A channel reports only the bytes that remain to be sent, but it keeps every buffer whole
// until its last byte has left, and TLS keeps a copy of the longest write for the connection's life. So answers wait here, where their
// memory is known, and the channel gets them as it has room.
//
// What must hold: **while `pieceBytes` or more wait here, the channel is not writable.** The protocols' back-pressure relies on that.

import CoteriePrimitives
import NIOCore
import NIOSSL

/// Stands before a protocol's handler from the connection's first long or unread answer on. Confined to its event loop.
final class Outbox: ChannelDuplexHandler {
    typealias InboundIn = NIOAny
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private struct Entry {
        var bytes: ByteBuffer
        var promise: EventLoopPromise<Void>?
        /// How many of the bytes the channel has been given.
        var handedOver = 0

        /// A long buffer is kept as it is, so that connections can share it. Short ones are joined.
        var isLong: Bool { bytes.readableBytes >= ClientHold.smallBytes }
    }

    /// With the overhead of its records, a piece fits into a buffer of 64 KiB.
    private static let pieceBytes = 60 << 10

    private let hold: ClientHold
    private var context: ChannelHandlerContext?
    private var waiting = CircularBuffer<Entry>()
    /// Handed over and not sent completely.
    private var inChannel = CircularBuffer<Entry>()
    private var isHandingOver = false
    private var hasWritabilityChanged = false
    /// Bytes that the channel has not been given.
    private(set) var waitingBytes = 0
    /// The length of all entries that are not long.
    private(set) var shortBytes = 0

    init(of hold: ClientHold) { self.hold = hold }

    var isEmpty: Bool { waiting.isEmpty && inChannel.isEmpty }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { discard() }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard self.context != nil else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        let bytes = unwrapOutboundIn(data)
        let count = bytes.readableBytes
        waitingBytes += count
        if count < ClientHold.smallBytes { shortBytes += count }
        if canJoin(count) {
            let last = waiting.index(before: waiting.endIndex)
            waiting.modify(last) {
                $0.bytes.writeImmutableBuffer(bytes)
                $0.promise = promise
            }
        } else {
            let entry = Entry(bytes: bytes.detached, promise: promise)
            waiting.append(entry)
            if entry.isLong { hold.addUnsent(entry.bytes) }
        }
        if waitingBytes >= Self.pieceBytes { handOver() }
    }

    private func canJoin(_ count: Int) -> Bool {
        guard let last = waiting.last else { return false }
        return last.promise == nil && last.bytes.readableBytes + count < ClientHold.smallBytes
    }

    func flush(context: ChannelHandlerContext) {
        handOver()
        // What was written before this handler was added.
        context.flush()
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .all { discard() }
        if mode == .output {
            while !waiting.isEmpty { _ = handOverNext(atMost: .max, to: context) }
            context.flush()
        }
        context.close(mode: mode, promise: promise)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        hasWritabilityChanged = true
        handOver()
    }

    /// A few bytes wait until the earlier ones have left: each write to a full socket would keep a buffer of its own.
    private var isDue: Bool { !waiting.isEmpty && (inChannel.isEmpty || waitingBytes >= Self.pieceBytes) }

    private func handOver() {
        guard !isHandingOver, let context else { return }
        isHandingOver = true
        while isDue, context.channel.isWritable {
            var room = Self.pieceBytes
            // Only TLS copies what it is given.
            let isCut = waitingBytes > room && isEncrypted(context)
            while room > 0, !waiting.isEmpty { room -= handOverNext(atMost: isCut ? room : .max, to: context) }
            context.flush()
        }
        isHandingOver = false
        hold.countAnswers()
        // Only now: the protocol would take the room that is meant for what waits here.
        if exchange(&hasWritabilityChanged, with: false) { context.fireChannelWritabilityChanged() }
    }

    private func isEncrypted(_ context: ChannelHandlerContext) -> Bool {
        (try? context.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self)) != nil
    }

    /// - Returns: how many bytes of the first entry it has written.
    private func handOverNext(atMost most: Int, to context: ChannelHandlerContext) -> Int {
        var entry = waiting.removeFirst()
        var rest = entry.bytes
        rest.moveReaderIndex(forwardBy: entry.handedOver)
        if let piece = rest.readableBytes > most ? rest.readSlice(length: most) : nil {
            entry.handedOver += most
            waitingBytes -= most
            waiting.prepend(entry)
            context.write(wrapOutboundOut(piece), promise: nil)
            return most
        }
        let sent = entry.promise.take() ?? context.eventLoop.makePromise()
        waitingBytes -= rest.readableBytes
        inChannel.append(entry)
        sent.futureResult.assumeIsolated().whenComplete { _ in self.releaseFirst() }
        context.write(wrapOutboundOut(rest), promise: sent)
        return rest.readableBytes
    }

    private func releaseFirst() {
        guard let entry = inChannel.popFirst() else { return }
        release(entry)
        handOver()
    }

    private func release(_ entry: Entry) {
        if entry.isLong { hold.removeUnsent(entry.bytes) } else { shortBytes -= entry.bytes.readableBytes }
    }

    private func discard() {
        (context, waitingBytes) = (nil, 0)
        while let entry = inChannel.popFirst() ?? waiting.popFirst() {
            release(entry)
            entry.promise?.fail(ChannelError.ioOnClosedChannel)
        }
    }
}
