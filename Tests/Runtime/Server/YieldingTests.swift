// Long work on a real event loop lets its sockets be read. Nothing is timed: the work goes on until a byte has come through.

import CoterieTransport
import NIOCore
import NIOPosix
import Testing

@testable import CoterieServer

/// One at a time: they share event loops, and the work of one would fill the pauses of another.
@Suite(.serialized) struct YieldingTests {
    /// Work in pieces, beside a socket of the same loop that has something to read from the first piece on.
    private final class Work: ChannelInboundHandler, @unchecked Sendable {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>

        private var hasRead = false
        private var piecesLeft = 500
        private let done: EventLoopPromise<Bool>

        private init(_ done: EventLoopPromise<Bool>) { self.done = done }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) { hasRead = true }

        /// Does one; whether another is to follow.
        func piece() -> Bool {
            guard !hasRead, piecesLeft > 0 else {
                done.succeed(hasRead)
                return false
            }
            piecesLeft -= 1
            let end = NIODeadline.now() + .milliseconds(2)
            while .now() < end {}
            return true
        }

        static func letsRead(_ begin: @escaping @Sendable (Work, any EventLoop) -> Void) async throws -> Bool {
            let loop = MultiThreadedEventLoopGroup.singleton.next()
            let work = Work(loop.makePromise())
            let channel = try await DatagramBootstrap(group: loop).bind(host: "127.0.0.1", port: 0).get()
            defer { channel.close(promise: nil) }
            try await channel.pipeline.addHandler(work)
            let byte = AddressedEnvelope(remoteAddress: channel.localAddress!, data: ByteBuffer(string: "x"))
            loop.execute {
                channel.writeAndFlush(byte, promise: nil)
                begin(work, loop)
            }
            return try await work.done.futureResult.get()
        }
    }

    /// As clients with long pipelines do.
    @Test(arguments: [1, 2]) func severalThatRestInTurn(queues: Int) async throws {
        let wasRead = try await Work.letsRead { work, loop in
            func go(_ queue: YieldQueue) { if work.piece() { queue.runLater { go(queue) } } }
            let all = (0 ..< queues).map { _ in YieldQueue(on: loop) }
            for client in 0 ..< 4 { go(all[client % queues]) }
        }
        #expect(wasRead)
    }

    /// As the pages of a listing do.
    @Test func jobsOfWhichEachLeadsToTheNext() async throws {
        let wasRead = try await Work.letsRead { work, loop in
            let queue = YieldQueue(on: loop)
            @Sendable func go() { queue.run { if work.piece() { loop.execute(go) } } }
            go()
        }
        #expect(wasRead)
    }

    @Test func answersOfWhichEachLeadsToTheNext() async throws {
        struct Again: Parcel {
            let work: Work
            let outbox: Outbox<Again>

            func deliver() { if work.piece() { outbox.add(self) } }
        }
        #expect(try await Work.letsRead { Again(work: $0, outbox: Outbox(on: $1)).deliver() })
    }
}
