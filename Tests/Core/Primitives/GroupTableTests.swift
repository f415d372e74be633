// A table by group is a dictionary, whatever is added and removed.

import Testing

@testable import CoteriePrimitives

@Suite struct GroupTableTests {
    @Test func itHoldsWhatADictionaryWould() throws {
        var draws = SeededGenerator(seed: 1)
        let groups = [0, 1, 7, 300, UInt16.max].flatMap { partition in
            [1, 3, 7].map { Group(partition: PartitionIndex(partition), n: $0) }
        }
        var (table, model) = (GroupTable<Int>(), [Group: Int]())
        for step in 1 ... 2_000 {
            let group = groups[draws.below(groups.count)]
            if draws.chance(1, in: 2) {
                table.remove(group)
                model[group] = nil
            } else {
                table[group, default: 5] += step
                model[group, default: 5] += step
            }
            try #require(groups.map { table[$0] } == groups.map { model[$0] }, "step \(step)")
            try #require(Dictionary(uniqueKeysWithValues: zip(table.groups, table.values)) == model, "step \(step)")
        }
    }
}
