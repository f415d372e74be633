// The first handler of every connection that a node with credentials accepts. It begins TLS, and bounds what a connection costs until
// somebody has logged in on it: a few bytes, for a few seconds.
//
// A connection that does not begin with TLS stays open within those bounds, so that its protocol can say in its own words that TLS is
// needed, and so that Riak's clients can ask for TLS in clear text.

import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOSSL
import Synchronization

/// Confined to its channel's event loop, but for `isEncrypted` and `setTrusted`.
public final class ConnectionGuard: ChannelDuplexHandler, @unchecked Sendable {
    public typealias InboundIn = ByteBuffer
    public typealias InboundOut = ByteBuffer
    public typealias OutboundIn = ByteBuffer

    /// Reading pauses when a connection has sent this much without a login.
    public static let bytesBeforeLogin = 64 << 10
    /// The first byte of a TLS handshake record (RFC 8446, section 5.1). No request of the other protocols begins with it.
    private static let handshakeRecord: UInt8 = 22

    /// The client's address, without its port.
    public let host: String
    private let tls: NodeTLS
    private let servesPeers: Bool
    private let refusals: RefusalLog
    private let eventLoop: any EventLoop
    private let hasTLS = Atomic(false)
    private let isTrusted = Atomic(false)
    private var context: ChannelHandlerContext?
    private var hasRead = false
    /// Nil while the connection is trusted.
    private var bytesLeft: Int?
    private var wantsRead = false
    private var deadline: Scheduled<Void>?

    /// Adds itself before all other handlers of the channel. To be called on the channel's event loop.
    /// - Parameter servesPeers: whether the other end is asked for a certificate.
    public init(guarding channel: any Channel, tls: NodeTLS, servesPeers: Bool = false, refusals: RefusalLog) throws {
        host = channel.remoteAddress?.ipAddress ?? ""
        self.tls = tls
        self.servesPeers = servesPeers
        self.refusals = refusals
        eventLoop = channel.eventLoop
        try channel.pipeline.syncOperations.addHandler(self, position: .first)
    }

    public var isEncrypted: Bool { hasTLS.load(ordering: .relaxed) }

    /// Lifts the bounds after a login, or imposes them anew when that no longer holds.
    public func setTrusted(_ trusted: Bool) {
        guard isTrusted.exchange(trusted, ordering: .relaxed) != trusted else { return }
        eventLoop.execute { trusted ? self.liftBounds() : self.imposeBounds() }
    }

    /// All later bytes in both directions are TLS.
    public func startTLS() throws {
        guard let pipeline = context?.pipeline.syncOperations else { return }
        try pipeline.addHandlers(
            tls.acceptingHandler(forPeers: servesPeers), HandshakeReporter(host: host, refusals: refusals),
            position: .after(self))
        hasTLS.store(true, ordering: .relaxed)
    }

    private func imposeBounds() {
        guard let context else { return }
        bytesLeft = Self.bytesBeforeLogin
        // Each read may fill a buffer twice as large as the last, so the limit is checked after every single one.
        try? context.channel.syncOptions?.setOption(.maxMessagesPerRead, value: 1)
        deadline = eventLoop.assumeIsolated().scheduleTask(in: tls.loginTimeout) { context.close(promise: nil) }
    }

    private func liftBounds() {
        bytesLeft = nil
        deadline.take()?.cancel()
        try? context?.channel.syncOptions?.setOption(.maxMessagesPerRead, value: 4)
        if exchange(&wantsRead, with: false) { context?.read() }
    }

    public func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        imposeBounds()
    }

    public func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        deadline.take()?.cancel()
    }

    public func read(context: ChannelHandlerContext) {
        if let bytesLeft, bytesLeft <= 0 { wantsRead = true } else { context.read() }
    }

    public func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let left = bytesLeft else { return context.fireChannelRead(data) }
        let bytes = unwrapInboundIn(data)
        bytesLeft = left - bytes.readableBytes
        if !exchange(&hasRead, with: true), bytes.readableBytesView.first == Self.handshakeRecord {
            do { try startTLS() } catch { return context.close(promise: nil) }
        }
        context.fireChannelRead(data)
    }
}

/// Logs why TLS has failed on an accepted connection.
private final class HandshakeReporter: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let host: String
    private let refusals: RefusalLog

    init(host: String, refusals: RefusalLog) {
        self.host = host
        self.refusals = refusals
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Many clients close their socket without a close_notify. Every protocol here frames its requests, so none can be cut unseen.
        if case NIOSSLError.uncleanShutdown = error { return }
        if let failure = TLSFailure(error) { refusals.report("\(failure)", from: host) }
        context.fireErrorCaught(error)
    }
}
