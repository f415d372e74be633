// The formats that Tests/StoredData/corners.py has written must keep their meaning. Each test starts only the nodes that it needs,
// so that no peer can make up for a record that was misread.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct StoredDataCornerTests {
    private struct YoungChecks: Decodable {
        /// Reads whose floors n3 meets only with its annotations of kind 4 and of kind 2.
        let gone: StoredCheck
        let overwritten: StoredCheck
        /// A read that only the key's owner may answer.
        let hinted: StoredCheck
    }

    private struct IndexingChecks: Decodable {
        let keysLeft: Int
    }

    private static let young = "34e66da1-young"
    private let checks: YoungChecks

    init() throws { checks = try StoredData.checks(of: Self.young) }

    @Test func eventsThatOnlyAnnotationsNameStayHandled() async throws {
        try await StoredNodes.with(Self.young) { nodes in
            let n3 = try await nodes.start("n3")
            await StoredData.expect([checks.gone, checks.overwritten], through: n3)

            // n2 lacks the event of kind 2. n3 can offer the event only under the key that the annotation names.
            let n2 = try await nodes.start("n2")
            let hasCaughtUp = await eventually {
                guard await n2.stat("offers_taken") ?? 0 > 0 else { return false }
                return await n2.stat("lacked_events") == 0
            }
            #expect(hasCaughtUp)
        }
    }

    @Test func aHintOfTheFirstLayoutIsDelivered() async throws {
        try await StoredNodes.with(Self.young) { nodes in
            let owner = try await nodes.start("n2")
            for name in ["n1", "n3"] { try await nodes.start(name) }
            await StoredData.expect([checks.hinted], through: owner)
        }
    }

    @Test func aJoinedNodeKeepsThePortsThatItHasInherited() async throws {
        try await StoredNodes.with(Self.young) { nodes in
            // Without a cluster file and without `--join`, only ports.json names the ports.
            let n4 = try await nodes.start("n4", flags: [])
            let seed = try nodes.member("n1").peer
            // Riak's ping and its answer are frames of one byte. The line's end is taken for the start of another frame.
            for (port, ping, pong) in [
                (LocalCluster.respPort(beside: seed), "PING", "+PONG"),
                (LocalCluster.riakPort(beside: seed), "\0\0\0\u{1}\u{1}", "\0\0\0\u{1}\u{2}"),
            ] {
                let answers = await eventually {
                    (try? await askRedis(port, [ping], host: n4.peer.host, until: { $0.utf8.count >= 5 })) == [pong]
                }
                #expect(answers, "port \(port)")
            }
        }
    }

    @Test func theDropOfTheRedisTypeIsFinished() async throws {
        try await StoredNodes.with(Self.young) { nodes in
            let n3 = try await nodes.start("n3")
            #expect(await n3.text("/admin/layout").contains(/"droppedTypes": ?\[[^\]]*"redis"/))
            // n2 was dead at the drop, and still holds the key.
            for name in ["n1", "n2"] { try await nodes.start(name) }
            try await nodes.start("n4", flags: [])
            let isNameFree = await eventually { await nodes.run("type create redis type=redis")?.status == 0 }
            try #require(isNameFree)
            let isEmpty = await eventually {
                await nodes.run("get --type redis redis {tag}doomed --r all")?.errors.contains("not found") == true
            }
            #expect(isEmpty)
        }
    }

    @Test func anInterruptedIndexingResumes() async throws {
        let indexing: IndexingChecks = try StoredData.checks(of: "34e66da1-indexing")
        try await StoredNodes.with("6e9d7128") { nodes in
            let changed = StoredData.url("34e66da1-indexing/n1/data")
            for file in try FileManager.default.contentsOfDirectory(at: changed, includingPropertiesForKeys: nil) {
                let copy = "\(nodes.scratch.path)/.coterie/n1/data/\(file.lastPathComponent)"
                try Data(contentsOf: file).write(to: URL(fileURLWithPath: copy))
            }
            let n1 = try await nodes.start("n1")
            let isDone = await eventually {
                let stats = await n1.text("/stats")
                return stats.contains("indexed_keys") && !stats.contains("secondary indexes")
            }
            #expect(isDone)
            #expect(await n1.stat("indexed_keys") == indexing.keysLeft)
        }
    }
}

/// The nodes of a folder's copy, started one by one.
private final class StoredNodes {
    let scratch: Scratch
    private var processes: [RunningCommand] = []

    private init(in scratch: Scratch) { self.scratch = scratch }

    static func with(_ folder: String, _ body: (StoredNodes) async throws -> Void) async throws {
        try await StoredData.withCopy(of: folder) { scratch in
            let nodes = StoredNodes(in: scratch)
            defer { StoredData.kill(nodes.processes) }
            try await body(nodes)
            for node in nodes.processes { StoredData.expectOwnStore(in: node.text("err")) }
        }
    }

    func member(_ name: String) throws -> Member {
        try #require(try scratch.cluster().members.first { $0.name == name })
    }

    /// Returns when the node has opened its store and answers.
    @discardableResult
    func start(_ name: String, flags: [String] = ["--config", ".coterie/cluster.yaml"]) async throws -> Member {
        let member = try member(name)
        // The end of a drop waits for several rounds.
        let hurried = ["--replication-round-interval", "20ms", "--replication-exchange-interval", "100ms"]
        let serve = ["serve", "--node", name, "--data", ".coterie/\(name)/data"]
        let node = try Binary.start(serve + hurried + flags, in: scratch)
        processes.append(node)
        let answers = await eventually { await member.stat("indexed_keys") != nil }
        try #require(answers, "\(node.text("err"))")
        return member
    }

    func run(_ line: String) async -> Ran? {
        try? await Binary.run(line.split(separator: " ").map(String.init), in: scratch)
    }
}
