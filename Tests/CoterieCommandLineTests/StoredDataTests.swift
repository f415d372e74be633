// Data directories that a release wrote (Tests/StoredData) must open and read whole in every later build.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import Foundation
import NIOCore
import NIOHTTP1
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct StoredDataTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appendingPathComponent("StoredData").path

    /// The stored layout fixes the members' addresses. They are on a loopback address of their own, so the ports
    /// need not be free on 127.0.0.1. macOS has that address after `sudo ifconfig lo0 alias 127.110.157.113`.
    @Test(arguments: ["6e9d7128"])
    func theDataOfAReleaseIsReadWhole(_ release: String) async throws {
        let source = "\(Self.folder)/\(release)"
        let checks = try JSONDecoder().decode(
            Checks.self, from: Data(contentsOf: URL(fileURLWithPath: source + "/checks.json")))
        #expect(checks.reads.count > 200)
        let turn = try await Self.waitForOtherCheckouts()
        defer { withExtendedLifetime(turn) {} }
        try await Scratch.killingNodes { scratch in
            try FileManager.default.copyItem(atPath: source, toPath: scratch.path + "/.coterie")
            let node = try #require(try scratch.cluster().members.first)
            try await start(in: scratch)
            await expect(checks.reads, through: node)
            for member in try scratch.cluster().members { await expectStoredIndexes(at: member) }
            // Whatever this build has rewritten must open again, too.
            try #require(try await Binary.run(["local", "down"], in: scratch).status == 0)
            try await start(in: scratch)
            await expect(checks.reads, through: node)
            for check in checks.writes { #expect(await check.mismatch(through: node) == nil) }
            // A node that cannot read its store is rebuilt by its peers, and the reads would not notice.
            for member in try scratch.cluster().members {
                let log = scratch.read(".coterie/\(member.name)/log").split(separator: "\n")
                #expect(log.contains { $0.contains("store opened") })
                #expect(log.filter { $0.contains(/level=(error|critical)|was lost|new (identity|incarnation)/) } == [])
            }
        }
    }

    /// Once the owners have indexed their data, a query that finds nothing reads nothing.
    private func expectStoredIndexes(at node: Member) async {
        func text(_ path: String) async -> String {
            (try? await HTTPCall(endpoint: node.http, path: path).perform().text) ?? ""
        }
        func recordsRead() async -> Substring? {
            await text("/stats").firstMatch(of: /"listed_records": ?([0-9]+)/)?.output.1
        }
        let isIndexed = await eventually {
            guard await !text("/stats").contains("secondary indexes"), let before = await recordsRead() else {
                return false
            }
            let answer = await text("/buckets/users/index/age_int/99")
            return await recordsRead() == before && answer.contains(#""keys":[]"#)
        }
        #expect(isIndexed, "\(node.name)")
    }

    /// Two checkouts on one machine would need the same addresses.
    private static func waitForOtherCheckouts() async throws -> DirectoryLock {
        let path = NSTemporaryDirectory() + "coterie-stored-data-\(getuid()).lock"
        var lock: DirectoryLock?
        _ = await eventually(within: 600) {
            lock = try? DirectoryLock.take(path, directory: path, by: "test")
            return lock != nil
        }
        return try #require(lock)
    }

    private func start(in scratch: Scratch) async throws {
        let up = try await Binary.run(["local", "up", "--detach"], in: scratch)
        try #require(up.status == 0, "\(up.errors)")
    }

    /// Reads are repeated while hints are delivered and the killed node catches up.
    private func expect(_ reads: [Check], through node: Member) async {
        var pending = reads.map { (check: $0, mismatch: "") }
        _ = await eventually {
            var left: [(check: Check, mismatch: String)] = []
            for (check, _) in pending {
                if let mismatch = await check.mismatch(through: node) { left.append((check, mismatch)) }
            }
            pending = left
            return left.isEmpty
        }
        #expect(pending.map(\.mismatch) == [])
    }
}

private struct Checks: Decodable {
    let reads: [Check]
    let writes: [Check]
}

/// One request and its right answer, as generate.py writes them.
private struct Check: Decodable {
    let redis: String?
    /// The lines of the reply, without those that only give a length.
    let reply: [String]?

    let method: String?
    let path: String?
    let send: [String: String]?
    let body: String?
    let status: Int?
    let headers: [String: String]?
    let text: String?
    let siblings: [String]?
    let json: JSONValue?

    /// The request and its answer where that is wrong.
    func mismatch(through node: Member) async -> String? {
        do {
            if let redis {
                let lines = try await ask(redis, node)
                return lines == reply ? nil : "\(redis): \(lines)"
            }
            let answer = try await call(node)
            return isRight(answer) ? nil : "\(path ?? ""): \(answer.status) \(answer.text.prefix(300))"
        } catch {
            return "\(redis ?? path ?? ""): \(error)"
        }
    }

    private func ask(_ command: String, _ node: Member) async throws -> [String] {
        let lines = try await askRedis(
            node.peer.port - 1_000, [command, "PING"], host: node.peer.host, until: { $0.hasSuffix("+PONG\r\n") })
        return lines.dropLast().filter { $0.wholeMatch(of: /[$*][0-9]+/) == nil }
    }

    private func call(_ node: Member) async throws -> HTTPAnswer {
        let accept = siblings == nil ? [] : [("Accept", "multipart/mixed")]
        return try await HTTPCall(
            endpoint: node.http, method: HTTPMethod(rawValue: method ?? "GET"), path: path ?? "",
            headers: (send ?? [:]).map { ($0.key, $0.value) } + accept, body: ByteBuffer(string: body ?? ""),
            timeout: .seconds(30)
        ).perform()
    }

    private func isRight(_ answer: HTTPAnswer) -> Bool {
        guard answer.status == status, (headers ?? [:]).allSatisfy({ answer.header($0.key) == $0.value }) else {
            return false
        }
        if let text { return answer.text == text }
        if let siblings {
            return answer.text.matches(of: /\r\n\r\n(\w+)\r\n--/).map { String($0.output.1) }.sorted() == siblings
        }
        guard let json else { return true }
        let found = try? JSONDecoder().decode(JSONValue.self, from: Data(answer.body.readableBytesView))
        return Self.holds(json, in: found)
    }

    /// An object may have more members than are expected, and an array may come in any order.
    private static func holds(_ expected: JSONValue, in found: JSONValue?) -> Bool {
        switch (expected, found) {
        case (.object(let members), .object(let others)?): members.allSatisfy { holds($0.value, in: others[$0.key]) }
        case (.array(let values), .array(let others)?): values.count == others.count && Set(values) == Set(others)
        default: expected == found
        }
    }
}
