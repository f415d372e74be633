// The model of a run: its own requests in virtual time, on messages that are delayed as those of the cluster are.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieRing
import CoterieServer

/// What processes take by themselves it knows from the measurements: hops from the last one with R = 1, where the owner that is asked
/// answers alone, fsyncs from the last one with W = 1. The very first is made for that.
struct LabModel: Sendable {
    private let network: LabNetwork
    private let clientZones: [String]
    private let load: LabLoad
    private let seed: UInt64
    /// From one process to another, until what is written is durable, and how late timers are, in milliseconds.
    private var hops: [Double] = []
    private var fsyncs: [Double] = []
    private var wakes: [Double] = []
    /// So many requests for each that was measured make chance small beside that of the measurement, up to a second of computing.
    private static let repetitions = 30
    private static let allowedRequests = 20_000 ... 400_000
    /// So many answers say what is usual.
    private static let fewest = 100

    init(_ plan: LabPlan, _ sweep: Sweep, on cluster: LabCluster) async throws {
        (network, clientZones, load, seed) = (cluster.network, plan.clientZones, LabLoad(plan), plan.seed)
        var plan = plan
        (plan.duration, plan.workload, plan.keepsHistory, plan.clientZones) = (.seconds(2), .a, false, [])
        var calm = cluster
        calm.faults = nil
        let setting = QuorumSetting(n: sweep.settings.map(\.n).max() ?? 1, r: 1, w: 1)
        let record = try await calm.measure(setting, plan, bucket: "lab-own")
        learn(record.own, of: setting)
        if hops.isEmpty || fsyncs.isEmpty {
            throw CommandFailure(
                .failed,
                "too few requests succeeded to know the nodes by (\(record.reads.count) reads, \(record.writes.count) writes): "
                    + (record.errors.isEmpty
                        ? "give a higher --rate" : record.errors.keys.sorted().joined(separator: ", ")))
        }
    }

    mutating func learn(from record: LabRecord, of setting: QuorumSetting) {
        // A client that keeps to its zone may ask a node that is no owner.
        if !setting.isOrdered, clientZones.isEmpty { learn(record.own, of: setting) }
    }

    private mutating func learn(_ own: OwnTimes, of setting: QuorumSetting) {
        func isKnown(_ times: [Double], _ before: [Double]) -> Bool {
            times.count >= (before.isEmpty ? 1 : Self.fewest)
        }
        if setting.r == 1, isKnown(own.reads, hops) { hops = own.reads.map { $0 / 2 } }
        if setting.w == 1, isKnown(own.writes, fsyncs), !hops.isEmpty {
            let travel = 2 * hops.sorted()[hops.count / 2]
            fsyncs = own.writes.map { max(0, $0 - travel) }
        }
        if isKnown(own.wakes, wakes) { wakes = own.wakes }
    }

    /// Many more requests of the same kind. Whoever ends a run early still gets the model of what was measured until then. Nil where
    /// nobody knows who owns what.
    func trials(_ setting: QuorumSetting, _ record: LabRecord) async throws -> LoadedTrials? {
        guard let owners = record.owners else { return nil }
        var times = network.times.following(nodes: owners.layout.members.count)
        (times.hop, times.fsync, times.wake) = (.samples(hops), .samples(fsyncs), .samples(wakes))
        var cluster = ModelledCluster(owners.layout, n: setting.n, groups: owners.groups, times: times)
        if clientZones.count == 1 { cluster.clientZone = clientZones[0] }
        var play = LoadedTrials.Plan(cluster, load, r: setting.quorums.r, w: setting.quorums.w)
        if setting.isOrdered { play.ordered = .inItsZone }
        let requests = min(
            max(record.requests * Self.repetitions, Self.allowedRequests.lowerBound), Self.allowedRequests.upperBound)
        return try await Task { [seed, play] in
            try await TrialCrew(trials: requests, seed: seed).run(play)
        }.value
    }
}

/// Who owns the keys of a measurement.
struct KeyOwners: Sendable {
    let layout: Layout
    /// The partition of each key.
    let groups: [Int]
}
