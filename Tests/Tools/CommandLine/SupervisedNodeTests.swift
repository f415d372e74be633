// What `coterie serve` does for whoever supervises it: health checks of a joiner, notifications, reloads, ports, its version.

import CoterieTestSupport
import CoterieClient
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import NIOCore
import NIOPosix
import Testing

@testable import CoterieCommandLine
@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

/// The socket of a service manager. It is no channel, because SwiftNIO takes no datagram from a sender without an address.
private final class Notifications {
    #if canImport(Glibc)
        private let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
    #else
        private let descriptor = socket(AF_UNIX, SOCK_DGRAM, 0)
    #endif
    private var received: [String] = []

    init(at path: String) throws {
        let result = try SocketAddress(unixDomainSocketPath: path).withSockAddr { bind(descriptor, $0, socklen_t($1)) }
        try #require(result == 0)
    }

    deinit { close(descriptor) }

    /// All that have arrived.
    var lines: [String] {
        var bytes = [UInt8](repeating: 0, count: 1_024)
        while case let count = recv(descriptor, &bytes, 1_024, Int32(MSG_DONTWAIT)), count > 0 {
            received += String(decoding: bytes[..<count], as: UTF8.self).split(separator: "\n").map(String.init)
        }
        return received
    }
}

@Suite(.serialized) struct SupervisedNodeTests {
    @Test(arguments: [false, true]) func aJoinerIsLiveAndNotReadyUntilItIsAMember(isSecure: Bool) async throws {
        let cluster = try ServedCluster()
        var security = ClientSecurity()
        if isSecure {
            try await cluster.secure()
            try await cluster.succeed("credentials add creds n4 --host 127.0.0.1")
            security.tls = try ClientTLS(authorityFile: cluster.scratch.path + "/creds/ca.pem")
        }
        try await cluster.start()
        try cluster.serve("n4", "--join \(cluster.peer(1)) \(cluster.flags(4))")
        try await cluster.awaitLog("waiting to join", of: "n4")
        func ask(_ path: String) async throws -> HTTPAnswer {
            try await HTTPCall(
                endpoint: Endpoint.parse(cluster.http(4)), path: path, timeout: .seconds(30), security: security
            )
            .performOnce()
        }
        let (live, ready) = (try await ask("/live"), try await ask("/ready"))
        #expect(live.status == 200 && live.text == "live\n")
        #expect(ready.status == 503 && ready.text.hasPrefix("not ready: waiting to join"))
        // Commands pass over the joiner.
        cluster.environment["COTERIE_NODES"] = "\(cluster.http(4)),\(cluster.http(1))"
        try await cluster.succeedSoon("cluster commit")
        try await cluster.awaitLog("msg=serving", of: "n4")
        #expect(try await ask("/ping").status == 200)
    }

    @Test func aNodeWithoutPeersIsReadyForItsManagerAndSaysWhatItWaitsFor() async throws {
        let cluster = try ServedCluster()
        let path = cluster.scratch.path + "/notify"
        let manager = try Notifications(at: path)
        try cluster.serve("n1", environment: ["NOTIFY_SOCKET": path])
        #expect(await eventually { manager.lines.contains("READY=1") })
        #expect(manager.lines.last?.hasPrefix("STATUS=waiting for other members") == true)
        try await cluster.start()
        #expect(await eventually { manager.lines.last == "STATUS=serving" })
        cluster.signal("n1", SIGHUP)
        #expect(await eventually { manager.lines.last == "READY=1" })
        #expect(manager.lines.suffix(3).map { $0.prefix(10) } == ["RELOADING=", "MONOTONIC_", "READY=1"])
        await cluster.stop("n1")
        #expect(await eventually { manager.lines.suffix(2) == ["STOPPING=1", "STATUS=stopping"] })
    }

    @Test func aHangupReloadsTheLogLevelAndSurvivesABrokenFile() async throws {
        let cluster = try ServedCluster()
        try cluster.serve("n1")
        try await cluster.awaitLog("cannot be reached", of: "n1")
        try cluster.writeFile(settings: "logLevel: lud\n")
        cluster.signal("n1", SIGHUP)
        try await cluster.awaitLog("the settings cannot be reloaded", of: "n1")
        try cluster.writeFile(settings: "logLevel: debug\n")
        cluster.signal("n1", SIGHUP)
        try await cluster.awaitLog("reloaded the log level", of: "n1")
        try cluster.serve("n2")
        try await cluster.awaitLog("level=debug msg=\"member connected\"", of: "n1")
    }

    /// n4 has a host of its own, and n5 shares the founders'.
    @Test(.enabled(if: PortCheck.problem(listeningOn: Endpoint(host: "127.0.0.2", port: 0)) == nil, "needs 127.0.0.2"))
    func aJoinerTakesTheClustersPortsAndKeepsThem() async throws {
        let cluster = try ServedCluster()
        let port = cluster.base - 999
        try cluster.serve("n1", "--config cluster.yaml --resp-port \(port)")
        try await cluster.start()
        try cluster.serve("n5", "--join \(cluster.peer(1)) \(cluster.flags(5))")
        try cluster.serve(
            "n4", "--join \(cluster.peer(1)) " + cluster.flags(4).replacing("127.0.0.1", with: "127.0.0.2"))
        for name in ["n4", "n5"] { try await cluster.awaitLog("name=\(name)", of: "n1") }
        try await cluster.succeedSoon("cluster commit --data .")
        try await cluster.awaitLog("n1 is on the same host", of: "n5")
        func answers() async throws -> Bool {
            try await cluster.awaitLog("msg=serving", of: "n4")
            let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            return (try? await bootstrap.connect(host: "127.0.0.2", port: port).get().close()) != nil
        }
        #expect(try await answers())
        for (flags, isOpen) in [("", true), ("--resp-port 0", false)] {
            await cluster.stop("n4")
            try cluster.serve("n4", flags)
            #expect(try await answers() == isOpen)
        }
    }

    @Test func theVersionNamesTheCommit() async throws {
        #expect(CoterieCommand.version(commit: "0123abc") == "\(CoterieVersion.current) (commit 0123abc)")
        let printed = try await Binary.run(["--version"], in: Scratch()).output
        #expect(printed.wholeMatch(of: #/[0-9.]+ \(commit ([0-9a-f]{12}(-dirty)?|unknown)\)\n/#) != nil)
    }
}
