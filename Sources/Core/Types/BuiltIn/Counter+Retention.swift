// How long a counter remembers an id that its client made up.
//
// Such an id has no round, so no owner can refuse a late retry. It is remembered for a stated time instead. Additions carry no time,
// because all applications of one id must have equal names. The folding owner dates them in two steps:
//
// 1. A *stamp* says that an incarnation's entries up to some dot were there at some time.
// 2. When the retention has passed, an *expiry* replaces the stamp and gives those ids the current round. They close with that round,
//    so a timely retry that still waits in a hint arrives before they are folded.

import CoterieCausality
import CoteriePrimitives

/// The time, where ids expire.
package struct IDRetention {
    /// By a clock that a majority has confirmed.
    let now: WallTime
    let round: UInt64
    let milliseconds: Int64

    static let usual: Int64 = 24 * 3_600_000
    /// For a key that fills up faster than its ids expire.
    private static let shortened: Int64 = 10 * 60_000

    package init(now: WallTime, round: UInt64, milliseconds: Int64) {
        (self.now, self.round, self.milliseconds) = (now, round, milliseconds)
    }

    /// 24 hours, or 10 minutes while the object has more than a quarter of the bytes that it may have.
    package init(of object: CausalObject, maxObjectBytes: Int, now: WallTime, round: UInt64) {
        self.init(isCrowded: object.isLarger(than: maxObjectBytes / 4), now: now, round: round)
    }

    init(isCrowded: Bool, now: WallTime, round: UInt64) {
        self.init(now: now, round: round, milliseconds: isCrowded ? Self.shortened : Self.usual)
    }

    func hasPassed(since time: WallTime) -> Bool { time.milliseconds <= now.milliseconds - milliseconds }

    /// Whether a stamp of this time is moved forward instead of getting a successor. That bounds the stamps of one incarnation.
    fileprivate func isCurrent(_ time: WallTime) -> Bool {
        let period = max(1, milliseconds / 8)
        return time.milliseconds / period >= now.milliseconds / period
    }
}

/// The stamps and expiries of one incarnation's entries.
struct IDDates {
    private var stamps: [(dot: Dot, last: Dot, time: WallTime)] = []
    private var expiries: [(dot: Dot, last: Dot, round: UInt64)] = []

    init(_ entries: [LiveCounterEntry], of incarnation: ReplicaID) {
        for entry in entries {
            switch entry.entry {
            case .stamp(let last, let time) where last.replica == incarnation: stamps.append((entry.dot, last, time))
            case .expiry(let last, let round) where last.replica == incarnation:
                expiries.append((entry.dot, last, round))
            default: break
            }
        }
    }

    /// Whether no retry of the id, which the entry under `dot` holds, has to be recognised once the rounds before `round` are closed.
    func isClosed(_ id: OperationID, under dot: Dot, before round: UInt64) -> Bool {
        (id.round > 0 && id.round < round)
            || expiries.contains { $0.round < round && dot <= $0.last && id.isMadeUp(in: $0.round) }
    }

    /// Adds the stamp and the expiry that are due to `change`, and drops the ones that they replace.
    ///
    /// - Parameter newest: the incarnation's last entry with an id that was made up.
    func update(_ change: inout TypeChange, newest: Dot?, _ retention: IDRetention, _ occasion: FoldOccasion) {
        func write(_ entry: CounterEntry) { change.payloads.append(entry.encoded(by: occasion.minter)) }
        let passed = stamps.filter { retention.hasPassed(since: $0.time) }
        if let last = passed.map(\.last).max() {
            change.drops += passed.map(\.dot)
            write(.expiry(upTo: last, round: retention.round))
        }
        if let closed = expiries.filter({ $0.round < occasion.closedBefore }).map(\.last).max() {
            change.drops += expiries.filter { $0.last < closed }.map(\.dot)
        }
        guard let newest, (stamps.map(\.last) + expiries.map(\.last)).allSatisfy({ $0 < newest }) else { return }
        let current = stamps.filter { retention.isCurrent($0.time) && !retention.hasPassed(since: $0.time) }
        change.drops += current.map(\.dot)
        write(.stamp(upTo: newest, at: current.map(\.time).reduce(retention.now, max)))
    }
}

extension OperationID {
    /// Whether it has no round, or one that no member can have named while some member is in `round`.
    func isMadeUp(in round: UInt64) -> Bool { self.round == 0 || self.round - 1 > round }
}
