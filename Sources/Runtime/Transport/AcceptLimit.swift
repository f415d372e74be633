// Every accepted connection takes a file descriptor, also one that is about to be refused. A listener therefore stops accepting a little
// above its connection limit, and pauses when the system has no descriptor or memory left: a failing `accept` would spin otherwise.

import NIOCore
import NIOPosix

/// A handler of a listening channel. Confined to that channel's event loop.
public final class AcceptLimit: ChannelDuplexHandler {
    public typealias InboundIn = any Channel
    public typealias OutboundIn = Never

    /// Connections that are being refused at once.
    private static let refusals = 1
    /// Descriptors that a listener may take beyond its connections: its own, refusals, and what SwiftNIO accepts with the last of those.
    public static let spareDescriptors = 1 + refusals + 3

    private let limit: Int
    private var open = 0
    private var wantsRead = false

    private init(connections: Int) { limit = connections + Self.refusals }

    /// Guards a listening channel; to be called on its event loop.
    /// - Parameter connections: how many the listener serves at once. It refuses further ones itself.
    public static func add(to listener: any Channel, connections: Int) throws {
        let backoff = AcceptBackoffHandler(shouldForwardIOErrorCaught: false) { _ in .milliseconds(100) }
        try listener.pipeline.syncOperations.addHandler(backoff, position: .first)
        try listener.pipeline.syncOperations.addHandler(AcceptLimit(connections: connections), position: .first)
    }

    public func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        open += 1
        unwrapInboundIn(data).closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
            self.open -= 1
            if exchange(&self.wantsRead, with: false) { context.channel.read() }
        }
        context.fireChannelRead(data)
    }

    public func read(context: ChannelHandlerContext) {
        if open < limit { context.read() } else { wantsRead = true }
    }
}

extension ServerBootstrap {
    func limitingAccepts(to connections: Int) -> ServerBootstrap {
        serverChannelInitializer { listener in
            listener.eventLoop.makeCompletedFuture { try AcceptLimit.add(to: listener, connections: connections) }
        }
    }
}

/// Tells a connection that there is no room for it, and closes it. The first handler of its pipeline: no other sees the connection open.
public final class RefusingHandler: ChannelInboundHandler {
    public typealias InboundIn = ByteBuffer
    public typealias OutboundOut = ByteBuffer

    private let refusal: ByteBuffer

    public init(_ refusal: ByteBuffer) { self.refusal = refusal }

    /// A new socket takes a short message at once, so nothing is waited for.
    public func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(refusal), promise: nil)
        context.close(promise: nil)
    }
}
