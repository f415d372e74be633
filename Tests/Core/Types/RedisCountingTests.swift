// Until when a key counts, against what a reader finds at each time.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import Testing

@Suite struct RedisCountingTests {
    /// An addition under a TTL, beside a removal that has not seen it, strands a mark.
    @Test(arguments: RedisTTLTests.Command.allCases) func aKeyCountsWhileItIsThere(command: RedisTTLTests.Command)
        throws
    {
        var (a, b) = (Keeper(1, RedisUnion.self), Keeper(2, RedisUnion.self))
        func check(_ object: CausalObject) {
            let end = RedisUnion.disappearance(of: object)
            for time in [1, 99, 100, 101, 1_000].map({ WallTime(milliseconds: $0) }) {
                #expect(RedisUnion.isThere(object, at: time) == (time < end), "\(time): \(object)")
            }
        }
        check(a.object)
        try a.perform(command.adding(1), at: 1)
        check(a.object)
        try a.perform(.setLifetime(WallTime(milliseconds: 100)), at: 2)
        #expect(RedisUnion.disappearance(of: a.object) == WallTime(milliseconds: 100))
        b.merge(a)
        try b.perform(command.adding(2), at: 3)
        try a.perform(.remove, at: 4)
        check(a.object)
        a.merge(b)
        check(a.object)
        try a.perform(command.adding(3), at: 5)
        check(a.object)
    }
}
