// A load that is called pipelined is so on the wire: cut into pieces it would cost both ends several times as much.

import ArgumentParser
import CoteriePrimitives
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands

@Suite struct PipeliningTests {
    /// What both ends have seen.
    private final class Seen: BenchReceiver, Sendable {
        /// In the order in which they were accepted.
        let connections = Mutex<[(channel: any Channel, commands: Int)]>([])
        let answers = Mutex(0)

        var commands: [Int] { connections.withLock { $0.map(\.commands) } }

        func answered(_ tag: Int, _ answer: BenchAnswer) { answers.withLock { $0 += 1 } }
    }

    /// Counts commands, and answers none by itself.
    private final class Listener: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let seen: Seen
        private let place: Int

        init(_ channel: any Channel, _ seen: Seen) {
            self.seen = seen
            place = seen.connections.withLock { all in
                all.append((channel, 0))
                return all.count - 1
            }
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let count = unwrapInboundIn(data).readableBytesView.count { $0 == UInt8(ascii: "*") }
            seen.connections.withLock { $0[place].commands += count }
        }
    }

    @Test(arguments: [false, true])
    func aBurstTakesOneConnectionHoweverTheLastOnesWereAnswered(isOpenLoop: Bool) async throws {
        let (loop, seen) = (MultiThreadedEventLoopGroup.singleton.next(), Seen())
        let server = try await ServerBootstrap(group: loop)
            .childChannelInitializer { channel in
                loop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(Listener(channel, seen)) }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        var made = try BenchPlan(
            BenchCommand.parse(["--door", "redis", "--connections", "2", "--pipeline", "4", "--timeout", "60s"]),
            KnownCluster(list: "127.0.0.1:\(server.localAddress!.port!)"))
        if isOpenLoop { made.rate = 1 }
        let plan = made
        let client = plan.door.client(plan, number: 0, on: loop)
        loop.execute { client.start(for: seen) }
        try #require(await eventually { seen.commands == [0, 0] })
        try #require(await eventually { (try? await loop.submit { client.isFullyConnected }.get()) == true })
        func ask(_ count: Int) async -> [Int] {
            let before = seen.commands
            loop.execute {
                for tag in 0 ..< count { client.submit(BenchRequest(key: KeySpace(plan)[0], value: nil), tag: tag) }
            }
            _ = await eventually { seen.commands.reduce(0, +) == before.reduce(count, +) }
            return zip(seen.commands, before).map(-).sorted()
        }

        #expect(await ask(4) == [0, 4])
        #expect(await ask(4) == [0, 4])
        for number in 0 ..< 8 {
            let channel = seen.connections.withLock { $0[number % 2].channel }
            try await channel.writeAndFlush(ByteBuffer(string: "$-1\r\n"))
            try #require(await eventually { seen.answers.withLock { $0 } == number + 1 })
        }
        #expect(await ask(3) == [0, 3])
        #expect(await ask(5) == [1, 4])
        // Now neither has room.
        if isOpenLoop { #expect(await ask(4) == [0, 4]) }
        try await loop.flatSubmit { client.close() }.get()
        try await server.close()
    }
}
