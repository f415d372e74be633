// The tour's chapters on ordered commands: a unique name, and order numbers.

import CoterieClient
import CoterieCommandSupport
import CoterieLoad
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieWire
import NIOCore

/// Races on a cluster whose nodes all run.
struct OrderedStory: Sendable {
    let stage: DemoStage
    let narrator: Narrator

    private static let names = 20

    private var members: [Member] { stage.cluster.members }

    func tell() async throws {
        let clients = try members.map { try stage.client(through: $0) }
        await claimNames(clients.map { $0.bucket("names") })
        for client in clients { await client.close() }
        try await drawNumbers()
    }

    private func claimNames(_ buckets: [Bucket]) async {
        narrator.act("Five people want the same name")
        narrator.say("Each asks another node, at the same moment. A write with a condition is an ordered command:")
        narrator.command("coterie put names ada 'of \(members[0].name)' --if-absent --node \(members[0].name)")
        var wrong: [String] = []
        for name in (1 ... Self.names).map({ "ada\($0)" }) {
            let answers = await withTaskGroup(of: (node: String, error: CoterieError?).self) { group in
                for (bucket, member) in zip(buckets, members) {
                    group.addTask { (member.name, await Self.claim(name, for: member.name, in: bucket)) }
                }
                return await group.reduce(into: []) { $0.append($1) }
            }
            let winners = answers.filter { $0.error == nil }.map(\.node)
            let stored = try? await buckets[0].get(name).values.map { String(buffer: $0.value) }
            if let error = answers.compactMap(\.error).first(where: { $0.code != .preconditionFailed }) {
                wrong.append("\(name): \(error)")
            } else if winners.count != 1 || stored != winners {
                wrong.append("\(name) was won by \(winners), and holds \(stored ?? [])")
            }
        }
        narrator.claim(
            "each of \(Self.names) names has one winner, and the other four are told that it is taken", wrong.isEmpty,
            wrong.first ?? "")
    }

    private static func claim(_ name: String, for owner: String, in bucket: Bucket) async -> CoterieError? {
        do {
            try await bucket.put(name, owner, condition: .absent)
            return nil
        } catch {
            return error
        }
    }

    private func drawNumbers() async throws {
        narrator.act("Six workers draw order numbers while nodes are killed and one joins")
        narrator.command("redis-cli -p \(LocalCluster.respPort(beside: members[0].peer)) INCR orders")
        let owners = try owners(ofRedisKey: "orders")
        let numbers = OrderNumbers(key: "orders", through: members)
        async let drawing: Void = numbers.run()
        narrator.say("\(owners[0].name) orders the commands of that key. Another owner takes over when it dies.")
        try await Disruption(cluster: stage.cluster, announce: narrator.command)
            .cycle(killing: owners[0], then: owners[1])
        let (before, deadline) = (numbers.audit.answers, ContinuousClock.now + .seconds(30))
        while numbers.audit.answers < before + 50, ContinuousClock.now < deadline {
            try await Task.sleep(for: .milliseconds(20))
        }
        numbers.load.stop()
        await drawing
        let (audit, failure) = (numbers.audit, await numbers.load.record.firstFailure)
        narrator.say("\(grouped(audit.answers)) numbers were drawn, and \(audit.calls - audit.answers) calls failed.")
        narrator.claim(
            "numbers were drawn until the end", before > 0 && audit.answers >= before + 50, failure?.description ?? "")
        narrator.claim(
            "no number was drawn twice, or after a higher one", audit.violations.isEmpty, audit.violations.first ?? "")
    }

    /// By the first layout, so before any node has joined.
    private func owners(ofRedisKey name: String) throws -> [Member] {
        let layout = try Layout(first: stage.cluster.file.cluster)
        let key = ObjectKey(type: "redis", bucket: "redis", key: name)
        return (layout.owners(of: key) ?? []).compactMap(layout.member)
    }
}
