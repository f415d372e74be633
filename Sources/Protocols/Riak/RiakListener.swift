// The listener for Riak's protocol buffers: its settings, and a session for each connection.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// A node's listener for Riak's binary clients. Any thread.
public struct RiakListener: Sendable {
    /// What an operator may set. Configuration section `riak`.
    public struct Settings: Hashable, Sendable {
        /// Where to listen, on the host of the other listeners; 0: not at all.
        public var port = 0
        /// Connections at once; further ones get an error and are closed.
        public var maxConnections = 8_192
        /// Requests of one connection that are under way at once.
        public var maxPipelined = 256
        /// A frame that has begun must be whole after so long.
        public var frameTimeout = TimeSpan.seconds(120)
        /// How long requests under way may take once the node stops.
        public var stopTimeout = TimeSpan.seconds(10)

        public init() {}
    }

    private let settings: Settings
    private let limits: Limits
    private let control: AccessControl
    private let logger: Logger
    private let listener: ClientListener

    public init(settings: Settings, limits: Limits, control: AccessControl, logger: Logger) {
        self.control = control
        self.settings = settings
        self.limits = limits
        var logger = logger
        logger[metadataKey: "protocol"] = "riak"
        self.logger = logger
        listener = ClientListener(
            maxConnections: settings.maxConnections,
            refusal: RiakHandler.frame(of: RiakError(.overloaded, "too many connections (riak.maxConnections)")))
    }

    /// Listens.
    /// - Parameter node: what the connections of a loop ask; called once for each.
    public func listen(
        host: String, on loops: any EventLoopGroup, node: (any EventLoop) -> any NodeGateway
    ) async throws(ListenError) {
        let held = ByteBudget(limit: limits.maxHeldBytes)
        try await listener.listen(host: host, port: settings.port, on: loops, limits: limits) { loop in
            sessions(of: node(loop), on: loop, held: held)
        }
    }

    /// Makes the sessions of one event loop.
    package func sessions(
        of node: any NodeGateway, on loop: any EventLoop, held: ByteBudget
    ) -> ClientListener.SessionMaker {
        let roster = Roster(node: node, on: loop)
        return { channel in
            let gateway = ClientGateway(roster.node, for: try control.accept(channel, speaking: "riak"), on: loop)
            let conversation = RiakProtocol(node: gateway, drawName: { base62(UInt128.random(in: .min ... .max)) })
            return RiakHandler(conversation, roster: roster, settings: settings, held: held, logger: logger).session
        }
    }

    /// Takes no more requests, answers those under way, closes all connections; after `stopTimeout` at the latest.
    public func stop() async { await listener.stop(within: settings.stopTimeout) }
}
