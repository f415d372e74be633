// Requests and replies are references inside, and values to whoever uses them.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import Testing

@Suite struct RequestValueTests {
    private static func key(_ name: String) -> ObjectKey { ObjectKey(type: "t", bucket: "b", key: name) }

    @Test func eachPartOfARequestChangesByItselfAndInOneCopy() {
        let original = ClientRequest(key: Self.key("a"), operation: .get)
        var options = RequestOptions()
        options.r = .all
        let (deletion, trace) = (Operation.delete(context: nil, condition: nil), [NamedValue("traceparent", "1")])
        let changes: [(inout ClientRequest) -> Void] = [
            { $0.key = Self.key("b") }, { $0.operation = deletion }, { $0.options.r = .all }, { $0.trace = trace },
        ]
        let wanted = ClientRequest(key: Self.key("b"), operation: deletion, options: options, trace: trace)
        for order in [changes, changes.reversed()] {
            var request = original
            for change in order {
                let before = request
                change(&request)
                #expect(request != before)
            }
            #expect(Set([request, wanted]).count == 1)
        }
        #expect(original == ClientRequest(key: Self.key("a"), operation: .get))
        #expect("\(original)".hasPrefix("ClientRequest(key: t/b/a, operation: "))
    }

    @Test func eachPartOfAReplyChangesByItselfAndInOneCopy() {
        let receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(1))
        let original = ClientReply(result: .object(CausalObject()), receipt: receipt)
        var (failed, later) = (original, original)
        failed.result = .failed(Failure(.timeout, "late"))
        later.receipt.round = 7
        #expect(failed != original && failed.receipt == receipt)
        #expect(later != original && later.result == original.result)
        #expect(Set([original, ClientReply(result: .object(CausalObject()), receipt: receipt)]).count == 1)
        #expect("\(failed)".contains("late"))
    }
}
