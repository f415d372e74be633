// Sources that the installed Redis cannot be, or cannot be at a chosen moment. A scripted server stands for them.

import CoterieCommandSupport
import CoterieRing
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import CoterieDataCommands

@Suite struct RedisSourceTests {
    /// A command's words and the server's port. Nil: the server lacks the command.
    private typealias Script = @Sendable (_ command: String, _ port: Int) -> RedisReply?

    /// All rows that an import would get.
    private func rows(_ script: @escaping Script) async throws -> [Row] {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        ByteToMessageHandler(RedisReplyDecoder()), ScriptedRedis(script))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let endpoint = Endpoint(host: "127.0.0.1", port: try #require(listener.localAddress?.port))
        let source = try await RedisSource(
            RedisServer(endpoint: endpoint, tls: nil, user: nil, password: nil, database: nil))
        var rows: [Row] = []
        for database in source.databases {
            try await source.scan(database: database) { while let more = try await $0.next() { rows += more } }
        }
        try await source.checkUnchanged()
        return rows
    }

    private func refusal(_ script: @escaping Script) async -> String {
        await #expect(throws: CommandFailure.self) { try await rows(script) }?.message ?? ""
    }

    @Test func aHashWithAFieldThatExpiresIsReported() async throws {
        let read = try await rows { command, _ in
            switch command.split(separator: " ").first {
            case "SCAN": .array([.word("0"), .words("plain", "timed")])
            case "TYPE": .word("hash")
            case "PTTL": .integer(-1)
            case "HSCAN": .array([.word("0"), .words("a", "1", "b", "2")])
            case "HPTTL": .array([.integer(-1), .integer(command == "HPTTL timed FIELDS 2 a b" ? 5_000 : -1)])
            default: nil
            }
        }
        #expect(read.map(\.place) == ["plain", "timed"].map { .key(ByteBuffer(string: $0)) })
        #expect(read.map { (try? $0.entry.get()) != nil } == [true, false])
    }

    @Test func aServerIsAskedAboutItselfBeforeAndAfterItsScan() async throws {
        let asked = Mutex(0)
        _ = try await rows { command, _ in
            if command == "ROLE" { asked.withLock { $0 += 1 } }
            return command.hasPrefix("SCAN") ? .array([.word("0"), .array([])]) : nil
        }
        #expect(asked.withLock { $0 } == 2)
    }

    @Test(arguments: [
        ("HELLO 2", RedisReply.words("mode", "standalone", "role", "replica"), "is a replica"),
        ("ROLE", .array([.word("slave"), .word("h"), .integer(1), .word("sync"), .integer(-1)]), "is a replica"),
        ("HELLO 2", .words("mode", "cluster"), "refuses CLUSTER SLOTS"),
        ("SELECT 1", .error("NOPERM no permissions"), "end --from with /0"),
    ])
    func aServerWithoutInfoIsRefusedWhereItMayHaveOnlyAPart(_ question: String, _ answer: RedisReply, _ cause: String)
        async
    {
        let message = await refusal { command, _ in
            command == question ? answer : command.hasPrefix("SCAN") ? .array([.word("0"), .array([])]) : nil
        }
        #expect(message.contains(cause), "\(message)")
    }

    @Test(arguments: [("[7->-abc]", "is migrating slots"), ("", "has moved slots")])
    func aClusterWhoseSlotsMoveIsRefused(_ migration: String, _ cause: String) async {
        let asked = Mutex(0)
        let message = await refusal { command, port in
            switch command {
            case "CLUSTER NODES": return .word("abc 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-16383 \(migration)")
            case "CLUSTER SLOTS":
                let border = asked.withLock { count in
                    count += 1
                    return count
                }
                let ranges = [(0, border), (border + 1, 16_383)]
                return .array(ranges.map { .array([.integer($0), .integer($1), .array([.null, .integer(port)])]) })
            default: return command.hasPrefix("SCAN") ? .array([.word("0"), .array([])]) : nil
            }
        }
        #expect(message.contains(cause), "\(message)")
    }
}

private final class ScriptedRedis: ChannelInboundHandler {
    typealias InboundIn = RedisReply

    private let script: (String, Int) -> RedisReply?

    init(_ script: @escaping (String, Int) -> RedisReply?) { self.script = script }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let command = unwrapInboundIn(data).strings.map { String(buffer: $0) }.joined(separator: " ")
        let reply = script(command, context.localAddress?.port ?? 0) ?? .error("ERR unknown command")
        context.writeAndFlush(NIOAny(ByteBuffer(string: reply.encoded)), promise: nil)
    }
}

extension RedisReply {
    fileprivate static func word(_ text: String) -> Self { .bytes(ByteBuffer(string: text)) }
    fileprivate static func words(_ texts: String...) -> Self { .array(texts.map(word)) }

    fileprivate var encoded: String {
        switch self {
        case .bytes(let bytes): "$\(bytes.readableBytes)\r\n\(String(buffer: bytes))\r\n"
        case .integer(let number): ":\(number)\r\n"
        case .null: "$-1\r\n"
        case .error(let text): "-\(text)\r\n"
        case .array(let items): "*\(items.count)\r\n" + items.map(\.encoded).joined()
        }
    }
}
