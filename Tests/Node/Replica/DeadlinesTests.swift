// Deadlines against a plain array.

import CoteriePrimitives
import Testing

@testable import CoterieReplica

@Suite struct DeadlinesTests {
    @Test(arguments: [3, 2_000]) func theyAreCountedAsInAnArray(different: Int) {
        var (deadlines, model, random) = (Deadlines(), [WallTime](), SeededGenerator(seed: 1))
        for step in 0 ..< 3_000 {
            let time = WallTime(milliseconds: Int64(random.below(different)))
            if model.isEmpty || random.below(10) < (step < 1_500 ? 8 : 1) {
                deadlines.insert(time)
                model.append(time)
            } else {
                deadlines.remove(model.remove(at: random.below(model.count)))
            }
            guard step.isMultiple(of: 10) else { continue }
            #expect(deadlines.count(through: time) == model.count { $0 <= time } && deadlines.isEmpty == model.isEmpty)
        }
    }
}
