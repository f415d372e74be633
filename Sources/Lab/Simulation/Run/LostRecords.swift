// Records that the cluster cannot get back by itself: which of them the plan excuses, and what an operator does about the others.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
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
        return (badOwners.isEmpty || badOwners.contains(where: losers.contains) || wasAtABadDisk(key))
            && (plan.transitions.isOn || losers.allSatisfy(bad.contains))
    }

    /// Whether a slot of the key was taken over from a member whose disk is bad.
    private func wasAtABadDisk(_ key: Int) -> Bool {
        let partition = newest.partition(for: keys[key])
        return versions.contains { version in
            version.dropped.contains { $0.partition == partition && plan.faults.badDisks.contains($0.member) }
        }
    }

    /// A loss may have come with a slot.
    private func isLostTwice(_ key: Int) -> Bool {
        let losers = owners(of: key).filter { stored(key, at: $0) == nil }.map(\.member.number)
        return losers.count(where: plan.faults.badDisks.contains) > 1 || (losers.count > 1 && wasAtABadDisk(key))
    }

    private func isLedgerLostTwice(_ key: ObjectKey) -> Bool {
        key.isReserved && members.count { $0.machine?.lostRecords.contains(key) == true } > 1
    }

    /// Where the cluster has had its time and is not at rest, an operator writes off the records that cannot come back, and no others.
    func operatorWritesOff() {
        guard !plan.faults.badDisks.isEmpty, now > max(stageBegan, lastWriteOff) + Self.operatorsPatience.nanoseconds
        else { return }
        lastWriteOff = now
        findPages()
        for node in members where node.state == .up {
            for lost in node.machine?.lostRecords ?? [] where node.state == .up {
                guard keys.firstIndex(of: lost).map({ isLostTwice($0) || isLostForGood($0) }) ?? isLedgerLostTwice(lost)
                else { continue }
                note("writeOff", node.index, "\(lost)")
                callDoor(of: node, as: .writeOff(node: node.index)) { .writeOff($0, lost) }
            }
        }
    }

    private static let operatorsPatience = TimeSpan.seconds(10)
}
