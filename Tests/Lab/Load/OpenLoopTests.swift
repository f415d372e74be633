// A generator that cannot keep up with its rate still reads its answers.

import Foundation
import NIOCore
import NIOPosix
import Testing

@testable import CoterieLoad

@Suite struct OpenLoopTests {
    /// Asks at a timer that is always overdue, until something is read or it has asked a thousand times.
    private final class Asker: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        let hasRead: EventLoopPromise<Bool>
        private var asked = 0
        private var isAnswered = false

        init(_ hasRead: EventLoopPromise<Bool>) { self.hasRead = hasRead }

        func channelActive(context: ChannelHandlerContext) { ask(context.channel) }
        func channelRead(context: ChannelHandlerContext, data: NIOAny) { isAnswered = true }

        private func ask(_ channel: any Channel) {
            asked += 1
            guard !isAnswered, asked <= 1_000 else { return hasRead.succeed(isAnswered) }
            channel.eventLoop.execute { channel.writeAndFlush(ByteBuffer(string: "?"), promise: nil) }
            channel.eventLoop.scheduleBehindSockets(deadline: .distantPast) { self.ask(channel) }
        }
    }

    @Test func aTimerThatIsAlwaysDueLeavesTimeToRead() async throws {
        // A loop of its own, since the tasks of other tests would keep a shared one from reading.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = group.next()
        let hasRead = loop.makePromise(of: Bool.self)
        // What it writes is its own answer.
        var ends: [Int32] = [0, 0]
        try #require(pipe(&ends) == 0)
        let channel = try await NIOPipeBootstrap(group: loop)
            .channelInitializer { channel in
                loop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(Asker(hasRead)) }
            }
            .takingOwnershipOfDescriptors(input: ends[0], output: ends[1]).get()
        #expect(try await hasRead.futureResult.get())
        try await channel.close()
        try await group.shutdownGracefully()
    }
}
