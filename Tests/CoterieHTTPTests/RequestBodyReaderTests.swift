import CoterieTransport
import NIOCore
import Testing

@testable import CoterieHTTP

@Suite struct RequestBodyReaderTests {
    /// Another event loop may ask before the refusal is answered. Either budget may be the one that is full.
    @Test(arguments: [40, 100], [40, 100]) func aRefusedBodyMakesRoomAtOnce(ofBodies: Int, ofAll: Int) throws {
        let all = ByteBudget(limit: ofAll)
        let bodies = ByteBudget(limit: ofBodies, within: all)
        let half = ByteBuffer(repeating: 0, count: min(ofBodies, ofAll) / 2)
        var (refused, other) = (RequestBodyReader(budget: bodies), RequestBodyReader(budget: bodies))
        try refused.add(half)
        try other.add(half)
        #expect(throws: Problem.self) { try refused.add(half) }
        try other.add(half)
        refused.end()
        #expect([bodies.usedBytes, all.usedBytes] == [2 * half.readableBytes, 2 * half.readableBytes])
    }
}
