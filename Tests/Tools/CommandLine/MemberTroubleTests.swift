// Ways out of trouble with the members, with real processes and the commands that an operator has.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct MemberTroubleTests {
    @discardableResult
    private func run(_ line: String, _ scratch: Scratch) async throws -> Ran {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: scratch)
        try #require(ran.status == 0, "\(line): \(ran)")
        return ran
    }

    private func serve(_ line: String, _ scratch: Scratch) throws -> RunningCommand {
        try Binary.start(["serve"] + line.split(separator: " ").map(String.init), in: scratch)
    }

    /// Whether the command's output comes to meet the condition.
    private func shows(_ line: String, _ scratch: Scratch, _ condition: (String) -> Bool) async -> Bool {
        await eventually(within: 90) {
            let ran = try? await Binary.run(line.split(separator: " ").map(String.init), in: scratch)
            if let ran, ran.status == 0, condition(ran.output) { return true }
            await pause(.milliseconds(300))
            return false
        }
    }

    private func serves(_ node: RunningCommand) async -> Bool {
        await eventually { node.text("err").contains("serving") || !node.process.isRunning } && node.process.isRunning
    }

    private func stop(_ node: RunningCommand) async {
        if node.process.isRunning { node.process.terminate() }
        _ = await node.end()
    }

    /// Starts n4, which asks n1 to be taken in, and waits until that is staged.
    private func join(_ scratch: Scratch) async throws -> RunningCommand {
        let seed = try scratch.cluster().member(named: "n1").peer
        let base = try #require(PortCheck.freeBasePort(nodes: 2))
        let peer = "127.0.0.1:\(base + 1)"
        let node = try serve("--node n4 --data n4 --join \(seed) --peer \(peer) --http 127.0.0.1:\(base + 2)", scratch)
        #expect(await shows("cluster plan", scratch) { $0.contains("n4 joins at \(peer)") })
        return node
    }

    @Test func aJoinerMovesReplacesADeadNodeAndRestartsWithoutJoin() async throws {
        try await Scratch.withCluster(["--partitions", "16"]) { scratch in
            try await run("put carts alice milk", scratch)
            await stop(try await join(scratch))
            let unknown = try await Binary.run(["serve", "--node", "n4", "--data", "n4"], in: scratch)
            #expect(unknown.status == 78 && unknown.errors.contains("--join"), "\(unknown)")
            var node = try await join(scratch)
            defer { if node.process.isRunning { node.process.terminate() } }

            try await run("local kill n3", scratch)
            try await run("cluster replace n3 n4", scratch)
            #expect(await shows("cluster plan", scratch) { $0.contains("n3 does not answer") && $0.contains("--lost") })
            #expect(try await run("cluster commit", scratch).errors.contains("leave n3 --lost"))
            #expect(await serves(node))
            try await run("cluster leave n3 --lost", scratch)
            try await run("cluster commit", scratch)
            #expect(await shows("cluster status", scratch) { !$0.contains("\nn3 ") })

            await stop(node)
            node = try serve("--node n4 --data n4", scratch)
            #expect(await serves(node), "\(node.text("err"))")
            #expect(await shows("get carts alice --r 3", scratch) { $0.contains("milk") })
            await stop(node)
        }
    }

    /// Alone in the first layout, the founder has nobody to ask, and takes itself for new at first.
    @Test(arguments: [1, 2]) func aWipedFounderComesBackWhenTheOtherFoundersHaveLeft(founders: Int) async throws {
        try await Scratch.withCluster(nodes: founders, ["--partitions", "16", "--replicas", "1"]) { scratch in
            try scratch.write(scratch.read(".coterie/cluster.yaml"), to: "first.yaml")
            try await run("local add-node", scratch)
            if founders == 2 { try await run("local remove-node n2", scratch) }
            try await run("local kill n1", scratch)
            let node = try serve("--config first.yaml --node n1 --data wiped", scratch)
            defer { if node.process.isRunning { node.process.terminate() } }
            #expect(await eventually { node.text("err").contains("the store was lost") }, "\(node.text("err"))")
            #expect(await serves(node))
            // Of two voters both are needed.
            try await run("cluster zone n1 elsewhere", scratch)
            #expect(await shows("cluster commit", scratch) { $0.contains("decided") })
            await stop(node)
        }
    }

    @Test func votesReturnAfterMostNodesWereWiped() async throws {
        try await Scratch.withCluster(["--partitions", "16"]) { scratch in
            try await run("local kill n2 n3", scratch)
            try await run("local start n2 n3 --wipe", scratch)
            try await run("cluster weight n1 2", scratch)
            #expect(await shows("cluster commit", scratch) { $0.contains("decided") })
        }
    }
}
