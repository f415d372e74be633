// What the bodies of all requests may take together.

import CoterieTransport
import CoterieWire
import NIOCore
import Testing

@testable import CoterieHTTP

@Suite struct RequestBodyReaderTests {
    /// Another event loop may ask before the refusal is answered. Either limit may be the one that is reached.
    @Test(arguments: [4, 10], [4, 10]) func aRefusedBodyMakesRoomAtOnce(ofBodies: Int, ofAll: Int) throws {
        let budget = ByteBudget(limit: ofAll << 20, requestLimit: ofBodies << 20)
        let half = ByteBuffer(repeating: 0, count: min(ofBodies, ofAll) << 19)
        var (refused, other) = (reader(budget), reader(budget))
        try refused.add(half)
        try other.add(half)
        #expect(throws: Problem.self) { try refused.add(half) }
        try other.add(half)
        refused.end()
        _ = other.whole()
        #expect(budget.usedBytes == 2 * half.readableBytes)
        other.end()
        #expect(budget.usedBytes == 0)
    }

    @Test func aBodyThatHasStoppedComingMakesRoomForAnother() throws {
        let budget = ByteBudget(limit: 1 << 30, requestLimit: 4 << 20)
        var (stalled, other) = (reader(budget), reader(budget))
        try stalled.add(ByteBuffer(repeating: 0, count: 4 << 20))
        try other.add(ByteBuffer(repeating: 0, count: 1 << 20))
        #expect(budget.usedBytes == 1 << 20)
    }

    private func reader(_ budget: ByteBudget) -> RequestBodyReader {
        RequestBodyReader(hold: ClientHold(budget: budget, limits: Limits()))
    }
}
