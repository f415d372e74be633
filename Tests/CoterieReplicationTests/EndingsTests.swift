// Keys that end in the same second are taken in portions, and none is forgotten.

import CoteriePrimitives
import Testing

@testable import CoterieReplication

@Suite struct EndingsTests {
    @Test func noMoreAreTakenThanWereAskedFor() {
        let group = Group(partition: PartitionIndex(0), n: 3)
        let keys = (0 ..< 25).map { Folding.Candidate(group: group, key: key("k\($0)")) }
        var endings = Endings()
        for key in keys { endings.note(key, at: 7) }
        let portions = (0 ..< 4).map { _ in endings.take(until: WallTime(milliseconds: 7_000), atMost: 10) }
        #expect(portions.map(\.count) == [10, 10, 5, 0])
        #expect(Set(portions.joined()) == Set(keys))
    }
}
