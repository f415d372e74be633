// What a workload asks of which keys.

import CoterieHistory
import CoteriePrimitives
import CoterieWire
import Testing

@testable import CoterieSimulation

@Suite struct RequestSourceTests {
    @Test func onlyEveryOtherKeyIsDeletedByThoseWhoHaveSeenNothing() {
        var plan = WorkloadPlan()
        (plan.mix.blindDelete, plan.mix.delete, plan.mix.conditional) = (40, 40, 40)
        let source = RequestSource(plan: plan, bucketTypes: [])
        let memory = SessionMemory(keys: source.keys.count)
        var draws = SeededGenerator(seed: 1)
        var values: UInt64 = 0
        var deleted: Set<Int> = []
        for _ in 0 ..< 1_000 {
            let drawn = source.draw(memory, from: &draws, wall: WallTime(milliseconds: 1)) {
                values += 1
                return ValueID(values)
            }
            if case .delete = drawn.request.operation { deleted.insert(drawn.key) }
        }
        #expect(deleted == [1, 3])
    }
}
