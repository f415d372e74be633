// Stored values over Riak's protocol buffers, as its clients ask for them.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Synchronization
import Testing

@testable import CoterieRiak

struct ObjectTests {
    private func put(_ value: String, _ key: String? = "k", vclock: ByteBuffer? = nil) -> (inout ByteBuffer) -> Void {
        { out in
            out.text(1, "b")
            if let key { out.text(2, key) }
            if let vclock { out.writeField(3, bytes: vclock) }
            out.writeField(4) {
                $0.text(1, value)
                $0.text(2, "text/plain")
                $0.writeField(9) {
                    $0.text(1, "colour")
                    $0.text(2, "red")
                }
            }
        }
    }

    private func get(_ out: inout ByteBuffer) {
        out.text(1, "b")
        out.text(2, "k")
    }

    @Test func whatIsStoredIsReadWithItsMetadata() throws {
        let client = try Conversation()
        // An empty context is none.
        let stored = try client.ask(.put, put("milk", vclock: ByteBuffer()))
        #expect(stored.code == 12 && stored.body.readableBytes == 0)
        let found = try client.ask(.get, get)
        #expect(found.code == 10)
        let content = try Fields(found.body).message(1)
        #expect(content.text(1) == "milk" && content.text(2) == "text/plain")
        #expect(try content.message(9).text(1) == "colour" && content.message(9).text(2) == "red")
        #expect(content.text(5)?.count == 22)
        #expect(content.number(7) == 1_767_322_800)
    }

    @Test func whatWasNeverWrittenIsAnEmptyAnswer() throws {
        let client = try Conversation()
        let found = try client.ask(.get, get)
        #expect(found == RiakFrame(code: 10, body: ByteBuffer()))
    }

    @Test func concurrentValuesAreSiblingsUntilOneIsWrittenOverThem() throws {
        let client = try Conversation()
        _ = try client.ask(.put, put("milk"))
        _ = try client.ask(.put, put("bread"))
        let both = try Fields(try client.ask(.get, get).body)
        #expect(try both.all(1).map { try Fields($0).text(1) } == ["milk", "bread"])
        _ = try client.ask(.put, put("milk and bread", vclock: both.all(2).first))
        let one = try Fields(try client.ask(.get, get).body)
        #expect(try one.all(1).map { try Fields($0).text(1) } == ["milk and bread"])
    }

    @Test func aKeyIsMadeWhereNoneIsGiven() throws {
        let client = try Conversation()
        #expect(try Fields(try client.ask(.put, put("x", nil)).body).text(3) == "name1")
    }

    @Test func aConditionThatFailsIsNamedAsRiakNamesIt() throws {
        let client = try Conversation()
        _ = try client.ask(.put, put("milk"))
        client.node.fake.state.withLock {
            $0.nextFailure = Failure(.preconditionFailed, "match_found: there is a value already", unmet: .present)
        }
        let refused = try client.ask(.put) {
            put("bread")(&$0)
            $0.writePresent(10, bool: true)
        }
        #expect(refused.code == 0)
        let error = try Fields(refused.body)
        #expect(error.text(1)?.hasPrefix("match_found") == true)
        #expect(error.number(2) == UInt64(ErrorCode.preconditionFailed.rawValue))
        guard case .put(_, _, let condition) = client.node.fake.requests.last?.operation else {
            Issue.record("no put")
            return
        }
        #expect(condition == .absent)
    }

    @Test func aDeletedKeyTellsItsContextToWhoAsks() throws {
        let client = try Conversation()
        _ = try client.ask(.put, put("milk"))
        #expect(try client.ask(.delete, get).code == 14)
        #expect(try client.ask(.get, get).body.readableBytes == 0)
        let known = try Fields(
            try client.ask(.get) {
                get(&$0)
                $0.writePresent(9, bool: true)
            }.body)
        #expect(known.all(1).isEmpty && known.all(2).count == 1)
        #expect(try client.ask(.delete, get).code == 14)
    }

    @Test func aReadOfWhatTheClientHasSaysUnchanged() throws {
        let client = try Conversation()
        _ = try client.ask(.put, put("milk"))
        let context = try #require(try Fields(try client.ask(.get, get).body).all(2).first)
        let again = try Fields(
            try client.ask(.get) {
                get(&$0)
                $0.writeField(7, bytes: context)
            }.body)
        #expect(again.number(3) == 1 && again.all(1).isEmpty)
    }

    @Test(
        arguments: [
            (4_294_967_294, "one"), (4_294_967_293, "quorum"), (4_294_967_292, "all"), (4_294_967_291, nil), (2, "2"),
        ] as [(UInt64, String?)])
    func quorumsHaveRiaksNumbers(_ number: UInt64, _ expected: String?) throws {
        let client = try Conversation()
        _ = try client.ask(.get) {
            get(&$0)
            $0.writePresent(3, varint: number)
        }
        #expect(client.node.fake.requests.last?.options.r?.description == expected)
    }

    @Test func aQuorumBeyondTheReplicasIsAnNValViolation() throws {
        let client = try Conversation()
        let refused = try client.ask(.get) {
            get(&$0)
            $0.writePresent(3, varint: 4)
        }
        #expect(refused.code == 0)
        #expect(try Fields(refused.body).text(1)?.hasPrefix("{n_val_violation,3}") == true)
    }

    @Test func tooFewReplicasAreToldInRiaksWords() throws {
        let client = try Conversation()
        client.node.fake.state.withLock { $0.reachable = 1 }
        let refused = try client.ask(.get, get)
        #expect(try Fields(refused.body).text(1)?.hasPrefix("R-value unsatisfied: 1/2") == true)
    }
}
