// Authorities and certificates as openssl writes them: those that TLS can use work, and the others are refused with their true reason.

import CoterieTestSupport
import Foundation
import Testing

/// Runs openssl in a cluster's folder.
private struct OpenSSL {
    let scratch: Scratch

    static let p256 = "ec -pkeyopt ec_paramgen_curve:P-256"
    static let authority = "basicConstraints=critical,CA:TRUE"

    func run(_ line: String) async throws {
        let words = line.split(separator: " ").map(String.init)
        let ran = await (try Binary.start(words, in: scratch, of: Binary.installed("openssl"))).end()
        try #require(ran.status == 0, "\(line): \(ran.errors)")
    }

    /// Makes `NAME.key` and `NAME.pem`.
    /// - Parameter issuer: nil: the certificate signs itself.
    func make(
        _ name: String, subject: String? = nil, key: String = p256, by issuer: String? = nil, signing: String = "",
        _ extensions: String...
    ) async throws {
        try scratch.write(extensions.joined(separator: "\n") + "\n", to: "extensions")
        try await run(
            "req -new -newkey \(key) -nodes -keyout \(name).key -out request -subj \(subject ?? "/CN=\(name)")")
        let signer = issuer.map { "-CA \($0).pem -CAkey \($0).key -set_serial 1" } ?? "-signkey \(name).key"
        try await run("x509 -req -in request \(signer) \(signing) -days 90 -extfile extensions -out \(name).pem")
    }

    /// Gives a node the certificate `chain[0]`.
    func install(_ chain: [String], trusting roots: [String], at node: String) throws {
        let folder = "creds/nodes/\(node)"
        try FileManager.default.createDirectory(atPath: "\(scratch.path)/\(folder)", withIntermediateDirectories: true)
        try scratch.write(pem(roots), to: "\(folder)/ca.pem")
        try scratch.write(pem(chain), to: "\(folder)/node.pem")
        try scratch.write(scratch.read("\(chain[0]).key"), to: "\(folder)/node.key")
    }

    func pem(_ names: [String]) -> String { names.map { scratch.read("\($0).pem") }.joined() }
}

@Suite struct OwnCertificateTests {
    private func names(_ node: String) -> String { "URI:coterie://shop/\(node),IP:127.0.0.1,DNS:other.example" }

    @Test func certificatesOfEveryKindServeAndOnlyTheirOwnNames() async throws {
        let cluster = try SecureCluster()
        let (openssl, pss) = (OpenSSL(scratch: cluster.scratch), "-sigopt rsa_padding_mode:pss")
        try await openssl.make("root", key: "rsa:2048", signing: pss, OpenSSL.authority)
        try await openssl.make(
            "n1", subject: "/", key: "ed25519", by: "root", "subjectAltName=critical,\(names("n1"))")
        try await openssl.make(
            "n2", key: "ec -pkeyopt ec_paramgen_curve:P-521", by: "root",
            signing: "\(pss) -sigopt rsa_pss_saltlen:digest",
            "subjectAltName=\(names("n2"))", "extendedKeyUsage=critical,serverAuth,clientAuth")
        for node in ["n1", "n2"] { try openssl.install([node], trusting: ["root"], at: node) }
        try cluster.scratch.write(openssl.pem(["root"]), to: "creds/ca.pem")
        try await cluster.succeed("credentials admin creds --password-cost 4")
        for node in ["n1", "n2"] { try cluster.serve(node) }
        let put = "put b k v --data . --node n1"
        try #require(await eventually { (try? await cluster.run(put))?.status == 0 }, "\(cluster.logs)")

        let byName = try await cluster.run("cluster status --node localhost:\(cluster.base + 1_001)")
        #expect(byName.status != 0 && byName.errors.contains("does not name the host"), "\(byName.errors)")

        try await openssl.make("n1", by: "root", "subjectAltName=\(names("n1"))", "keyUsage=keyAgreement")
        try openssl.install(["n1"], trusting: ["root"], at: "n1")
        #expect(await eventually { cluster.logs.contains("needs the key usage digitalSignature") }, "\(cluster.logs)")
        try await cluster.succeed(put)
    }

    @Test func whatCannotWorkIsRefusedAtTheStartWithItsReason() async throws {
        let cluster = try SecureCluster()
        let (openssl, named) = (OpenSSL(scratch: cluster.scratch), "subjectAltName=\(names("n1"))")
        func expectRefusal(_ reason: String, chain: [String] = [], trusting root: String = "root") async throws {
            try openssl.install(["n1"] + chain, trusting: [root], at: "n1")
            let ran = try await cluster.run(
                "serve --config cluster.yaml --node n1 --data n1 --credentials creds/nodes/n1")
            #expect(ran.status == 78 && ran.errors.contains(reason), "\(reason): \(ran.errors)")
        }
        try await openssl.make("root", OpenSSL.authority)
        for (line, reason) in [
            ("1.2.3.4=critical,ASN1:NULL", "node.pem has the critical extension 1.2.3.4"),
            ("extendedKeyUsage=serverAuth", "node.pem needs the extended key usages serverAuth and clientAuth"),
        ] {
            try await openssl.make("n1", by: "root", named, line)
            try await expectRefusal(reason)
        }
        for key in ["ed448", "ec -pkeyopt ec_paramgen_curve:secp224r1"] {
            try await openssl.make("n1", key: key, by: "root", named)
            try await expectRefusal("node.key is no RSA, ECDSA (P-256, P-384, P-521) or Ed25519 key")
        }
        for (first, second, reason) in [
            ("basicConstraints=CA:FALSE", "", "\"CN=middle\" needs the basic constraint CA:TRUE"),
            (OpenSSL.authority, "extendedKeyUsage=serverAuth", "\"CN=middle\" needs the extended key usages"),
            (OpenSSL.authority, "nameConstraints=critical,permitted;DNS:own.example", "name constraints"),
        ] {
            try await openssl.make("middle", by: "root", first, second)
            try await openssl.make("n1", by: "middle", named)
            try await expectRefusal(reason, chain: ["middle"])
        }
        try await expectRefusal("the certificate of \"CN=middle\" is missing")
    }

    @Test func anAuthorityIsTakenAsOpenSSLWritesIt() async throws {
        let cluster = try SecureCluster()
        let (scratch, openssl) = (cluster.scratch, OpenSSL(scratch: cluster.scratch))
        try await openssl.make("unrelated", key: "rsa:2048", signing: "-sigopt rsa_padding_mode:pss", OpenSSL.authority)
        try await openssl.make("root", key: "ed25519", OpenSSL.authority)
        try await openssl.make("middle", by: "root", OpenSSL.authority)
        try await openssl.make("own", by: "middle", OpenSSL.authority)
        try await openssl.run("ecparam -name prime256v1 -out curve.pem")
        try await openssl.run("ec -in own.key -out traditional.pem")
        try FileManager.default.createDirectory(atPath: scratch.path + "/creds", withIntermediateDirectories: true)
        try scratch.write(openssl.pem(["curve", "traditional"]), to: "creds/ca.key")
        try scratch.write(openssl.pem(["unrelated", "root", "own", "middle"]), to: "creds/ca.pem")
        try await cluster.succeed("credentials init creds --config cluster.yaml --password-cost 4")
        // A client that trusts only the root can verify the node.
        try await openssl.run("verify -CAfile root.pem -untrusted creds/nodes/n1/node.pem creds/nodes/n1/node.pem")
    }
}
