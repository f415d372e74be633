// Broadcasts between networks on real sockets.

import CoteriePrimitives
import CoterieTransport
import CoterieWire
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Synchronization
import Testing

/// What one receiver got. It answers with its name.
private final class Inbox: Sendable {
    private let payloads = Mutex<[String]>([])
    var all: [String] { payloads.withLock { $0 } }

    init(_ name: String, at node: TestNode, on eventLoop: (any EventLoop)? = nil) async throws {
        try await node.run {
            $0.network.broadcasts.register(on: eventLoop ?? $0.eventLoop) { broadcast in
                self.payloads.withLock { $0.append(String(buffer: broadcast.payload)) }
                return ByteBuffer(string: name)
            }
        }
    }
}

private func news(_ payload: String) -> Broadcast {
    Broadcast(topic: 1, name: ByteBuffer(string: "news"), payload: ByteBuffer(string: payload))
}

extension TestNode {
    fileprivate func ask(_ payload: String) -> EventLoopFuture<[String]> {
        let promise = eventLoop.makePromise(of: [String].self)
        eventLoop.execute {
            self.network.broadcasts.send(news(payload)) { promise.succeed($0.map { String(buffer: $0) }.sorted()) }
        }
        return promise.futureResult
    }
}

struct BroadcastTests {
    private func connected(
        _ count: Int, timeout: TimeSpan = .seconds(600), limits: Limits = Limits()
    ) async throws -> [TestNode] {
        var settings = TransportSettings.testing
        settings.broadcastTimeout = timeout
        let nodes = try await testNodes(count, limits: limits, settings: settings)
        for node in nodes { try await node.start() }
        for node in nodes {
            try await node.wait("all members") { $0.network.statistics.peers.allSatisfy(\.isConnected) }
        }
        return nodes
    }

    /// Runs `body` with an event loop that does nothing until the function that `body` is given has been called.
    private func withHungLoop(_ body: (any EventLoop, () -> Void) async throws -> Void) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let (loop, isOpen) = (group.next(), ConditionLock(value: false))
        loop.execute {
            isOpen.lock(whenValue: true)
            isOpen.unlock()
        }
        try await body(loop) {
            isOpen.lock()
            isOpen.unlock(withValue: true)
        }
        try await group.shutdownGracefully()
    }

    @Test func everyReceiverOfEveryMemberGetsAllInOrderAndAnswers() async throws {
        let nodes = try await connected(3)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        // The third member has no receiver.
        let inboxes = try await [
            Inbox("own", at: nodes[0]), Inbox("a", at: nodes[1]), Inbox("b", at: nodes[1], on: group.next()),
        ]
        let payloads = (0 ..< 500).map { "\($0)" }
        try await nodes[0].run { node in
            for payload in payloads { node.network.broadcasts.send(news(payload), answers: nil) }
        }
        #expect(try await nodes[0].ask("last").get() == ["a", "b", "own"])
        for inbox in inboxes { #expect(inbox.all == payloads + ["last"]) }
        for node in nodes {
            #expect(try await node.run { $0.messages.isEmpty }, "the machine sees none of it")
            try await node.stop()
        }
        try await group.shutdownGracefully()
    }

    @Test func aMemberThatDisconnectsIsNotAwaited() async throws {
        let nodes = try await connected(2)
        let own = try await Inbox("own", at: nodes[0])
        try await withHungLoop { loop, release in
            _ = try await Inbox("hung", at: nodes[1], on: loop)
            let answers = nodes[0].ask("x")
            try await nodes[0].wait("the broadcast") { _ in own.all == ["x"] }
            try await nodes[1].stop()
            #expect(try await answers.get() == ["own"])
            #expect(try await nodes[0].ask("y").get() == ["own"])
            release()
        }
        try await nodes[0].stop()
    }

    @Test func aHungMemberDelaysOneCallAndCountsAgainOnceItReplies() async throws {
        let nodes = try await connected(2, timeout: .seconds(2))
        _ = try await Inbox("own", at: nodes[0])
        try await withHungLoop { loop, release in
            let hung = try await Inbox("hung", at: nodes[1], on: loop)
            #expect(try await nodes[0].ask("1").get() == ["own"])
            let began = NIODeadline.now()
            #expect(try await nodes[0].ask("2").get() == ["own"])
            #expect(NIODeadline.now() - began < .seconds(2))
            release()
            var answers: [String] = []
            for _ in 0 ..< 10_000 where answers.count < 2 { answers = try await nodes[0].ask("3").get() }
            #expect(answers == ["hung", "own"] && hung.all.starts(with: ["1", "2", "3"]))
        }
        for node in nodes { try await node.stop() }
    }

    @Test func aReceiverThatIsTooFarBehindMissesBroadcasts() async throws {
        var limits = Limits()
        limits.maxPeerBacklogBytes = 1 << 20
        let node = try await connected(1, limits: limits)[0]
        try await withHungLoop { loop, release in
            let inbox = try await Inbox("slow", at: node, on: loop)
            let large = news(String(repeating: "x", count: 256 << 10))
            try await node.run { for _ in 0 ..< 20 { $0.network.broadcasts.send(large, answers: nil) } }
            release()
            #expect(try await loop.submit { inbox.all.count }.get() == 4)
            #expect(try await node.ask("again").get() == ["slow"])
        }
        try await node.stop()
    }

    @Test func aClientCannotBroadcast() async throws {
        let node = try await connected(1)[0]
        let inbox = try await Inbox("own", at: node)
        let client = try await RawConnection.connect(to: node.endpoint)
        try await client.say(
            .helloClient(), .broadcastRequest(BroadcastRequest(correlationID: 1, broadcast: news("x"))))
        #expect(try await client.waitForEnd().map(\.kind) == [.hello, .refused])
        #expect(try await node.ask("y").get() == ["own"] && inbox.all == ["y"])
        try await node.stop()
    }
}
