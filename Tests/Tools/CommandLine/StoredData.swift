// What the tests of the folders in Tests/StoredData share.

import CoteriePrimitives
import CoterieRing
import CoterieTestSupport
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

/// Copies the folders that releases wrote, and checks the nodes that open the copies.
enum StoredData {
    static func url(_ path: String) -> URL { Repository.url("Tests/StoredData/\(path)") }

    static func checks<Checks: Decodable>(of folder: String) throws -> Checks {
        try JSONDecoder().decode(Checks.self, from: Data(contentsOf: url("\(folder)/checks.json")))
    }

    /// Runs the body with a copy of the folder as the local cluster.
    static func withCopy(of folder: String, _ body: (Scratch) async throws -> Void) async throws {
        let turn = try await waitForOtherUsers(of: folder)
        defer { withExtendedLifetime(turn) {} }
        try await Scratch.killingNodes { scratch in
            try FileManager.default.copyItem(atPath: url(folder).path, toPath: scratch.path + "/.coterie")
            try await body(scratch)
        }
    }

    /// Two tests or two checkouts on one machine would need the same addresses.
    private static func waitForOtherUsers(of folder: String) async throws -> DirectoryLock {
        let path = NSTemporaryDirectory() + "coterie-stored-data-\(folder)-\(getuid()).lock"
        var lock: DirectoryLock?
        _ = await eventually(within: 600) {
            lock = try? DirectoryLock.take(path, directory: path, by: "test")
            return lock != nil
        }
        return try #require(lock)
    }

    /// Returns when the nodes have ended, because the next cluster needs the same ports.
    static func kill(_ nodes: [RunningCommand]) {
        for node in nodes where node.process.isRunning { Foundation.kill(node.process.processIdentifier, SIGKILL) }
        while nodes.contains(where: \.process.isRunning) { usleep(5_000) }
    }

    /// Reads are repeated while hints are delivered, batches are taken over and the killed node catches up.
    static func expect(
        _ reads: [StoredCheck], through node: Member, as login: StoredCheck.Login? = nil,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async {
        var pending = reads.map { (check: $0, mismatch: "") }
        _ = await eventually {
            var left: [(check: StoredCheck, mismatch: String)] = []
            for (check, _) in pending {
                if let mismatch = await check.mismatch(through: node, as: login) { left.append((check, mismatch)) }
            }
            pending = left
            return left.isEmpty
        }
        #expect(pending.map(\.mismatch) == [], sourceLocation: sourceLocation)
    }

    /// A node that cannot read its store is rebuilt by its peers, and the reads would not notice.
    static func expectOwnStore(in log: String) {
        let lines = log.split(separator: "\n")
        #expect(lines.contains { $0.contains("store opened") })
        #expect(lines.filter { $0.contains(/level=(error|critical)|was lost|new (identity|incarnation)/) } == [])
    }
}

extension Member {
    /// The body of the node's answer to a GET; empty if there is none.
    func text(_ path: String) async -> String {
        (try? await HTTPCall(endpoint: http, path: path).perform().text) ?? ""
    }

    /// A number of the node's `/stats`.
    func stat(_ name: String) async -> Int? {
        await text("/stats").matches(of: /"(\w+)": ?([0-9]+)/).first { $0.output.1 == name }.flatMap {
            Int($0.output.2)
        }
    }
}
