// The pages of all Redis collections of a run. Once the faults are over they join the run's keys, and so are held to all that keys are: their
// owners come to hold the same, their tombstones go, and only the planned losses are excused.
//
// What must hold besides: **every collection of pages ends**, also without the scrub, and `PageAudit` finds nothing.

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes

/// Runs in every world that has keys which may have pages.
final class Pages: Workload {
    private unowned let world: World

    init(in world: World) { self.world = world }

    func settle() -> Bool { pending.isEmpty }

    /// The keys that the background still has to work on.
    var pending: [Pending] {
        guard world.stage >= .converging, !world.settling.needsAnOperator else { return [] }
        let (keys, slowest) = (world.keys, world.members.map(\.time.wall).min() ?? .immediately)
        return keys.paged.compactMap { key in
            guard let held = keys.owners(of: key).first.map({ keys.object(key, at: $0) }) else { return nil }
            if RedisUnion.hasLeftovers(held) {
                return (.uncollected, "\(keys[key]) has given up pages that are not removed")
            }
            // Only the scrub repeats the removal of an expired key.
            guard world.plan.replication.scrubInterval > .zero, let end = RedisUnion.end(of: held), end < slowest else {
                return nil
            }
            return (.uncollected, "\(keys[key]) has expired, and is not removed")
        }
    }

    /// The owners hold the same by now, so one stands for all.
    func check() -> [Violation] {
        guard world.settling.isEqual, !world.settling.needsAnOperator else { return [] }
        let keys = world.keys
        let groups = Dictionary(grouping: keys.paged + keys.indices.filter { keys[$0].isPage }) {
            keys.place(of: $0)?.group
        }
        return groups.values.sorted { $0[0] < $1[0] }.flatMap { together -> [Violation] in
            guard let place = keys.place(of: together[0]), let owner = place.owners.first else { return [] }
            let audit = PageAudit(together.map { (keys[$0], keys.object($0, at: owner)) }, in: place.group.partition)
            if audit.greatestHeight > 1 { world.probes.reach(.deepTree) }
            return OrderingLimits.excusing(audit.violations, in: world)
        }
    }
}
