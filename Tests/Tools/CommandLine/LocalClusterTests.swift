// Clusters of real processes, through the binary: what a person does, and what a person does wrong.

import CoterieTestSupport
import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import NIOCore
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

#if canImport(Glibc)
    import Glibc
#elseif canImport(Darwin)
    import Darwin
#endif

@Suite(.serialized) struct LocalClusterTests {
    /// A folder with a cluster of three that is stopped when the test ends, however it ends.
    private func withCluster(_ body: (Scratch, Int) async throws -> Void) async throws {
        let base = try #require(PortCheck.freeBasePort(nodes: 3))
        try await Scratch.killingNodes { try await body($0, base) }
    }

    private func up(_ scratch: Scratch, _ base: Int, _ more: [String] = []) async throws -> Ran {
        try await Binary.run(
            ["local", "up", "--nodes", "3", "--base-port", "\(base)", "--detach"] + more, in: scratch)
    }

    /// A node asks to join, is committed, serves, and leaves again. All the while an index is read, and tells each key once.
    @Test func aClusterGrowsAndShrinksWhileItServes() async throws {
        try await withCluster { scratch, base in
            #expect(try await up(scratch, base).status == 0)
            #expect(try await Binary.run(["put", "carts", "alice", "milk"], in: scratch).status == 0)
            let index = IndexWatch((1 ... 3).map { Endpoint(host: "127.0.0.1", port: base + 1_000 + $0) })
            try await index.store()
            async let reading: Void = index.run()
            defer { index.end() }
            let added = try await Binary.run(["local", "add-node"], in: scratch)
            #expect(added.status == 0 && added.output.contains("n4 is in"), "\(added.output) \(added.errors)")
            // It is a member, and probed, a moment before it listens: it may serve before it has refuted a suspicion.
            #expect(await becomes(.alive, within: 10) { try await states(scratch)["n4"] })
            let get = try await Binary.run(["get", "carts", "alice", "--node", "n4"], in: scratch)
            #expect(get.status == 0 && get.output.contains("milk"), "\(get.errors)")
            #if os(Linux)
                let bench = try await Binary.run(
                    ["bench", "--keys", "10", "--warmup", "100ms", "--duration", "1s"], in: scratch)
                #expect(bench.output.contains(", n4 "), "its processor time counts too: \(bench)")
            #endif

            // INV 4: nobody else comes in under its name.
            let free = try #require(PortCheck.freeBasePort(nodes: 2))
            let impostor = try await Binary.run(
                [
                    "serve", "--node", "n4", "--data", "x", "--join", "127.0.0.1:\(base + 1)", "--peer",
                    "127.0.0.1:\(free + 1)",
                    "--http", "127.0.0.1:\(free + 2)",
                ], in: scratch)
            #expect(
                impostor.status == 78 && impostor.errors.contains("the cluster has a node 'n4' already"), "\(impostor)")

            // It comes back as what it is.
            #expect(try await Binary.run(["local", "kill", "n4"], in: scratch).status == 0)
            let back = try await Binary.run(["local", "start", "n4"], in: scratch)
            #expect(back.status == 0 && back.output.contains("n4  ready"), "\(back.errors)")

            let removed = try await Binary.run(["local", "remove-node", "n4"], in: scratch)
            #expect(
                removed.status == 0 && removed.output.contains("n4 has left"), "\(removed.output) \(removed.errors)")
            #expect(Set(try await states(scratch).keys) == ["n1", "n2", "n3"])
            index.end()
            await reading
            let (passes, faults) = index.verdict()
            #expect(passes > 2 && faults.isEmpty, "\(passes) passes, \(faults)")
            let again = try await Binary.run(["get", "carts", "alice"], in: scratch)
            #expect(again.status == 0 && again.output.contains("milk"), "\(again.errors)")
        }
    }

    /// A joining node dies in the middle, for ever as it seems. The others go on without it, and when it comes back nevertheless it
    /// learns that and ends, instead of answering from what it held.
    @Test func whoWasDeclaredLostEndsWhenItComesBack() async throws {
        try await withCluster { scratch, base in
            #expect(try await up(scratch, base).status == 0)
            #expect(try await Binary.run(["local", "add-node"], in: scratch).status == 0)
            #expect(try await Binary.run(["local", "kill", "n4"], in: scratch).status == 0)
            #expect(try await Binary.run(["cluster", "leave", "n4", "--lost"], in: scratch).status == 0)
            // Or it had all its slots already.
            _ = try await Binary.run(["cluster", "abort"], in: scratch)
            _ = try await Binary.run(["cluster", "commit"], in: scratch)
            let isGone = await becomes(false) {
                try await Binary.run(["cluster", "status"], in: scratch).output.contains("\nn4 ")
            }
            #expect(isGone)
            #expect(try await Binary.run(["local", "start", "n4"], in: scratch).status == 0)
            #expect(await becomes(.dead) { try await states(scratch)["n4"] })
            let again = try await Binary.run(["local", "start", "n4"], in: scratch)
            #expect(again.status == 67 && again.errors.contains("n4 has left the cluster"), "\(again)")
        }
    }

    /// Of four members two are gone for ever. One of the others was away when the last joined: neither would ever reach the other.
    @Test func aSurvivorFindsThoseThatJoinedWhileItWasAway() async throws {
        try await Scratch.withCluster(["--replicas", "2"]) { scratch in
            #expect(try await Binary.run(["local", "kill", "n3"], in: scratch).status == 0)
            let added = try await Binary.run(["local", "add-node"], in: scratch)
            #expect(added.status == 0, "\(added)")
            #expect(try await Binary.run(["local", "kill", "n1", "n2"], in: scratch).status == 0)
            #expect(try await Binary.run(["local", "start", "n3"], in: scratch).status == 0)
            let isRecovered = await becomes(true) {
                let recover = ["cluster", "recover", "n1", "n2", "--accept-loss", "--node", "n4"]
                return try await Binary.run(recover, in: scratch).status == 0
            }
            #expect(isRecovered)
        }
    }

    private func states(_ scratch: Scratch) async throws -> [String: LocalStatus.State] {
        let ran = try await Binary.run(["local", "status", "--json"], in: scratch)
        let status = try JSONDecoder().decode(LocalStatus.self, from: Data(ran.output.utf8))
        return Dictionary(uniqueKeysWithValues: status.nodes.map { ($0.name, $0.state) })
    }

    @Test func aClusterLivesThroughKillsPausesAndRestarts() async throws {
        try await withCluster { scratch, base in
            let started = try await up(scratch, base)
            #expect(started.status == 0, "\(started.errors)")
            #expect(started.output.contains(/coterie'? put carts alice milk/))
            #expect(started.output.contains("http://127.0.0.1:\(base + 1_001)/ui"))
            #expect(try await states(scratch) == ["n1": .alive, "n2": .alive, "n3": .alive])

            let put = try await Binary.run(["put", "carts", "alice", "milk", "--node", "n2"], in: scratch)
            #expect(put.status == 0, "\(put.errors)")

            #expect(try await Binary.run(["local", "kill", "n2"], in: scratch).status == 0)
            #expect(try await states(scratch)["n2"] == .dead)
            let get = try await Binary.run(["get", "carts", "alice"], in: scratch)
            #expect(get.status == 0 && get.output.contains("milk"), "\(get.errors)")

            #expect(try await Binary.run(["local", "pause", "n3"], in: scratch).status == 0)
            #expect(try await states(scratch)["n3"] == .paused)
            #expect(try await Binary.run(["local", "resume", "n3"], in: scratch).status == 0)

            let back = try await Binary.run(["local", "start", "n2"], in: scratch)
            #expect(back.status == 0 && back.output.contains("n2  ready"), "\(back.errors)")
            #expect(
                try await Binary.run(["local", "start", "n2"], in: scratch).errors.contains("n2 runs already (pid "))

            #expect(try await Binary.run(["local", "kill", "n2", "n3"], in: scratch).status == 0)
            let refused = try await Binary.run(
                ["put", "carts", "alice", "x", "--no-sloppy", "--receipt"], in: scratch)
            #expect(refused.status == 5 && refused.errors.contains("W-value unsatisfied: 0/2"), "\(refused)")
            #expect(refused.errors.contains("asked    n=3 w=2") && refused.errors.contains("met      0, 0 by owners"))
            #expect(try await Binary.run(["local", "start", "n2", "n3"], in: scratch).status == 0)

            let down = try await Binary.run(["local", "down"], in: scratch)
            #expect(down.status == 0 && down.output.contains("3 of 3 nodes stopped"))
            #expect(try await states(scratch) == ["n1": .stopped, "n2": .stopped, "n3": .stopped])

            #expect(try await Binary.run(["local", "up", "--detach"], in: scratch).status == 0)
            let again = try await Binary.run(["get", "carts", "alice", "--node", "n3"], in: scratch)
            #expect(again.status == 0 && again.output.contains("milk"), "\(again.errors)")
        }
    }

    @Test(arguments: [([], 200), (["--insecure"], 404), (["--insecure", "--allow-faults"], 200)])
    func aNewClusterAllowsFaultsUnlessItMayListenOnANetwork(flags: [String], status: Int) async throws {
        try await Scratch.withCluster(nodes: 1, flags) { scratch in
            let node = try #require(try scratch.cluster().members.first)
            #expect(try await HTTPCall(endpoint: node.http, path: "/admin/faults").perform().status == status)
        }
    }

    @Test func aWipedNodeIsRefilledByItsPeers() async throws {
        try await withCluster { scratch, base in
            #expect(try await up(scratch, base).status == 0)
            for key in 0 ..< 20 {
                #expect(try await Binary.run(["put", "b", "k\(key)", "v", "--w", "3"], in: scratch).status == 0)
            }
            #expect(try await Binary.run(["local", "kill", "n1"], in: scratch).status == 0)
            let ran = try await Binary.run(["local", "start", "n1", "--wipe"], in: scratch)
            #expect(ran.status == 0 && ran.output.contains("n1  ready"), "\(ran.output)\(ran.errors)")
            let status = try await AdminClient.status(
                at: Endpoint(host: "127.0.0.1", port: base + 1_001), timeout: .seconds(600))
            #expect(status.service == "serving" && status.storage["keys"] == 20)
        }
    }

    @Test func theForegroundStopsItsNodesOnCtrlC() async throws {
        try await withCluster { scratch, base in
            let command = try Binary.start(["local", "up", "--nodes", "3", "--base-port", "\(base)"], in: scratch)
            #expect(await eventually { command.text("out").contains("Ctrl-C stops the nodes") })
            let second = try await Binary.run(["local", "up"], in: scratch)
            #expect(
                second.status == 75 && second.errors.contains("is in use: another `coterie local up` runs there (pid "))
            kill(command.process.processIdentifier, SIGINT)
            let ran = await command.end()
            #expect(ran.status == 0 && ran.output.contains("stopped; the data stays in .coterie"), "\(ran)")
            #expect(try await states(scratch).values.allSatisfy { $0 == .stopped })
            #expect(
                LocalDirectory(scratch.path + "/.coterie").lastLines(of: "n1", 1).first?.contains("stopped") == true)
        }
    }

    @Test func aBusyPortLeavesNothingBehind() async throws {
        try await withCluster { scratch, base in
            // Somebody else's process on n2's HTTP port.
            let other = try await FixedAnswer(nil, port: base + 1_002)
            let ran = try await up(scratch, base)
            #expect(ran.status == 69)
            #expect(
                ran.errors.contains(
                    "n2 cannot listen on its http address 127.0.0.1:\(base + 1_002): the port is in use"),
                "\(ran.errors)")
            #expect(!LocalDirectory(scratch.path + "/.coterie").exists)
            #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path + "/.coterie") == ["lock"])
            withExtendedLifetime(other) {}
        }
    }

    #if os(Linux)
        @Test func aNodeThatEndsWhileStartingIsShownWithItsLog() async throws {
            try await withCluster { scratch, base in
                #expect(try await up(scratch, base).status == 0)
                #expect(try await Binary.run(["local", "down"], in: scratch).status == 0)
                // The same node, started by somebody else on another address of this machine, holds the data of n3.
                let holder = try Binary.start(
                    [
                        "serve", "--config", ".coterie/cluster.yaml", "--node", "n3", "--data", ".coterie/n3/data",
                        "--listen-host", "127.0.0.2",
                    ], in: scratch)
                #expect(await eventually { holder.text("err").contains("store opened") })
                let ran = try await Binary.run(["local", "up", "--detach"], in: scratch)
                #expect(ran.status == 75, "\(ran)")
                #expect(ran.errors.contains("n3 ended while starting (exit code 75"), "\(ran)")
                #expect(ran.errors.contains("is in use by process \(holder.process.processIdentifier)"), "\(ran)")
                #expect(try await states(scratch) == ["n1": .stopped, "n2": .stopped, "n3": .stopped])
                // Nobody but its starter stops it; a signal does, gracefully.
                kill(holder.process.processIdentifier, SIGTERM)
                #expect(await holder.end().status == 0)
            }
        }
    #endif

    @Test func whatContradictsTheClusterIsNamed() async throws {
        try await withCluster { scratch, base in
            #expect(try await up(scratch, base).status == 0)
            let ran = try await Binary.run(["local", "up", "--nodes", "4", "--durability", "os"], in: scratch)
            #expect(ran.status == 64)
            #expect(ran.errors.contains("--nodes 4: it has 3") && ran.errors.contains("--durability os: it has fsync"))
        }
    }

    @Test func theRingAndTheClusterAreShown() async throws {
        try await withCluster { scratch, base in
            #expect(try await up(scratch, base).status == 0)
            let ring = try await Binary.run(["ring", "carts", "alice", "--json"], in: scratch)
            let lookup = try JSONDecoder().decode(RingLookup.self, from: Data(ring.output.utf8))
            #expect(lookup.primaries.map(\.name).sorted() == ["n1", "n2", "n3"] && lookup.fallbacks.isEmpty)
            let unknown = try await Binary.run(["ring", "carts", "alice", "--type", "nope"], in: scratch)
            #expect(unknown.status != 0 && unknown.errors.contains("nope"), "\(unknown)")
            let status = try await Binary.run(["cluster", "status", "--node", "n2"], in: scratch)
            #expect(status.status == 0 && status.output.contains("as n2 sees it"))
            let wrong = try await Binary.run(
                ["cluster", "status", "--node", "127.0.0.1:\(base + 1)", "--data", "x"], in: scratch)
            #expect(wrong.status == 69)
        }
    }

    @Test(arguments: [
        (["serve"], 78, "--config: is missing"),
        (["serve", "--config", "no.yaml"], 78, "no.yaml: there is no such file"),
        (["serve", "--no-such", "1"], 64, "there is no such flag"),
        (["local", "kill", "n1"], 69, "there is no cluster in .coterie"),
        (["local", "up", "--nodes", "0"], 64, "--nodes 0: allowed are 1 to 999"),
        (["local", "up", "--data", "/dev/null/x"], 73, "Not a directory"),
        (["get", "b", "k"], 69, "no cluster to talk to"), (["nonsense"], 64, "nonsense"),
        (["check", "--history", "no/run.jsonl"], 73, "cannot write no/run.jsonl: No such file or directory"),
    ])
    func aWrongCommandSaysWhatIsWrongAndExitsSo(_ arguments: [String], _ status: Int32, _ text: String) async throws {
        let ran = try await Binary.run(arguments, in: Scratch())
        #expect(ran.status == status && ran.errors.contains(text), "\(ran)")
    }

    @Test func theTourHolds() async throws {
        let ran = try await Binary.run(["demo", "--seconds", "1", "--keys", "200"], in: Scratch())
        #expect(ran.status == 0, "\(ran.output)\n\(ran.errors)")
        #expect(ran.output.contains("claims held."))
    }

    @Test func theTourClearsUpOnCtrlC() async throws {
        let scratch = try Scratch()
        let command = try Binary.start(["demo"], in: scratch, environment: ["TMPDIR": scratch.path])
        #expect(await eventually { command.text("out").contains("all five nodes serve") })
        kill(command.process.processIdentifier, SIGINT)
        #expect(await command.end().status == 130)
        let left = try FileManager.default.contentsOfDirectory(atPath: scratch.path).filter {
            $0.hasPrefix("coterie-demo")
        }
        #expect(left == [])
    }
}
