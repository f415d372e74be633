// A busy owner advertises its stripes in turn between ticks, and the ticks then advertise nothing. Advertising all groups at once takes a
// millisecond at every owner, which caused about half of the slowest 1 % of writes.
//
// What must hold: **every stripe is advertised at least once in a tick interval.** Other owners rely on that (`ReplicationLag`).

import CoteriePrimitives
import CoterieReplica

/// Which stripes are to be advertised between ticks.
struct AdvertTurns {
    /// Durable events for which turns were taken, times the number of stripes.
    private var counted: UInt64 = 0
    /// The time of the last turn, or of the last advert of all stripes.
    private var last = Instant(nanoseconds: 0)
    /// Turns since the last advert of all stripes.
    private var taken = 0
    /// The time of each stripe's last turn.
    private var lastTurns = [Instant?](repeating: nil, count: Stripes.count)

    /// An owner with fewer events since the last turn is not busy.
    static let leastEvents = 64
    /// More than there are stripes, so that each stripe has its turn within an interval.
    private static let turnsInInterval: Int64 = 10

    /// Returns the stripes that are due, given the count of durable events. Each stripe is due after at most `events` events.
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

    /// Until when the advert of all stripes can wait, because each stripe has had its turn. Nil: advertise all now.
    mutating func respite(durable: UInt64, interval: TimeSpan, at now: Instant) -> Instant? {
        if taken >= Stripes.count, let oldest = lastTurns[taken % Stripes.count], now < oldest + interval {
            return oldest + interval
        }
        (counted, last, taken) = (durable * UInt64(Stripes.count), now, 0)
        return nil
    }
}
