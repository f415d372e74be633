import CoterieTransport
import CoterieWire
import Testing

@Suite struct ClientHoldTests {
    /// Another event loop may ask before the refused connection has closed.
    @Test func aRefusedConnectionMakesRoomAtOnce() {
        let budget = ByteBudget(limit: 4 << 20)
        let holds = (0 ..< 2).map { _ in ClientHold(budget: budget, limits: Limits()) }
        #expect(holds.allSatisfy { $0.holdsRequest(2 << 20) })
        #expect(!holds[0].holdsRequest(3 << 20))
        #expect(holds[1].holdsRequest(3 << 20))
        holds[0].end()
        #expect(budget.usedBytes == 3 << 20)
    }
}
