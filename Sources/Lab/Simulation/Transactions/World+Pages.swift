// The pages of a run of transactions. Once the faults are over they join the run's keys, and so are held to all that keys are: their
// owners come to hold the same, their tombstones go, and only the planned losses are excused.
//
// What must hold besides: **every collection of pages ends**, also without the scrub.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import NIOCore

extension World {
    /// Adds the pages that some member holds or has lost to the run's keys.
    func findPages() {
        guard transactions != nil, let group = place(of: 0)?.group else { return }
        let progress = members.map { $0.engine?.appliedBytes }
        var found = Set(members.flatMap { $0.machine?.lostRecords ?? [] })
        if progress != transactions?.listedAt {
            for engine in members.compactMap(\.engine) {
                let stored = engine.keys(in: group, from: .init(), limit: engine.count(in: group) + 1)
                found.formUnion(stored.compactMap { ObjectKey(encoded: $0)?.detached })
            }
        }
        transactions?.listedAt = progress
        if !found.isEmpty { keys += found.subtracting(keys).filter(\.isPage).sorted() }
    }

    /// The keys that the background still has to work on, in words.
    var uncollected: [String] {
        guard transactions != nil, !orderingNeedsAnOperator else { return [] }
        let slowest = members.map { $0.clock.now(at: now).wall }.min() ?? .immediately
        return keys.indices.compactMap { key in
            guard !keys[key].isPage, let owner = owners(of: key).first else { return nil }
            let held = object(key, at: owner)
            if RedisUnion.hasLeftovers(held) { return "\(keys[key]) has given up pages that are not removed" }
            // Only the scrub repeats the removal of an expired key.
            guard plan.replication.scrubInterval > .zero, let end = RedisUnion.end(of: held), end < slowest else {
                return nil
            }
            return "\(keys[key]) has expired, and is not removed"
        }
    }

    /// The owners hold the same by now, so one stands for all.
    func auditPages() -> [Violation] {
        guard isEqual, !orderingNeedsAnOperator, let place = place(of: 0), let owner = place.owners.first else {
            return []
        }
        let objects = keys.indices.map { (key: keys[$0], object: object($0, at: owner)) }
        let audit = PageAudit(objects, in: place.group.partition)
        if audit.greatestHeight > 1 { probes.reach(.deepTree) }
        return audit.violations
    }
}
