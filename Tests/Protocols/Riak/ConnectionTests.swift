// Frames, their order, and bytes that are none.

import CoterieFakeNode
import CoteriePrimitives
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRiak

struct ConnectionTests {
    private func get(_ key: String) -> ByteBuffer {
        .request(.get) {
            $0.text(1, "b")
            $0.text(2, key)
        }
    }

    @Test func aRequestMayComeByteByByte() throws {
        let client = try Conversation()
        var bytes = ByteBuffer.request(.ping)
        while bytes.readableBytes > 1, let byte = bytes.readSlice(length: 1) {
            #expect(try client.say(byte).isEmpty)
        }
        #expect(try client.say(bytes) == [RiakFrame(code: 2, body: ByteBuffer())])
    }

    @Test func answersKeepTheOrderOfTheirRequestsWhateverIsReadyFirst() throws {
        let client = try Conversation()
        client.node.hold()
        var burst = get("a")
        burst.writeImmutableBuffer(get("b"))
        burst.writeImmutableBuffer(.request(.getServerInfo))
        #expect(try client.say(burst).isEmpty)
        // Both reads are under way at once; what concerns no key waits for them.
        #expect(client.node.fake.requests.count == 2)
        client.node.release()
        #expect(try client.heard().map(\.code) == [10, 10, 8])
    }

    @Test func aLongPipelineRestsAndIsAnsweredThoughItsClientHasEnded() throws {
        let client = try Conversation()
        let loop = client.channel.embeddedEventLoop
        let bound = NIOLoopBound(loop, eventLoop: loop)
        client.node.whenAsked.withLock { $0 = { bound.value.advanceTime(by: .milliseconds(10)) } }
        var burst = get("a")
        for key in ["b", "c"] { burst.writeImmutableBuffer(get(key)) }
        try client.channel.writeInbound(burst)
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        loop.advanceTime(by: .zero)
        #expect(client.node.fake.requests.count == 1)
        loop.advanceTime(by: .milliseconds(1))
        #expect(try client.heard().map(\.code) == [10, 10, 10])
    }

    @Test func aRequestWaitsForAnEarlierOneOfItsKey() throws {
        let client = try Conversation()
        client.node.hold()
        var burst = get("a")
        burst.writeImmutableBuffer(get("a"))
        _ = try client.say(burst)
        #expect(client.node.fake.requests.count == 1)
        client.node.release()
        #expect(try client.heard().count == 2)
        #expect(client.node.fake.requests.count == 2)
    }

    @Test func aStreamKeepsItsPlaceAndWaitsForAClientThatDoesNotRead() throws {
        let client = try Conversation()
        let keys = (0 ..< 20).map { "k\($0)" }
        for key in keys { client.node.fake.putConcurrently("b", key, "v") }
        func setWritable(_ isWritable: Bool) {
            client.channel.isWritable = isWritable
            client.channel.pipeline.fireChannelWritabilityChanged()
        }
        // The channel fills up after the first page.
        let channel = NIOLoopBound(client.channel, eventLoop: client.channel.eventLoop)
        client.node.whenListing.withLock { $0 = { channel.value.isWritable = false } }
        var burst = get("k0")
        burst.writeImmutableBuffer(.request(.listKeys) { $0.text(1, "b") })
        burst.writeImmutableBuffer(.request(.ping))
        let early = try client.say(burst)
        #expect(early.map(\.code) == [10, 18])
        setWritable(true)
        let late = try client.heard()
        #expect(late.last?.code == 2 && late.dropLast().allSatisfy { $0.code == 18 })
        let listed = try (early.dropFirst() + late.dropLast()).flatMap { try Fields($0.body).texts(1) }
        #expect(listed.sorted() == keys.sorted())
    }

    @Test func aFrameThatIsTooLongIsAnsweredAndEndsTheConnection() throws {
        let client = try Conversation()
        let frames = try client.say(ByteBuffer(integer: UInt32.max))
        #expect(frames.map(\.code) == [0])
        client.channel.embeddedEventLoop.run()
        #expect(!client.channel.isActive)
    }

    /// Each frame ends in time, and there is never a moment without one that has begun.
    @Test func onlyAFrameThatDoesNotEndIsLate() throws {
        let client = try Conversation { $0.frameTimeout = .seconds(10) }
        let frame = get("a")
        let half = frame.readableBytes / 2
        let first = try #require(frame.getSlice(at: 0, length: half))
        _ = try client.say(first)
        for _ in 0 ..< 10 {
            client.channel.embeddedEventLoop.advanceTime(by: .seconds(9))
            var rest = try #require(frame.getSlice(at: half, length: frame.readableBytes - half))
            rest.writeImmutableBuffer(first)
            #expect(try client.say(rest).map(\.code) == [10])
        }
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(20))
        #expect(!client.channel.isActive)
    }

    @Test func aMessageThatIsNotThereIsAnErrorAndNoMore() throws {
        let client = try Conversation()
        var unknown = ByteBuffer()
        unknown.writeFrame(200)
        #expect(try client.say(unknown).map(\.code) == [0])
        #expect(try client.ask(.ping).code == 2)
    }

    /// Each message's bodies cut off anywhere, and with any bit turned: an answer or an error, never a trap.
    @Test(arguments: RequestCode.allCases) func mangledBodiesAreRefused(_ code: RequestCode) throws {
        let client = try Conversation()
        var body = ByteBuffer()
        for field in 1 ... 17 {
            if field % 3 == 0 { body.writePresent(field, varint: 3) } else { body.text(field, "\u{a}\u{2}ab") }
        }
        var random = SeededGenerator(seed: UInt64(code.rawValue))
        for length in 0 ... body.readableBytes {
            var mangled = try #require(body.getSlice(at: 0, length: length))
            if length > 0 {
                let place = random.below(length)
                let byte = try #require(mangled.getInteger(at: place, as: UInt8.self))
                mangled.setInteger(byte ^ 1 << UInt8(random.below(8)), at: place)
            }
            let frames = try client.say(.request(code) { $0.writeImmutableBuffer(mangled) })
            #expect(frames.count == 1)
        }
        #expect(client.channel.isActive)
    }

    @Test func propertiesAreReadAndSet() throws {
        let client = try Conversation()
        func r() throws -> UInt64? {
            try Fields(try client.ask(.getBucket) { $0.text(1, "b") }.body).message(1).number(15)
        }
        #expect(try r() == 4_294_967_293)
        let set = try client.ask(.setBucket) {
            $0.text(1, "b")
            $0.writeField(2) { $0.writePresent(15, varint: 1) }
        }
        #expect(set.code == 22)
        #expect(try r() == 1)
        // What is fixed with the type is refused, with the reason.
        let refused = try client.ask(.setBucket) {
            $0.text(1, "b")
            $0.writeField(2) { $0.writePresent(1, varint: 5) }
        }
        #expect(refused.code == 0)
        #expect(try Fields(refused.body).text(1)?.contains("n_val") == true)
        #expect(try client.ask(.resetBucket) { $0.text(1, "b") }.code == 30)
        #expect(try r() == 4_294_967_293)
    }
}
