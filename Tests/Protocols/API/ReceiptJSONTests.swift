// The field names that HTTP and `--json` share.

import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieAPI

@Suite struct ReceiptJSONTests {
    @Test(arguments: [(true, #""pw":1,"w":2"#), (false, #""pr":1,"primaries":0,"r":2"#)])
    func aQuorumHasTheNameOfItsRequest(isWrite: Bool, fields: String) {
        var receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(4))
        (receipt.asked.n, receipt.asked.quorum, receipt.asked.primary) = (3, 2, 1)
        let line = JSONWriter.line(of: ReceiptJSON(receipt, isWrite: isWrite, names: MemberNames(nil)))
        #expect(line.hasPrefix(#"{"answers":[],"coordinator":"m1","durable":0,"epoch":4,"met":0,"#))
        #expect(line.hasSuffix(fields + "}"))
    }

    @Test func aValueThatIsNoTextStandsInBase64() {
        let sibling = SiblingJSON(Content(ByteBuffer(bytes: [0xff]), contentType: "a/b"), vtag: "v")
        #expect(
            JSONWriter.line(of: sibling)
                == #"{"base64":"/w==","contentType":"a/b","indexes":[],"links":[],"metadata":[],"vtag":"v"}"#)
    }
}
