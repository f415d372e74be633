// Mutual TLS on real sockets: who passes for a member, what a client verifies, and what a connection gets before a login.

import CoterieCredentials
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Foundation
import Logging
import NIOCore
import NIOEmbedded
import Testing

@Suite struct TLSTests {
    private let authority: Authority

    init() throws { authority = try Authority(forCluster: "test", validUntil: .now + 86_400) }

    private func files(
        _ name: String, of cluster: String = "test", by signer: Authority? = nil, valid: TimeInterval = 3_600
    ) throws -> NodeCertificate.Files {
        var files = try (signer ?? authority).issue(
            to: CertifiedNode(cluster: cluster, name: name), hosts: ["127.0.0.1"], validUntil: .now + valid)
        files.authorities = authority.certificatePEM
        return files
    }

    /// Skips the checks that a real node makes of its own certificate.
    private func tls(_ files: NodeCertificate.Files, as name: String) throws -> NodeTLS {
        NodeTLS(
            node: CertifiedNode(cluster: "test", name: name), contexts: try NodeCertificate(files).contexts,
            loginTimeout: .seconds(60)
        ) {
            CertifiedNode($0)
        }
    }

    /// n1 dials n2. Nil: a node without credentials.
    private func pair(_ first: NodeCertificate.Files?, _ second: NodeCertificate.Files?) async throws -> [TestNode] {
        let nodes = try [first, second].enumerated().map { index, files in
            var settings = TransportSettings.testing
            settings.tls = try files.map { try tls($0, as: "n\(index + 1)") }
            return TestNode(UInt32(index + 1), layout: try nowhere(2), settings: settings)
        }
        let layout = try testLayout([try await nodes[0].listen(), try await nodes[1].listen()])
        for node in nodes {
            try await node.run { $0.network.updateLayout(layout) }
            try await node.start()
        }
        return nodes
    }

    @Test func membersWithTheirOwnCertificatesExchangeLongMessages() async throws {
        let nodes = try await pair(files("n1"), files("n2"))
        try await nodes[0].waitFor(.connected(MemberNumber(2), nonce: 1))
        let long = Message.answer(1, size: 1 << 20)
        #expect(try await nodes[0].run { $0.network.send(long, to: MemberNumber(2)) })
        try await nodes[1].waitFor(.received(long, .member(MemberNumber(1))))
        for node in nodes { try await node.stop() }
    }

    @Test(arguments: [0, 1]) func aConnectionEndsWithTheCertificateOfEitherEnd(at place: Int) async throws {
        let both = try [0, 1].map { try files("n\($0 + 1)", valid: $0 == place ? 3 : 3_600) }
        let nodes = try await pair(both[0], both[1])
        let end = try NodeCertificate(both[place]).expires
        for node in nodes {
            try await node.wait("the end of the connection") { Date.now > end && !$0.network.reachesMembers }
        }
        for node in nodes { try await node.stop() }
    }

    enum Impostor: CaseIterable { case noCertificate, otherMember, otherCluster, foreignAuthority, expired }

    @Test(arguments: Impostor.allCases, [0, 1])
    func anImpostorIsRefusedWhicheverEndDials(_ impostor: Impostor, at place: Int) async throws {
        let name = "n\(place + 1)"
        var both: [NodeCertificate.Files?] = [try files("n1"), try files("n2")]
        both[place] =
            switch impostor {
            case .noCertificate: nil
            case .otherMember: try files("n3")
            case .otherCluster: try files(name, of: "other")
            case .foreignAuthority: try files(name, by: Authority(forCluster: "test", validUntil: .now + 86_400))
            case .expired: try files(name, valid: -60)
            }
        let nodes = try await pair(both[0], both[1])
        let honest = nodes[1 - place]
        // The dialler learns why.
        try await nodes[0].wait("the reason") { node in
            node.events.contains { event in
                switch event {
                case .refused(_, let reason, _): reason == .unauthenticated
                case .unreached(_, let text): text.hasPrefix("TLS failed")
                default: false
                }
            }
        }
        #expect(try await honest.run { !$0.events.contains { if case .connected = $0 { true } else { false } } })
        for node in nodes { try await node.stop() }
    }

    @Test func aNodeNamesWhatIsWrongWithItsOwnFiles() async throws {
        var (mixed, garbled) = (try files("n1"), try files("n1"))
        (mixed.key, garbled.chain) = (try files("n1").key, "no certificate")
        let foreign = try files("n1", by: Authority(forCluster: "test", validUntil: .now + 86_400))
        for (files, text) in [
            (mixed, "is not the key"), (garbled, "no certificate in PEM"), (foreign, "not signed"),
            (try files("n1", valid: -60), "expired"),
        ] {
            let failure = await #expect(throws: TLSFailure.self) { try await NodeCertificate(files).verified() }
            #expect(failure?.description.contains(text) == true, "\(text)")
        }
    }

    @Test func filesWithWindowsLineEndsAreRead() async throws {
        var files = try files("n1")
        for path in [\NodeCertificate.Files.authorities, \.chain, \.key] {
            files[keyPath: path].replace("\n", with: "\r\n")
        }
        #expect(try await NodeCertificate(files).verified().node == CertifiedNode(cluster: "test", name: "n1"))
    }

    /// Every certificate here also names the address that the connection has.
    @Test(arguments: [
        ("db.example", "db.example", true), ("DB.example.", "db.EXAMPLE", true), ("127.0.0.1", "other.example", true),
        ("n1.db.example", "*.db.example", true), ("db.example", "other.example", false),
        ("db.example", "*.db.example", false), ("a.n1.db.example", "*.db.example", false),
        ("n1.db.example", "n*.db.example", false), ("localhost", "*", false), ("n1", "other.example", false),
    ])
    func aClientSendsNothingUnlessTheCertificateNamesWhatWasDialled(host: String, named: String, isSent: Bool) throws {
        let node = CertifiedNode(cluster: "test", name: "n1")
        let files = try authority.issue(to: node, hosts: [named, "127.0.0.1"], validUntil: .now + 3_600)
        for verifiesName in [true, false] {
            let (client, server) = (EmbeddedChannel(), EmbeddedChannel())
            let refusals = RefusalLog(logger: Logger(label: "test"))
            _ = try ConnectionGuard(guarding: server, tls: tls(files, as: "n1"), refusals: refusals)
            try ClientTLS(authorityPEM: authority.certificatePEM, verifiesName: verifiesName).secure(client, host: host)
            for end in [client, server] { try end.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait() }
            client.writeAndFlush(ByteBuffer(string: "password"), promise: nil)
            var failure: TLSFailure?
            do {
                while let bytes = try client.readOutbound(as: ByteBuffer.self) {
                    try server.writeInbound(bytes)
                    while let bytes = try server.readOutbound(as: ByteBuffer.self) { try client.writeInbound(bytes) }
                }
            } catch {
                failure = TLSFailure(error)
            }
            #expect(try (server.readInbound(as: ByteBuffer.self) != nil) == (isSent || !verifiesName))
            #expect((failure?.description.contains("does not name the host") == true) == (!isSent && verifiesName))
            for end in [client, server] {
                end.close(promise: nil)
                end.embeddedEventLoop.advanceTime(by: .hours(1))
            }
        }
    }

    private func guarded() throws -> (EmbeddedChannel, ConnectionGuard, ReadCounter) {
        let channel = EmbeddedChannel()
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        let refusals = RefusalLog(logger: Logger(label: "test"))
        let connection = try ConnectionGuard(guarding: channel, tls: tls(files("n1"), as: "n1"), refusals: refusals)
        let reads = ReadCounter()
        try channel.pipeline.syncOperations.addHandler(reads, position: .first)
        return (channel, connection, reads)
    }

    private final class ReadCounter: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer
        var count = 0
        func read(context: ChannelHandlerContext) { count += 1 }
    }

    @Test func readingPausesUntilALogin() throws {
        let (channel, connection, reads) = try guarded()
        try channel.writeInbound(ByteBuffer(repeating: 1, count: ConnectionGuard.bytesBeforeLogin))
        channel.read()
        #expect(reads.count == 0)
        connection.setTrusted(true)
        channel.embeddedEventLoop.advanceTime(by: .hours(1))
        #expect(reads.count == 1 && channel.isActive)
    }

    @Test(arguments: [false, true]) func aConnectionWithoutALoginEndsInTime(hadOne: Bool) throws {
        let (channel, connection, _) = try guarded()
        for trusted in hadOne ? [true, false] : [] { connection.setTrusted(trusted) }
        channel.embeddedEventLoop.advanceTime(by: .seconds(59))
        #expect(channel.isActive)
        channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        #expect(!channel.isActive)
    }
}
