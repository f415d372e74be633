// A load that is called pipelined is so on the wire: cut into pieces it would cost both ends several times as much.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import CoterieLoad

@Suite struct PipeliningTests {
    /// What both ends have seen.
    private final class Seen: LoadReceiver, Sendable {
        /// In the order in which they were accepted.
        let connections = Mutex<[(channel: any Channel, commands: Int)]>([])
        let answers = Mutex(0)

        var commands: [Int] { connections.withLock { $0.map(\.commands) } }

        func answered(_ tag: Int, _ reply: LoadReply) { answers.withLock { $0 += 1 } }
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
        let endpoint = Endpoint(host: "127.0.0.1", port: server.localAddress!.port!)
        var target = LoadTarget(.redis, [endpoint, endpoint])
        (target.pipeline, target.keepsBurstsWhole) = (4, isOpenLoop)
        let client = target.client(on: loop)
        try #require(await eventually { seen.commands == [0, 0] })
        try await client.awaitConnections(atMost: .seconds(60))
        func ask(_ count: Int) async -> [Int] {
            let before = seen.commands
            loop.execute {
                for tag in 0 ..< count { client.submit(.redis(["GET", "k"]), tag: tag, to: seen) }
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
        await client.close()
        try await server.close()
    }

    @Test(arguments: [("$-1\r\n+OK\r\n:1\r\n", nil), ("$-1\r\n-ERR no\r\n+OK\r\n", "ERR")] as [(String, String?)])
    func oneBadReplyStandsForAWholePipeline(_ replies: String, _ code: String?) async throws {
        let seen = Seen()
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Listener(channel, seen))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let request = LoadRequest(.rendered(ByteBuffer(string: "***"), replies: 3, writes: false), route: 0)
        let target = LoadTarget(.redis, [Endpoint(host: "127.0.0.1", port: server.localAddress!.port!)])
        let record = try await target.withClient { client in
            let load = Load(SequenceWorkload([0]) { _, _ in request }, through: client, arrival: .closed(sessions: 1))
            async let record = load.run()
            try #require(await eventually { seen.commands == [3] })
            try await seen.connections.withLock { $0[0].channel }.writeAndFlush(ByteBuffer(string: replies))
            return await record
        }
        #expect(record.firstFailure?.code == code && record.notFound == (code == nil ? 1 : 0))
        try await server.close()
    }
}
