// What commands do with a path that they must not use: a URL, or a data directory of a newer release.

import CoterieTestSupport
import ArgumentParser
import CoterieCommandLine
import CoterieCommandSupport
import CoterieServer
import Foundation
import Testing

@testable import CoterieOperatingCommands

@Suite struct PathTests {
    private func refusal(of line: String) throws -> CommandFailure? {
        let words = line.split(separator: " ").map(String.init)
        let command = try CoterieCommand.parseAsRoot(words)
        return failure { try command.checkPaths(among: words) }
    }

    @Test(arguments: [
        "backup create URL", "backup create here --base=URL", "backup verify URL", "backup restore URL",
        "export carts URL", "import carts URL", "watch carts --cursor-file URL", "get carts ada --data URL",
        "get carts ada --ca URL", "local up --data URL", "serve --data URL", "serve --config URL",
        "credentials init URL --config c", "user add ada --new-password-file URL", "lab run --output URL",
        "lab report URL", "scenario check here URL", "scenario run URL", "history convert here --to edn --out URL",
        "check --history URL",
    ])
    func aURLIsNoPath(line: String) throws {
        let refusal = try refusal(of: line.replacing("URL", with: "s3://host/monday"))
        #expect(refusal?.status == .usage && refusal?.message.contains("s3://… is a URL") == true)
    }

    @Test(arguments: [
        "put links https://a.example https://b.example --data here", "import --from redis://localhost:6379",
        "export s3://bucket here", "backup create ./s3://host", "backup create 12:30 --skip-type a://b",
    ])
    func aURLElsewhereIsTaken(line: String) throws { #expect(try refusal(of: line) == nil) }

    @Test func aDataDirectoryNamesItsFormatAndANewerOneIsLeftAlone() async throws {
        let (scratch, base) = (try Scratch(), try #require(PortCheck.freeBasePort(nodes: 1)))
        let member = "{name: n1, number: 1, peer: \"127.0.0.1:\(base + 1)\", http: \"127.0.0.1:\(base + 1_001)\"}"
        try scratch.write("cluster: {name: one, partitions: 4, replicas: 1, nodes: [\(member)]}\n", to: "cluster.yaml")
        let serve = ["serve", "--config", "cluster.yaml", "--node", "n1", "--data", "n1"]
        // A new directory, and then one whose file has a flipped bit.
        for damaged in [nil, "3\n2\n"] {
            if let damaged { try scratch.write(damaged, to: "n1/format") }
            let node = try Binary.start(serve, in: scratch)
            let isNamed = await eventually { scratch.read("n1/format") == "2\n2\n" }
            kill(node.process.processIdentifier, SIGKILL)
            _ = await node.end()
            try #require(isNamed)
        }

        try scratch.write("3\n3\n", to: "n1/format")
        func files() throws -> [String: Data?] {
            let names = try FileManager.default.contentsOfDirectory(atPath: scratch.path + "/n1")
            return Dictionary(
                uniqueKeysWithValues: names.map {
                    ($0, FileManager.default.contents(atPath: "\(scratch.path)/n1/\($0)"))
                })
        }
        let before = try files()
        let refused = try await Binary.run(serve, in: scratch)
        #expect(refused.status == 78 && refused.errors.contains("has the format 3"))
        #expect(try files() == before)
        #expect(try await Binary.run(["backup", "verify", "s3://host/monday"], in: scratch).status == 64)
    }
}
