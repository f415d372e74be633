// The door that speaks Riak's protocol buffers: its settings, and a session for each connection.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// A node's door for Riak's binary clients. Any thread.
public struct RiakDoor: Sendable {
    /// What an operator may set. Configuration section `riak`.
    public struct Settings: Hashable, Sendable {
        /// Where to listen, on the host of the other doors; 0: not at all.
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
    private let logger: Logger
    private let listener: DoorListener

    public init(settings: Settings, limits: Limits, logger: Logger) {
        self.settings = settings
        self.limits = limits
        self.logger = logger
        listener = DoorListener(
            maxConnections: settings.maxConnections,
            refusal: RiakSession.frame(of: RiakError(.overloaded, "too many connections (riak.maxConnections)")))
    }

    /// Listens.
    /// - Parameter node: what the connections of a loop ask; called once for each.
    public func listen(
        host: String, on loops: any EventLoopGroup, node: (any EventLoop) -> any RiakNode
    ) async throws(ListenError) {
        let held = ByteBudget(limit: limits.maxHeldBytes)
        try await listener.listen(host: host, port: settings.port, on: loops, limits: limits) { loop in
            let (node, resting) = (node(loop), YieldQueue(on: loop))
            return { _ in
                let conversation = RiakProtocol(
                    node: node, drawName: { base62(UInt128.random(in: .min ... .max)) })
                return RiakSession(conversation, settings: settings, held: held, resting: resting, logger: logger)
            }
        }
    }

    /// Takes no more requests, answers those under way, closes all connections; after `stopTimeout` at the latest.
    public func stop() async { await listener.stop(within: settings.stopTimeout) }
}
