// What the listeners for Redis' and Riak's clients have in common: a port, a bound on its connections, and a stop that lets them finish.

import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOPosix
import Synchronization

/// Accepts clients, each on the next of some event loops. Any thread.
public final class ClientListener: Sendable {
    /// Makes a connection's handler, on the connection's event loop. At a `ChannelShouldQuiesceEvent` that is to answer what is
    /// under way, and close.
    public typealias SessionMaker = @Sendable (any Channel) throws -> any ChannelHandler

    private struct State {
        var listener: (any Channel)?
        var connections: [ObjectIdentifier: any Channel] = [:]
        var isStopping = false
    }

    private let maxConnections: Int
    private let refusal: ByteBuffer
    private let state = Mutex(State())

    /// - Parameter refusal: what a connection beyond `maxConnections` is sent before it is closed.
    public init(maxConnections: Int, refusal: ByteBuffer) {
        self.maxConnections = maxConnections
        self.refusal = refusal
    }

    /// How many clients are connected.
    public var count: Int { state.withLock { $0.connections.count } }

    /// Listens.
    /// - Parameter sessions: called once for each event loop, for what its connections share.
    /// - Returns: the port, which is a free one where 0 was asked for.
    /// - Throws: `ListenError`.
    @discardableResult
    public func listen(
        host: String, port: Int, on loops: any EventLoopGroup, limits: Limits,
        sessions: (any EventLoop) -> SessionMaker
    ) async throws(ListenError) -> Int {
        let makers = loops.makeIterator().map { (loop: $0, session: sessions($0)) }
        let bootstrap = ServerBootstrap(group: loops)
            .serverChannelOption(.backlog, value: 1_024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(
                .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 1_024, initial: 8_192, maximum: 1 << 20)
            )
            .noticingLostClients(limits)
            .limitingAccepts(to: maxConnections)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let session = makers.first(where: { $0.loop === channel.eventLoop })?.session else {
                        preconditionFailure("a connection is on a loop that is not the listener's")
                    }
                    let handler = try self.admits(channel) ? session(channel) : RefusingHandler(self.refusal)
                    try channel.pipeline.syncOperations.addHandler(handler)
                }
            }
        do {
            let listener = try await bootstrap.bind(host: host, port: port).get()
            // A listener may have several ports. They share the bound on connections, and close together.
            let earlier = state.withLock { exchange(&$0.listener, with: listener) }
            listener.closeFuture.whenComplete { _ in earlier?.close(promise: nil) }
            return listener.localAddress?.port ?? port
        } catch {
            throw ListenError(host: host, port: port, error)
        }
    }

    /// - Throws: if the listener is stopping.
    private func admits(_ channel: any Channel) throws -> Bool {
        let id = ObjectIdentifier(channel)
        let hasRoom = try state.withLock { state in
            if state.isStopping { throw ChannelError.alreadyClosed }
            guard state.connections.count < maxConnections else { return false }
            state.connections[id] = channel
            return true
        }
        if hasRoom { channel.closeFuture.whenComplete { _ in self.state.withLock { $0.connections[id] = nil } } }
        return hasRoom
    }

    /// Takes nobody in any more, and has all connections finish. Returns when they are closed: after `timeout` at the latest.
    public func stop(within timeout: TimeSpan) async {
        let (listener, connections) = state.withLock { state in
            state.isStopping = true
            return (state.listener.take(), Array(state.connections.values))
        }
        try? await listener?.close().get()
        for channel in connections {
            // In one task: a loop that is late would else come to the timer first.
            channel.eventLoop.execute {
                channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
                let latest = channel.eventLoop.scheduleTask(in: timeout.timeAmount) { channel.close(promise: nil) }
                channel.closeFuture.whenComplete { _ in latest.cancel() }
            }
        }
        for channel in connections { try? await channel.closeFuture.get() }
    }
}
