// The model of a run: its own requests in virtual time, on messages that are delayed as those of the cluster are.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieServer

/// What processes take by themselves it knows from the measurements: hops from the last one with R = 1, where the owner that is asked
/// answers alone, fsyncs from the last one with W = 1. The very first is made for that.
struct LabModel: Sendable {
    private let latency: LatencyProfile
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

    init(_ latency: LatencyProfile, _ plan: LabPlan, _ sweep: Sweep, on cluster: LabCluster) async throws {
        (self.latency, load, seed) = (latency, LabLoad(plan), plan.seed)
        var plan = plan
        (plan.duration, plan.workload, plan.keepsHistory) = (.seconds(2), .a, false)
        var calm = cluster
        calm.faults = nil
        let setting = QuorumSetting(n: sweep.settings.map(\.n).max() ?? 1, r: 1, w: 1)
        let record = try await calm.measure(setting, plan, bucket: "lab-own")
        learn(from: record, of: setting)
        if hops.isEmpty || fsyncs.isEmpty {
            throw CommandFailure(
                .failed,
                "too few requests succeeded to know the nodes by (\(record.reads.count) reads, \(record.writes.count) writes): "
                    + (record.errors.isEmpty
                        ? "give a higher --rate" : record.errors.keys.sorted().joined(separator: ", ")))
        }
    }

    mutating func learn(from record: LabRecord, of setting: QuorumSetting) {
        guard !setting.isOrdered else { return }
        let own = record.own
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
        let owners = record.owners
        guard owners.nodes > 0 else { return nil }
        let cluster = ModelledCluster(
            nodes: owners.nodes, owners: owners.owners, groups: owners.groups, way: latency.w, hop: .samples(hops),
            fsync: .samples(fsyncs), wake: .samples(wakes))
        let none = LoadedTrials(cluster, load, r: setting.r, w: setting.w, isOrdered: setting.isOrdered, seed: seed)
        let requests = min(
            max(record.requests * Self.repetitions, Self.allowedRequests.lowerBound), Self.allowedRequests.upperBound)
        return try await Task { [seed] in
            try await TrialCrew(trials: requests, seed: seed).run(none, ofPart: none.requestsOfPart)
        }.value
    }
}

/// Who owns the keys of a measurement.
struct KeyOwners: Sendable {
    var nodes = 0
    /// Of each partition, as places in the list of members, the preferred one first.
    var owners: [[Int]] = []
    /// The partition of each key.
    var groups: [Int] = []
}
