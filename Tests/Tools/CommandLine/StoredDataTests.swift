// Data directories and backups that a release wrote (Tests/StoredData) must open and read whole in every later build.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

/// The stored layout fixes the members' addresses. Each release has a loopback address of its own, so its ports need not be
/// free on 127.0.0.1. macOS has such an address after `sudo ifconfig lo0 alias ADDRESS`; see the release's cluster.yaml.
@Suite(.serialized) struct StoredDataTests {
    @Test(arguments: ["6e9d7128", "34e66da1"])
    func theDataOfAReleaseIsReadWhole(_ release: String) async throws {
        try await Self.withCopy(of: release) { scratch, checks in
            let members = try scratch.cluster().members
            let node = try #require(members.first)
            let up = try await Binary.run(["local", "up", "--detach"], in: scratch)
            try #require(up.status == 0, "\(up.errors)")
            await StoredData.expect(checks.reads, through: node)
            for member in members { await expectStoredIndexes(at: member) }
            try #require(try await Binary.run(["local", "down"], in: scratch).status == 0)
            for member in members { StoredData.expectOwnStore(in: scratch.read(".coterie/\(member.name)/log")) }

            // Whatever this build has rewritten must open again, too. The stored users count only with credentials.
            try await SecuredNodes.running(in: scratch, folder: ".coterie") { nodes in
                await StoredData.expect(checks.reads, through: node, as: nodes.admin)
                for member in members { await StoredData.expect(checks.logins ?? [], through: member) }
                for check in checks.writes {
                    if check.isRepeatable {
                        await StoredData.expect([check], through: node, as: nodes.admin)
                    } else {
                        #expect(await check.mismatch(through: node, as: nodes.admin) == nil)
                    }
                }
                if let feed = checks.feed { try await expectResumption(of: feed, at: nodes) }
                for log in nodes.logs { StoredData.expectOwnStore(in: log) }
            }
        }
    }

    @Test(arguments: ["34e66da1"])
    func theBackupsOfAReleaseAreRestoredWhole(_ release: String) async throws {
        try await Self.withCopy(of: release) { scratch, checks in
            // The target is a new cluster of one node, at the address of a stored member that does not run.
            let node = try #require(try scratch.cluster().members.first)
            let member = #"{name: only, number: 1, peer: "\#(node.peer)", http: "\#(node.http)"}"#
            for (number, backup) in try #require(checks.backups).enumerated() {
                let folder = "target\(number)"
                try FileManager.default.createDirectory(
                    atPath: "\(scratch.path)/\(folder)/only", withIntermediateDirectories: true)
                try scratch.write(
                    "cluster: {name: target, partitions: 4, replicas: 1, nodes: [\(member)]}\ndurability: os\n",
                    to: "\(folder)/cluster.yaml")
                try await SecuredNodes.running(in: scratch, folder: folder) { nodes in
                    let restore = try await nodes.run("backup restore .coterie/\(backup.path)")
                    try #require(restore.status == 0, "\(backup.path): \(restore.errors)")
                    let deadlines = checks.reads.filter { $0.headers?["X-Coterie-Expires"] != nil }
                    let reads = checks.reads.prefix(backup.sharedReads) + backup.reads + deadlines
                    await StoredData.expect(Array(reads), through: node, as: nodes.admin)
                    await StoredData.expect(checks.logins ?? [], through: node)
                }
            }
        }
    }

    private static func withCopy(of release: String, _ body: (Scratch, StoredChecks) async throws -> Void) async throws
    {
        let checks: StoredChecks = try StoredData.checks(of: release)
        #expect(checks.reads.count > 200)
        try await StoredData.withCopy(of: release) { try await body($0, checks) }
    }

    /// Once the owners have indexed their data, a query that finds nothing reads nothing.
    private func expectStoredIndexes(at node: Member) async {
        let isIndexed = await eventually {
            guard await !node.text("/stats").contains("secondary indexes"),
                let before = await node.stat("listed_records")
            else {
                return false
            }
            let answer = await node.text("/buckets/users/index/age_int/99")
            return await node.stat("listed_records") == before && answer.contains(#""keys":[]"#)
        }
        #expect(isIndexed, "\(node.name)")
    }

    /// The feed reports every key that has changed since the saved cursor, and no other. An owner may be behind at first.
    private func expectResumption(of feed: StoredChecks.Feed, at nodes: SecuredNodes) async throws {
        try nodes.scratch.write(feed.cursor, to: "cursor")
        var (changes, errors) = ([String: String](), "")
        _ = await eventually {
            guard let watch = try? await nodes.run("watch \(feed.bucket) --cursor-file cursor --once") else {
                return false
            }
            for match in watch.output.matches(of: /(.*)\t(.*)/) {
                changes[String(match.output.1)] = String(match.output.2)
            }
            errors = watch.errors
            return changes == feed.changes
        }
        #expect(changes == feed.changes, "\(errors)")
    }
}

/// The members of a cluster file, with new credentials. They accept logins without TLS, which `StoredCheck` does not speak.
private struct SecuredNodes {
    let scratch: Scratch
    /// Beside the stored users.
    let admin: StoredCheck.Login
    private let folder: String
    private var processes: [RunningCommand] = []

    var logs: [String] { processes.map { $0.text("err") } }

    /// - Parameter folder: laid out as that of a local cluster.
    static func running(in scratch: Scratch, folder: String, _ body: (SecuredNodes) async throws -> Void) async throws {
        let (file, credentials) = ("\(folder)/cluster.yaml", "\(folder)/credentials")
        let made = try await Binary.run(
            words("credentials init \(credentials) --config \(file) --password-cost 4"), in: scratch)
        try #require(made.status == 0, "\(made.errors)")
        let password = scratch.read("\(credentials)/admin.password").filter { !$0.isNewline }
        var nodes = SecuredNodes(scratch: scratch, admin: .init(user: "admin", password: password), folder: folder)
        defer { StoredData.kill(nodes.processes) }
        let members = try LocalCluster(in: LocalDirectory("\(scratch.path)/\(folder)")).members
        for member in members {
            let line = """
                serve --config \(file) --node \(member.name) --data \(folder)/\(member.name)/data \
                --credentials \(credentials)/nodes/\(member.name) --allow-cleartext --password-cost 4 \
                --resp-port \(LocalCluster.respPort(beside: member.peer))
                """
            nodes.processes.append(try Binary.start(words(line), in: scratch))
        }
        for member in members {
            let isServing = await eventually { (try? await nodes.run("user list --node \(member.name)"))?.status == 0 }
            try #require(isServing, "\(nodes.logs)")
        }
        try await body(nodes)
    }

    /// Runs a command as the administrator.
    func run(_ line: String) async throws -> Ran {
        let login = [
            "COTERIE_CA": "\(folder)/credentials/ca.pem", "COTERIE_USER": admin.user,
            "COTERIE_PASSWORD": admin.password,
        ]
        return try await Binary.run(Self.words("\(line) --data \(folder)"), in: scratch, environment: login)
    }

    private static func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }
}
