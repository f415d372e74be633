// A listener's port: how many come in, and how they are made to leave.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore
import NIOPosix
import Synchronization
import Testing

@Suite struct ClientListenerTests {
    private static let farewell = Message.refused(Refusal(.shuttingDown, "that was all"))

    /// Says one thing more when it is asked to finish; and then closes, or does not.
    private final class Session: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private let closes: Bool

        init(closes: Bool) { self.closes = closes }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            guard event is ChannelShouldQuiesceEvent else { return }
            var bytes = ByteBuffer()
            farewell.encode(into: &bytes)
            context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
            if closes { context.closeBehindWrites() }
        }
    }

    private let group = MultiThreadedEventLoopGroup.singleton
    private let listener = ClientListener(maxConnections: 2, refusal: Self.bytes(of: Self.noRoom))
    private static let noRoom = Message.refused(Refusal(.tooManyConnections, "no room"))

    private static func bytes(of message: Message) -> ByteBuffer {
        var bytes = ByteBuffer()
        message.encode(into: &bytes)
        return bytes
    }

    private func listen(closing: Bool = true) async throws -> Endpoint {
        let port = try await listener.listen(host: "127.0.0.1", port: 0, on: group, limits: Limits()) { _ in
            { _ in Session(closes: closing) }
        }
        return Endpoint(host: "127.0.0.1", port: port)
    }

    private func wait(forClients count: Int) async throws {
        try await Conditions(group.next()).wait("\(count) clients") { listener.count == count }
    }

    @Test func oneTooManyIsClosedAndTheOthersFinishAtAStop() async throws {
        let port = try await listen()
        let clients = [try await RawConnection.connect(to: port), try await RawConnection.connect(to: port)]
        try await wait(forClients: 2)
        for _ in 0 ..< 10 { #expect(try await RawConnection.connect(to: port).waitForEnd() == [Self.noRoom]) }
        await listener.stop(within: .seconds(600))
        for client in clients { #expect(try await client.waitForEnd() == [Self.farewell]) }
        try await wait(forClients: 0)
        await #expect(throws: (any Error).self) { _ = try await RawConnection.connect(to: port) }
    }

    @Test func aSessionThatDoesNotFinishIsClosed() async throws {
        let client = try await RawConnection.connect(to: listen(closing: false))
        try await wait(forClients: 1)
        await listener.stop(within: .milliseconds(10))
        #expect(try await client.waitForEnd() == [Self.farewell])
    }

    @Test func aSessionIsAskedToFinishHoweverBusyItsLoopIs() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let port = try await listener.listen(host: "127.0.0.1", port: 0, on: group, limits: Limits()) { _ in
            { _ in Session(closes: false) }
        }
        let client = try await RawConnection.connect(to: Endpoint(host: "127.0.0.1", port: port))
        try await wait(forClients: 1)
        // Timers that are due overtake tasks that wait in a long queue.
        let isBusy = Mutex(true)
        @Sendable func again() { if isBusy.withLock({ $0 }) { group.next().execute(again) } }
        for _ in 0 ..< 10_000 { again() }
        await listener.stop(within: .zero)
        isBusy.withLock { $0 = false }
        #expect(try await client.waitForEnd() == [Self.farewell])
        try await group.shutdownGracefully()
    }
}
