// A run's end in a word.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine
@testable import CoterieSimulation

@Suite struct OutcomeTests {
    private func report(_ plan: RunPlan, _ happens: (World) -> Void = { _ in }) throws -> RunReport {
        let world = try World(plan)
        world.begin()
        happens(world)
        world.run()
        return world.report()
    }

    @Test func aGoodRunIsOK() throws {
        #expect(try report(.small()).outcome == .ok)
    }

    @Test func twoMembersThatLoseTheirDisksAtOnceDoNotWaitForEachOther() throws {
        var plan = RunPlan.small()
        plan.bounds.liveness = .seconds(5)
        plan.faults.losses = .only([m(1), m(2)])
        let report = try report(plan) { world in
            world.run(for: .milliseconds(20))
            world.faults.perform(.wipe(m(1), downFor: .milliseconds(1)))
            world.faults.perform(.wipe(m(2), downFor: .milliseconds(1)))
        }
        #expect(report.outcome == .ok, "\(report)")
    }

    /// Three of five forget their votes while slots move.
    @Test(arguments: [1, 2, 3] as [UInt64])
    func aLayoutChangeEndsAlthoughMostVotersLoseTheirVotes(_ seed: UInt64) throws {
        var plan = RunPlan.small(seed: seed, operations: 200)
        plan.nodes = 5
        plan.transitions.interval = .milliseconds(5)
        let world = try World(plan)
        world.begin()
        #expect(world.run { !world.layouts.newest.moves.isEmpty })
        for node in world.nodes.prefix(3) {
            node.machine?.control.handle(.votesLost, node.clock.now(at: world.now), &node.effects)
        }
        world.run()
        #expect(world.settling.isEqual && world.layouts.newest.moves.isEmpty)
        let report = world.report()
        #expect(report.outcome == .ok, "\(report)")
    }

    @Test func membersThatNeverMeetAreALivenessFailure() throws {
        var plan = RunPlan.small(operations: 20)
        plan.bounds.liveness = .seconds(2)
        plan.bounds.bootstrap = .seconds(1)
        plan.bounds.safety = .seconds(1)
        plan.network.delay = DelayPlan(least: 5_000_000_000, spread: 0)
        let report = try report(plan)
        #expect(report.outcome == .liveness(.unserving))
        #expect(report.outcome.isFailure)
    }

    /// A part of the last listing is never answered.
    @Test func aBucketThatCannotBeListedIsNamed() throws {
        var plan = RunPlan.small()
        plan.bounds.liveness = .seconds(60)
        let report = try report(plan) { world in
            world.workload(Listings.self)?.isAsking = true
        }
        #expect(report.outcome == .liveness(.unlisted))
        #expect(report.verdict == .liveness(["the bucket default/b cannot be listed"]))
    }

    /// One owner has dropped a key, and no key has been read yet.
    @Test func onlyKeysThatDifferAreNamed() throws {
        var plan = RunPlan.small()
        plan.workload.mix.keep([.blindPut])
        let world = try World(plan)
        world.run { world.stage == .healing }
        world.run { world.keys.indices.allSatisfy(world.keys.isTheSameEverywhere) && world.settling.hintsAreGone }
        let key = try #require(world.keys.indices.first { !world.keys.object($0, at: world.nodes[0]).siblings.isEmpty })
        let removal = Change(group: world.keys.place(of: key)!.group, key: world.keys[key].bytes, action: .remove)
        try world.nodes[0].engine?.apply(Batch([removal]))
        let pending = world.settling.describe(Array(world.keys.indices))
        try #require(pending.count == 2, "\(pending)")
        #expect(pending[0].hasPrefix("\(world.keys[key]) is not the same everywhere: "))
        #expect(pending[1].hasSuffix("have not been read: \(world.keys.count - 1)"))
    }

    /// One owner has handled an event that never was, and tells nobody.
    @Test func clocksThatStayUnequalAreNamed() throws {
        var plan = RunPlan.small()
        plan.bounds.liveness = .seconds(60)
        let report = try report(plan) { world in
            world.run { world.stage == .converging }
            let group = world.keys.place(of: 0)!.group
            var phantom = PartitionClock()
            _ = phantom.add(Dot(ReplicaID(member: m(9), incarnation: Incarnation(nonce: 1)), 1))
            world.nodes[0].machine?.replica.store.clocks.update(group) { $0.adopt(phantom) }
        }
        #expect(report.outcome == .liveness(.restless))
        #expect("\(report.verdict)".contains("the clocks of "))
    }

    @Test func membersThatDoNotFallSilentAreALivenessFailure() throws {
        var plan = RunPlan.small()
        plan.bounds.liveness = .seconds(60)
        let report = try report(plan) { world in
            while world.stage != .over {
                _ = world.nodes[0].peers.send(.layoutRequest(LayoutRequest(epoch: world.layouts.newest.epoch)), to: 1)
                world.run(for: .seconds(1))
            }
        }
        #expect(report.outcome == .liveness(.restless))
        #expect("\(report.verdict)".contains("layoutRequest is still sent"))
    }

    @Test func aBrokenPromiseIsNamedByItsLaw() throws {
        var options = SimulationRun.Options()
        options.canary = .doubledWrite
        let found = (1 ... 10 as ClosedRange<UInt64>).lazy
            .compactMap { try? SimulationRun(seed: $0, options: options).run() }
            .first { if case .safety = $0.verdict { true } else { false } }
        guard case .safety(let violations)? = found?.verdict else {
            Issue.record("no seed has found the canary")
            return
        }
        #expect(found?.outcome == .safety(violations[0].checker))
    }

    @Test func probesAreToldByTheirNamesWhereTheyWereReached() throws {
        let counts = try report(.small()).probes
        #expect(!counts.byName.isEmpty)
        for probe in Probe.allCases {
            #expect(counts.byName[probe.rawValue] == (counts[probe] > 0 ? counts[probe] : nil))
        }
    }
}
