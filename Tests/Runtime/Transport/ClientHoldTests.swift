// What is counted of the memory that clients hold, and who is disconnected when it is too much.

import CoterieTransport
import CoterieWire
import NIOCore
import NIOEmbedded
import Testing

/// A connection whose client reads only when the test says so.
private final class Reader {
    /// Like a socket's channel, it keeps each buffer until the client has read it.
    private final class Socket: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer

        var unread: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            unread.append((unwrapOutboundIn(data), promise))
            if unread.reduce(0, { $0 + $1.bytes.readableBytes }) > 64 << 10 { setWritable(false, context.channel) }
        }

        func setWritable(_ isWritable: Bool, _ channel: any Channel) {
            guard channel.isWritable != isWritable else { return }
            (channel as? EmbeddedChannel)?.isWritable = isWritable
            channel.pipeline.fireChannelWritabilityChanged()
        }
    }

    private final class Last: ChannelInboundHandler { typealias InboundIn = ByteBuffer }

    let hold: ClientHold
    private let channel = EmbeddedChannel()
    private let socket = Socket()
    private var wasDisconnected = false

    init(_ budget: ByteBudget) throws {
        hold = ClientHold(budget: budget, limits: Limits())
        try channel.pipeline.syncOperations.addHandlers(socket, Last())
        try hold.attach(to: channel.pipeline.syncOperations.context(handlerType: Last.self)) { [unowned self] in
            wasDisconnected = true
        }
    }

    deinit {
        hold.end()
        _ = read()
    }

    var isDisconnected: Bool {
        channel.embeddedEventLoop.run()
        return wasDisconnected
    }

    var unreadBuffers: Int { socket.unread.count }

    func answer(_ bytes: ByteBuffer) {
        hold.willWrite(bytes)
        channel.writeAndFlush(bytes, promise: nil)
    }

    /// - Returns: all that was answered.
    func read() -> ByteBuffer {
        var all = ByteBuffer()
        while !socket.unread.isEmpty {
            let (bytes, promise) = socket.unread.removeFirst()
            all.writeImmutableBuffer(bytes)
            promise?.succeed()
            if socket.unread.isEmpty { socket.setWritable(true, channel) }
        }
        return all
    }
}

@Suite struct ClientHoldTests {
    private let budget = ByteBudget(limit: 16 << 20)

    private func mebibytes(_ count: Int) -> ByteBuffer { ByteBuffer(repeating: 7, count: count << 20) }

    /// Another event loop may ask before the refused connection has closed.
    @Test func aRefusedConnectionMakesRoomAtOnce() {
        let holds = (0 ..< 2).map { _ in ClientHold(budget: budget, limits: Limits()) }
        #expect(holds.allSatisfy { $0.holdsRequest(8 << 20) })
        #expect(!holds[0].holdsRequest(12 << 20))
        #expect(holds[1].holdsRequest(12 << 20))
        holds[0].end()
        #expect(budget.usedBytes == 12 << 20)
    }

    @Test func sharedBytesCountOnceUntilTheLastClientHasReadThem() throws {
        let (readers, message) = (try (0 ..< 30).map { _ in try Reader(budget) }, mebibytes(1))
        for reader in readers { reader.answer(message) }
        for reader in readers {
            #expect(budget.usedBytes == 1 << 20)
            #expect(reader.read() == message && !reader.isDisconnected)
        }
        #expect(budget.usedBytes == 0)
    }

    @Test func shortAnswersThatWaitAreJoinedCountedAndKeptInOrder() throws {
        let reader = try Reader(budget)
        let answers = [mebibytes(1)] + (0 ..< 40_000).map { ByteBuffer(integer: $0) } + [mebibytes(2)]
        for answer in answers { reader.answer(answer) }
        #expect(budget.usedBytes == (3 << 20) + (256 << 10) && reader.unreadBuffers == 1)
        #expect(reader.read() == answers.reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1) })
        #expect(budget.usedBytes == 0)
    }

    enum Need: CaseIterable { case request, result, answer }

    @Test(arguments: Need.allCases) func thoseThatHaveStalledLongestMakeRoom(for need: Need) throws {
        let subscriber = try Reader(budget)
        subscriber.hold.addResults(128 << 10)
        let stalled = try (0 ..< 7).map { _ in try Reader(budget) }
        for reader in stalled.dropLast() { reader.answer(mebibytes(2)) }
        #expect(stalled[6].hold.holdsRequest(2 << 20))
        // It reads, so it is the last to go.
        _ = stalled[0].read()
        stalled[0].answer(mebibytes(2))

        let asker = try Reader(budget)
        switch need {
        case .request: #expect(asker.hold.holdsRequest(4 << 20))
        case .result: #expect(asker.hold.addResults(4 << 20))
        case .answer: asker.answer(mebibytes(4))
        }
        #expect(stalled.map(\.isDisconnected) == [false, true, true, false, false, false, false])
        #expect(!asker.isDisconnected && !subscriber.isDisconnected)
    }

    @Test func aStalledClientThatNeedsMoreGoesBeforeThoseThatCameLater() throws {
        let readers = try (0 ..< 4).map { _ in try Reader(budget) }
        for reader in readers + [readers[0]] { reader.answer(mebibytes(4)) }
        #expect(readers.map(\.isDisconnected) == [true, false, false, false])
    }

    @Test func largeTransactionsMakeRoomToo() throws {
        let holders = try (0 ..< 4).map { _ in try Reader(budget) }
        for holder in holders { holder.hold.addResults(4 << 20) }
        let asker = try Reader(budget)
        #expect(asker.hold.holdsRequest(1 << 20) && !asker.isDisconnected)
        #expect(holders.map(\.isDisconnected) == [true, false, false, false])
    }
}
