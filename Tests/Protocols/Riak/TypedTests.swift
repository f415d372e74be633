// Replicated types over Riak's protocol buffers.

import CoterieFakeNode
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRiak

struct TypedTests {
    private func key(_ type: String) -> (inout ByteBuffer) -> Void {
        { out in
            out.text(1, "b")
            out.text(2, "k")
            out.text(3, type)
        }
    }

    private func field(_ name: String, _ type: UInt64) -> (inout ByteBuffer) -> Void {
        { out in
            out.text(1, name)
            out.writePresent(2, varint: type)
        }
    }

    private func entries(_ client: Conversation) throws -> [Fields] {
        try Fields(try client.ask(.fetchTyped, key("maps")).body).message(3).all(3).map { try Fields($0) }
    }

    private func update(
        _ client: Conversation, _ type: String, context: ByteBuffer? = nil, _ operation: (inout ByteBuffer) -> Void
    ) throws -> RiakFrame {
        try client.ask(.updateTyped) { out in
            key(type)(&out)
            if let context { out.writeField(4, bytes: context) }
            out.writeField(5, message: operation)
        }
    }

    @Test func aCounterGoesUpAndDown() throws {
        let client = try Conversation()
        #expect(try Fields(try client.ask(.fetchTyped, key("counters")).body).all(3).isEmpty)
        // Without a number the increment is one.
        _ = try update(client, "counters") { $0.writeField(1) { _ in } }
        _ = try update(client, "counters") { $0.writeField(1) { $0.writePresent(1, zigzag: -5) } }
        let found = try Fields(try client.ask(.fetchTyped, key("counters")).body)
        #expect(found.number(2) == 1)
        #expect(try found.message(3).signed(1) == -4)
    }

    /// An operation of another type than the field's is refused, also where its bytes could be read as one.
    @Test(arguments: [(1, 4), (4, 4), (3, 2)] as [(UInt64, Int)]) func aFieldTakesOnlyWhatItsTypeHas(
        type: UInt64, operation: Int
    ) throws {
        let client = try Conversation()
        let answer = try update(client, "maps") {
            $0.writeField(3) {
                $0.writeField(2) {
                    $0.writeField(1) {
                        $0.text(1, "f")
                        $0.writePresent(2, varint: type)
                    }
                    if operation == 4 {
                        $0.text(4, "T")
                    } else {
                        $0.writeField(operation) { $0.writePresent(1, zigzag: 3) }
                    }
                }
            }
        }
        #expect(answer.code == 0)
    }

    @Test func aRemoveWithoutContextTakesWhatIsThereAndRefusesWhatIsNot() throws {
        let client = try Conversation()
        _ = try update(client, "sets") {
            $0.writeField(2) {
                $0.text(1, "a")
                $0.text(1, "b")
            }
        }
        let refused = try update(client, "sets") { $0.writeField(2) { $0.text(2, "c") } }
        #expect(refused.code == 0)
        #expect(try Fields(refused.body).text(1)?.contains("precondition") == true)
        #expect(try update(client, "sets") { $0.writeField(2) { $0.text(2, "a") } }.code == 83)
        let found = try Fields(try client.ask(.fetchTyped, key("sets")).body)
        #expect(try found.message(3).texts(2) == ["b"])
    }

    @Test func aMapHasFieldsOfEachTypeAndMapsWithinMaps() throws {
        let client = try Conversation()
        _ = try update(client, "maps") { operation in
            operation.writeField(3) { map in
                map.writeField(2) {
                    $0.writeField(1, message: field("name", 3))
                    $0.text(4, "alice")
                }
                map.writeField(2) {
                    $0.writeField(1, message: field("is-here", 4))
                    $0.writePresent(5, varint: 1)
                }
                map.writeField(2) {
                    $0.writeField(1, message: field("inner", 5))
                    $0.writeField(6) {
                        $0.writeField(2) {
                            $0.writeField(1, message: field("n", 1))
                            $0.writeField(2) { $0.writePresent(1, zigzag: 7) }
                        }
                    }
                }
            }
        }
        let entries = try entries(client)
        #expect(try entries.map { try $0.message(1).text(1) } == ["inner", "is-here", "name"])
        #expect(try entries[0].message(6).signed(2) == 7)
        #expect(entries[1].number(5) == 1)
        #expect(entries[2].text(4) == "alice")
    }

    /// Riak's own codec sends a list of operations on a field so (riak_pb, `encode_map_op`).
    @Test(arguments: [1, 5_000]) func allUpdatesOfOneFieldCount(length: Int) throws {
        let client = try Conversation()
        let texts = ["a", "b"].map { String(repeating: $0, count: length) }
        _ = try update(client, "maps") {
            $0.writeField(3) { map in
                for text in texts {
                    map.writeField(2) {
                        $0.writeField(1, message: field(texts[0], 1))
                        $0.writeField(2) { $0.writePresent(1, zigzag: 7) }
                    }
                    map.writeField(2) {
                        $0.writeField(1, message: field(texts[0], 2))
                        $0.writeField(3) { $0.text(1, text) }
                    }
                }
            }
        }
        let entries = try entries(client)
        #expect(entries[0].signed(2) == 14)
        #expect(entries[1].texts(3) == texts)
    }

    @Test func anOperationOfAnotherTypeIsRefused() throws {
        let client = try Conversation()
        #expect(try update(client, "sets") { $0.writeField(1) { _ in } }.code == 0)
        #expect(try update(client, "default") { $0.writeField(1) { _ in } }.code == 0)
        #expect(client.node.fake.requests.isEmpty)
    }
}
