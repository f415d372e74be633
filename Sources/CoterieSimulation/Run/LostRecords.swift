// Records that the cluster cannot get back by itself: which of them the plan excuses, and what an operator does about the others.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing

extension World {
    /// Whether the bad disks, which the plan allows, had the only copies, or a marker that the others have reclaimed. Who has taken
    /// the slot over since has lost the key too.
    func isLostForGood(_ key: Int) -> Bool {
        let (bad, owners) = (plan.faults.badDisks, owners(of: key))
        guard !bad.isEmpty else { return false }
        let held = owners.map { stored(key, at: $0) }
        guard held.allSatisfy({ $0 == nil || $0 == .some(nil) }) else { return false }
        let losers = zip(owners, held).filter { $1 == nil }.map(\.0.member.number)
        let badOwners = owners.map(\.member.number).filter(bad.contains)
        return (badOwners.isEmpty || badOwners.contains(where: losers.contains))
            && (plan.transitions.isOn || losers.allSatisfy(bad.contains))
    }

    /// Two owners that have lost the same record stay so until an operator empties the directory of one of them. That is done once,
    /// when they had their time. The same is done to an owner that holds up a reclaim which has begun.
    func operatorEmptiesADisk() {
        let bad = plan.faults.badDisks
        guard !bad.isEmpty, now > stageBegan + Self.operatorsPatience.nanoseconds,
            statistics.faults[FaultKind.wipe.rawValue] == nil
        else { return }
        let isLostTwice: (Int) -> Bool = { [self] key in
            owners(of: key).count { bad.contains($0.member.number) && stored(key, at: $0) == nil } > 1
        }
        let areTwoStuck = bad.count > 1 && keys.indices.contains(where: isLostTwice)
        guard let member = areTwoStuck ? bad[0] : holderOfReclaim else { return }
        perform(.wipe(member, downFor: .milliseconds(1)))
        convergence = nil
        enter(.healing)
    }

    /// An owner that has lost a key's only record refuses its hints, and these hold up all rounds. Where a marker is gone at some
    /// owners by then, it stays at the others. Nil where that is not so.
    private var holderOfReclaim: MemberNumber? {
        guard let lost = convergence?.lost, !lost.isEmpty, !hintsAreGone, hintsAreRefused else { return nil }
        let isHalfReclaimed: (Int) -> Bool = { [self] key in
            let owners = owners(of: key)
            return owners.contains { stored(key, at: $0) == .some(nil) }
                && owners.contains { object(key, at: $0).isMarker }
        }
        guard keys.indices.contains(where: isHalfReclaimed) else { return nil }
        let targets = members.flatMap { node in
            node.machine?.status(at: node.clock.now(at: now).monotonic).hints.map(\.target) ?? []
        }
        return plan.faults.badDisks.first(where: targets.contains)
    }

    private static let operatorsPatience = TimeSpan.seconds(10)
}
