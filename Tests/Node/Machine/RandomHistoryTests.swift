// Random requests under connections that break, nodes that die, come back and lose their stores. Safety first, then a
// healed cluster must be equal everywhere, and the history must explain what it holds.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTestSupport
import CoterieWire
import NIOCore
import Testing

/// What became of one write, and what it had seen.
private struct Attempt {
    let key: String
    let value: String?
    let observed: Set<String>
    let token: UInt64
    /// The node that was asked, and its life: a door that dies answers nothing.
    let node: Int
    let life: UInt64
    /// A delete that reads for itself: what it deletes is not known to its client.
    var isBlind = false
}

private struct History {
    var attempts: [Attempt] = []
    var seen: [String: (values: Set<String>, context: VersionVector)] = [:]
}

private final class RandomRun {
    let cluster: TestCluster
    let seed: UInt64
    var generator: SeededGenerator
    var history = History()
    let keys = ["k1", "k2", "k3"]
    var values = 0

    init(seed: UInt64) throws {
        self.seed = seed
        generator = SeededGenerator(seed: seed)
        // Half of the runs reclaim what they delete while they go on, the others when all is over.
        var settings = ReplicationSettings()
        settings.roundInterval = seed % 2 == 0 ? .zero : .seconds(2)
        // What happens all the time costs most of the test's: probes and walks are rarer here than in production.
        settings.scrubInterval = seed % 3 == 0 ? .seconds(1) : .zero
        settings.membership.probeInterval = .seconds(4)
        settings.membership.gossipInterval = .seconds(1)
        cluster = try TestCluster(nodes: generator.chance(1, in: 2) ? 3 : 5, seed: seed, settings: settings)
    }

    func run(steps: Int) {
        for _ in 0 ..< steps {
            if generator.chance(1, in: 20) { cluster[anyNode()].engine.readsAreSlow = generator.chance(1, in: 2) }
            switch generator.below(100) {
            case 0 ..< 40: write()
            case 40 ..< 50: delete()
            case 50 ..< 75: read()
            case 75 ..< 82: breakLink()
            case 82 ..< 90: mendLink()
            case 90 ..< 93: cluster.kill(anyNode())
            case 93 ..< 97: restart()
            case 97 ..< 98: wipe()
            default: cluster.pass(.milliseconds(Int64(generator.below(1_500))))
            }
            for _ in 0 ..< generator.below(12) { cluster.step() }
        }
        heal()
    }

    private func anyNode() -> Int { generator.below(cluster.numbers.count) + 1 }
    private func anyUp() -> Int? { generator.pick((1 ... cluster.numbers.count).filter { cluster[$0].isUp }) }

    private func write() {
        guard let node = anyUp(), let name = generator.pick(keys) else { return }
        values += 1
        let value = "v\(values)"
        let known = generator.chance(2, in: 3) ? history.seen[name] : nil
        let token = cluster.ask(node, put(name, value, context: known?.context))
        history.attempts.append(
            Attempt(
                key: name, value: value, observed: known?.values ?? [], token: token, node: node,
                life: cluster[node].life))
    }

    private func delete() {
        guard let node = anyUp(), let name = generator.pick(keys) else { return }
        let known = generator.chance(2, in: 3) ? history.seen[name] : nil
        let token = cluster.ask(node, CoterieNodeMachineTests.delete(name, context: known?.context))
        history.attempts.append(
            Attempt(
                key: name, value: nil, observed: known?.values ?? [], token: token, node: node,
                life: cluster[node].life, isBlind: known == nil))
    }

    private func read() {
        guard let node = anyUp(), let name = generator.pick(keys) else { return }
        let token = cluster.ask(node, get(name))
        for _ in 0 ..< 40 where cluster.reply(token) == nil { cluster.step() }
        if let object = cluster.reply(token)?.object {
            history.seen[name] = (Set(object.values), object.context)
        }
    }

    private func breakLink() { cluster.disconnect(anyMember(), anyMember()) }
    private func mendLink() {
        let (a, b) = (anyMember(), anyMember())
        if a != b { cluster.connect(a, b) }
    }
    private func anyMember() -> MemberNumber { MemberNumber(UInt32(anyNode())) }

    private func restart() {
        let node = anyNode()
        cluster.restart(node)
    }

    /// One store at a time is lost, and only while all others serve: more is more than W = 2 of 3 can bear.
    private func wipe() {
        heal()
        guard cluster.numbers.allSatisfy({ cluster[Int($0.rawValue)].machine.isServing }) else { return }
        cluster.restart(anyNode(), wiped: true)
        // Refilled before anything else may be lost; requests go on meanwhile in other runs of this loop.
        cluster.settle()
    }

    func heal() {
        for number in cluster.numbers where !cluster[Int(number.rawValue)].isUp {
            cluster.restart(Int(number.rawValue))
        }
        for a in cluster.numbers { for b in cluster.numbers where a < b { cluster.connect(a, b) } }
        cluster.pass(.seconds(15))
    }

    func check() {
        for name in keys {
            _ = cluster.call(1, get(name) { $0.r = .all })
            cluster.settle()
        }
        cluster.pass(.seconds(30))
        for name in keys {
            let owners = cluster.owners(name)
            let objects = owners.map { cluster.held($0, name) }
            #expect(Set(objects).count == 1, "seed \(seed): \(name) differs: \(objects)")
            let found = objects[0]?.values ?? []
            #expect(
                objects[0]?.isTombstone != true,
                "seed \(seed): \(name) is deleted, and its marker is there still: \(reclaims)")
            #expect(Set(found).count == found.count, "seed \(seed): \(name): one write has two dots: \(found)")
            explain(name, Set(found))
        }
    }

    private var reclaims: [ReclaimStatus] { cluster.numbers.map { cluster.reclaim(Int($0.rawValue)) } }

    private func explain(_ name: String, _ found: Set<String>) {
        let attempts = history.attempts.filter { $0.key == name }
        for attempt in attempts {
            let reply = cluster.reply(attempt.token)
            if reply == nil, cluster[attempt.node].life == attempt.life {
                Issue.record("seed \(seed): a write of \(name) was never answered by a node that lived on")
            }
            let happened = reply?.isStored ?? false
            let impossible = reply.map { $0.failure?.outcome == .notApplied || $0.object?.isEmpty == true } ?? false
            if let value = attempt.value {
                if impossible { #expect(!found.contains(value), "seed \(seed): \(value) was refused, and is there") }
                let overwritten = attempts.contains { other in
                    other.observed.contains(value)
                        || (other.isBlind && other.token != attempt.token)
                }
                if happened, !overwritten {
                    #expect(found.contains(value), "seed \(seed): \(value) was acknowledged, and is lost: \(found)")
                }
            }
            if happened {
                let back = attempt.observed.intersection(found)
                #expect(back.isEmpty, "seed \(seed): \(back) of \(name) came back")
            }
        }
    }
}

@Suite struct RandomHistoryTests {
    @Test(arguments: 0 ..< 8 * seedsFactor) func aHealedClusterHoldsWhatItsHistoryExplains(block: Int) throws {
        for seed in UInt64(block * 25) ..< UInt64(block * 25 + 25) {
            let run = try RandomRun(seed: seed)
            run.run(steps: 120)
            run.check()
        }
    }

    @Test func aSeedDecidesTheRun() throws {
        func trace(_ seed: UInt64) throws -> [Counters] {
            let run = try RandomRun(seed: seed)
            run.run(steps: 80)
            return run.cluster.numbers.map { run.cluster[Int($0.rawValue)].machine.counters }
        }
        #expect(try trace(4) == trace(4))
        #expect(try trace(4) != trace(5))
    }
}
