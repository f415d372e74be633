// The listener for Redis' clients: its settings, and a session for each connection.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieScripting
import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import Synchronization

/// A node's listener for Redis' clients. Any thread.
public struct RESPListener: Sendable {
    /// What an operator may set. Configuration section `resp`.
    public struct Settings: Hashable, Sendable {
        /// Where to listen, on the host of the other listeners; 0: not at all.
        public var port = 0
        /// Connections at once; further ones get an error and are closed.
        public var maxConnections = 10_000
        /// Commands of one connection that are under way at once.
        public var maxPipelined = 1_024
        /// Bytes of one command.
        public var maxCommandBytes = 64 << 20
        /// Words of one command.
        public var maxArguments = 1 << 20
        /// Channels and patterns of one connection.
        public var maxSubscriptions = 65_536
        /// A subscriber with more bytes than this left to take is disconnected.
        public var maxSubscriberBytes = 32 << 20
        /// Bytes that each event loop keeps of large sorted sets that were ranked lately, about; 0: none.
        public var rankingBytes = 32 << 20
        /// How long a command may wait for replicas. Clients that hear nothing send the command again, go-redis after 3 s and redis-py
        /// after 5 s, and an increment would count twice.
        public var requestTimeout = TimeSpan.milliseconds(2_500)
        /// A command that has begun to come must go on coming, and be whole after twice so long at the latest.
        public var commandTimeout = TimeSpan.seconds(120)
        /// After so long without a command a connection is closed; zero: never.
        public var idleTimeout = TimeSpan.zero
        /// How long commands under way may take once the node stops.
        public var stopTimeout = TimeSpan.seconds(10)
        /// A command that takes so long enters `SLOWLOG`.
        public var slowCommand = TimeSpan.milliseconds(100)
        /// Whether `CLUSTER` tells clients the members' addresses.
        public var offersCluster = true
        /// Configuration section `scripts`.
        package var scripts = LuaEngine.Limits()

        public init() {}
    }

    private let settings: Settings
    private let limits: Limits
    private let control: AccessControl
    private let logger: Logger
    private let listener: ClientListener
    private let statistics: ListenerStatistics

    public init(settings: Settings, limits: Limits, control: AccessControl, logger: Logger) {
        self.control = control
        self.settings = settings
        self.limits = limits
        var logger = logger
        logger[metadataKey: "protocol"] = "resp"
        self.logger = logger
        listener = ClientListener(
            maxConnections: settings.maxConnections,
            refusal: ByteBuffer(string: "-ERR max number of clients reached\r\n"))
        statistics = ListenerStatistics { [listener] in listener.count }
    }

    /// Listens.
    /// - Parameter node: what the connections of a loop ask; called once for each.
    public func listen(
        host: String, on loops: any EventLoopGroup, node: (any EventLoop) -> any NodeGateway
    ) async throws(ListenError) {
        let held = ByteBudget(limit: limits.maxHeldBytes)
        try await listener.listen(host: host, port: settings.port, on: loops, limits: limits) { loop in
            let roster = Roster(node: node(loop), on: loop)
            let state = LoopState(settings: settings)
            state.answerServerTopics(of: roster.node, statistics)
            roster.node.receiveBroadcasts(state.receive)
            return { channel in
                let id = statistics.accepted.add(1, ordering: .relaxed).newValue
                let gateway = ClientGateway(roster.node, for: try control.accept(channel, speaking: "resp"), on: loop)
                let client = RESPClient(
                    node: gateway, statistics: statistics, loop: state, id: id,
                    timeout: settings.requestTimeout)
                let session = RESPHandler(client, roster: roster, settings: settings, held: held, logger: logger)
                    .session
                statistics.clients.add(client, session, on: channel)
                return session
            }
        }
        statistics.isListening.store(true, ordering: .relaxed)
    }

    /// Takes no more commands, answers those under way, closes all connections; after `stopTimeout` at the latest.
    public func stop() async {
        statistics.isListening.store(false, ordering: .relaxed)
        await listener.stop(within: settings.stopTimeout)
    }
}

/// What the listener counts, on all its event loops.
final class ListenerStatistics: Sendable {
    let connections: @Sendable () -> Int
    let accepted = Atomic(0)
    let commands = Atomic(0)
    let startedAt = NIODeadline.now()
    let isListening = Atomic(false)
    let clients = ClientRegistry()
    let slowLog = SlowLog()
    let keyCounts = KeyCounts()

    init(connections: @escaping @Sendable () -> Int) { self.connections = connections }
}
