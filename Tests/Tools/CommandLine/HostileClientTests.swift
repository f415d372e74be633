// Clients that mean no good, or are broken, against a real node through all of its doors: what it holds for them is bounded,
// they go in time, and whoever else is there does not notice.

import CoterieTestSupport
import Foundation
import NIOCore
import Testing

extension LoneNode {
    /// Those of Redis' door, the one that asks left out.
    fileprivate func connectedRedisClients() async throws -> Int {
        let lines = try await askRedis(resp, ["INFO clients"], lines: 3)
        let line = try #require(lines.first { $0.hasPrefix("connected_clients:") })
        return try #require(Int(line.dropFirst("connected_clients:".count))) - 1
    }

    /// The longest of some requests, as a good client sees them.
    fileprivate func slowest(of count: Int) async throws -> Duration {
        var slowest = Duration.zero
        for _ in 0 ..< count {
            let start = ContinuousClock.now
            _ = try await askRedis(resp, ["INCR good", "GET good"], lines: 3)
            slowest = max(slowest, ContinuousClock.now - start)
        }
        return slowest
    }
}

@Suite(.serialized) struct HostileClientTests {
    /// `make soak` asks for 10,000, and runs this suite alone.
    private let asked = ProcessInfo.processInfo.environment["COTERIE_CONNECTIONS"].flatMap { Int($0) }
    private var connections: Int { asked ?? 400 }

    /// How long other clients may wait. Beside other suites, they only have to come through.
    private var patience: Duration { asked == nil ? .seconds(45) : .seconds(3) }

    @Test func idleConnectionsCostLittle() async throws {
        try await LoneNode.with(["--http-idle-timeout", "10m"]) { target in
            _ = try await target.slowest(of: 20)
            let before = target.memory()
            var open: [any Channel] = []
            for number in 0 ..< connections { open.append(try await LoneNode.connect(target.doors[number % 4])) }
            let slowest = try await target.slowest(of: 100)
            let after = target.memory()
            print(
                "\(connections) idle connections: \(before) MiB before, \(after) MiB with them; slowest of 100: \(slowest)"
            )
            #expect(slowest < patience)
            #expect(after - before < 32 + connections / 10, "\(before) MiB grew to \(after) MiB")
            #expect(try await target.connectedRedisClients() == connections / 4)
            for channel in open { try? await channel.close() }
        }
    }

    @Test(arguments: [1, 3]) func whoNeverReadsOrNeverEndsIsSentAwayAndNobodyElseNotices(loops: Int) async throws {
        let settings = [
            "--limits-max-held-bytes", "64MiB", "--limits-answer-timeout", "2s", "--resp-command-timeout", "1s",
            "--riak-frame-timeout", "1s", "--http-idle-timeout", "2s",
        ]
        try await LoneNode.with(settings + ["--event-loops", "\(loops)"]) { target in
            let value = String(repeating: "v", count: 128 << 10)
            _ = try await askRedis(
                target.resp, ["*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n$\(value.utf8.count)\r\n\(value)"], lines: 1)
            let before = target.memory()
            var open: [any Channel] = []

            // 2,000 MiB are asked for over each of twenty connections, and none is read.
            let gets = ByteBuffer(string: String(repeating: "GET big\r\n", count: 16_000))
            for _ in 0 ..< 20 { open.append(try await LoneNode.connect(target.resp, sending: gets)) }
            // Thousands of pages over HTTP.
            let page = ByteBuffer(
                string: String(repeating: "GET /stats HTTP/1.1\r\nHost: localhost\r\n\r\n", count: 5_000))
            for _ in 0 ..< 20 { open.append(try await LoneNode.connect(target.http, sending: page)) }
            // 8 MiB each of requests that have no end.
            let half = String(repeating: "h", count: 8 << 20)
            for _ in 0 ..< 20 {
                open.append(
                    try await LoneNode.connect(
                        target.resp, sending: ByteBuffer(string: "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$16000000\r\n" + half)))
                var frame = ByteBuffer(integer: UInt32(16_000_000))
                frame.writeInteger(UInt8(11))
                frame.writeString(half)
                open.append(try await LoneNode.connect(target.riak, sending: frame))
                open.append(
                    try await LoneNode.connect(target.http, sending: ByteBuffer(string: "GET /ping HTTP/1.1\r\nX: ")))
            }

            var (most, connected) = (0, 0)
            var slowest = Duration.zero
            let clock = ContinuousClock()
            let deadline = clock.now + .seconds(60)
            repeat {
                slowest = max(slowest, try await target.slowest(of: 5))
                most = max(most, target.memory())
                // On another loop one who has just gone may still be counted.
                connected = try await target.connectedRedisClients()
            } while connected > 0 && clock.now < deadline
            print("hostile clients: \(before) MiB before, \(most) MiB at most; slowest of the others: \(slowest)")
            #expect(connected == 0)
            #expect(slowest < patience)
            #expect(most - before < 700, "\(before) MiB grew to \(most) MiB")
            for channel in open { try? await channel.close() }
        }
    }

    /// 8 MiB each over twenty connections of each door, a piece now and then: 640 MiB, of which each door holds what it may. None
    /// comes to its end before all the others have come so far: a value that is whole is the node's own work.
    @Test(arguments: [1, 3]) func bigValuesThatComeSlowlyHoldNoMoreThanAllowed(loops: Int) async throws {
        let allowed = 32
        let settings = ["--limits-max-held-bytes", "\(allowed)MiB", "--http-max-body-bytes", "\(allowed)MiB"]
        try await LoneNode.with(settings + ["--event-loops", "\(loops)"]) { target in
            _ = try await target.slowest(of: 20)
            let before = target.memory()
            let value = ByteBuffer(repeating: UInt8(ascii: "v"), count: 8 << 20)
            var open: [(channel: any Channel, rest: ByteBuffer)] = []
            for number in 0 ..< 20 {
                for (port, request) in target.stores(of: value, under: "slow\(number)") {
                    open.append((try await LoneNode.connect(port), request))
                }
            }
            var (most, slowest) = (0, Duration.zero)
            func sendPieces(leaving left: Int) async throws {
                while open.contains(where: { $0.rest.readableBytes > left }) {
                    for place in open.indices {
                        let count = min(256 << 10, open[place].rest.readableBytes - left)
                        guard count > 0, let piece = open[place].rest.readSlice(length: count) else { continue }
                        open[place].channel.writeAndFlush(piece, promise: nil)
                    }
                    slowest = max(slowest, try await target.slowest(of: 1))
                    most = max(most, target.memory())
                }
            }
            try await sendPieces(leaving: 1)
            print("big values: \(before) MiB before, \(most) MiB at most; slowest of the others: \(slowest)")
            #expect(most - before < 4 * allowed + 96, "\(before) MiB grew to \(most) MiB")
            for door in target.doors.indices {
                let isIn = open.indices.filter { $0 % target.doors.count == door && open[$0].channel.isActive }.count
                #expect(isIn >= 3, "door \(door) has room for three of these values")
            }

            // What was let in is stored now. On its way a value is there as it came, as an operation, in its object, and in the log.
            try await sendPieces(leaving: 0)
            print("all stored: \(most) MiB at most; slowest of the others: \(slowest)")
            #expect(most - before < 4 * 4 * allowed, "\(before) MiB grew to \(most) MiB")
            #expect(slowest < patience)
            for one in open { try? await one.channel.close() }
        }
    }

    /// A byte now and then keeps nobody in: a request has to be whole in time.
    @Test func aRequestThatTricklesInEndsItsConnection() async throws {
        let settings = [
            "--resp-command-timeout", "300ms", "--riak-frame-timeout", "300ms", "--http-idle-timeout", "300ms",
            "--transport-frame-timeout", "300ms",
        ]
        try await LoneNode.with(settings) { target in
            var frame = ByteBuffer(integer: UInt32(1_000_000))
            frame.writeInteger(UInt8(9))
            let native = target.stores(of: ByteBuffer(repeating: 0, count: 1_000), under: "k")[0].request
            let beginnings = [
                (target.doors[0], native.getSlice(at: 0, length: native.readableBytes - 500) ?? native),
                (target.http, ByteBuffer(string: "GET /ping HTTP/1.1\r\nX: ")), (target.riak, frame),
                (target.resp, ByteBuffer(string: "*2\r\n$3\r\nGET\r\n$1000000\r\n")),
            ]
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                for (port, beginning) in beginnings {
                    tasks.addTask {
                        let channel = try await LoneNode.connect(port, sending: beginning)
                        try await channel.setOption(.autoRead, value: true).get()
                        let isGone = await eventually(within: 30) {
                            channel.writeAndFlush(ByteBuffer(string: "x"), promise: nil)
                            return !channel.isActive
                        }
                        #expect(isGone, "port \(port)")
                    }
                }
                try await tasks.waitForAll()
            }
        }
    }
}
