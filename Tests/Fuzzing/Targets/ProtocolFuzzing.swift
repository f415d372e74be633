// A connection of Redis' or Riak's protocol to a node in memory, which is empty for each input.

import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging
import NIOCore
import NIOEmbedded
import Synchronization

@testable import CoterieRESP
@testable import CoterieRiak

enum ProtocolFuzzing {
    private static let fake: FakeNode = {
        var limits = Limits()
        // SETRANGE makes a value of any length from a short command.
        limits.maxValueBytes = 1 << 16
        return FakeNode(limits: limits)
    }()
    private static let logger = Logger(label: "fuzz") { _ in SwiftLogNoOpLogHandler() }

    static func redis(_ bytes: [UInt8]) {
        converse(bytes) { gateway, roster, held in
            let client = RESPClient(
                node: gateway, statistics: ListenerStatistics { 0 },
                loop: LoopState(settings: RESPListener.Settings()), id: 1
            ) { _ in 0 }
            return RESPHandler(
                client, roster: roster, settings: RESPListener.Settings(), held: held, logger: logger
            ).session
        }
    }

    static func riak(_ bytes: [UInt8]) {
        converse(bytes) { gateway, roster, held in
            let conversation = RiakProtocol(node: gateway, drawName: { "name" })
            return RiakHandler(
                conversation, roster: roster, settings: RiakListener.Settings(), held: held, logger: logger
            ).session
        }
    }

    private static func converse(
        _ bytes: [UInt8], with session: (ClientGateway, Roster, ByteBudget) -> PipelinedSession
    ) {
        fake.state.withLock { $0 = FakeNode.State() }
        let loop = EmbeddedEventLoop()
        let node = LoopNode(fake, on: loop)
        let channel = EmbeddedChannel(
            handler: session(
                ClientGateway(node, on: loop), Roster(node: node, on: loop), ByteBudget(limit: 1 << 24)), loop: loop
        )
        for piece in bytes.halves {
            channel.pipeline.fireChannelRead(piece)
            loop.run()
        }
        _ = try? channel.finish(acceptAlreadyClosed: true)
    }

    /// Each command, behind writes of each family, as an array and as a line.
    static var redisSeeds: [[UInt8]] {
        Command.all.map { command in
            let words =
                [command.name]
                + command.syntax.split { " []|.".contains($0) }.map {
                    $0.first?.isUppercase == true ? String($0) : "1"
                }
            let required = words.prefix(command.words.lowerBound)
            let array = "*\(required.count)\r\n" + required.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined()
            return Array(
                "\(["SET 1 1", "HSET 1 1 1", "SADD 1 1", "ZADD 1 1 1"][command.name.count % 4])\r\n\(array)\(words.joined(separator: " "))\r\n"
                    .utf8)
        }
    }

    /// Each message, with a bucket, a key, and a bucket type and a nested message where requests have them.
    static var riakSeeds: [[UInt8]] {
        RequestCode.allCases.flatMap { code in
            ["", "maps", "sets", "counters"].map { type in
                var out = ByteBuffer()
                out.writeFrame(code.rawValue) { body in
                    body.writePresent(1, string: "b")
                    body.writePresent(2, string: "k")
                    if !type.isEmpty { body.writePresent(3, string: type) }
                    body.writeField(type.isEmpty ? 4 : 5) { $0.writeField(1) { $0.writePresent(1, varint: 2) } }
                }
                return Array(out.readableBytesView)
            }
        }
    }
}

/// Answers in a later task of the loop, as a node does.
private final class LoopNode: NodeGateway, @unchecked Sendable {
    private let fake: FakeNode
    private let loop: EmbeddedEventLoop

    init(_ fake: FakeNode, on loop: EmbeddedEventLoop) {
        self.fake = fake
        self.loop = loop
    }

    var info: NodeInfo { fake.info }
    var layout: Layout { fake.layout }
    var now: WallTime { fake.now }
    var isClockAgreed: Bool { true }

    func perform(
        _ request: ClientRequest, from client: ClientFlow?, _ done: ReplyHandler
    ) -> Bool {
        loop.execute { done(self.fake.performNow(request)) }
        return false
    }

    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        loop.execute { done(self.fake.listNow(page)) }
    }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void) {
        fake.properties(bucket: bucket, of: type, done)
    }

    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        fake.setProperties(patch, bucket: bucket, done)
    }

    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        loop.execute { self.fake.broadcast(broadcast, answers: answers) }
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) { fake.receiveBroadcasts(receiver) }
}
