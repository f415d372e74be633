// A node of a cluster, to run as a process (`coterie serve`) or inside a program of one's own.

import CoterieCausality
import CoterieFileDisk
import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import NIOPosix
import Synchronization

/// One node: its store, its place in the cluster, its listeners.
///
/// ```swift
/// let node = try CoterieNode(settings: settings, logger: Logger(label: "coterie"))
/// try await node.run()  // until `stop()` or cancellation
/// ```
public final class CoterieNode: Sendable {
    /// How far a running node is.
    public enum Phase: Hashable, Sendable {
        /// It answers health checks, and waits for other nodes or an operator, for however long.
        case waiting(reason: String)
        case serving
    }

    /// Who this node is, and under which layout.
    private struct Place {
        let layout: Layout
        /// At the addresses where it listens.
        let member: Member
        let ports: ProtocolPorts
    }

    public let settings: NodeSettings
    private let logger: Logger
    /// That of the cluster's creation; nil for a node that came later.
    private let first: Layout?
    private let admission = Mutex<Admission?>(nil)
    private let credentials = Mutex<NodeCredentials?>(nil)
    private let entered: @Sendable (Phase) -> Void
    private let stopping: AsyncStream<Void>
    private let stopRequest: AsyncStream<Void>.Continuation

    /// A node that has not touched its disk or the network yet.
    /// - Parameter entered: is told each phase, on any thread.
    /// - Throws: what is wrong with the settings.
    public init(settings: NodeSettings, logger: Logger, entered: @escaping @Sendable (Phase) -> Void = { _ in })
        throws(NodeStartError)
    {
        guard settings.mayBeAMember else {
            throw .unknownNode(name: settings.node, known: settings.cluster.members.map(\.name))
        }
        if let problem = settings.problem ?? settings.limits.problem ?? settings.replication.problem
            ?? settings.transport.problem
        {
            throw .configuration(problem)
        }
        do throws(LayoutError) {
            first = settings.member != nil ? try Layout(first: settings.cluster) : nil
        } catch {
            throw .layout(error)
        }
        if let first, let objection = settings.types.objection(to: first) { throw .unknownType(objection) }
        self.settings = settings
        self.logger = logger
        self.entered = entered
        (stopping, stopRequest) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Asks a running node to stop: it finishes what is under way and refuses the rest. Returns at once.
    public func stop() async {
        stopRequest.yield()
        admission.withLock { $0 }?.cancel()
    }

    /// Reads the certificate again now; a serving node also does so every second. If it is unusable, the old one stays.
    public func reloadCredentials() async { await credentials.withLock { $0 }?.reloadNow() }

    /// Opens the store, joins the peers, serves; returns when it has stopped. A node that is not in the cluster yet asks to be
    /// taken in first.
    /// - Throws: `NodeStartError`.
    public func run() async throws {
        let nonce = UInt64.random(in: 1 ... .max)
        let security = try await NodeSecurity(settings: settings, logger: logger)
        credentials.withLock { $0 = security.credentials }
        let store = try OpenedStore(settings: settings, logger: logger)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let eventLoop = group.next()
        let place: Place
        do {
            place = try await findPlace(try storedLayout(in: store.engine), nonce: nonce, security, on: eventLoop)
            try security.check(place.member, in: place.layout)
        } catch {
            try? await group.shutdownGracefully()
            throw error
        }
        let (layout, member, settings) = (place.layout, place.member, self.settings.inheriting(place.ports))
        // While slots move the weights are not met yet.
        for note in layout.moves.isEmpty ? layout.placementNotes : [] {
            logger.warning("placement", metadata: ["note": "\(note)"])
        }
        var transport = security.transport
        transport.listen = listening(at: member.peer)
        let node: WiredNode
        do {
            node = try WiredNode(
                member, of: layout, nonce: nonce, store: store, settings: settings, transport: transport,
                control: security.control, on: eventLoop, logger: logger)
        } catch {
            try? await group.shutdownGracefully()
            throw error
        }
        let (core, network, listeners, lanes) = (node.core, node.network, node.listeners, node.core.lanes)
        core.whenDismissed = { [self] in Task { await self.stop() } }
        // A copy from before a move starts at the former addresses, and learns of the move only from the others.
        if !settings.mayMove { core.whenPlacedElsewhere = core.whenDismissed }
        do {
            try await serve(core, network, listeners, security)
        } catch {
            await shutDown(core, network, listeners, lanes, group)
            throw error
        }
        await shutDown(core, network, listeners, lanes, group)
        try checkAddresses(of: member, in: core.layout)
    }

    /// Throws if the layout has the member elsewhere, unless the operator has asked for a move.
    private func checkAddresses(of member: Member, in layout: Layout) throws(NodeStartError) {
        guard !settings.mayMove, let known = layout.member(member.number), known.addresses != member.addresses else {
            return
        }
        throw .otherAddresses(name: member.name, known: known.addresses, given: member.addresses)
    }

    private func listening(at address: Endpoint) -> Endpoint {
        Endpoint(host: settings.listenHost ?? address.host, port: address.port)
    }

    /// The newest layout that is known here, and this node in it.
    private func findPlace(
        _ stored: Layout?, nonce: UInt64, _ security: NodeSecurity, on eventLoop: any EventLoop
    ) async throws -> Place {
        var answer: Admission.Answer?
        if stored == nil, let joining = settings.joining {
            answer = try await ask(joining, nonce: nonce, security, on: eventLoop)
        }
        guard let layout = stored ?? answer?.layout ?? first else {
            throw NodeStartError.notAdmitted(name: settings.node, directory: settings.dataDirectory)
        }
        guard let known = layout.member(named: settings.node) else {
            // Where only the command line has the name, it may be mistyped.
            throw first == nil && settings.joining == nil
                ? NodeStartError.unknownNode(name: settings.node, known: layout.members.map(\.name))
                : NodeStartError.left(name: settings.node, epoch: layout.epoch, directory: settings.dataDirectory)
        }
        if let objection = settings.types.objection(to: layout) { throw NodeStartError.unknownType(objection) }
        let member = settings.placed(known)
        if member != known {
            if let objection = StagedChange(joining: member).objection {
                throw NodeStartError.configuration("\(objection)")
            }
            try checkAddresses(of: member, in: layout)
            logger.notice(
                "this node has moved, and asks the others to change the layout",
                metadata: ["from": "\(known.addresses)", "to": "\(member.addresses)"])
        }
        let inherited = InheritedPorts(settings: settings, logger: logger)
        guard let answer else { return Place(layout: layout, member: member, ports: inherited.remembered) }
        let ports = await inherited.take(answer.ports, for: member, in: layout, on: eventLoop)
        return Place(layout: layout, member: member, ports: ports)
    }

    /// Asks the cluster for a layout that names this node, and answers health checks meanwhile.
    private func ask(
        _ joining: NodeSettings.Joining, nonce: UInt64, _ security: NodeSecurity, on eventLoop: any EventLoop
    ) async throws -> Admission.Answer? {
        let joining = NodeSettings.Joining(seeds: joining.seeds, member: settings.placed(joining.member))
        // Who is taken in is a member from then on: what would keep it from serving is found before.
        if let error = await ListenError.trying(listening(at: joining.member.peer), on: eventLoop) {
            throw NodeStartError.peerPort(error)
        }
        let listener = WaitingListener()
        let reason = Admission.purpose(isMember: first != nil)
        do throws(ListenError) {
            try await listener.listen(
                at: listening(at: joining.member.http), reason: reason, control: security.control, on: eventLoop)
        } catch {
            throw NodeStartError.peerPort(error)
        }
        let admission = Admission(
            joining, process: nonce, memberOf: first?.clusterName, directory: settings.dataDirectory, on: eventLoop,
            transport: security.transport, logger: logger)
        self.admission.withLock { $0 = admission }
        defer { self.admission.withLock { $0 = nil } }
        entered(.waiting(reason: reason))
        do {
            let answer = try await admission.ask()
            await listener.stop()
            return answer
        } catch {
            await listener.stop()
            throw error
        }
    }

    private func serve(_ core: NodeCore, _ network: Network, _ listeners: BinaryListeners, _ security: NodeSecurity)
        async throws
    {
        let member = core.member
        do {
            _ = try await network.eventLoop.flatSubmit { network.start(receiver: core) }.get()
        } catch let error as ListenError {
            throw NodeStartError.peerPort(error)
        }
        let gateway = HTTPGateway(settings: settings, core: core, network: network, credentials: security.credentials)
        let users = security.keeper(for: gateway)
        if let users { core.eventLoop.execute { core.whenMemberConnected = users.catchUpSoon } }
        let host = settings.listenHost ?? member.http.host
        try await listeners.open(host: host)
        let layouts = LayoutAnnouncer(network)
        let addresses = AddressAnnouncer(network, of: member, seeds: settings.joining?.seeds ?? [])
        network.eventLoop.execute { [mayMove = settings.mayMove] in
            layouts.begin()
            if mayMove { addresses.begin() }
        }
        defer {
            network.eventLoop.execute {
                layouts.end()
                addresses.end()
            }
        }
        let ports = [member.http.port] + (settings.http.adminPort > 0 ? [settings.http.adminPort] : [])
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            let (listening, isListening) = AsyncStream<Void>.makeStream()
            for port in ports {
                let http = HTTPListener(
                    gateway: gateway, bind: Endpoint(host: host, port: port), settings: settings.http,
                    control: security.control, users: users, group: listeners.loops, tracer: settings.activeTracer,
                    logger: logger)
                tasks.addTask {
                    do {
                        try await http.run { _ in isListening.yield() }
                    } catch let error as HTTPListenError {
                        throw NodeStartError.httpPort(error)
                    }
                }
            }
            tasks.addTask { [self] in
                for await _ in listening.prefix(ports.count) {}
                try Task.checkCancellation()
                entered(.waiting(reason: "waiting for other members: see coterie cluster status"))
                core.eventLoop.execute { [self] in
                    core.start { [self] in announce(core) }
                }
                await withDiscardingTaskGroup { upkeep in
                    upkeep.addTask { await users?.run() }
                    upkeep.addTask { await security.credentials?.watch() }
                    for await _ in stopping { break }
                    upkeep.cancelAll()
                }
                await listeners.close()
                await withCheckedContinuation { stopped in
                    core.eventLoop.execute { core.stop { stopped.resume() } }
                }
            }
            try await tasks.next()
            tasks.cancelAll()
            while let _ = try? await tasks.next() {}
        }
    }

    private func announce(_ core: NodeCore) {
        if settings.transport.allowsFaults {
            logger.warning("faults are allowed: any HTTP client can cut and delay this node's links")
        }
        let member = core.member
        logger.notice(
            "serving",
            metadata: [
                "node": "\(member.name)", "cluster": "\(core.layout.clusterName)", "epoch": "\(core.layout.epoch)",
                "peer": "\(member.peer)", "http": "\(member.http)", "durability": "\(settings.replication.durability)",
            ])
        entered(.serving)
    }

    private func shutDown(
        _ core: NodeCore, _ network: Network, _ listeners: BinaryListeners, _ lanes: DiskLanes,
        _ group: MultiThreadedEventLoopGroup
    ) async {
        await listeners.close()
        try? await network.eventLoop.flatSubmit {
            core.cancelTimers()
            return network.shutdown()
        }.get()
        await lanes.stop()
        try? await group.shutdownGracefully()
        await listeners.shutDown()
    }

    /// The layout that this store was created with or has learnt; it must be of this cluster.
    private func storedLayout(in engine: any StorageEngine) throws(NodeStartError) -> Layout? {
        guard let record = engine.metadata("layout") else { return nil }
        let stored: Layout
        do throws(LayoutError) {
            stored = try Layout(decoding: record)
        } catch {
            throw .otherCluster(directory: settings.dataDirectory, difference: "its layout cannot be read: \(error)")
        }
        guard let first, let member = settings.member else { return stored }
        if let difference = stored.difference(from: first, member: member) {
            throw .otherCluster(directory: settings.dataDirectory, difference: difference)
        }
        if stored.epoch == first.epoch, stored.bucketTypes != first.bucketTypes || stored.hashKey != first.hashKey {
            logger.warning("the cluster was created with other bucket types or another hash key; those count")
        }
        return stored
    }
}

extension Layout {
    /// What keeps a store with this layout from serving as `member` under a definition that gives `other`.
    fileprivate func difference(from other: Layout, member: Member) -> String? {
        if clusterName != other.clusterName { return "it is of '\(clusterName)', not of '\(other.clusterName)'" }
        if let own = self.member(member.number), own.name != member.name {
            return "member \(member.number) is '\(own.name)' there, not '\(member.name)'"
        }
        guard epoch == other.epoch, digest != other.digest else { return nil }
        if partitionCount != other.partitionCount {
            return "it has \(partitionCount) partitions, not \(other.partitionCount)"
        }
        if replicas != other.replicas { return "it has \(replicas) replicas of each key, not \(other.replicas)" }
        // Addresses may differ: members move.
        if !members.elementsEqual(
            other.members, by: { ($0.number, $0.name, $0.zone, $0.weight) == ($1.number, $1.name, $1.zone, $1.weight) })
        {
            let (here, there) = (other.members.map(\.description), members.map(\.description))
            return "its members are \(there.joined(separator: ", ")), not \(here.joined(separator: ", "))"
        }
        return nil
    }
}
