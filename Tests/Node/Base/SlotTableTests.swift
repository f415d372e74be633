// An id names one entry of one incarnation.

import CoteriePrimitives
import Testing

@testable import CoterieNodeBase

@Suite struct SlotTableTests {
    @Test func aLateAnswerToAFinishedEntryNamesNothing() {
        var table = SlotTable<String>(life: .max)
        let first = table.reserve()
        table.put("a", at: first)
        #expect(table[first] == "a")
        table.release(first)
        #expect(!table.contains(first))
        let second = table.reserve()
        table.put("b", at: second)
        #expect(second != first)
        let (late, right) = (table.take(first), table.take(second))
        #expect(late == nil)
        #expect(right == "b")
        #expect(table.ids.isEmpty)
    }

    @Test func twoIncarnationsNumberDifferently() {
        var (one, other) = (SlotTable<String>(life: 7), SlotTable<String>(life: 1 << 30))
        let numbers = Set((0 ..< 1_000).flatMap { _ in [one.reserve(), other.reserve()] })
        #expect(numbers.count == 2_000)
    }
}
