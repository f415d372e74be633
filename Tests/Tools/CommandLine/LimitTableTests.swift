// Every limit that a client can reach, tried just above it on one real node. Each refusal costs the node little memory and CPU time,
// and another client is served afterwards.

import CoterieTestSupport
import CoterieCausality
import CoteriePrimitives
import CoterieWire
import Foundation
import NIOCore
import NIOPosix
import Synchronization
import Testing

@Suite struct LimitTableTests {
    private struct Row {
        let limit: String
        let port: Int
        let request: ByteBuffer
        /// A part of the answer.
        let refusal: String
        /// So many connections send the request, and one at least is refused.
        var connections = 1
    }

    /// These are lowered, because their defaults take thousands of sockets or a gigabyte. All other limits have their defaults.
    private static let (heldBytes, connections) = (48 << 20, 40)
    private static let settings =
        [
            "--limits-max-held-bytes", "\(heldBytes)", "--limits-answer-timeout", "1h", "--resp-request-timeout", "1m",
            "--limits-default-timeout", "1m", "--transport-hello-timeout",
            "10m",
        ]
        + ["http-max", "riak-max", "resp-max", "transport-max-inbound"].flatMap {
            ["--\($0)-connections", "\(connections)"]
        }

    /// What the node may use: MiB at any time, and seconds of CPU time for a row.
    private static let cap = (memory: 500, seconds: 10.0)

    private let limits = Limits()

    @Test func whatIsAboveALimitIsRefusedCheaplyAndOthersGoOn() async throws {
        try await LoneNode.with(Self.settings) { node in
            for row in sizeRows(node) + objectRows(node) + httpRows(node) + redisRows(node) + connectionRows(node) {
                try await underCaps(node, "\(row.limit) at port \(row.port - node.base)") {
                    var clients: [RawClient] = []
                    for _ in 0 ..< row.connections { clients.append(try await RawClient(row.port, row.request)) }
                    let isRefused = await eventually { clients.contains { $0.hasHeard(row.refusal) } }
                    #expect(isRefused, "\(row.limit): no \"\(row.refusal)\" in \(clients.last?.ending ?? "")")
                    for client in clients { await client.close() }
                }
            }
            try await readersThatStall(node)
            try await subscribersThatStall(node)
        }
    }

    private func underCaps(_ node: LoneNode, _ limit: String, _ body: () async throws -> Void) async throws {
        let before = node.processorSeconds()
        try await body()
        #expect(node.processorSeconds() - before < Self.cap.seconds, "\(limit)")
        try #require(node.memory(atPeak: true) < Self.cap.memory, "\(limit)")
        // The node may not have seen the last connections end yet.
        let isServed = await eventually { (try? await askRedis(node.resp, ["SET other 1"], lines: 1)) == ["+OK"] }
        try #require(isServed, "\(limit)")
    }

    // MARK: The table

    private func text(_ count: Int) -> String { String(repeating: "x", count: count) }
    private func bytes(_ count: Int) -> ByteBuffer { ByteBuffer(repeating: UInt8(ascii: "x"), count: count) }
    private func joined(_ parts: [ByteBuffer]) -> ByteBuffer {
        parts.reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1) }
    }

    /// Those that hold at every protocol.
    private func sizeRows(_ node: LoneNode) -> [Row] {
        let keys = node.stores(of: bytes(1), under: text(limits.maxKeyBytes + 1)).map {
            Row(limit: "limits.maxKeyBytes", port: $0.port, request: $0.request, refusal: "\(limits.maxKeyBytes)")
        }
        let values = node.stores(of: bytes(limits.maxValueBytes + 1), under: "k").map {
            Row(
                limit: "limits.maxValueBytes", port: $0.port, request: $0.request,
                refusal: $0.port == node.resp ? "maxValueBytes" : "\(limits.maxValueBytes)")
        }
        // Only a frame's head is sent.
        let length = ByteBuffer(integer: UInt32(limits.maxFrameBytes + 1))
        let rest = ByteBuffer(bytes: [0, 0, 0, 0, Frame.version, MessageKind.request.rawValue, 0, 0])
        let frames = [(node.riak, length), (node.native, joined([LoneNode.native([], of: "k"), length, rest]))].map {
            Row(limit: "limits.maxFrameBytes", port: $0, request: $1, refusal: "maxFrameBytes")
        }
        return keys + values + frames
    }

    private func objectRows(_ node: LoneNode) -> [Row] {
        func put(_ key: String, _ values: [ByteBuffer]) -> ByteBuffer {
            joined(values.map { LoneNode.http("PUT /buckets/b/keys/\(key)", body: $0) })
        }
        let siblings = (0 ... limits.maxSiblings).map { ByteBuffer(string: "\($0)") }
        let halves = [0, 1].map { ByteBuffer(repeating: $0, count: limits.maxObjectBytes / 2 + 1) }
        let elements = (0 ... limits.maxUpdateEntries).map { "\"\($0)\"" }.joined(separator: ",")
        let update = LoneNode.http(
            "POST /types/sets/buckets/b/datatypes/k", body: ByteBuffer(string: "{\"add_all\":[\(elements)]}"),
            type: "application/json")
        let dots = (0 ... limits.maxContextEntries).map {
            Dot(ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: UInt64($0 + 1))), 1)
        }
        let delete = LoneNode.native([.delete(context: VersionVector(dots), condition: nil)], of: "k")
        return [
            Row(
                limit: "limits.maxSiblings", port: node.http, request: put("many", siblings),
                refusal: "siblings; at most"),
            Row(
                limit: "limits.maxObjectBytes", port: node.http, request: put("large", halves),
                refusal: "\(limits.maxObjectBytes)"),
            Row(limit: "limits.maxUpdateEntries", port: node.http, request: update, refusal: "at most 1000"),
            Row(limit: "limits.maxContextEntries", port: node.native, request: delete, refusal: "at most 10000"),
        ]
    }

    private func httpRows(_ node: LoneNode) -> [Row] {
        let table: [(String, String, [String], String)] = [
            ("limits.maxTypeBytes", "/types/\(text(limits.maxTypeBytes + 1))/buckets/b/keys/k", [], "HTTP/1.1 4"),
            ("limits.maxBucketBytes", "/buckets/\(text(limits.maxBucketBytes + 1))/keys/k", [], "at most 1024"),
            ("limits.maxTimeout", "/buckets/b/keys/k?timeout=\(limits.maxTimeout.milliseconds + 1)", [], "maxTimeout"),
            ("http.maxHeaderBytes", "/ping", ["X: \(text(256 << 10))"], "HTTP/1.1 4"),
            ("http.maxHeaderFields", "/ping", (0 ..< 1_000).map { "X-\($0): x" }, "HTTP/1.1 4"),
        ]
        return table.map { Row(limit: $0, port: node.http, request: LoneNode.http("GET \($1)", $2), refusal: $3) }
    }

    private func redisRows(_ node: LoneNode) -> [Row] {
        let (resp, value) = ({ LoneNode.resp($0) }, limits.maxValueBytes)
        let table: [(String, ByteBuffer, String)] = [
            ("resp.maxCommandBytes", ByteBuffer(string: "*1\r\n$\((64 << 20) + 1)\r\n"), "invalid bulk length"),
            ("resp.maxArguments", ByteBuffer(string: "*\((1 << 20) + 1)\r\n"), "invalid multibulk length"),
            ("an inline command", bytes((64 << 10) + 1), "too big inline request"),
            ("resp.maxSubscriptions", resp(["SUBSCRIBE"] + (0 ... 65_536).map { "\($0)" }), "resp.maxSubscriptions"),
            ("a channel's name", resp(["SUBSCRIBE", text(limits.maxKeyBytes + 1)]), "-ERR"),
            ("a pattern", resp(["KEYS", text((8 << 10) + 1)]), "-ERR"),
            ("a message", LoneNode.resp(["PUBLISH", "c"], last: bytes(value + 1)), "\(value)"),
            ("limits.maxValueBytes by SETRANGE", resp(["SETRANGE", "k", "\(value)", "x"]), "-ERR"),
            ("limits.maxValueBytes by SETBIT", resp(["SETBIT", "k", "\(8 * value)", "1"]), "-ERR"),
            ("limits.maxTimeout", resp(["COTERIE.OPT", "TIMEOUT", "\(limits.maxTimeout.milliseconds + 1)"]), "-ERR"),
            ("a script's length", resp(["EVAL", "--" + text(1 << 20), "0"]), "-ERR"),
            // On a slow machine any script may run out of time first.
            ("scripts.maxSteps", resp(["EVAL", "while true do end", "0"]), "scripts.max"),
            ("scripts.maxBytes", resp(["EVAL", "return #string.rep('x', 64 * 2^20 + 1)", "0"]), "scripts.max"),
            (
                "scripts.maxSteps in library calls",
                resp(["EVAL", "local s = ('x'):rep(2^20) while true do s:upper() end", "0"]),
                "scripts.max"
            ),
        ]
        return table.map { Row(limit: $0, port: node.resp, request: $1, refusal: $2) }
    }

    private func connectionRows(_ node: LoneNode) -> [Row] {
        let refusals = ["too many connections", "http.maxConnections", "riak.maxConnections", "max number of clients"]
        return zip(node.doors, refusals).map {
            Row(limit: "connections", port: $0, request: ByteBuffer(), refusal: $1, connections: Self.connections + 1)
        }
    }

    // MARK: Unread answers

    /// The operating system takes most of such a value, and the node keeps all of it until the rest has left.
    private func readersThatStall(_ node: LoneNode) async throws {
        let value = joined([bytes(4_500_000), ByteBuffer(string: "the end")])
        for (port, request) in node.stores(of: value, under: "big") where [node.http, node.resp].contains(port) {
            let client = try await RawClient(port, request)
            try #require(await eventually { client.hasHeard(port == node.http ? "HTTP/1.1 204" : "+OK") })
            await client.close()
        }
        let fitting = Self.heldBytes / value.readableBytes
        for (place, port) in node.doors.enumerated() {
            try await underCaps(node, "limits.maxHeldBytes at port \(port - node.base)") {
                var stalled: [any Channel] = []
                for _ in 0 ..< fitting + 4 {
                    stalled.append(
                        try await LoneNode.connect(port, sending: node.reads(of: "big", times: 8)[place].request))
                }
                let isBounded = await eventually {
                    // Only a write tells a client that does not read of its connection's end.
                    for channel in stalled { channel.writeAndFlush(Self.filler(for: port, of: node), promise: nil) }
                    return stalled.count(where: \.isActive) <= fitting
                }
                #expect(isBounded, "port \(port - node.base)")
                let reader = try await RawClient(port, node.reads(of: "big", times: 1)[place].request)
                #expect(await eventually { reader.hasHeard("the end") }, "port \(port - node.base)")
                await reader.close()
                for channel in stalled { try? await channel.close() }
            }
        }
    }

    /// A request that changes nothing.
    private static func filler(for port: Int, of node: LoneNode) -> ByteBuffer {
        guard port == node.native else { return node.reads(of: "k", times: 1).first { $0.port == port }!.request }
        var bytes = LoneNode.native([.get], of: "k")
        bytes.moveReaderIndex(forwardBy: LoneNode.native([], of: "k").readableBytes)
        return bytes
    }

    /// They share each message, so together they hold no more than one of them, until `resp.maxSubscriberBytes` ends all.
    private func subscribersThatStall(_ node: LoneNode) async throws {
        try await underCaps(node, "resp.maxSubscriberBytes") {
            let (count, publish) = (20, "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$\(1 << 20)\r\n\(text(1 << 20))")
            var stalled: [any Channel] = []
            for _ in 0 ..< count {
                stalled.append(try await LoneNode.connect(node.resp, sending: LoneNode.resp(["SUBSCRIBE", "c"])))
            }
            try #require(
                await eventually { (try? await askRedis(node.resp, ["PUBLISH c x"], lines: 1)) == [":\(count)"] })
            for _ in 0 ..< 24 { #expect(try await askRedis(node.resp, [publish], lines: 1) == [":\(count)"]) }
            #expect(try await askRedis(node.resp, ["SETRANGE v 2000000 x"], lines: 1) == [":2000001"])
            #expect(await eventually { (try? await askRedis(node.resp, [publish], lines: 1)) == [":0"] })
            #expect(node.scratch.read(".coterie/n1/log").contains("it does not take its messages"))
            for channel in stalled { try? await channel.close() }
        }
    }
}

/// Sends bytes, and keeps the last that it has heard.
private final class RawClient: Sendable {
    private final class Listener: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer

        let heard = Mutex<[UInt8]>([])

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let bytes = unwrapInboundIn(data).readableBytesView.suffix(2_048)
            heard.withLock { $0 = $0.suffix(2_048) + bytes }
        }
    }

    private let listener = Listener()
    private let channel: any Channel

    init(_ port: Int, _ request: ByteBuffer) async throws {
        channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { [listener] in $0.pipeline.addHandler(listener) }
            .connect(host: "127.0.0.1", port: port).get()
        if request.readableBytes > 0 { channel.writeAndFlush(request, promise: nil) }
    }

    var ending: String { listener.heard.withLock { String(decoding: $0, as: UTF8.self) } }

    func hasHeard(_ text: String) -> Bool { listener.heard.withLock { $0.firstRange(of: text.utf8) != nil } }

    func close() async { try? await channel.close() }
}
