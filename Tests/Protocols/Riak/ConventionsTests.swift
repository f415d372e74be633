// What Riak's clients rely on, and what the encoding rules of protocol buffers allow them to send.

import CoterieCausality
import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Synchronization
import Testing

@testable import CoterieRiak

struct ConventionsTests {
    private let client: Conversation

    init() throws { client = try Conversation() }

    private func ask(_ code: RequestCode, _ more: (inout ByteBuffer) -> Void = { _ in }) throws -> RiakFrame {
        try client.ask(code) {
            $0.text(1, "b")
            $0.text(2, "k")
            more(&$0)
        }
    }

    private func put(_ more: (inout ByteBuffer) -> Void) throws -> RiakFrame {
        try ask(.put) {
            $0.writeField(4) { $0.text(1, "milk") }
            more(&$0)
        }
    }

    private func updateSet(_ field: Int, _ more: (inout ByteBuffer) -> Void = { _ in }) throws -> RiakFrame {
        try ask(.updateTyped) { out in
            out.text(3, "sets")
            out.writeField(5) { $0.writeField(2) { $0.text(field, "a") } }
            more(&out)
        }
    }

    private var lastOptions: RequestOptions? { client.node.fake.requests.last?.options }

    @Test(arguments: ["userId_bin", "userid_bin", "USERID_BIN"], ["userId_bin", "userid_bin", "UserId_Bin"])
    func indexNamesHaveNoCase(stored: String, asked: String) throws {
        _ = try put { out in
            out.writeField(4) { content in
                content.writeField(10) {
                    $0.text(1, stored)
                    $0.text(2, "u")
                }
            }
        }
        let found = try client.ask(.index) {
            $0.text(1, "b")
            $0.text(2, asked)
            $0.text(4, "u")
        }
        #expect(try found.code == 26 && Fields(found.body).texts(1) == ["k"])
    }

    @Test func theZerosOfTheGoClientLeaveTheQuorumsToTheBucket() throws {
        _ = try updateSet(1) { out in for field in [6, 7] { out.writePresent(field, varint: 0) } }
        #expect(lastOptions == RequestOptions())
        _ = try ask(.delete) { $0.writePresent(3, varint: 0) }
        #expect(lastOptions == RequestOptions())
    }

    @Test(
        arguments: [(4_294_967_294, 1), (4_294_967_293, 2), (4_294_967_292, 3), (4_294_967_291, nil)]
            as [(UInt64, Int?)])
    func nodeConfirmsIsAQuorum(code: UInt64, count: Int?) throws {
        #expect(try put { $0.writePresent(17, varint: code) }.code == 12 && lastOptions?.nodeConfirms == count)
        #expect(try ask(.get) { $0.writePresent(14, varint: code) }.code == 10 && lastOptions?.nodeConfirms == count)
        #expect(try updateSet(1) { $0.writePresent(14, varint: code) }.code == 83 && lastOptions?.nodeConfirms == count)
    }

    @Test(arguments: [(UnmetCondition.modified, "modified"), (.present, "match_found"), (.absent, "notfound")])
    func aFailedConditionIsOneWord(unmet: UnmetCondition, word: String) throws {
        client.node.fake.state.withLock { $0.nextFailure = Failure(.preconditionFailed, "any text", unmet: unmet) }
        #expect(try Fields(try put { $0.writePresent(9, bool: true) }.body).text(1) == word)
    }

    @Test func everyWriteTakesAnOperationIDAndTheOptionOrdered() throws {
        let writes: [((inout ByteBuffer) -> Void) throws -> RiakFrame] = [
            { try put($0) }, { try ask(.delete, $0) }, { try updateSet(2, $0) },
        ]
        for write in writes {
            let answer = try write {
                $0.text(100, "all")
                $0.text(101, "order-1")
            }
            #expect(answer.code != 0)
            #expect(lastOptions?.ordered == .all && lastOptions?.operationID == OperationID(text: "order-1"))
            #expect(try Fields(write { $0.text(100, "yes") }.body).text(1)?.contains("all, default or off") == true)
            #expect(try Fields(write { $0.text(101, "a b") }.body).text(1)?.contains("visible ASCII") == true)
        }
    }

    @Test func theRefusalOfARemovalTakesAnOrderedRead() throws {
        #expect(try updateSet(2).code == 0)
        #expect(client.node.fake.requests.map(\.options.decidesWrite) == [false, true])
    }

    @Test func thePropertyOrderedIsSetAndShown() throws {
        _ = try client.ask(.setBucket) { out in
            out.text(1, "b")
            out.writeField(2) { $0.text(100, "off") }
        }
        #expect(try Fields(client.ask(.getBucket) { $0.text(1, "b") }.body).message(1).text(100) == "off")
    }

    @Test func aContextIsTakenAsHTTPGaveIt() throws {
        _ = try updateSet(1)
        let bytes = try #require(try Fields(try ask(.fetchTyped) { $0.text(3, "sets") }.body).all(1).first)
        let text = try CausalContext(decoding: bytes).text
        #expect(try updateSet(2) { $0.text(4, text) }.code == 83)
        #expect(try Fields(try ask(.fetchTyped) { $0.text(3, "sets") }.body).all(3).isEmpty)
    }

    @Test(arguments: [false, true]) func theContextOfAnotherKeyIsRefused(asText: Bool) throws {
        _ = try put { _ in }
        _ = try updateSet(1)
        func sent(_ given: ByteBuffer?) throws -> ByteBuffer {
            let bytes = try #require(given)
            return asText ? ByteBuffer(string: try CausalContext(decoding: bytes).text) : bytes
        }
        let ofValue = try sent(try Fields(try ask(.get).body).all(2).first)
        let ofSet = try sent(try Fields(try ask(.fetchTyped) { $0.text(3, "sets") }.body).all(1).first)
        let before = client.node.fake.requests.count
        let answers = [
            try put { $0.writeField(3, bytes: ofSet) }, try ask(.delete) { $0.writeField(4, bytes: ofSet) },
            try ask(.get) { $0.writeField(7, bytes: ofSet) }, try updateSet(2) { $0.writeField(4, bytes: ofValue) },
        ]
        for answer in answers {
            #expect(try answer.code == 0 && Fields(answer.body).text(1)?.contains("belongs to another key") == true)
        }
        #expect(client.node.fake.requests.count == before)
        #expect(try put { $0.writeField(3, bytes: ofValue) }.code == 12)
    }

    @Test func aContentThatComesTwiceIsMerged() throws {
        _ = try put { $0.writeField(4) { $0.text(2, "text/plain") } }
        let content = try Fields(try ask(.get).body).message(1)
        #expect(content.text(1) == "milk" && content.text(2) == "text/plain")
    }

    @Test func anOperationThatComesTwiceIsMerged() throws {
        _ = try updateSet(1) { out in
            out.writeField(5) { operation in
                for element in ["b", "c"] { operation.writeField(2) { $0.text(1, element) } }
            }
        }
        #expect(try Fields(try ask(.fetchTyped) { $0.text(3, "sets") }.body).message(3).texts(2) == ["a", "b", "c"])
    }

    @Test func thePartsOfAMapUpdateAreMerged() throws {
        var update = ByteBuffer()
        update.writeField(1) { $0.text(1, "s") }
        update.writeField(1) { $0.writePresent(2, varint: 2) }
        for element in ["a", "b"] { update.writeField(3) { $0.text(1, element) } }
        _ = try ask(.updateTyped) { out in
            out.text(3, "maps")
            out.writeField(5) { $0.writeField(3) { $0.writeField(2, bytes: update) } }
        }
        let entry = try Fields(try ask(.fetchTyped) { $0.text(3, "maps") }.body).message(3).message(3)
        #expect(try entry.message(1).text(1) == "s" && entry.texts(3) == ["a", "b"])
    }

    @Test func propertiesThatComeTwiceAreMerged() throws {
        _ = try client.ask(.setBucket) { out in
            out.text(1, "b")
            for field in [15, 16] { out.writeField(2) { $0.writePresent(field, varint: 1) } }
        }
        let properties = try Fields(try client.ask(.getBucket) { $0.text(1, "b") }.body).message(1)
        #expect(properties.number(15) == 1 && properties.number(16) == 1)
    }

    @Test func anUnknownGroupIsSkippedWithAllThatIsInIt() throws {
        let stored = try put { out in
            out.writeVarint(100 << 3 | 3)
            out.text(2, "another key")
            out.writeVarint(1 << 3 | 3)
            out.writeVarint(1 << 3 | 4)
            out.writeVarint(100 << 3 | 4)
        }
        #expect(stored.code == 12)
        #expect(try Fields(try ask(.get).body).message(1).text(1) == "milk")
    }

    @Test(
        arguments: [[803], [804], [803, 812], Array(repeating: 803, count: 101) + Array(repeating: 804, count: 101)]
            as [[UInt64]])
    func aGroupThatIsUnbalancedOrTooDeepIsRefused(tags: [UInt64]) throws {
        #expect(try put { out in for tag in tags { out.writeVarint(tag) } }.code == 0)
    }

    @Test(arguments: [(22, "backend"), (24, "repl"), (25, "search_index")])
    func aPropertyWithoutEffectIsRefused(field: Int, name: String) throws {
        let refused = try client.ask(.setBucket) { out in
            out.text(1, "b")
            out.writeField(2) { [22, 25].contains(field) ? $0.text(field, "x") : $0.writePresent(field, varint: 1) }
        }
        #expect(try refused.code == 0 && Fields(refused.body).text(1)?.contains(name) == true)
    }
}
