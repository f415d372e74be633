// What the own replica holds, for Redis' `WAIT` and `INFO`. These questions change nothing.

import CoterieCausality
import CoteriePrimitives
import CoterieReplica
import NIOCore

extension NodeMachine {
    /// The counters of a minter's events in a group, up to the given one, that this replica lacks. Ascending.
    /// - Parameter durably: an event that is not fsynced counts as lacking.
    package func gaps(upTo last: Dot, in group: Group, durably: Bool) -> [ClosedRange<UInt64>] {
        let clocks = replica.store.clocks
        let clock = durably ? clocks.durableClock(of: group) : clocks.clock(of: group)
        var (gaps, known) = ([ClosedRange<UInt64>](), clock.base(of: last.replica))
        for range in clock.ranges(of: last.replica) where known < last.counter {
            gaps.append(known + 1 ... min(range.lowerBound - 1, last.counter))
            known = range.upperBound
        }
        return known < last.counter ? gaps + [known + 1 ... last.counter] : gaps
    }

    /// How many keys of a bucket in a group have a TTL, and the sum of those TTLs. Nil unless this replica has counted the keys.
    package func expiringKeys(of bucket: ByteBuffer, in group: Group, at time: WallTime)
        -> (keys: Int, milliseconds: Double)?
    {
        replica.store.tallies.find(bucket, group)?.expiring(after: time)
    }
}
