// What is encoded is decoded again, whole, and into the same bytes.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

struct RoundTripTests {
    @Test(arguments: MessageKind.allCases)
    func everyMessageComesBackAsItWas(_ kind: MessageKind) throws {
        for seed in 0 ..< UInt64(150) {
            var random = RandomMessages(seed: seed)
            let message = random.next(kind)
            var bytes = ByteBuffer(string: "before")
            bytes.moveReaderIndex(forwardBy: 3)
            let count = message.encode(into: &bytes)
            bytes.moveReaderIndex(forwardBy: 3)
            #expect(count == bytes.readableBytes, "seed \(seed)")

            var decoder = FrameDecoder(maxFrameBytes: 1 << 20)
            decoder.append(bytes)
            let frame = try #require(try decoder.next(), "seed \(seed)")
            #expect(frame.kind == kind)
            let decoded = try Message.decode(frame)
            #expect(decoded == message, "seed \(seed)")

            var again = ByteBuffer()
            decoded.encode(into: &again)
            #expect(again == bytes, "seed \(seed): equal messages have equal bytes")
        }
    }

    /// Of an offer and of a scan's answer, with so many objects.
    private func batches(of count: Int) -> [Message] {
        let objects = (0 ..< count).map { number in
            (
                ObjectKey(type: "default", bucket: "carts", key: "key-\(number)"),
                ByteBuffer(string: "bread and \(number)")
            )
        }
        return [
            .offer(
                Offer(
                    exchange: 1, epoch: Epoch(2), round: 3,
                    status: .batch(
                        objects.map { OfferedObject(key: $0.0, dots: [], digest: 4, object: $0.1) }, isLast: true,
                        forgotten: false))),
            .scanReply(
                ScanReply(
                    exchange: 1, epoch: Epoch(2), round: 3,
                    status: .batch(
                        objects.map { ScannedObject(key: $0.0, object: $0.1) }, next: ByteBuffer(string: "k"),
                        clock: nil))),
        ]
    }

    @Test(arguments: [1, 10, 100, 5_000], [false, true]) func batchesComeBackWholeAndLargeOnesAreCompressed(
        count: Int, packing: Bool
    ) throws {
        for message in batches(of: count) {
            var bytes = ByteBuffer()
            message.encode(into: &bytes, packing: packing)
            let frame = try #require(try frame(of: bytes))
            #expect(try Message.decode(frame) == message)
            if count >= 100 {
                #expect((bytes.readableBytes < 25 * count) == packing, "\(bytes.readableBytes) bytes")
            }
        }
    }

    @Test func aCompressedBatchThatIsDamagedIsRefused() throws {
        for message in batches(of: 500) {
            var bytes = ByteBuffer()
            message.encode(into: &bytes)
            let whole = try #require(try frame(of: bytes))
            var found = 0
            for place in stride(from: 12, to: whole.body.readableBytes, by: 7) {
                var body = whole.body
                let start = body.readerIndex + place
                body.setInteger(UInt8(body.getInteger(at: start, as: UInt8.self)! ^ 0x41), at: start)
                if (try? Message.decode(Frame(kind: whole.kind, body: body))) == message { found += 1 }
            }
            #expect(found == 0)
        }
    }

    private func frame(of bytes: ByteBuffer) throws -> Frame? {
        var decoder = FrameDecoder(maxFrameBytes: 1 << 20)
        decoder.append(bytes)
        return try decoder.next()
    }

    @Test func frameSizesAroundEveryLengthOfVarint() throws {
        for size in [0, 1, 100, 126, 127, 128, 129, 16_383, 16_384, 70_000, 2_097_151, 2_097_152] {
            for overhead in 0 ..< 40 where size >= overhead {
                let value = ByteBuffer(repeating: 7, count: size - overhead)
                let message = Samples.request(.put(.init(value), context: Samples.context, condition: .absent))
                var bytes = ByteBuffer()
                message.encode(into: &bytes)
                #expect(try decodeOne(bytes) == message, "a value of \(size - overhead) bytes")
                if size > 20_000 { break }
            }
        }
    }

    /// Room is made before they are written, and to write beyond it traps.
    @Test(arguments: [0, 1, Limits.maxResponders]) func theLongestNumbersFitTheirRoom(entries: Int) throws {
        func dot(_ number: Int) -> Dot {
            let incarnation = Incarnation(nonce: .max, sub: .max)
            let replica = ReplicaID(member: MemberNumber(.max - UInt32(number)), incarnation: incarnation)
            return Dot(replica, Dot.maximumCounter)
        }
        let (id, vector) = (RequestID(origin: .max, sequence: .max), VersionVector((0 ..< entries).map(dot)))
        let span = TimeSpan(nanoseconds: .min)
        let responder = Responder(member: MemberNumber(.max), role: .fallback, answer: .failed)
        var receipt = Receipt(
            coordinator: MemberNumber(.max), epoch: Epoch(.max),
            asked: AskedQuorum(n: .max, quorum: .max, primary: .max, durable: .max, nodeConfirms: .max), met: .max,
            metPrimary: .max, metDurable: .max, responders: Array(repeating: responder, count: entries),
            duration: span, written: dot(0), round: .max)
        receipt.zone = Receipt.Zone(name: String(repeating: "z", count: entries), owners: .max, met: .max)
        var options = RequestOptions()
        (options.r, options.w, options.pr, options.pw, options.dw) = (.one, .one, .one, .one, .one)
        (options.n, options.nodeConfirms, options.timeout, options.floor) = (.max, .max, span, vector)
        (options.sloppy, options.notfoundOK, options.basicQuorum) = (true, true, true)
        (options.returnBody, options.head) = (true, true)
        let get = ClientRequest(key: ObjectKey(type: "t", bucket: "b", key: "k"), operation: .get, options: options)
        let stored = ClientReply(result: .stored(context: vector, object: CausalObject()), receipt: receipt)
        for message in [
            Message.request(Request(id: id, epoch: Epoch(.max), timeLeft: span, forwarded: true, request: get)),
            .response(Response(id: id, reply: stored)),
        ] {
            var bytes = ByteBuffer()
            message.encode(into: &bytes)
            #expect(try decodeOne(bytes) == message)
        }
    }

    /// Short ones are written before their lengths are known, which have one byte or two.
    @Test(arguments: [0, 1, 40]) func aBareValueOfAnyLengthComesBack(entries: Int) throws {
        var random = RandomMessages(seed: 1)
        let context = entries == 0 ? nil : VersionVector((0 ..< entries).map { _ in random.dot() })
        for length in 0 ... 1_100 {
            let written = length.isMultiple(of: 2) ? HybridTime(rawValue: .max) : nil
            let content = Content(ByteBuffer(repeating: 7, count: length), written: written)
            let message = Samples.request(.put(content, context: context, condition: nil))
            var frame = ByteBuffer()
            message.encode(into: &frame)
            try #require(try decodeOne(frame) == message, "\(length) bytes")
        }
    }

    @Test func fieldsOfANewerSchemaAreSkipped() throws {
        for (name, message) in Samples.all {
            var bytes = ByteBuffer()
            message.encode(into: &bytes)
            bytes.moveReaderIndex(forwardBy: Frame.headerBytes)
            bytes.writePresent(1_000, varint: 5)
            bytes.writePresent(1_001, fixed64: 5)
            bytes.writeField(1_002, bytes: ByteBuffer(string: "new"))
            bytes.writeVarint(1_003 << 3 | UInt64(ProtobufWireType.fixed32.rawValue))
            bytes.writeInteger(UInt32(1))
            #expect(try Message.decode(kind: message.kind, body: bytes) == message, "\(name)")
        }
    }

    @Test func valuesAreSlicesOfTheInboundBytes() throws {
        let value = ByteBuffer(repeating: 9, count: 10_000)
        var bytes = ByteBuffer()
        Message.fetchReply(FetchReply(exchange: 1, epoch: Epoch(1), status: .object(value))).encode(into: &bytes)
        let inbound = bytes.withUnsafeReadableBytes { UInt(bitPattern: $0.baseAddress) }
        guard case .fetchReply(let reply) = try decodeOne(bytes), case .object(let object) = reply.status else {
            Issue.record("not a fetch reply")
            return
        }
        let start = object.withUnsafeReadableBytes { UInt(bitPattern: $0.baseAddress) }
        #expect(start > inbound && start < inbound + 100)
    }
}

func decodeOne(_ bytes: ByteBuffer) throws -> Message {
    var decoder = FrameDecoder(maxFrameBytes: 64 << 20)
    decoder.append(bytes)
    return try Message.decode(try #require(try decoder.next()))
}
