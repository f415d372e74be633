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
        /// The port that `CLUSTER` names, at which the node answers listings for its own slots; 0: `usualClusterPort`, or a free one.
        public var clusterPort = 0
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

        /// Not Redis' own distance of 10,000, which leads from many ports into those that the system gives to outgoing connections.
        package static func usualClusterPort(beside port: Int) -> Int { port + 100 }
    }

    private let settings: Settings
    private let limits: Limits
    private let control: AccessControl
    private let logger: Logger
    private let listener: ClientListener
    private let statistics: ListenerStatistics

    /// - Parameter countExpired: asks the node how many expired keys it has removed.
    public init(
        settings: Settings, limits: Limits, control: AccessControl, logger: Logger,
        countExpired: (@Sendable () -> EventLoopFuture<Int>)? = nil
    ) {
        self.control = control
        self.settings = settings
        self.limits = limits
        var logger = logger
        logger[metadataKey: "protocol"] = "resp"
        self.logger = logger
        listener = ClientListener(
            maxConnections: settings.maxConnections,
            refusal: ByteBuffer(string: "-ERR max number of clients reached\r\n"))
        statistics = ListenerStatistics(connections: { [listener] in listener.count }, countExpired: countExpired)
    }

    /// Listens.
    /// - Parameter reserved: ports that the node or other members will need.
    /// - Parameter node: what the connections of a loop ask; called once for each.
    public func listen(
        host: String, on loops: any EventLoopGroup, avoiding reserved: Set<Int> = [],
        node: (any EventLoop) -> any NodeGateway
    ) async throws(ListenError) {
        let held = ByteBudget(limit: limits.maxHeldBytes)
        var shared: [ObjectIdentifier: (roster: Roster, state: LoopState)] = [:]
        for loop in loops.makeIterator() { shared[ObjectIdentifier(loop)] = prepare(loop, for: node(loop)) }
        let open: Opening = { [shared] (port, isForCluster) throws(ListenError) in
            try await listener.listen(host: host, port: port, on: loops, limits: limits) { loop in
                guard let (roster, state) = shared[ObjectIdentifier(loop)] else { preconditionFailure("a loop is new") }
                return { try session(on: $0, roster, state, held, isClusterClient: isForCluster) }
            }
        }
        _ = try await open(settings.port, false)
        if settings.offersCluster {
            statistics.clusterPort.store(try await openClusterPort(avoiding: reserved, open), ordering: .relaxed)
        }
        statistics.isListening.store(true, ordering: .relaxed)
    }

    /// Makes the sessions of one event loop, without a port.
    package func sessions(
        of node: any NodeGateway, on loop: any EventLoop, held: ByteBudget
    ) -> ClientListener.SessionMaker {
        let (roster, state) = prepare(loop, for: node)
        return { try session(on: $0, roster, state, held, isClusterClient: false) }
    }

    private func prepare(_ loop: any EventLoop, for node: any NodeGateway) -> (roster: Roster, state: LoopState) {
        let roster = Roster(node: node, on: loop)
        let state = LoopState(settings: settings, pace: LoopPace(limit: settings.scripts.time, on: loop))
        state.answerServerTopics(of: roster.node, statistics)
        roster.node.receiveBroadcasts(state.receive)
        return (roster, state)
    }

    /// Returns the port, which is a free one where 0 was asked for.
    private typealias Opening = @Sendable (_ port: Int, _ isForCluster: Bool) async throws(ListenError) -> Int

    /// Clients learn this port from `CLUSTER`, so any one serves if the operator has chosen none.
    private func openClusterPort(avoiding reserved: Set<Int>, _ open: Opening) async throws(ListenError) -> Int {
        guard settings.clusterPort == 0 else { return try await open(settings.clusterPort, true) }
        let usual = Settings.usualClusterPort(beside: settings.port)
        if usual <= UInt16.max, !reserved.contains(usual), let port = try? await open(usual, true) { return port }
        let port = try await open(0, true)
        logger.warning(
            "the usual port for Redis' cluster clients is taken, and this one changes at each start: set resp.clusterPort",
            metadata: ["usual": "\(usual)", "port": "\(port)"])
        return port
    }

    private func session(
        on channel: any Channel, _ roster: Roster, _ state: LoopState, _ held: ByteBudget, isClusterClient: Bool
    ) throws -> any ChannelHandler {
        let id = statistics.accepted.add(1, ordering: .relaxed).newValue
        let gateway = ClientGateway(
            roster.node, for: try control.accept(channel, speaking: "resp"), on: roster.eventLoop)

        let client = RESPClient(
            node: gateway, statistics: statistics, loop: state, id: id, timeout: settings.requestTimeout)
        client.isClusterClient = isClusterClient
        let session = RESPHandler(client, roster: roster, settings: settings, held: held, logger: logger).session
        statistics.clients.add(client, session, on: channel)
        return session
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
    let keyCounts = KeyCounts(coversOwnSlots: false)
    let ownKeyCounts = KeyCounts(coversOwnSlots: true)
    let usage = Usage()
    /// Clients that wait for an element or for copies.
    let blocked = Atomic(0)
    /// 0 while none is open.
    let clusterPort = Atomic(0)
    let countExpired: (@Sendable () -> EventLoopFuture<Int>)?
    /// What that has last told.
    let expired = Atomic(0)

    init(connections: @escaping @Sendable () -> Int, countExpired: (@Sendable () -> EventLoopFuture<Int>)? = nil) {
        (self.connections, self.countExpired) = (connections, countExpired)
    }
}
