// Who finds the owners of a key: a client that knows the layout, or whichever node it asks. Dynamo's authors compared the two on their
// clusters (DeCandia et al., SOSP 2007, section 6.4); here production's client and nodes do it in virtual time.

import CoterieClientMachine
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

/// One load, asked in one of the two ways.
public struct CoordinationRun: Sendable {
    /// What clients waited, in milliseconds.
    public struct Latencies: Hashable, Sendable {
        public var reads: [Double] = []
        public var writes: [Double] = []
    }

    /// What each message takes, in nanoseconds, each as likely. Not empty.
    public var delays: [Int64]
    public var nodes = 12
    public var requests = 6_000

    public init(delays: [Int64]) {
        precondition(!delays.isEmpty, "a run has delays")
        self.delays = delays
    }

    /// - Parameter knowsOwners: whether clients send to owners; else to any node in turn, which passes on what it has to.
    public func run(knowsOwners: Bool, seed: UInt64) throws(LayoutError) -> Latencies {
        let world = try World(plan(knowsOwners, seed))
        world.run { world.stage > .safety }
        var found = Latencies()
        for record in world.history.records where record.outcome == .ok {
            guard let returned = record.returned else { continue }
            let waited = Double(returned.nanoseconds - record.called.nanoseconds) / 1e6
            if record.action.isWrite { found.writes.append(waited) } else { found.reads.append(waited) }
        }
        return found
    }

    private func plan(_ knowsOwners: Bool, _ seed: UInt64) -> RunPlan {
        var plan = RunPlan(seed: seed)
        (plan.nodes, plan.replicas, plan.partitions) = (nodes, 3, 32)
        plan.network.drawnDelays = delays
        plan.network.patience = .zero
        plan.client.routing = knowsOwners ? .owners : .seeds
        plan.client.hedgeAfter = nil
        plan.faults.atMost = 0
        plan.bounds.safety = .seconds(3_600)
        plan.replication.exchangeInterval = .seconds(3_600)
        plan.disk.access = DelayPlan(least: 1_000, spread: 0)
        plan.disk.fsync = DelayPlan(least: 1_000, spread: 0)
        var mix = WorkloadPlan.Mix()
        (mix.get, mix.put, mix.blindPut, mix.update) = (1, 1, 0, 0)
        (mix.blindDelete, mix.delete, mix.conditional) = (0, 0, 0)
        plan.workload.mix = mix
        (plan.workload.clients, plan.workload.sessionsPerClient, plan.workload.doorSessions) = (4, 4, 0)
        (plan.workload.operations, plan.workload.keysPerType, plan.workload.skewness) = (requests, 400, 0)
        (plan.workload.floors, plan.workload.returnBody, plan.workload.forgetting) = (0, 0, 0)
        // So that messages seldom wait behind each other.
        plan.workload.thinkTime = .milliseconds(40)
        plan.workload.timeout = .seconds(30)
        plan.workload.quorums = [WorkloadPlan.Quorums(r: .count(2), w: .count(2))]
        return plan
    }
}
