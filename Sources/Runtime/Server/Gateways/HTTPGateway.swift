// The node as HTTP sees it: each call runs on the machine's event loop, and calls back there.

import CoterieAccess
import CoterieCausality
import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTransport
import CoterieWire
import NIOCore
import Tracing

/// Any thread.
final class HTTPGateway: AdminGateway {
    private let settings: NodeSettings
    let core: NodeCore
    private let direct: DirectGateway
    private let network: Network
    private let credentials: NodeCredentials?
    private let startedAt = NIODeadline.now()
    private let forecaster: Forecaster
    private let described: OncePerTick<NodeStatus>

    init(settings: NodeSettings, core: NodeCore, network: Network, credentials: NodeCredentials?) {
        self.credentials = credentials
        self.network = network
        self.settings = settings
        forecaster = Forecaster(
            asksAll: settings.replication.hedgeAfter == .zero, patience: settings.transport.patience)
        self.core = core
        direct = DirectGateway(core, settings: settings)
        described = OncePerTick(on: core.eventLoop)
    }

    var info: NodeInfo { direct.info }
    var layout: Layout { core.layout }
    var now: WallTime { core.clock.now }
    var isClockAgreed: Bool { core.clock.isAgreed }

    /// The request's span is a child of `ServiceContext.current`.
    func perform(
        _ request: consuming ClientRequest, from client: ClientFlow?, _ done: consuming ReplyHandler
    ) -> Bool {
        let done = consume done
        let context = ServiceContext.current
        // The node reads its users through this gateway too.
        let speaking: ClientProtocol? = request.key == Accounts.key ? nil : .http
        if core.eventLoop.inEventLoop { return core.ask(request, from: client, speaking: speaking, in: context, done) }
        core.eventLoop.execute { [core, request] in
            core.ask(request, from: client, speaking: speaking, in: context, done)
        }
        return false
    }

    func list(_ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void) {
        core.eventLoop.execute { self.direct.list(page, until: deadline, done) }
    }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void) {
        core.eventLoop.execute { self.direct.properties(bucket: bucket, of: type, done) }
    }

    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        core.eventLoop.execute { self.direct.setProperties(patch, bucket: bucket, done) }
    }

    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        core.eventLoop.execute { self.direct.broadcast(broadcast, answers: answers) }
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) { direct.receiveBroadcasts(receiver) }

    var faults: (any FaultInjection)? {
        settings.transport.allowsFaults ? NodeFaults(network: network) : nil
    }

    func status() async -> NodeStatus {
        await core.look { [self] _ in described.get { describe(core.status, core.latencies) } }
    }

    func measurements() async -> Measurements { await Measurements(of: core) }

    func requestReport() async -> RequestReport { await core.look { [core] in RequestReport(of: $0, core) } }

    func records(of source: RecordSource, in group: Group, from start: ByteBuffer) async throws(Failure) -> RecordPage {
        try await RecordReader(core: core, source: source, group: group).page(from: start)
    }

    func propertyOverrides() async -> [PropertiesUpdate] { await core.look { $0.propertyOverrides } }

    func freshness(n: Int) async -> FreshnessReport? {
        await forecaster.report(n: n, me: info.member, spansZones: layout.spansZones) {
            await withCheckedContinuation { done in
                core.eventLoop.execute { [core] in done.resume(returning: core.messageTimes) }
            }
        }
    }

    private func describe(_ status: MachineStatus, _ latencies: Latencies) -> NodeStatus {
        var described = NodeStatus(
            node: core.member.name, number: info.member.rawValue, incarnation: "\(status.identity.incarnation)",
            cluster: layout.clusterName, epoch: status.epoch.rawValue, version: CoterieVersion.current,
            uptimeMilliseconds: (NIODeadline.now() - startedAt).nanoseconds / 1_000_000,
            durability: "\(settings.replication.durability)", engine: settings.engine.rawValue,
            requestsInFlight: status.requestsUnderWay)
        described.describe(status, names: name(of:))
        described.countPartitionsWithoutQuorum(in: LayoutDescription(layout, withOwners: true))
        described.transition = core.transitions.describe(
            status.transition.takeovers, bytes: status.counters.bytesTakenOver, at: core.now.monotonic, names: name(of:)
        )
        for (name, value) in status.counters.named { described.counters[name] = value }
        for (name, histogram) in latencies.named where histogram.count > 0 {
            described.latencies[name] = LatencySummary(
                count: histogram.count, p50: histogram.percentile(50), p90: histogram.percentile(90),
                p99: histogram.percentile(99), p999: histogram.percentile(99.9), max: histogram.max)
        }
        described.storage = status.storage.named
        described.storage["leftover_keys"] = status.transition.leftovers
        described.network = network.statistics.named
        described.certificate = credentials?.status
        described.deletes = deletes(status.reclaim)
        if let hindrance = described.deletes.hindrance {
            described.waiting.append(
                NodeStatus.Waiting(
                    what: "deletes to be reclaimed", why: hindrance,
                    milliseconds: status.reclaim.since?.milliseconds ?? described.uptimeMilliseconds, peer: nil))
        }
        return described
    }
}

extension NetworkStatistics {
    /// By the names that `/stats` shows.
    fileprivate var named: [String: Int] {
        let peers = peers.reduce(into: Traffic()) { $0 += $1.traffic }
        let figures = [
            ("peer_bytes_in", peers.bytesIn), ("peer_bytes_out", peers.bytesOut), ("peer_frames_in", peers.framesIn),
            ("peer_frames_out", peers.framesOut), ("client_bytes_in", clientTraffic.bytesIn),
            ("client_bytes_out", clientTraffic.bytesOut),
        ]
        return Dictionary(uniqueKeysWithValues: figures.map { ($0.0, Int(clamping: $0.1)) })
    }
}

extension HTTPGateway {
    private func name(of member: MemberNumber) -> String { layout.name(of: member) }

    private func deletes(_ status: ReclaimStatus) -> NodeStatus.Deletes {
        NodeStatus.Deletes(
            round: status.round, wantedRound: status.wantedRound, waiting: status.waiting, resting: status.resting,
            noted: status.noted, isSearching: status.isWalking, unadvertised: status.unadvertised.map(name(of:)),
            behind: status.behind.map(name(of:)),
            sinceMilliseconds: status.since?.milliseconds)
    }
}

/// The links of a node that was started with faults allowed.
private struct NodeFaults: FaultInjection {
    let network: Network

    func table() async -> FaultTable {
        await withCheckedContinuation { done in
            network.eventLoop.execute { done.resume(returning: network.faultTable ?? FaultTable()) }
        }
    }

    func set(_ table: FaultTable) async {
        await withCheckedContinuation { done in
            network.eventLoop.execute {
                network.setFaults(table)
                done.resume()
            }
        }
    }
}

extension StorageStatistics {
    /// All by the names that `/stats` shows.
    fileprivate var named: [String: Int] {
        [
            "keys": keys, "live_bytes": liveBytes, "total_bytes": totalBytes, "index_bytes": indexBytes,
            "segments": segments, "accepted_bytes": acceptedBytes, "written_bytes": writtenBytes, "flushes": flushes,
            "fsyncs": fsyncs, "compactions": compactions, "checkpoints": checkpoints, "faults": faults,
            "waiting_bytes": waitingBytes, "reused_segments": reusedSegments,
        ]
    }
}
