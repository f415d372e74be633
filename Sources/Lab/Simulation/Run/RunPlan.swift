// Everything that a run consists of, as one value: the seed draws it (RunPlan+Drawing.swift), a scenario writes it, a
// shrinker makes it smaller. Equal plans give equal runs.

import CoterieClientMachine
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire

/// How long the stages of a run may take, in virtual time.
public struct RunBounds: Hashable, Sendable {
    /// Until every node has served once; then the faults begin all the same.
    public var bootstrap = TimeSpan.seconds(30)
    public var safety = TimeSpan.seconds(120)
    /// Until all serve, and again until all keys are equal.
    public var liveness = TimeSpan.seconds(180)
    /// Without any news of a refill, after which members that wait for each other are given up.
    public var refill = TimeSpan.seconds(30)
    /// Of each read at r=all.
    public var convergenceRead = TimeSpan.seconds(2)

    public init() {}
}

/// A run, before it begins.
public struct RunPlan: Hashable, Sendable {
    /// Decides what is drawn during the run.
    public var seed: UInt64
    public var nodes = 3
    public var replicas = 3
    public var partitions = 8
    public var bucketTypes: [BucketType] = []
    public var replication = ReplicationSettings()
    public var limits = Limits()
    public var storage: LogEngine.Settings = {
        var settings = LogEngine.Settings()
        // A run is short, and has many nodes: memory that is taken and never used costs it time.
        settings.recentBytes = 1 << 20
        return settings
    }()
    public var client = ClientSettings()
    public var network = NetworkPlan()
    public var disk = DiskPlan()
    public var process = ProcessPlan()
    /// The main workload.
    public var workload = WorkloadPlan()
    /// The side workloads, each with its number of requests or keys.
    public internal(set) var sides: [WorkloadKind: Int] = [:]
    /// What the workloads `directories` and `feed` would draw otherwise.
    var directoryStory: DirectoryStory?
    var feedRounds: Int64?
    /// No owner is ever late, so that a request has no reason to fail or to pass one over.
    var isHealthy = false
    public var faults = FaultPlan()
    public var transitions = TransitionPlan()
    public var bounds = RunBounds()
    /// Whether the run goes on, once all owners hold the same, until their clocks are equal and they have fallen silent.
    public var awaitsRest = true
    /// Invariants are checked at every so many ticks; 0: only at the end.
    public var checkEvery = 0
    public var canary: Canary?
    /// Zones by member, the first of member 1; empty: all in one.
    public var zones: [String] = []
    /// What a scenario does, besides what its workload and fault plan draw.
    public var timeline: [Step] = []
    /// What a scenario expects beyond what the store always promises.
    public var expectations = Expectations()

    /// The defaults, without faults.
    public init(seed: UInt64) { self.seed = seed }
}

extension RunPlan {
    /// The first members, and behind them those that may join.
    var machines: Int { nodes + transitions.newcomers }

    /// Members are called n1, n2, … under numbers from 1 on.
    func member(_ number: Int) -> Member {
        Member(
            number: MemberNumber(UInt32(number)), name: "n\(number)",
            zone: zones.indices.contains(number - 1) ? zones[number - 1] : Member.defaultZone,
            peer: Endpoint(host: "10.0.0.\(number)", port: 7101),
            http: Endpoint(host: "10.0.0.\(number)", port: 8101))
    }

    /// A member's place among the machines: they are numbered from 1 on.
    static func index(of member: MemberNumber) -> Int { Int(member.rawValue) - 1 }

    /// The cluster as its operator would define it.
    var definition: ClusterDefinition {
        ClusterDefinition(
            name: "simulated", partitions: partitions, replicas: replicas, members: (1 ... nodes).map(member),
            bucketTypes: bucketTypes.isEmpty ? nil : bucketTypes)
    }

    /// The same without the types that are created later.
    var firstDefinition: ClusterDefinition {
        var first = definition
        first.bucketTypes.removeAll { transitions.lateTypes.contains($0.name) }
        return first
    }

    /// What the checkers must know of the bucket types.
    var rules: [String: BucketRule] {
        var rules: [String: BucketRule] = [:]
        for type in definition.bucketTypes {
            let w = type.properties.w ?? .quorum
            let dw = replication.durability == .fsync ? w : .count(0)
            let judged = workload.bucketTypes.contains(type.name) ? workload.embedding?.judged : nil
            rules[type.name] = BucketRule(
                n: type.n, kind: judged ?? type.kind, r: type.properties.r ?? .quorum, w: w,
                dw: type.properties.dw ?? dw)
        }
        return rules
    }

    /// What the store promises under the faults of this run.
    public var promise: Promise {
        var promise = Promise()
        promise.copies = faults.losesTails ? .durable : .stored
        if faults.losses != .none { promise.lostDisks = max(1, faults.badDisks.count) }
        // A disk that is wiped takes its hints along, and nobody refills them: in turn, each may have had one copy.
        promise.countsFallbacks = faults.losses != .inTurn
        if transitions.hasDisasters { promise.lostDisks = replicas }
        if faults.kinds.contains(.rot) { promise.silentLosses = max(1, faults.badDisks.count) }
        // Each owner looks at its own copy before it mints; all of them together can go further.
        promise.reclaimsMarkers = true
        // A search that needs more would take longer than many runs together.
        promise.linearizabilitySteps = 200_000
        // A fallback sees only what it keeps: each time that owners were away it may bring as many again.
        let haveFallbacks =
            rules.contains { workload.bucketTypes.contains($0.key) && $0.value.n < nodes }
            || sides[.commands] != nil && replicas < nodes
        promise.maximumSiblings = haveFallbacks ? .max : limits.maxSiblings * replicas
        if workload.embedding == .string { promise.overwriting = Set(workload.bucketTypes) }
        return promise
    }
}
