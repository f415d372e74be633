// Whatever a body holds: a message or an error, never a trap, never memory out of proportion.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTestSupport
import CoterieWire
import NIOCore
import Testing

struct HostileBytesTests {
    @Test func aBodyCutAtAnyOffsetIsAMessageOrAnError() throws {
        for (name, message) in Samples.all {
            var whole = ByteBuffer()
            message.encode(into: &whole)
            whole.moveReaderIndex(forwardBy: Frame.headerBytes)
            for length in 0 ..< whole.readableBytes {
                let cut = try #require(whole.getSlice(at: whole.readerIndex, length: length))
                let decoded = try? Message.decode(kind: message.kind, body: cut)
                #expect(decoded != message || cut == whole, "\(name) cut to \(length)")
            }
        }
    }

    @Test func flippedBitsInABodyNeverTrap() {
        for (_, message) in Samples.all {
            var body = ByteBuffer()
            message.encode(into: &body)
            body.moveReaderIndex(forwardBy: Frame.headerBytes)
            body = body.slice()
            for bit in 0 ..< body.readableBytes * 8 {
                var flipped = body
                let byte = flipped.getInteger(at: bit / 8, as: UInt8.self) ?? 0
                flipped.setInteger(byte ^ (1 << UInt8(bit % 8)), at: bit / 8)
                if let decoded = try? Message.decode(kind: message.kind, body: flipped) {
                    var again = ByteBuffer()
                    decoded.encode(into: &again)
                }
            }
        }
    }

    @Test(arguments: MessageKind.allCases)
    func randomBytesNeverTrap(_ kind: MessageKind) {
        var generator = SeededGenerator(seed: UInt64(kind.rawValue))
        for _ in 0 ..< 2_000 * seedsFactor {
            var body = ByteBuffer()
            // Tags of known fields and short lengths reach deeper than plain noise.
            for _ in 0 ..< generator.below(24) {
                switch generator.below(4) {
                case 0: body.writeInteger(UInt8(generator.below(16) << 3 | generator.below(3)))
                case 1: body.writeInteger(UInt8(generator.below(20)))
                default: body.writeInteger(UInt8(truncatingIfNeeded: generator.next()))
                }
            }
            if let decoded = try? Message.decode(kind: kind, body: body) {
                var again = ByteBuffer()
                decoded.encode(into: &again)
            }
        }
    }

    @Test func valuesOfANewerNodeAreReadOnTheSafeSide() throws {
        var reply = ByteBuffer()
        reply.writePresent(1, varint: 9)
        reply.writePresent(4, varint: 60_001)
        let refused = Message.storeReply(StoreReply(exchange: 9, epoch: Epoch(0), status: .refused(.internalError)))
        #expect(try Message.decode(kind: .storeReply, body: reply) == refused)

        var refusal = ByteBuffer()
        refusal.writePresent(1, varint: 77)
        refusal.writePresent(2, string: "the moon is full")
        #expect(try Message.decode(kind: .refused, body: refusal) == .refused(Refusal(.other, "the moon is full")))

        var response = ByteBuffer()
        response.writeField(5) {
            $0.writePresent(1, varint: 9_999)
            $0.writePresent(3, varint: 3)
        }
        response.writeField(6) { _ in }
        guard case .response(let decoded) = try Message.decode(kind: .response, body: response),
            case .failed(let failure) = decoded.reply.result
        else {
            Issue.record("not a failure")
            return
        }
        #expect(failure.code == .internalError)
        #expect(failure.outcome == .unknown)
    }

    @Test func aConditionThatIsNotUnderstoodIsNoCondition() {
        let problem = WireError(kind: .request, problem: .missingField(1))
        for field in [8, 15] {
            var body = ByteBuffer()
            body.writeField(6, bytes: Samples.key.bytes)
            body.writeField(9) { $0.writeField(2) { $0.writePresent(field, bool: true) } }
            #expect(throws: problem) { try Message.decode(kind: .request, body: body) }
        }
    }

    private func body(of message: Message) -> ByteBuffer {
        var frame = ByteBuffer()
        message.encode(into: &frame)
        frame.moveReaderIndex(forwardBy: Frame.headerBytes)
        return frame.slice()
    }

    @Test func aTruncatedBatchHasWholePartsOrIsRefused() {
        func truncations(of message: Message) -> [Message] {
            let whole = body(of: message)
            return (0 ... whole.readableBytes).compactMap {
                try? Message.decode(kind: message.kind, body: whole.getSlice(at: 0, length: $0)!)
            }
        }
        let (stores, fetches) = (Samples.storeBatch, Samples.fetchBatch)
        let none = [Epoch(0), stores.epoch]
        #expect(
            truncations(of: .storeBatch(stores)) == none.map { .storeBatch(StoreBatch(epoch: $0)) } + [
                .storeBatch(stores)
            ])
        #expect(
            truncations(of: .fetchBatch(fetches)) == none.map { .fetchBatch(FetchBatch(epoch: $0)) } + [
                .fetchBatch(fetches)
            ])
    }

    @Test func truncatedRowsAreWholeOrRefused() {
        func truncations(of rows: KeyRows, _ kind: MessageKind) -> [Message] {
            (0 ... rows.bytes.readableBytes).compactMap {
                var body = ByteBuffer()
                body.writeField(1, varint: Samples.storeBatch.epoch.rawValue)
                body.writeField(2, bytes: rows.bytes.slice(0 ..< $0))
                return try? Message.decode(kind: kind, body: body)
            }
        }
        let (stores, fetches) = (Samples.storeBatch, Samples.fetchBatch)
        #expect(
            truncations(of: stores.rows, .storeBatch).dropFirst()
                == (1 ... 2).map { .storeBatch(StoreBatch(stores: Array(stores.stores.prefix($0)))) }[...])
        #expect(
            truncations(of: fetches.rows, .fetchBatch).dropFirst()
                == (1 ... 2).map { .fetchBatch(FetchBatch(fetches: Array(fetches.fetches.prefix($0)))) }[...])
    }

    @Test func aDamagedBatchNamesNoImpossibleEvent() {
        let whole = body(of: .storeBatch(Samples.storeBatch))
        for place in 0 ..< whole.readableBytes {
            for byte in [0, 7, 0x7f, 0xff] as [UInt8] {
                var damaged = whole
                damaged.setInteger(byte, at: place)
                guard case .storeBatch(let batch)? = try? Message.decode(kind: .storeBatch, body: damaged) else {
                    continue
                }
                #expect(batch.stores.compactMap(\.event).allSatisfy { $0.previous < $0.dot.counter })
            }
        }
    }

    @Test func aFetchReplyWithPartOfARequestIDIsRefused() {
        var body = self.body(of: .fetchReply(FetchReply(exchange: 1, epoch: Epoch(1), status: .same)))
        body.writeField(11, bytes: ByteBuffer(repeating: 1, count: 9))
        #expect(throws: (any Error).self) { try Message.decode(kind: .fetchReply, body: body) }
    }

    @Test func impossibleValuesAreNamedByKindAndField() {
        func expect(_ kind: MessageKind, _ problem: ProtobufError, _ write: (inout ByteBuffer) -> Void) {
            var body = ByteBuffer()
            write(&body)
            #expect(throws: WireError(kind: kind, problem: problem)) { try Message.decode(kind: kind, body: body) }
        }
        /// The only row of the message, with one byte changed.
        func rows(_ rows: KeyRows, setting place: Int, to byte: UInt8) -> (inout ByteBuffer) -> Void {
            var bytes = rows.bytes
            bytes.setInteger(byte, at: place)
            return { $0.writeField(2, bytes: bytes) }
        }
        let fetch = FetchBatch(fetches: [Samples.fetchBatch.fetches[0]]).rows
        let store = StoreBatch(stores: [Samples.storeBatch.stores[0]]).rows
        let rest = 20 + Samples.key.bytes.readableBytes
        expect(.fetch, .malformedValue(field: 2), rows(fetch, setting: rest - 1, to: 7))
        expect(.fetch, .malformedValue(field: 2), rows(fetch, setting: 18, to: 0))
        expect(.fetch, .valueOutOfRange(field: 2), rows(fetch, setting: 19, to: 3))
        expect(.fetch, .truncated(field: 2), rows(fetch, setting: 4, to: 200))
        expect(.fetch, .truncated(field: 2), rows(fetch, setting: 0, to: 0))
        expect(.fetch, .truncated(field: 2), rows(fetch, setting: 19, to: 12))
        expect(.fetch, .malformedValue(field: 2)) { $0.writeField(2, bytes: Samples.fetchBatch.rows.bytes) }
        expect(.fetch, .wrongWireType(field: 1)) { $0.writePresent(1, fixed64: 1) }
        expect(.fetch, .missingField(2)) { $0.writePresent(1, varint: 1) }
        expect(.fetchBatch, .wrongWireType(field: 2)) { $0.writePresent(2, varint: 1) }
        expect(.storeBatch, .wrongWireType(field: 2)) { $0.writePresent(2, varint: 1) }
        // The counter's highest byte, the previous counter, and the count of dots.
        expect(.store, .valueOutOfRange(field: 2), rows(store, setting: rest + 31, to: 0x80))
        expect(.store, .valueOutOfRange(field: 2), rows(store, setting: rest + 32, to: 7))
        expect(.store, .valueOutOfRange(field: 2), rows(store, setting: rest + 40, to: 0))
        expect(.hello, .missingField(3)) { $0.writeField(1, string: "c") }
        expect(.hello, .invalid("a string is not UTF-8")) { $0.writeField(1, bytes: ByteBuffer(bytes: [0xff])) }
        expect(.introduce, .missingField(2)) { _ in }
        expect(.introduceReply, .missingField(2)) { _ in }
        expect(.introduceReply, .missingField(2)) {
            $0.writePresent(2, bool: true)
            $0.writeField(3) { $0.writePresent(1, varint: 7) }
        }
        expect(.response, .malformedValue(field: 3)) { $0.writeField(3, bytes: ByteBuffer(bytes: [9])) }
        expect(.fetch, .badTag(7)) { $0.writeInteger(UInt8(7)) }
        expect(.heartbeat, .invalid("not a protocol buffers message (malformedProtobuf)")) { $0.writeInteger(UInt8(7)) }
        expect(.heartbeat, .wrongWireType(field: 1)) { $0.writePresent(1, fixed64: 1) }
        expect(.prepare, .wrongWireType(field: 2)) { $0.writeField(2) { $0.writePresent(2, varint: 1) } }
        expect(.accepted, .wrongWireType(field: 3)) { $0.writePresent(3, varint: 1) }
        expect(.promised, .missingField(3)) { $0.writePresent(5, bool: false) }
        expect(.scan, .invalid("n is 0; allowed is 1 to 255")) { _ in }
        expect(.handoverDone, .invalid("partition is 4294967297; allowed is 0 to 65535")) {
            $0.writePresent(2, varint: 1 << 32 + 1)
        }
        expect(.properties, .valueOutOfRange(field: 1)) {
            $0.writeField(2) { $0.writePresent(1, varint: 4_294_967_000) }
        }
    }

    @Test func listsOfNothingAreBounded() {
        var body = ByteBuffer()
        body.writeField(6, bytes: Samples.key.bytes)
        body.writeField(9) {
            $0.writeField(2) {
                $0.writeField(4) { for _ in 0 ... Limits.maxVtags { $0.writePresent(1, string: "") } }
            }
        }
        let tooMany = WireError(kind: .request, problem: .valueOutOfRange(field: 1))
        #expect(throws: tooMany) { try Message.decode(kind: .request, body: body) }

        var response = ByteBuffer()
        response.writeField(6) {
            for _ in 0 ... Limits.maxResponders {
                $0.writeField(11) {
                    $0.writePresent(2, varint: 1)
                    $0.writePresent(3, varint: 1)
                }
            }
        }
        let crowd = WireError(kind: .response, problem: .valueOutOfRange(field: 11))
        #expect(throws: crowd) { try Message.decode(kind: .response, body: response) }
    }
}
