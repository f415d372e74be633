// One connection without sockets: ticks, flushes, back-pressure, byte by byte.

import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOEmbedded
import Testing

@testable import CoterieTransport

/// Keeps what a connection tells; answers as the test says.
private final class Owner: ConnectionOwner {
    var received: [Message] = []
    var opened = 0
    var end: ConnectionEnd?
    var respond: (Connection, Message) -> Void = { _, _ in }

    func connectionOpened(_ connection: Connection) { opened += 1 }
    func connection(_ connection: Connection, received message: Message) {
        received.append(message)
        respond(connection, message)
    }
    func connectionEnded(_ connection: Connection, _ end: ConnectionEnd) {
        #expect(self.end == nil, "ended twice")
        self.end = end
    }
}

struct ConnectionTests {
    private let channel: EmbeddedChannel
    private let tick: EndOfTick
    private let owner = Owner()
    private let connection: Connection

    init() throws {
        channel = EmbeddedChannel()
        tick = EndOfTick(eventLoop: channel.embeddedEventLoop)
        connection = Connection(side: .accepted, owner: owner, tick: tick, settings: TransportSettings())
        connection.raiseLimits(maxFrameBytes: 1 << 20, maxBacklogBytes: 10_000, pauseBytes: 4_000)
        try channel.pipeline.syncOperations.addHandler(connection)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    private func frames(_ messages: [Message]) -> ByteBuffer {
        var bytes = ByteBuffer()
        for message in messages { message.encode(into: &bytes) }
        return bytes
    }

    /// All that was written, as messages, and in how many writes.
    private func written() throws -> (messages: [Message], writes: Int) {
        var decoder = FrameDecoder(maxFrameBytes: 1 << 20)
        decoder.maxMessageBytes = Limits.maxMessageBytes
        var messages: [Message] = []
        var writes = 0
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) {
            writes += 1
            decoder.append(bytes)
            while let frame = try decoder.next() { messages.append(try Message.decode(frame)) }
        }
        #expect(decoder.bufferedBytes == 0)
        return (messages, writes)
    }

    private func accepted(_ message: Message) -> Bool {
        if case .accepted = connection.send(message) { true } else { false }
    }

    @Test func aBurstIsAnsweredByOneFlushAtTheEndOfTheTick() throws {
        var ticks = 0
        tick.whenTouched = { ticks += 1 }
        let tick = tick
        owner.respond = { connection, message in
            tick.touch()
            _ = connection.send(.answer(message.sequence ?? 0))
        }
        try channel.writeInbound(frames((0 ..< 50).map { .get($0) }))
        #expect(owner.received == (0 ..< 50).map { .get($0) })
        #expect(try written().writes == 0, "nothing goes out before the end of the tick")

        channel.embeddedEventLoop.run()
        let (messages, writes) = try written()
        #expect(messages == (0 ..< 50).map { .answer($0) })
        #expect(writes == 1)
        #expect(ticks == 1)
        #expect(connection.traffic.flushes == 1)

        _ = connection.send(.heartbeat(1))
        channel.embeddedEventLoop.run()
        #expect(try written().writes == 1)
        #expect(ticks == 1, "a tick in which nothing came in is only flushed")
    }

    @Test(arguments: [true, false]) func aClientRestsInALongBurstAndAMemberDoesNot(isClient: Bool) throws {
        connection.raiseLimits(maxFrameBytes: 1 << 20, maxBacklogBytes: 10_000, pauseBytes: isClient ? 4_000 : nil)
        let loop = channel.embeddedEventLoop
        owner.respond = { connection, message in
            if message.sequence == 0 { loop.advanceTime(by: TimeSlice.length) }
            _ = connection.send(.answer(message.sequence ?? 0))
        }
        try channel.writeInbound(frames((0 ..< 50).map { .get($0) }))
        loop.advanceTime(by: .zero)
        #expect(owner.received.count == (isClient ? 8 : 50))
        loop.advanceTime(by: .milliseconds(1))
        #expect(try written().messages == (0 ..< 50).map { .answer($0) })
    }

    @Test func aTickThatIsEndedEarlyLeavesTheRestOfTheBurstToTheNext() throws {
        var ticks = 0
        tick.whenTouched = { ticks += 1 }
        let tick = tick
        owner.respond = { connection, message in
            tick.touch()
            _ = connection.send(.answer(message.sequence ?? 0))
            if message.sequence == 29 { tick.endEarly() }
        }
        try channel.writeInbound(frames((0 ..< 50).map { .get($0) }))
        #expect(try written().messages == (0 ..< 30).map { .answer($0) })
        #expect(ticks == 1)
        channel.embeddedEventLoop.run()
        #expect(try written().messages == (30 ..< 50).map { .answer($0) })
        #expect(ticks == 2 && connection.traffic.flushes == 2)
    }

    @Test func whatIsSentAtTheEndOfTheTickGoesWithTheSameFlush() throws {
        let connection = connection
        tick.whenTouched = { _ = connection.send(.heartbeat(2)) }
        tick.touch()
        _ = connection.send(.heartbeat(1))
        channel.embeddedEventLoop.run()
        let (messages, writes) = try written()
        #expect(messages == [.heartbeat(1), .heartbeat(2)])
        #expect(writes == 1)
    }

    @Test func whatIsInNoHurryLeavesWithTheNextMessage() throws {
        _ = connection.send(.answer(1), patiently: true)
        _ = connection.send(.answer(2), patiently: true)
        channel.embeddedEventLoop.advanceTime(by: .milliseconds(19))
        #expect(try written().writes == 0)
        _ = connection.send(.heartbeat(3))
        channel.embeddedEventLoop.run()
        var (messages, writes) = try written()
        #expect(messages == [.answer(1), .answer(2), .heartbeat(3)])
        #expect(writes == 1)

        // Nothing else is said: then it leaves by itself.
        channel.embeddedEventLoop.advanceTime(by: .milliseconds(100))
        _ = connection.send(.answer(4), patiently: true)
        channel.embeddedEventLoop.advanceTime(by: .milliseconds(20))
        (messages, writes) = try written()
        #expect(messages == [.answer(4)])
        #expect(writes == 1)
    }

    @Test func enoughOfThatIsCompanyForItself() throws {
        connection.raiseLimits(maxFrameBytes: 1 << 20, maxBacklogBytes: 1 << 20, pauseBytes: nil)
        var sent = 0
        while connection.traffic.flushes == 0, sent < Connection.companyBytes {
            _ = connection.send(.answer(1), patiently: true)
            channel.embeddedEventLoop.run()
            sent += frames([.answer(1)]).readableBytes
        }
        #expect(sent >= Connection.companyBytes && connection.traffic.bytesOut == sent)
    }

    @Test func messagesArriveByteByByte() throws {
        for byte in frames([.get(1), .heartbeat(2), .get(3)]).readableBytesView {
            try channel.writeInbound(ByteBuffer(bytes: [byte]))
        }
        #expect(owner.received == [.get(1), .heartbeat(2), .get(3)])
    }

    @Test func malformedBytesAreAnsweredAndEndTheConnection() throws {
        var bytes = frames([.get(1)])
        bytes.writeString("GET / HTTP/1.1\r\n\r\n")
        try channel.writeInbound(bytes)
        #expect(owner.received == [.get(1)])
        channel.embeddedEventLoop.run()
        let refusal = try #require(try written().messages.refusal)
        #expect(refusal.reason == .malformed)
        try channel.writeInbound(frames([.get(2)]))
        #expect(owner.received == [.get(1)], "nothing is read behind malformed bytes")
        channel.embeddedEventLoop.advanceTime(by: .seconds(5))
        #expect(owner.end == .refusing(refusal))
        #expect(!channel.isActive)
    }

    @Test func whileTheChannelTakesNothingBytesWaitUpToTheLimit() throws {
        channel.isWritable = false
        channel.pipeline.fireChannelWritabilityChanged()
        var sent: UInt64 = 0
        while accepted(.answer(sent, size: 500)) { sent += 1 }
        #expect(connection.backlogBytes <= 10_000)
        #expect(connection.backlogBytes > 9_000)
        #expect(connection.traffic.dropped == 1)
        channel.embeddedEventLoop.run()
        #expect(try written().writes == 0)

        channel.isWritable = true
        channel.pipeline.fireChannelWritabilityChanged()
        #expect(try written().messages == (0 ..< sent).map { .answer($0, size: 500) })
        #expect(accepted(.heartbeat(1)))
    }

    /// The last buffer is full after six.
    @Test(arguments: [6, 7] as [UInt64]) func largeMessagesWaitInSeveralBuffersAndLeaveInOrder(count: UInt64) throws {
        let answers = (0 ..< count).map { Message.answer($0, size: 300_000) }
        let bytes = frames(answers).readableBytes
        connection.raiseLimits(maxFrameBytes: 1 << 20, maxBacklogBytes: bytes + 1, pauseBytes: nil)
        for answer in answers { #expect(accepted(answer)) }
        #expect(!accepted(.heartbeat(1)))
        channel.embeddedEventLoop.run()
        let (messages, writes) = try written()
        #expect(messages == answers)
        #expect(writes == (count + 1) / 2)
        #expect(connection.traffic.flushes == 1 && connection.traffic.bytesOut == bytes && connection.backlogBytes == 0)
    }

    /// The direction that has no fault delivers each buffer at once, and looks each time whether that was the last.
    @Test(arguments: [6, 7] as [UInt64]) func underFaultsAllBuffersLeaveBeforeTheEnd(count: UInt64) throws {
        let answers = (0 ..< count).map { Message.answer($0, size: 300_000) }
        connection.raiseLimits(maxFrameBytes: 1 << 20, maxBacklogBytes: 1 << 30, pauseBytes: nil)
        connection.setFaults(
            outgoing: nil, incoming: FaultyLink(LinkFault(cut: .stall), draws: SeededGenerator(seed: 1)))
        for answer in answers { #expect(accepted(answer)) }
        connection.drain(.lost("enough"))
        channel.embeddedEventLoop.run()
        #expect(try written().messages.map(\.sequence) == answers.map(\.sequence))
        #expect(owner.end != nil)
    }

    @Test func aLongMessageLeavesInPiecesAndOthersOvertakeIt() throws {
        connection.sendsPieces = true
        let long = Message.answer(2, size: 3 << 20)
        #expect(accepted(.heartbeat(1)) && accepted(long) && accepted(.heartbeat(3)))
        channel.embeddedEventLoop.run()
        #expect(try written().messages == [.heartbeat(1), .heartbeat(3), long])
        try channel.writeInbound(frames([.get(4)]))
        #expect(owner.received == [.get(4)], "reading goes on behind the last piece")
    }

    @Test func longMessagesThatWaitAreBounded() throws {
        connection.sendsPieces = true
        connection.raiseLimits(maxFrameBytes: 1 << 20, maxBacklogBytes: 1 << 20, pauseBytes: nil)
        channel.isWritable = false
        let long = Message.answer(1, size: 3 << 19)
        #expect(accepted(long) && accepted(long) && !accepted(long) && accepted(.heartbeat(2)))
        channel.embeddedEventLoop.run()
        channel.isWritable = true
        channel.pipeline.fireChannelWritabilityChanged()
        channel.embeddedEventLoop.run()
        #expect(try written().messages == [.heartbeat(2), long, long])
        #expect(accepted(long))
    }

    @Test func theOtherEndIsNamedAsAddressesAreWritten() { #expect(connection.remoteAddress == "127.0.0.1:1") }

    @Test func oneFrameMayExceedTheBacklogButNotTheFrameLimit() throws {
        #expect(accepted(.answer(1, size: 50_000)))
        channel.embeddedEventLoop.run()
        #expect(try written().messages == [.answer(1, size: 50_000)])
        guard case .tooLong(let bytes) = connection.send(.answer(1, size: 1 << 20)) else {
            Issue.record("a frame beyond the limit was taken")
            return
        }
        #expect(bytes > 1 << 20)
        channel.embeddedEventLoop.run()
        #expect(try written().messages.isEmpty)
    }

    @Test func whoDoesNotReadAnswersIsNotReadFrom() throws {
        channel.isWritable = false
        channel.pipeline.fireChannelWritabilityChanged()
        owner.respond = { connection, message in _ = connection.send(.answer(message.sequence ?? 0, size: 500)) }
        try channel.writeInbound(frames((0 ..< 100).map { .get($0) }))
        #expect(owner.received.count < 12, "the rest of the burst waits undecoded")
        #expect(connection.backlogBytes < 5_000)
        let autoRead = channel.options.last { $0.option is ChannelOptions.Types.AutoReadOption }?.value as? Bool
        #expect(autoRead == false)

        // Each time the channel empties, some more is read, until all are answered in order.
        var answers: [Message] = []
        channel.isWritable = true
        channel.pipeline.fireChannelWritabilityChanged()
        for _ in 0 ..< 100 where answers.count < 100 {
            channel.embeddedEventLoop.run()
            answers += try written().messages
        }
        #expect(answers == (0 ..< 100).map { .answer($0, size: 500) })
    }

    @Test func whatWaitsGoesOutBeforeADrainedConnectionCloses() throws {
        for sequence in 0 ..< UInt64(5) { _ = connection.send(.answer(sequence)) }
        connection.refuse(Refusal(.shuttingDown, "bye"))
        #expect(!accepted(.heartbeat(1)))
        let messages = try written().messages
        #expect(messages == (0 ..< 5).map { .answer($0) } + [.refused(Refusal(.shuttingDown, "bye"))])
        channel.embeddedEventLoop.advanceTime(by: .seconds(5))
        #expect(owner.end == .refusing(Refusal(.shuttingDown, "bye")))
    }

    /// A byte now and then keeps nobody in: what has begun must end.
    @Test func aFrameThatTricklesInEndsItsConnection() throws {
        connection.expectWholeFrames(within: .seconds(100))
        let bytes = frames([.get(1)])
        channel.embeddedEventLoop.advanceTime(by: .seconds(1_000))
        for byte in bytes.readableBytesView.prefix(3) {
            #expect(connection.isOpen)
            try channel.writeInbound(ByteBuffer(bytes: [byte]))
            channel.embeddedEventLoop.advanceTime(by: .seconds(40))
        }
        #expect(owner.end == .lost("a message did not come to its end (transport.frameTimeout)"))
        #expect(!channel.isActive)
    }

    /// Of a client that sends without a pause there is always a frame of which something is missing.
    @Test func whoGoesOnToTheNextFrameIsNeverLate() throws {
        connection.expectWholeFrames(within: .seconds(100))
        let frame = frames([.get(1)])
        let half = frame.readableBytes / 2
        try channel.writeInbound(try #require(frame.getSlice(at: 0, length: half)))
        for _ in 0 ..< 20 {
            channel.embeddedEventLoop.advanceTime(by: .seconds(90))
            var rest = try #require(frame.getSlice(at: half, length: frame.readableBytes - half))
            rest.writeImmutableBuffer(try #require(frame.getSlice(at: 0, length: half)))
            try channel.writeInbound(rest)
        }
        #expect(owner.end == nil && owner.received.count == 20)
    }

    @Test func theOtherEndsCloseIsToldOnce() throws {
        _ = connection.send(.heartbeat(1))
        _ = try channel.finish(acceptAlreadyClosed: true)
        #expect(owner.end == .lost("the other end closed the connection"))
        #expect(!accepted(.heartbeat(2)))
    }

    @Test func aDoomedConnectionEndsAtTheEndOfTheTickNotWithinTheCall() throws {
        connection.doom(.lost("enough"))
        #expect(owner.end == nil)
        #expect(!connection.isOpen)
        channel.embeddedEventLoop.run()
        #expect(owner.end == .lost("enough"))
    }
}
