// Nodes that a test starts one by one with `coterie serve`, as an operator does.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

/// Three founders on loopback. An address is a *place*, 1 to 8: a peer port and an HTTP port.
final class ServedCluster {
    let scratch: Scratch
    let base: Int
    private(set) var nodes: [String: RunningCommand] = [:]
    /// For all commands.
    var environment: [String: String] = [:]

    init() throws {
        scratch = try Scratch()
        base = try #require(PortCheck.freeBasePort(nodes: 8))
        try writeFile()
    }

    deinit { for node in nodes.values where node.process.isRunning { kill(node.process.processIdentifier, SIGKILL) } }

    func peer(_ place: Int) -> String { "127.0.0.1:\(base + place)" }
    func http(_ place: Int) -> String { "127.0.0.1:\(base + 1_000 + place)" }
    func flags(_ place: Int) -> String { "--peer \(peer(place)) --http \(http(place))" }

    /// - Parameter places: of n1, n2 and n3.
    func writeFile(_ places: [Int] = [1, 2, 3], settings: String = "") throws {
        let members = zip(1..., places).map {
            "    - {name: n\($0), number: \($0), peer: \"\(peer($1))\", http: \"\(http($1))\"}\n"
        }
        try scratch.write(
            "cluster:\n  name: shop\n  partitions: 8\n  nodes:\n\(members.joined())passwordCost: 4\n"
                + "replication: {exchangeInterval: 100ms, roundInterval: 0s}\n\(settings)", to: "cluster.yaml")
    }

    func run(_ line: String) async throws -> Ran {
        try await Binary.run(line.split(separator: " ").map(String.init), in: scratch, environment: environment)
    }

    @discardableResult
    func succeed(_ line: String) async throws -> String {
        let ran = try await run(line)
        try #require(ran.status == 0, "\(line): \(ran.errors)")
        return ran.output
    }

    /// Repeats the command until it succeeds.
    @discardableResult
    func succeedSoon(_ line: String) async throws -> String {
        var ran: Ran?
        _ = await eventually {
            ran = try? await run(line)
            return ran?.status == 0
        }
        try #require(ran?.status == 0, "\(line): \(ran?.errors ?? "")\n\(logs)")
        return ran?.output ?? ""
    }

    func serve(_ name: String, _ flags: String = "--config cluster.yaml", environment: [String: String] = [:]) throws {
        let isSecure = FileManager.default.fileExists(atPath: scratch.path + "/creds")
        let line =
            "serve --node \(name) --data \(name) \(flags)" + (isSecure ? " --credentials creds/nodes/\(name)" : "")
        nodes[name] = try Binary.start(
            line.split(separator: " ").map(String.init), in: scratch, environment: environment)
    }

    /// Returns when all founders serve.
    func start(_ flags: String = "--config cluster.yaml") async throws {
        for name in ["n1", "n2", "n3"] where nodes[name]?.process.isRunning != true { try serve(name, flags) }
        for name in ["n1", "n2", "n3"] { try await awaitLog("msg=serving", of: name) }
    }

    func secure() async throws {
        try await succeed("credentials init creds --config cluster.yaml --password-cost 4")
        environment = [
            "COTERIE_CA": "creds/ca.pem", "COTERIE_USER": "admin", "COTERIE_PASSWORD_FILE": "creds/admin.password",
        ]
    }

    func signal(_ name: String, _ number: Int32) {
        if let node = nodes[name] { kill(node.process.processIdentifier, number) }
    }

    func stop(_ names: String...) async {
        for name in names { signal(name, SIGTERM) }
        for name in names { #expect(await nodes[name]?.end().status == 0) }
    }

    var logs: String { nodes.sorted { $0.key < $1.key }.map { $0.value.text("err") }.joined() }

    func awaitLog(_ text: String, of name: String) async throws {
        try #require(await eventually { nodes[name]?.text("err").contains(text) == true }, "\(text)\n\(logs)")
    }
}
