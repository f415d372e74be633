// A busy owner advertises one stripe after the other between its ticks, which then tell nothing. All groups at once take a millisecond
// of it, and one of each other owner: that was about half of the slowest hundredth of writes.
//
// What must hold: **no stripe goes untold for longer than from one tick to the next.** Others rely on that (`ReplicationLag`).

import CoteriePrimitives
import CoterieReplica

/// Which stripes are to be advertised between ticks.
struct AdvertTurns {
    /// Durable events for which turns were taken, times the number of stripes.
    private var counted: UInt64 = 0
    /// Of the last turn, or when all stripes were told at once.
    private var last = Instant(nanoseconds: 0)
    /// Since all were told at once.
    private var taken = 0
    /// By stripe.
    private var lastTurns = [Instant?](repeating: nil, count: Stripes.count)

    /// With fewer since the last turn an owner is not busy.
    static let leastEvents = 64
    /// More than stripes, so that all have had theirs before an interval is over.
    private static let turnsInInterval: Int64 = 10

    /// Those whose turn has come now that so many events are durable. Each has one after `events`, or sooner.
    mutating func take(durable: UInt64, eachAfter events: Int, interval: TimeSpan, at now: Instant) -> Stripes {
        let new = Int(durable * UInt64(Stripes.count) - counted)
        var turns = new / events
        if turns > 0 {
            counted += UInt64(turns * events)
        } else if new >= Self.leastEvents * Stripes.count, (now - last) * Self.turnsInInterval >= interval {
            (counted, turns) = (counted + UInt64(new), 1)
        } else {
            return []
        }
        var due = Stripes()
        for turn in (taken ..< taken + turns).suffix(Stripes.count) {
            due.formUnion(Stripes(turn % Stripes.count))
            lastTurns[turn % Stripes.count] = now
        }
        (last, taken) = (now, taken + turns)
        return due
    }

    /// Until when it can wait that all are told, since each has had its turn. Nil: they are told now.
    mutating func respite(durable: UInt64, interval: TimeSpan, at now: Instant) -> Instant? {
        if taken >= Stripes.count, let oldest = lastTurns[taken % Stripes.count], now < oldest + interval {
            return oldest + interval
        }
        (counted, last, taken) = (durable * UInt64(Stripes.count), now, 0)
        return nil
    }
}
