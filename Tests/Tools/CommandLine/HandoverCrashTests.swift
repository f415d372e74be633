// A slot is handed over between real processes, and each of them is killed in the middle of it.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieOperatingCommands

@Suite struct HandoverCrashTests {
    /// The fourth node takes one slot of 1,200 keys, seven at a time and a hundred a second.
    @Test func theScanGoesOnWhereItWas() async throws {
        let flags = [
            "--partitions", "2", "--durability", "os", "--replication-scan-batch-bytes", "1KiB",
            "--background-operations-per-second", "100", "--background-least-percent", "100",
        ]
        try await Scratch.withCluster(flags) { try await grow(in: $0) }
    }

    private func grow(in scratch: Scratch) async throws {
        try await run("bench --workload get --keys 2400 --w 3 --count 1 --warmup 0s", in: scratch)
        var arrivals = Arrivals(before: try await scratch.cluster().statuses())
        let adding = try Binary.start(["local", "add-node"], in: scratch)
        // The target; then the proposer, the source, and whoever is neither.
        for (name, objects) in [("n4", 200), ("n1", 300), ("n2", 400), ("n3", 500)] {
            let haveCome = await becomes(true) {
                arrivals.see(try await scratch.cluster().statuses())
                return arrivals.objects >= objects
            }
            try #require(haveCome, "\(arrivals.text)")
            let cluster = try scratch.cluster()
            await cluster.kill(cluster.members.filter { $0.name == name })
            try await run("local start \(name)", in: scratch)
            if name == "n4" { try await lookAtTheProgress(in: scratch) }
        }
        try await run("cluster throttle --operations 50000", in: scratch)
        try await run("cluster watch --interval 100ms", in: scratch)
        _ = await adding.end()
        let isOver = await becomes(true) { try await scratch.cluster().statuses().allSatisfy { $0.transition == nil } }
        #expect(isOver)
        arrivals.see(try await scratch.cluster().statuses())
        #expect((1_100 ... 1_300).contains(arrivals.least), "\(arrivals.text)")
        // A batch that was under way may come twice.
        #expect(arrivals.objects < arrivals.least + 100, "\(arrivals.text)")
    }

    /// Each node tells of the move; the one that takes the slot over also of the keys that came before its restart.
    private func lookAtTheProgress(in scratch: Scratch) async throws {
        var statuses: [NodeStatus] = []
        let goesOn = await becomes(true) {
            statuses = try await scratch.cluster().statuses()
            return statuses.contains { $0.transition?.bytes ?? 0 > 0 }
        }
        try #require(goesOn)
        for status in statuses {
            #expect(status.transition?.cluster.left == 1, "\(status.node)")
            #expect(status.transition?.arriving.left == (status.node == "n4" ? 1 : 0), "\(status.node)")
        }
        let transition = try #require(statuses.first { $0.node == "n4" }?.transition)
        let takeover = try #require(transition.takeovers.first)
        #expect(takeover.keys > 100 && takeover.keys < takeover.of, "\(takeover)")
        #expect(transition.bytesPerSecond > 0 && transition.bytes < takeover.bytes, "\(transition)")
    }

    private func run(_ command: String, in scratch: Scratch) async throws {
        let ran = try await Binary.run(command.split(separator: " ").map(String.init), in: scratch)
        try #require(ran.status == 0, "\(command): \(ran.errors)")
    }
}
