// The ledgers of operation ids that hold entries. New entries drop expired ones, so only a ledger that nobody writes needs a sweep.
//
// What must hold: a ledger that is being written costs no read. An idle one is read when a sweep would gain something, and is
// forgotten once it is empty.

import CoterieNodeBase
import CoteriePrimitives
import CoterieTypes

/// Says which ledger to look at next.
struct IdleLedgers {
    private enum State {
        /// Since the last tick.
        case written
        case resting(until: Instant)
        case awaiting(OperationLedger.NextSweep)
    }

    /// At most one for each bucket type and partition.
    private var states: [KeptKey: State] = [:]
    private var due: [KeptKey] = []
    /// For how long a ledger must not be written, and how long a sweep that has failed waits.
    private let pause: TimeSpan

    init(pause: TimeSpan) { self.pause = pause }

    var hasWork: Bool { !due.isEmpty }

    mutating func written(_ key: KeptKey) { states[key] = .written }

    /// The walk and the scrub must not put a look off.
    mutating func found(_ key: KeptKey) { if states[key] == nil { written(key) } }

    mutating func forget(_ key: KeptKey) { states[key] = nil }

    /// Does nothing if the ledger was written while it was read.
    mutating func wait(for sweep: OperationLedger.NextSweep, _ key: KeptKey) {
        if case .resting = states[key] { states[key] = .awaiting(sweep) }
    }

    /// O(ledgers).
    mutating func tick(_ now: Now, round: UInt64) {
        guard due.isEmpty else { return }
        for (key, state) in states {
            switch state {
            case .written: break
            case .resting(let until) where until <= now.monotonic: due.append(key)
            case .awaiting(let sweep) where sweep.isDue(at: now.wall, round: round): due.append(key)
            case .resting, .awaiting: continue
            }
            states[key] = .resting(until: now.monotonic + pause)
        }
        due.sort { $0.key < $1.key }
    }

    mutating func next() -> KeptKey? { due.popLast() }
}
