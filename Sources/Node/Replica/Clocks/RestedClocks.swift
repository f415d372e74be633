// Finds out which events of a group have *rested*: every owner has had them durably for five rounds. No object that lacks them is
// accepted anywhere any more (Rules, section 4, rules 8 and 9). Nothing of this is stored, so a restart begins anew.

import CoterieCausality
import CoterieControl
import CoteriePrimitives
import CoterieRing

/// The rested events of the groups that were asked for.
struct RestedClocks {
    private struct Rest {
        /// What every owner had when the rest began, and the round in which it ends.
        var running: (clock: PartitionClock, end: UInt64)?
        /// Another rest follows if this one lacks that event.
        var awaited: Dot?
    }

    private var rested: [Group: PartitionClock] = [:]
    private var rests: [Group: Rest] = [:]
    /// The round in which the last rest ends.
    private(set) var wantedRound: UInt64 = 0

    func hasRested(_ context: VersionVector, in group: Group) -> Bool {
        rested[group]?.hasLastDots(of: context) == true
    }

    /// Has a rest begin with the next `advance`, unless one is under way.
    mutating func ask(for group: Group, awaiting dot: Dot? = nil) { rests[group, default: Rest()].awaited = dot }

    /// Ends the rests that are over, and begins those that can.
    /// - Parameter others: a group's owners besides this one.
    mutating func advance(in round: UInt64, _ clocks: ReplicaClocks, others: (Group) -> [MemberNumber]) {
        for (group, rest) in rests {
            if let (clock, end) = rest.running {
                guard round >= end else { continue }
                rested[group] = clock
                let goesOn = rest.awaited.map { clocks.hasHandled($0, in: group) && !clock.contains($0) } ?? false
                rests[group] = goesOn ? Rest() : nil
            } else if let clock = clocks.everywhere(in: group, others: others(group)) {
                wantedRound = round + Rounds.rest
                rests[group]?.running = (clock, wantedRound)
            }
        }
    }
}

extension ReplicaClocks {
    /// What every owner has durably; nil until all others have advertised.
    fileprivate func everywhere(in group: Group, others: [MemberNumber]) -> PartitionClock? {
        let heard = heard(of: group)
        let theirs = others.compactMap { heard[$0]?.clock }
        return theirs.count == others.count ? theirs.reduce(durableClock(of: group)) { $0.intersection($1) } : nil
    }
}
