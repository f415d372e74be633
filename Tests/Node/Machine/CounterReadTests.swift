// A read of a counter with many unfolded additions.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieTypes
import CoterieWire
import Testing

@Suite struct CounterReadTests {
    @Test func aLargeCounterIsShownAsOneEntry() throws {
        let cluster = try TestCluster()
        func add(_ number: Int) -> ClientRequest {
            update("k", ReplicatedCounter.self, .add(2), id: OperationID(client: 1, number: UInt64(number)))
        }
        _ = cluster.ask(1, (1 ... 150).map(add))
        for number in 150 ... 153 {
            #expect(cluster.call(2, add(number)).isStored)
            cluster.settle()
            let reply = cluster.call(3, get("k", type: "counters"))
            guard case .object(let object) = reply.result else { throw Failure(.internalError, "\(reply)") }
            #expect(reply.value(ReplicatedCounter.self) == Int64(2 * number) && object.siblings.count == 1)
            #expect(object.context == cluster.held(3, "k", type: "counters")?.context)
        }
    }
}
