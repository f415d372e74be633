// The checkers of `coterie check` for ordered commands reject wrong answers.

import CoterieHistory
import Testing

@testable import CoterieExperimentCommands

@Suite struct RaceCheckerTests {
    private func isLinearizable(_ operations: (ConditionRound.Operation, Int, Int?)...) -> Bool {
        ConditionRound(operations: operations.map { TimedOperation($0.0, called: $0.1, returned: $0.2) }).violation
            == nil
    }

    @Test func aConditionHasOneWinner() {
        #expect(isLinearizable((.swap(from: nil, to: 1), 1, 3), (.refused(expecting: nil), 2, 4), (.read([1]), 5, 6)))
        #expect(!isLinearizable((.swap(from: nil, to: 1), 1, 3), (.swap(from: nil, to: 2), 2, 4)))
        #expect(!isLinearizable((.refused(expecting: nil), 1, 3), (.refused(expecting: nil), 2, 4)))
        #expect(!isLinearizable((.swap(from: nil, to: 1), 1, 2), (.read([]), 3, 4)))
        #expect(!isLinearizable((.swap(from: nil, to: 1), 1, 2), (.read([1, 2]), 3, 4)))
    }

    @Test func aWriteWithoutAnAnswerTakesEffectLateOrNever() {
        #expect(isLinearizable((.swap(from: nil, to: 1), 1, nil), (.read([]), 2, 3), (.read([1]), 4, 5)))
        #expect(isLinearizable((.swap(from: nil, to: 1), 1, nil), (.swap(from: nil, to: 2), 2, 3)))
        #expect(!isLinearizable((.swap(from: nil, to: 1), 1, nil), (.read([1]), 2, 3), (.read([]), 4, 5)))
    }

    /// The calls of each inner list overlap.
    private func violations(_ answers: [[Int64?]]) -> [String] {
        var audit = NumberAudit()
        for numbers in answers {
            for (call, number) in numbers.map({ (audit.begin(), $0) }) { audit.end(call, with: number) }
        }
        return audit.violations
    }

    @Test func numbersAreUniqueAscendingAndNotInvented() {
        #expect(violations([[2, 1], [nil], [4]]).isEmpty)
        #expect(violations([[1, 1]]) == ["INCR answered 1 twice"])
        #expect(violations([[nil, 2], [1]]) == ["INCR answered 1, although 2 had been answered before it was sent"])
        #expect(violations([[1], [3]]) == ["INCR answered 3 after only 2 calls"])
        #expect(violations((1 ... 3_000).map { [$0] } + [[7]]).count == 1)
        #expect(violations([(1 ... 3_000).map { $0 } + [7]]) == ["INCR answered 7 twice"])
    }
}
