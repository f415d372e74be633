// What the doors for other stores' clients have in common: a port, a bound on its connections, and a stop that lets them finish.

import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOPosix
import Synchronization

/// Accepts clients, each on the next of some event loops. Any thread.
public final class DoorListener: Sendable {
    /// Makes a connection's handler, on the connection's event loop. At a `ChannelShouldQuiesceEvent` that is to answer what is
    /// under way, and close.
    public typealias SessionMaker = @Sendable (any Channel) -> any ChannelHandler

    private struct State {
        var listener: (any Channel)?
        var connections: [ObjectIdentifier: any Channel] = [:]
        var isStopping = false
    }

    private struct NoRoom: Error {}

    private let maxConnections: Int
    private let state = Mutex(State())

    /// - Parameter maxConnections: further ones are closed as they come.
    public init(maxConnections: Int) { self.maxConnections = maxConnections }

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
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let session = makers.first(where: { $0.loop === channel.eventLoop })?.session else {
                        preconditionFailure("a connection is on a loop that is not the door's")
                    }
                    try self.admit(channel)
                    try channel.pipeline.syncOperations.addHandler(session(channel))
                }
            }
        do {
            let listener = try await bootstrap.bind(host: host, port: port).get()
            state.withLock { $0.listener = listener }
            return listener.localAddress?.port ?? port
        } catch {
            throw ListenError(host: host, port: port, error)
        }
    }

    private func admit(_ channel: any Channel) throws {
        let id = ObjectIdentifier(channel)
        try state.withLock { state in
            guard state.connections.count < maxConnections, !state.isStopping else { throw NoRoom() }
            state.connections[id] = channel
        }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.connections[id] = nil } }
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
