// Between two ticks a busy owner advertises one stripe after the other. While they follow each other fast, the tick need not tell all.
//
// What must hold: **no stripe goes untold for longer than from one tick to the next.** Others rely on that (`Arrears`).

import CoteriePrimitives

/// Which stripes are to be advertised between ticks.
struct AdvertTurns {
    /// How many events had become durable when all stripes were last told at once, and the turns since.
    private var start: UInt64 = 0
    private var taken = 0
    /// By stripe.
    private var lastTurns = [Instant?](repeating: nil, count: Stripes.count)

    /// Those whose turn has come now that so many events are durable, where each has one after `events`.
    mutating func take(durable: UInt64, eachAfter events: Int, at now: Instant) -> Stripes {
        let turns = Int(durable - start) * Stripes.count / events
        var due = Stripes()
        for turn in (taken ..< turns).suffix(Stripes.count) {
            due.formUnion(Stripes(turn % Stripes.count))
            lastTurns[turn % Stripes.count] = now
        }
        taken = turns
        return due
    }

    /// Until when it can wait that all are told, if that is half an interval or more. Nil: they are told now.
    mutating func respite(durable: UInt64, interval: TimeSpan, at now: Instant) -> Instant? {
        if taken >= Stripes.count, let oldest = lastTurns[taken % Stripes.count], (now - oldest) * 2 <= interval {
            return oldest + interval
        }
        (start, taken) = (durable, 0)
        return nil
    }
}
