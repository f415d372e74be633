// Three real nodes in one process, with their listeners, shells, peer connections and log engines, which move in steps.
//
// In a step, each node reads what has come and runs its tasks: that is one tick. Its disk then does what it was given. Bytes between
// nodes and the disk's completions arrive in the next step. The clocks stand still within a step, so every run batches alike.

import CCoterieCounting
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieTransport
import Logging
import NIOCore

/// Only what the nodes' event loops do is counted. One cluster may run at a time, because it sets the process's clocks.
final class SteppedCluster {
    private final class Host {
        let loop = SteppedLoop()
        let disk = UncountedDisk()
        let node: PortlessNode
        let threads: [ParkedThread]
        var channels: [MemoryChannel] = []

        init(_ member: Member, of cluster: ClusterDefinition) throws {
            var settings = NodeSettings(node: member.name, dataDirectory: "", cluster: cluster)
            settings.readThreads = 1
            var logger = Logger(label: member.name, factory: { StreamLogHandler.standardError(label: $0) })
            logger.logLevel = .warning
            let nonce = 0x9e37_79b9_7f4a_7c15 &* UInt64(member.number.rawValue)
            node = try PortlessNode(member, settings: settings, nonce: nonce, disk: disk, on: loop, logger: logger)
            threads = node.diskThreads.map(ParkedThread.init)
        }

        func makeChannel() -> MemoryChannel {
            channels.append(MemoryChannel(on: loop))
            return channels[channels.count - 1]
        }

        var nextWork: NIODeadline? { channels.contains(where: \.isReadable) ? .distantPast : loop.nextWork }

        func tick() {
            for channel in channels where channel.isReadable { Callgrind.counted(channel.receive) }
            Callgrind.counted(loop.run)
            for thread in threads { thread.run() }
        }
    }

    static let nodes = 3
    private static let step = TimeAmount.microseconds(100)
    private static let birth = NIODeadline.uptimeNanoseconds(0) + .hours(1)

    private var hosts: [Host] = []
    private var wires: [(from: MemoryChannel, to: MemoryChannel)] = []
    private(set) var now = birth {
        didSet { coterie_set_clocks(Int64(now.uptimeNanoseconds)) }
    }

    /// Returns when all nodes serve.
    init() throws {
        coterie_set_clocks(Int64(now.uptimeNanoseconds))
        guard NIODeadline.now() == now else { throw PartFailure("the clocks can be stopped only on Linux with glibc") }
        // Nothing listens at these addresses, and nothing dials them.
        let members = (1 ... Self.nodes).map { number in
            Member(
                number: MemberNumber(UInt32(number)), name: "n\(number)",
                peer: Endpoint(host: "127.0.0.1", port: 7100 + number),
                http: Endpoint(host: "127.0.0.1", port: 8100 + number))
        }
        hosts = try members.map { try Host($0, of: ClusterDefinition(name: "parts", members: members)) }
        for (low, high) in [(0, 1), (0, 2), (1, 2)] {
            let (dialled, accepted) = (hosts[low].makeChannel(), hosts[high].makeChannel())
            try hosts[high].node.network.prepare(accepted: accepted)
            try hosts[low].node.network.dial(members[high].number, over: dialled)
            wires += [(dialled, accepted), (accepted, dialled)]
        }
        try run(until: "all nodes serve") { hosts.allSatisfy(\.node.isServing) }
    }

    /// Ends the threads. The memory of the nodes stays until the process ends.
    func stop() {
        for thread in hosts.flatMap(\.threads) { thread.stop() }
    }

    var epoch: Epoch { hosts[0].node.network.layout.epoch }

    /// The node's end of a new connection.
    func connect(to place: Int, speaking spoken: LoadProtocol) throws -> MemoryChannel {
        let (node, channel) = (hosts[place].node, hosts[place].makeChannel())
        switch spoken {
        case .native: try node.network.prepare(accepted: channel)
        case .redis: try channel.pipeline.syncOperations.addHandler(node.sessions.redis(channel))
        case .riak: try channel.pipeline.syncOperations.addHandler(node.sessions.riak(channel))
        case .http: try channel.pipeline.syncOperations.addHandler(node.sessions.http(channel))
        }
        channel.pipeline.fireChannelActive()
        return channel
    }

    // MARK: Time

    func run(until goal: String, _ isReached: () throws -> Bool) throws {
        let deadline = now + .seconds(10)
        while try !isReached() {
            guard try step(before: deadline) else { throw PartFailure("waited in vain until \(goal)") }
        }
    }

    func run(for time: TimeAmount) throws {
        let end = now + time
        while try step(before: end) {}
        now = end
    }

    /// Ends the periodic work: each such job waits for a timer that is set by now. Timers of later requests fire as usual.
    func suspendBackgroundWork() {
        for host in hosts { host.loop.suspendTimers() }
    }

    /// Returns false if nothing happens before the deadline.
    private func step(before deadline: NIODeadline) throws -> Bool {
        let next = max(now + Self.step, hosts.compactMap(\.nextWork).min() ?? .distantFuture)
        guard next < deadline else { return false }
        now = next
        for host in hosts where host.nextWork ?? .distantFuture <= now {
            host.tick()
            guard host.channels.allSatisfy(\.isActive) else { throw PartFailure("a node has closed a connection") }
        }
        for wire in wires where wire.from.outgoing.readableBytes > 0 {
            wire.to.incoming.writeImmutableBuffer(wire.from.outgoing)
            wire.from.outgoing.clear()
        }
        return true
    }

    // MARK: Sums of all nodes

    func countRecords() throws -> Int { try hosts.reduce(0) { try $0 + $1.disk.countRecords() } }

    /// Those between members.
    var messages: Int { hosts.flatMap(\.node.network.statistics.peers).reduce(0) { $0 + Int($1.traffic.framesOut) } }
}
