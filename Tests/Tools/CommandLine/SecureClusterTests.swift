// A cluster with credentials, made and run by the commands of the manual, with the Swift client. `make clients` adds the other clients.

import CoterieTestSupport
import CoterieClient
import CoteriePrimitives
import CoterieRing
import Foundation
import NIOCore
import Testing

@testable import CoterieOperatingCommands

/// Two nodes, and room for a third.
final class SecureCluster {
    let scratch: Scratch
    let base: Int
    private(set) var nodes: [String: RunningCommand] = [:]

    private let login = [
        "COTERIE_CA": "creds/ca.pem", "COTERIE_USER": "admin", "COTERIE_PASSWORD_FILE": "creds/admin.password",
    ]

    init(host: String = "127.0.0.1") throws {
        scratch = try Scratch()
        base = try #require(PortCheck.freeBasePort(nodes: 3))
        let members = (1 ... 2).map { [base] in
            "    - {name: n\($0), number: \($0), peer: \"\(host):\(base + $0)\", http: \"\(host):\(base + 1_000 + $0)\"}"
        }
        try scratch.write(
            "cluster:\n  name: shop\n  partitions: 8\n  replicas: 2\n  nodes:\n\(members.joined(separator: "\n"))\npasswordCost: 4\n",
            to: "cluster.yaml")
    }

    deinit { for node in nodes.values where node.process.isRunning { kill(node.process.processIdentifier, SIGKILL) } }

    func run(_ line: String, loggedIn: Bool = true) async throws -> Ran {
        try await Binary.run(
            line.split(separator: " ").map(String.init), in: scratch, environment: loggedIn ? login : [:])
    }

    @discardableResult
    func succeed(_ line: String) async throws -> String {
        let ran = try await run(line)
        try #require(ran.status == 0, "\(line): \(ran.errors)")
        return ran.output
    }

    func serve(_ name: String, _ flags: String = "--config cluster.yaml") throws {
        let line = "serve --node \(name) --data \(name) --credentials creds/nodes/\(name) \(flags)"
        nodes[name] = try Binary.start(line.split(separator: " ").map(String.init), in: scratch)
    }

    /// - Parameter flags: those of the node with that number.
    func start(flags: (Int) -> String = { _ in "--config cluster.yaml" }) async throws {
        try await succeed("credentials init creds --config cluster.yaml --password-cost 4")
        for number in 1 ... 2 { try serve("n\(number)", flags(number)) }
        try #require(await eventually { (try? await run("user list --data ."))?.status == 0 }, "\(logs)")
    }

    var logs: String { nodes.values.map { $0.text("err") }.joined() }

    func client(_ user: String?, _ password: String = "", authority: String? = "creds/ca.pem") throws -> CoterieClient {
        var configuration = CoterieClient.Configuration(seeds: [Endpoint(host: "127.0.0.1", port: base + 2)])
        configuration.security.tls = try authority.map { try ClientTLS(authorityFile: "\(scratch.path)/\($0)") }
        configuration.security.login = user.map { Login(user: $0, password: password) }
        (configuration.settings.reachPatience, configuration.settings.connectTimeout) = (.zero, .seconds(30))
        return try CoterieClient(configuration: configuration)
    }
}

@Suite(.serialized) struct SecureClusterTests {
    @Test(arguments: ["--listen-host 0.0.0.0", "--listen-host ::", ""])
    func aNodeDoesNotFaceANetworkWithoutCredentials(_ flags: String) async throws {
        let cluster = try SecureCluster(host: flags.isEmpty ? "192.0.2.1" : "127.0.0.1")
        let ran = try await cluster.run("serve --config cluster.yaml --node n1 --data n1 \(flags)")
        #expect(
            ran.status == 78 && ran.errors.contains("coterie credentials init") && ran.errors.contains("--insecure"))
        #expect(!FileManager.default.fileExists(atPath: cluster.scratch.path + "/n1"))
    }

    @Test func aNodeDoesNotStartWithAnotherNodesCertificate() async throws {
        let cluster = try SecureCluster()
        try await cluster.succeed("credentials init creds --config cluster.yaml --password-cost 4")
        let ran = try await cluster.run("serve --config cluster.yaml --node n1 --data n1 --credentials creds/nodes/n2")
        #expect(ran.status == 78 && ran.errors.contains("that of n2, and this node is n1"))
        #expect(try await cluster.run("credentials init creds --config cluster.yaml").status == 73)
    }

    @Test func aPasswordNeedsTLS() {
        var configuration = CoterieClient.Configuration(seeds: [Endpoint(host: "127.0.0.1", port: 1)])
        configuration.security.login = Login(user: "u", password: "password")
        #expect(
            #expect(throws: CoterieError.self) { try CoterieClient(configuration: configuration) }?.code
                == .badConfiguration)
    }

    @Test func usersComeAndGoOnOpenConnections() async throws {
        let cluster = try SecureCluster()
        try await cluster.start()
        try cluster.scratch.write("\u{feff}open sesame\r\n", to: "shop.password")
        try await cluster.succeed(
            "user add shop write --bucket carts --prefix a --new-password-file shop.password --data . --node n1")
        try await cluster.succeed("put carts bob secret --data .")
        let (seeds, authority, password) = (
            ["127.0.0.1:\(cluster.base + 2)"], cluster.scratch.path + "/creds/ca.pem", "open sesame"
        )
        var configuration = try CoterieClient.Configuration(seeds: seeds)
        configuration.security = ClientSecurity(
            tls: try ClientTLS(authorityFile: authority), login: Login(user: "shop", password: password))
        let client = try CoterieClient(configuration: configuration)
        let carts = client.bucket("carts")
        try await carts.put("alice", "milk")
        #expect(await #expect(throws: CoterieError.self) { try await carts.get("bob") }?.code == .forbidden)
        #expect(try await carts.keys().reduce(into: []) { $0.append($1) } == [ByteBuffer(string: "alice")])
        let shop = "--data . --ca creds/ca.pem --user shop --password-file shop.password"
        for line in [
            "keys carts", "export carts", "keys carts --index a_bin --term a", "get carts alice --type default",
        ] {
            try await cluster.succeed("\(line) \(shop)")
        }
        try await cluster.succeed("user grant shop monitor --data . --node n1")
        try await cluster.succeed("cluster throttle \(shop)")
        for line in ["cluster throttle --operations 9", "cluster write-off"] {
            #expect(try await cluster.run("\(line) \(shop)").status == 77, "\(line)")
        }
        try await cluster.succeed("user revoke shop write --bucket carts --prefix a --data . --node n1")
        #expect(await #expect(throws: CoterieError.self) { try await carts.get("alice") }?.code == .forbidden)
        try await cluster.succeed("user remove shop --data . --node n1")
        #expect(await #expect(throws: CoterieError.self) { try await carts.get("alice") }?.code == .unauthenticated)
        await client.close()

        try await cluster.succeed("credentials init foreign --config cluster.yaml --password-cost 4")
        let refused: [(CoterieClient, CoterieError.Code)] = [
            (try cluster.client(nil, authority: nil), .unauthenticated), (try cluster.client(nil), .unauthenticated),
            (try cluster.client("admin", "wrong password"), .unauthenticated),
            (try cluster.client("admin", "any password", authority: "foreign/ca.pem"), .unreachable),
        ]
        for (client, code) in refused {
            #expect(
                await #expect(throws: CoterieError.self) { try await client.bucket("carts").get("bob") }?.code == code)
            await client.close()
        }
        for line in ["get carts bob --data .", "keys carts --data .", "cluster status --data ."] {
            #expect(try await cluster.run(line, loggedIn: false).status == 77)
        }
        let first = String(cluster.scratch.read("creds/admin.password").dropLast())
        #expect(cluster.logs.contains("refused a login") && cluster.logs.contains("DELETE /admin/users/shop"))
        #expect(
            ![first, password, "wrong password"].contains {
                (cluster.logs + cluster.scratch.read("n1/users.json")).contains($0)
            })
    }

    @Test func aNodeJoinsUnderItsOwnCertificateAndAnAdministratorLogsInWithoutAQuorum() async throws {
        let cluster = try SecureCluster()
        try await cluster.start()
        try await cluster.succeed("credentials add creds n3 --host 127.0.0.1 --days 10")
        let base = cluster.base
        try cluster.serve(
            "n3", "--join 127.0.0.1:\(base + 1) --peer 127.0.0.1:\(base + 3) --http 127.0.0.1:\(base + 1_003)")
        try #require(
            await eventually { (try? await cluster.run("cluster commit --data ."))?.status == 0 }, "\(cluster.logs)")
        let status = "cluster status --node 127.0.0.1:\(base + 1_003)"
        try #require(
            await eventually { (try? await cluster.run(status))?.output.contains("in 9 days") == true },
            "\(cluster.logs)")
        try await cluster.succeed("credentials renew creds n3 --days 20")
        #expect(await eventually { (try? await cluster.run(status))?.output.contains("in 19 days") == true })

        for node in cluster.nodes.values {
            kill(node.process.processIdentifier, SIGKILL)
            _ = await node.end()
        }
        try cluster.serve("n3", "")
        #expect(
            await eventually { (try? await cluster.run(status))?.errors.contains("partitions lack a quorum") == true },
            "\(cluster.logs)")
    }
}
