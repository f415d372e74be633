// A client's connection, without sockets: bytes in, bytes out.

import CoterieAccess
import CoterieCausality
import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import Logging
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

/// A node for one connection. Its answers can be held back, and given in any order.
final class ScriptedGateway: NodeGateway {
    let fake: FakeNode
    /// Answers leave in a later turn, as a node's do.
    private let waiting = Mutex<[@Sendable () -> Void]>([])
    let state = Mutex(State())

    struct State {
        var isHeld = false
        var isClockAgreed = true
        /// Milliseconds that have passed since the beginning.
        var time: Int64 = 1_767_322_800_000
        /// Whether writes are made by the node itself.
        var isOwner = true
        /// How far the clock of the node that mints writes is ahead, in milliseconds.
        var minterAhead: Int64 = 0
        /// The bytes of the objects that replies have brought.
        var returnedBytes = 0
        /// Of each announcement: how many requests had come before it, and which of its keys were to be written.
        var announced: [(after: Int, writes: Int)] = []
        var expected = 0
        /// How long each request says that it has taken.
        var duration: TimeSpan?
        /// While it is not nil, requests and their answers wait here for `step`.
        var delayed: [@Sendable () -> Void]?
        /// So many procedures find their owner busy.
        var busyAnswers = 0
        var losesBroadcasts = false
        /// On their way, the oldest first.
        var broadcasts: [@Sendable () -> Void] = []
    }

    init(_ fake: FakeNode) { self.fake = fake }
    convenience init(limits: Limits = Limits()) { self.init(FakeNode(limits: limits)) }

    var info: NodeInfo { fake.info }
    var layout: Layout { fake.layout }
    var isClockAgreed: Bool { state.withLock { $0.isClockAgreed } }
    var now: WallTime { state.withLock { WallTime(milliseconds: $0.time) } }

    func perform(_ request: ClientRequest, from client: ClientFlow?, _ done: ReplyHandler)
        -> Bool
    {
        guard state.withLock({ $0.delayed == nil }) else {
            change {
                $0.delayed?.append { [self] in
                    let answer = makeReply(to: request)
                    change { $0.delayed?.append { done(answer) } }
                }
            }
            return false
        }
        let reply = makeReply(to: request)
        waiting.withLock { $0.append { done(reply) } }
        return request.operation.isWrite && !reply.receipt.isOrdered && state.withLock { $0.isOwner }
    }

    /// Applies one of the delayed requests, or gives one of their answers; false where there are none.
    func step(_ random: inout SeededGenerator) -> Bool {
        let count = state.withLock { $0.delayed?.count ?? 0 }
        guard count > 0 else { return false }
        let place = random.below(count)
        state.withLock { $0.delayed?.remove(at: place) }?()
        return true
    }

    private func makeReply(to request: ClientRequest) -> ClientReply {
        if request.options.procedure?.rights != nil, state.withLock({ $0.busyAnswers > 0 }) {
            change { $0.busyAnswers -= 1 }
            let receipt = Receipt(coordinator: info.member, epoch: layout.epoch)
            return ClientReply(result: .object(CausalObject()), receipt: receipt, answer: RedisRunner.busy)
        }
        let clock = state.withLock { $0.time + $0.minterAhead }
        fake.state.withLock { [isClockAgreed] in ($0.clock, $0.isClockAgreed) = (clock, isClockAgreed) }
        var reply = Self.least(of: performInTime(request), for: request)
        if request.options.head, case .object(let object) = reply.result {
            reply.result = .object(RedisUnion.omittingValues(of: object))
        }
        change { $0.returnedBytes += reply.answer?.readableBytes ?? 0 }
        switch reply.result {
        case .object(let object), .stored(_, let object?): change { $0.returnedBytes += object.encodedSize }
        case .stored, .failed: break
        }
        return reply
    }

    /// As a node does, it begins nothing that has no time left, and gives up when the time is over.
    private func performInTime(_ request: ClientRequest) -> ClientReply {
        let (limit, needed) = (request.options.timeLimit ?? limits.defaultTimeout, state.withLock { $0.duration })
        var receipt = Receipt(coordinator: layout.members[0].number, epoch: layout.epoch)
        guard limit > .zero else {
            return ClientReply(result: .failed(Failure(.timeout, "not begun")), receipt: receipt)
        }
        var reply = fake.performNow(request)
        guard let needed else { return reply }
        receipt.duration = min(needed, limit)
        reply.receipt.duration = receipt.duration
        if needed > limit { reply.result = .failed(Failure(.timeout, "timed out")) }
        return reply
    }

    /// However small the key is: so each command shows that it asks for all that it needs.
    private static func least(of reply: ClientReply, for request: ClientRequest) -> ClientReply {
        guard let names = request.options.projection?.names else { return reply }
        var reply = reply
        switch reply.result {
        case .object(let object): reply.result = .object(RedisUnion.projection(of: object, onto: names))
        case .stored(let context, let object):
            reply.result = .stored(context: context, object: object.map { RedisUnion.projection(of: $0, onto: names) })
        case .failed: break
        }
        return reply
    }

    func expect(write key: UnsafeRawBufferPointer) { change { $0.expected += 1 } }
    func prefetch() { change { $0.announced.append((fake.requests.count, exchange(&$0.expected, with: 0))) } }

    var returnedBytes: Int { state.withLock { $0.returnedBytes } }
    var announced: [(after: Int, writes: Int)] { state.withLock { $0.announced } }

    func list(
        _ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        fake.state.withLock { $0.clock = now.milliseconds }
        let status = fake.listNow(page)
        waiting.withLock { $0.append { done(status) } }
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
        guard !state.withLock({ $0.losesBroadcasts }) else { return }
        change { $0.broadcasts.append { [fake] in fake.broadcast(broadcast, answers: answers) } }
        // Answers are given in any order, but broadcasts keep theirs.
        waiting.withLock { $0.append { self.state.withLock { $0.broadcasts.removeFirst() }() } }
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) { fake.receiveBroadcasts(receiver) }

    func change(_ change: (inout State) -> Void) { state.withLock { change(&$0) } }
    func pass(milliseconds: Int64) { change { $0.time += milliseconds } }

    /// Gives the answers that wait, the last one first; false where there are none.
    func answer() -> Bool {
        guard !state.withLock({ $0.isHeld }) else { return false }
        let answers = waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
        for answer in answers.reversed() { answer() }
        return !answers.isEmpty
    }
}

/// One connection.
final class Conversation {
    let node: ScriptedGateway
    let channel: EmbeddedChannel
    let client: RESPClient
    private let roster: Roster

    /// - Parameter other: a connection of the same event loop.
    init(
        _ node: ScriptedGateway = ScriptedGateway(), beside other: Conversation? = nil, held: ByteBudget? = nil,
        as session: AccessSession = AccessSession(address: "127.0.0.1:1"),
        _ change: (inout RESPListener.Settings) -> Void = { _ in }
    ) throws {
        self.node = node
        let loop = other?.channel.embeddedEventLoop ?? EmbeddedEventLoop()
        roster = other?.roster ?? Roster(node: node, on: loop)
        var settings = RESPListener.Settings()
        change(&settings)
        // What is drawn is always the first.
        client = RESPClient(
            node: ClientGateway(node, for: session, on: loop),
            statistics: other?.client.statistics ?? ListenerStatistics { 0 },
            loop: other?.client.loop ?? LoopState(settings: settings), id: 7
        ) { _ in 0 }
        if other == nil { node.receiveBroadcasts(client.loop.receive) }
        channel = EmbeddedChannel(
            handler: RESPHandler(
                client, roster: roster, settings: settings, held: held ?? ByteBudget(limit: node.limits.maxHeldBytes),
                logger: Logger(label: "test")
            ).session,
            loop: loop)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        client.statistics.clients.add(
            client, try channel.pipeline.syncOperations.handler(type: PipelinedSession.self), on: channel)
        if other == nil { client.loop.answerServerTopics(of: node, client.statistics) }
    }

    /// Sends bytes as they are; what has been answered by then.
    func say(_ bytes: ByteBuffer) throws -> String {
        try channel.writeInbound(bytes)
        return try heard()
    }

    func say(_ text: String) throws -> String { try say(ByteBuffer(string: text)) }

    /// The socket is read, and the tick goes on.
    func read(_ text: String) { channel.pipeline.fireChannelRead(ByteBuffer(string: text)) }

    func heard() throws -> String {
        repeat { channel.embeddedEventLoop.run() } while node.answer()
        channel.embeddedEventLoop.run()
        var all = ByteBuffer()
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { all.writeImmutableBuffer(bytes) }
        return String(buffer: all)
    }

    /// A command given as an array, as clients send it.
    static func command(_ words: [String]) -> ByteBuffer {
        ByteBuffer(string: "*\(words.count)\r\n" + words.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined())
    }
}
