// A cluster of one node with all four protocols, and requests to it as raw bytes, which no client library has checked before.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

struct LoneNode {
    let scratch: Scratch
    let base: Int

    /// Native protocol, HTTP, protocol buffers, RESP.
    var doors: [Int] { [base + 1, base + 1_001, base + 1_101, base - 999] }
    var native: Int { doors[0] }
    var http: Int { doors[1] }
    var riak: Int { doors[2] }
    var resp: Int { doors[3] }

    static func with(_ settings: [String], _ body: (LoneNode) async throws -> Void) async throws {
        let base = try #require(PortCheck.freeBasePort(nodes: 1))
        // jemalloc returns freed pages only after ten seconds, and `memory` is to count what the node holds.
        let environment = ["MALLOC_CONF": "dirty_decay_ms:0"]
        try await Scratch.withCluster(
            nodes: 1, base: base, ["--durability", "os"] + settings, environment: environment
        ) {
            try await body(LoneNode(scratch: $0, base: base))
        }
    }

    /// A connection that sends what it is told, and reads nothing unless told to.
    static func connect(_ port: Int, sending bytes: ByteBuffer = ByteBuffer()) async throws -> any Channel {
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.autoRead, value: false)
            .channelOption(.socketOption(.so_rcvbuf), value: 4_096)
            .connect(host: "127.0.0.1", port: port).get()
        // Nobody waits for it: the node may take none of it.
        if bytes.readableBytes > 0 { channel.writeAndFlush(bytes, promise: nil) }
        return channel
    }

    /// A value to be stored, as each protocol wants to hear it.
    func stores(of value: ByteBuffer, under key: String) -> [(port: Int, request: ByteBuffer)] {
        var content = ByteBuffer()
        content.writeField(1, bytes: value)
        return [
            (native, Self.native([.put(Content(value), context: nil, condition: nil)], of: key)),
            (http, Self.http("PUT /buckets/b/keys/\(key)", body: value)),
            (riak, Self.riak(11, of: key, content: content)), (resp, Self.resp(["SET", key], last: value)),
        ]
    }

    /// The key is read so many times, in each protocol's words.
    func reads(of key: String, times: Int) -> [(port: Int, request: ByteBuffer)] {
        func repeated(_ bytes: ByteBuffer) -> ByteBuffer {
            (0 ..< times).reduce(into: ByteBuffer()) { all, _ in all.writeImmutableBuffer(bytes) }
        }
        return [
            (native, Self.native(Array(repeating: .get, count: times), of: key)),
            (http, repeated(Self.http("GET /buckets/b/keys/\(key)"))), (riak, repeated(Self.riak(9, of: key))),
            (resp, repeated(Self.resp(["GET", key]))),
        ]
    }

    // MARK: Requests

    /// A hello, and requests about a key of the bucket `b`.
    static func native(_ operations: [CoterieWire.Operation], of key: String) -> ByteBuffer {
        var bytes = ByteBuffer()
        let speaker = Hello.Speaker.client(name: "raw")
        Message.hello(Hello(clusterName: "", speaker: speaker, epoch: Epoch(0), layoutDigest: 0)).encode(into: &bytes)
        let origin = origins.add(1, ordering: .relaxed).newValue
        for (sequence, operation) in zip(UInt64(1)..., operations) {
            let request = ClientRequest(key: ObjectKey(type: "default", bucket: "b", key: key), operation: operation)
            let id = RequestID(origin: origin, sequence: sequence)
            Message.request(Request(id: id, epoch: Epoch(0), timeLeft: .seconds(30), request: request))
                .encode(into: &bytes)
        }
        return bytes
    }

    /// A node takes two requests with one id for one.
    private static let origins = Atomic<UInt64>(0)

    /// - Parameter line: the method and the target.
    static func http(_ line: String, _ fields: [String] = [], body: ByteBuffer? = nil, type: String = "text/plain")
        -> ByteBuffer
    {
        let framing = body.map { ["Content-Type: \(type)", "Content-Length: \($0.readableBytes)"] } ?? []
        let head = ["\(line) HTTP/1.1", "Host: localhost"] + fields + framing
        var bytes = ByteBuffer(string: head.joined(separator: "\r\n") + "\r\n\r\n")
        bytes.writeImmutableBuffer(body ?? ByteBuffer())
        return bytes
    }

    /// A message about a key of the bucket `b`: 9 reads, and 11 stores the content.
    static func riak(_ code: UInt8, of key: String, content: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        var body = ByteBuffer()
        body.writeField(1, bytes: ByteBuffer(string: "b"))
        body.writeField(2, bytes: ByteBuffer(string: key))
        if content.readableBytes > 0 { body.writeField(4, bytes: content) }
        var bytes = ByteBuffer(integer: UInt32(body.readableBytes + 1))
        bytes.writeInteger(code)
        bytes.writeImmutableBuffer(body)
        return bytes
    }

    static func resp(_ words: [String], last: ByteBuffer? = nil) -> ByteBuffer {
        let words = words.map { ByteBuffer(string: $0) } + [last].compactMap(\.self)
        return words.reduce(into: ByteBuffer(string: "*\(words.count)\r\n")) { bytes, word in
            bytes.writeString("$\(word.readableBytes)\r\n")
            bytes.writeImmutableBuffer(word)
            bytes.writeString("\r\n")
        }
    }

    // MARK: The process

    /// MiB that the node has in memory, or has had at most; 0 where the system does not tell.
    func memory(atPeak: Bool = false) -> Int {
        let line = processFile("status").split(separator: "\n").first { $0.hasPrefix(atPeak ? "VmHWM:" : "VmRSS:") }
        return (line?.split(whereSeparator: { !$0.isNumber }).first.flatMap { Int($0) } ?? 0) >> 10
    }

    /// Seconds of CPU time that the node has used, which other programs do not lengthen; 0 where the system does not tell.
    func processorSeconds() -> Double {
        let fields = (processFile("stat").split(separator: ")").last ?? "").split(separator: " ")
        return fields.dropFirst(11).prefix(2).compactMap { Double($0) }.reduce(0, +) / 100
    }

    private func processFile(_ name: String) -> String {
        let pid = LocalDirectory(scratch.path + "/.coterie").pidFile("n1").read()?.pid ?? 0
        return (try? String(contentsOfFile: "/proc/\(pid)/\(name)", encoding: .utf8)) ?? ""
    }
}
