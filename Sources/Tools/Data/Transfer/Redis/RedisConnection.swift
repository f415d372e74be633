// A connection to a Redis server that sends commands in batches, one batch at a time.

import CoterieCommandSupport
import CoterieConfig
import CoterieRing
import CoterieTransport
import NIOCore
import NIOPosix

package struct RedisConnection: Sendable {
    /// A command's name and its arguments.
    package typealias Command = [ByteBuffer]

    private let channel: any Channel
    /// As messages call the server.
    let name: String

    /// Connects without TLS or a login. The caller closes it.
    package init(to endpoint: Endpoint) async throws {
        try await self.init(to: RedisServer(endpoint: endpoint, tls: nil, user: nil, password: nil, database: nil))
    }

    /// Connects and logs in.
    private init(to server: RedisServer) async throws {
        name = "Redis at \(server.endpoint)"
        do {
            channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try server.tls?.secure(channel, host: server.endpoint.host)
                        try channel.pipeline.syncOperations.addHandlers(
                            IdleStateHandler(allTimeout: .seconds(30)), ByteToMessageHandler(RedisReplyDecoder()),
                            ReplyCollector())
                    }
                }
                .connect(host: server.endpoint.host, port: server.endpoint.port).get()
        } catch {
            throw CommandFailure(.unreachable, "\(name) cannot be reached: \(DialFailure.text(error))")
        }
        guard let password = server.password else { return }
        do {
            try await perform(["AUTH", server.user, password].compactMap { $0 }, hiding: password)
        } catch {
            close()
            throw error
        }
    }

    /// Throws if the server refuses the command.
    /// - Parameter secret: a server that lacks a command repeats its arguments.
    @discardableResult
    func perform(_ words: [String], hiding secret: String? = nil) async throws -> RedisReply {
        let reply = try await send([words.map { ByteBuffer(string: $0) }])[0]
        guard let error = reply.error else { return reply }
        throw refusal(of: words[0], secret.map { error.replacing($0, with: "…") } ?? error)
    }

    /// Connects for the time of `body`.
    static func with<Result>(_ server: RedisServer, _ body: (RedisConnection) async throws -> Result) async throws
        -> Result
    {
        let connection = try await RedisConnection(to: server)
        defer { connection.close() }
        return try await body(connection)
    }

    /// The reply may be an error.
    func ask(_ words: String...) async throws -> RedisReply {
        try await send([words.map { ByteBuffer(string: $0) }])[0]
    }

    package func close() { channel.close(promise: nil) }

    /// - Returns: one reply for each command.
    package func send(_ commands: [Command]) async throws -> [RedisReply] {
        guard !commands.isEmpty else { return [] }
        var bytes = ByteBuffer()
        for words in commands {
            bytes.writeString("*\(words.count)\r\n")
            for word in words {
                bytes.writeString("$\(word.readableBytes)\r\n")
                bytes.writeImmutableBuffer(word)
                bytes.writeString("\r\n")
            }
        }
        do {
            return try await channel.eventLoop.flatSubmit { [channel, bytes] in
                guard let collector = try? channel.pipeline.syncOperations.handler(type: ReplyCollector.self) else {
                    return channel.eventLoop.makeFailedFuture(ChannelError.eof)
                }
                defer { channel.writeAndFlush(bytes, promise: nil) }
                return collector.expect(commands.count, on: channel.eventLoop)
            }.get()
        } catch {
            throw CommandFailure(.unreachable, "\(name): \(Self.text(of: error))")
        }
    }

    /// What ends an import because of an error reply.
    func refusal(of command: String, _ error: String) -> CommandFailure {
        let isLogin = command == "AUTH" || ["NOAUTH", "NOPERM"].contains { error.hasPrefix($0) }
        let advice =
            error.hasPrefix("NOAUTH")
            ? "\ngive --from-password-file, or set REDISCLI_AUTH"
            : command == "SELECT" && isLogin ? "\nallow it, or end --from with /0 to copy only that database" : ""
        return CommandFailure(
            isLogin ? .notPermitted : .failed, "\(name) refuses \(command): \(error.printable)\(advice)")
    }

    private static func text(of error: any Error) -> String {
        if let failure = TLSFailure(error) {
            return "\(failure); --from-ca names the authority to trust, and --from-cert a client certificate"
        }
        return switch error {
        case is RedisReplyDecoder.NotRedis:
            "the answer is not in Redis' protocol; is the port right, or is it rediss://?"
        case is ReplyCollector.Silence: "no answer within 30 s"
        default: "the connection was closed; if the server wants TLS, write rediss://, and perhaps give --from-cert"
        }
    }
}

/// Gathers the replies of one batch.
private final class ReplyCollector: ChannelInboundHandler {
    typealias InboundIn = RedisReply

    struct Silence: Error {}

    private var batch: (count: Int, promise: EventLoopPromise<[RedisReply]>)?
    private var replies: [RedisReply] = []
    private var failure: (any Error)?

    func expect(_ count: Int, on loop: any EventLoop) -> EventLoopFuture<[RedisReply]> {
        if let failure { return loop.makeFailedFuture(failure) }
        let promise = loop.makePromise(of: [RedisReply].self)
        batch = (count, promise)
        deliver()
        return promise.futureResult
    }

    /// A server in protected mode, or with too many clients, answers before it is asked.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        replies.append(unwrapInboundIn(data))
        deliver()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent, batch != nil { errorCaught(context: context, error: Silence()) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        fail(error)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        // A failed handshake reports its cause behind the end of the connection.
        context.eventLoop.assumeIsolated().execute { self.fail(ChannelError.eof) }
    }

    private func deliver() {
        guard let (count, promise) = batch, replies.count >= count else { return }
        let complete = Array(replies.prefix(count))
        (batch, replies) = (nil, [])
        promise.succeed(complete)
    }

    private func fail(_ error: any Error) {
        failure = failure ?? error
        batch.take()?.promise.fail(error)
    }
}
