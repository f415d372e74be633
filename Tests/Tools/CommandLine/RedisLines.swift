// A client of Redis' protocol that counts lines: enough to ask a node anything from a test.

import NIOCore
import NIOPosix

/// Sends lines in one piece and waits until their answers have so many lines.
func askRedis(_ port: Int, _ commands: [String], lines: Int) async throws -> [String] {
    try await askRedis(port, commands, host: "127.0.0.1") { $0.count(where: { $0 == "\r\n" }) >= lines }
}

/// Sends lines in one piece and waits until the text of their answers is complete.
func askRedis(
    _ port: Int, _ commands: [String], host: String, until isComplete: @escaping @Sendable (String) -> Bool
) async throws -> [String] {
    let group = MultiThreadedEventLoopGroup.singleton
    let answers = group.next().makePromise(of: String.self)
    let channel = try await ClientBootstrap(group: group)
        .channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try channel.pipeline.syncOperations.addHandler(LineCollector(isComplete, answers))
            }
        }
        .connect(host: host, port: port)
        .flatMapErrorThrowing { error in
            answers.fail(error)
            throw error
        }.get()
    let text = commands.joined(separator: "\r\n") + "\r\n"
    if !commands.isEmpty { try await channel.writeAndFlush(ByteBuffer(string: text)) }
    let answer = try await answers.futureResult.get()
    // The node may have closed it behind its answer.
    try? await channel.close()
    return answer.split(separator: "\r\n").map(String.init)
}

/// Keeps what comes until it is complete.
private final class LineCollector: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer

    private let isComplete: (String) -> Bool
    private let answers: EventLoopPromise<String>
    private var text = ""

    init(_ isComplete: @escaping (String) -> Bool, _ answers: EventLoopPromise<String>) {
        self.isComplete = isComplete
        self.answers = answers
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        text += String(buffer: unwrapInboundIn(data))
        if isComplete(text) { answers.succeed(text) }
    }

    func channelInactive(context: ChannelHandlerContext) { answers.fail(ChannelError.eof) }
}
