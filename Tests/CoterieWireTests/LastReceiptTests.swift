// What a connection has brought before changes nothing of what a message is decoded to.

import CoteriePrimitives
import CoterieRing
import CoterieSeeds
import CoterieWire
import NIOCore
import Testing

struct LastReceiptTests {
    private func frame(_ receipt: Receipt) -> Frame {
        let reply = ClientReply(result: .failed(Failure(.timeout, "")), receipt: receipt)
        return Frame(.response(Response(id: RequestID(origin: 1, sequence: 2), reply: reply)))
    }

    /// Receipts that are alike, differ in one field, or have responders more or fewer: one's bytes are then the beginning of another's.
    @Test func eachOfSimilarReceiptsIsItself() throws {
        var random = RandomMessages(seed: 1)
        var last = LastReceipt()
        var receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(1))
        for _ in 0 ..< 3_000 * seedsFactor {
            switch random.generator.below(8) {
            case 0: receipt.met = random.generator.below(3)
            case 1: receipt.epoch = Epoch(UInt64(random.generator.below(200)))
            case 2 where receipt.responders.count < 12:
                receipt.responders.append(Responder(member: MemberNumber(2), role: .primary, answer: .durable))
            case 3: _ = receipt.responders.popLast()
            case 4: receipt.written = random.maybe { $0.dot() }
            case 5: (receipt.duration, receipt.round) = random.flag() ? (.zero, 0) : (random.span(), random.number())
            default: break
            }
            guard case .response(let response) = try Message.decode(frame(receipt), after: &last) else {
                throw ProtobufError.missingField(6)
            }
            try #require(response.reply.receipt == receipt)
        }
    }

    /// Cut, with a bit turned over, or twice: protobuf merges the receipts then.
    @Test func damagedBytesComeToTheSameAfterAnyOthers() throws {
        var random = RandomMessages(seed: 2)
        var (last, refused) = (LastReceipt(), 0)
        for _ in 0 ..< 20 * seedsFactor {
            var receipt = random.receipt()
            receipt.asked = AskedQuorum(n: 3, quorum: 2)
            let whole = frame(receipt)
            let bytes = Array(buffer: whole.body)
            var damaged = bytes.indices.map { Array(bytes[..<$0]) } + [bytes + bytes]
            for bit in 0 ..< 8 * bytes.count {
                damaged.append(bytes)
                damaged[damaged.count - 1][bit / 8] ^= 1 << (bit % 8)
            }
            for one in damaged {
                let frame = Frame(kind: .response, body: ByteBuffer(bytes: one))
                let alone = try? Message.decode(frame)
                if alone == nil { refused += 1 }
                try #require((try? Message.decode(frame, after: &last)) == alone, "\(one)")
                try #require(try Message.decode(whole, after: &last) == Message.decode(whole), "after \(one)")
            }
        }
        #expect(refused > 0)
    }

    /// The second is like the last one, and must not take the place of the first.
    @Test func aReceiptThatStandsTwiceHasTheRespondersOfBoth() throws {
        var receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(1))
        receipt.responders = [Responder(member: MemberNumber(2), role: .primary, answer: .durable)]
        let once = Array(buffer: frame(receipt).body)
        var last = LastReceipt()
        let message = try Message.decode(Frame(kind: .response, body: ByteBuffer(bytes: once + once)), after: &last)
        receipt.responders += receipt.responders
        #expect(try message == Message.decode(frame(receipt)))
    }

    @Test func receiptsThatAreAlikeShareTheirResponders() throws {
        var receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(1), asked: AskedQuorum(n: 3, quorum: 2))
        receipt.responders = [1, 2].map { Responder(member: MemberNumber($0), role: .primary, answer: .durable) }
        var last = LastReceipt()
        let lists = try [1, 2].map { (milliseconds: Int64) -> [Responder] in
            receipt.duration = .milliseconds(milliseconds)
            guard case .response(let response) = try Message.decode(frame(receipt), after: &last) else { return [] }
            return response.reply.receipt.responders
        }
        #expect(lists == [receipt.responders, receipt.responders])
        #expect(Set(lists.map { $0.withUnsafeBytes { $0.baseAddress } }).count == 1)
    }
}
