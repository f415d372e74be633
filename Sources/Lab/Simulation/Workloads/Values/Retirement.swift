// Watches the owners' stores for identities that are retired from contexts. It runs in every world, because the checkers of histories must
// know of marks that no client has seen. As a drawn workload it makes nodes retire at every opportunity, and looks after every tick.
//
// What must hold: **once an entry has left a context, no owner that serves holds a live dot that the entry covered.**

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage

/// The workload `retirement`.
final class Retirement: Workload {
    /// What the owners' stores have shown of one key.
    private struct MarkedKey {
        /// All that was ever marked, and all that has left a context.
        private(set) var marked = VersionVector()
        private(set) var retired = VersionVector()
        /// The first context that had each mark.
        private var carriers: [VersionVector] = []

        /// True if the object shows that a further entry is retired, or holds a dot of one.
        mutating func learn(_ object: CausalObject) -> Bool {
            let (context, before) = (object.context, retired)
            if !marked.descends(context.marked) {
                marked.merge(context.marked)
                carriers.append(context)
            }
            for carrier in carriers where context.descends(carrier.unmarked) {
                for last in carrier.marked.lastDots where context[last.replica] == 0 { retired.observe(last) }
            }
            return retired != before || object.liveDots.contains(where: retired.covers)
        }
    }

    private unowned let world: World
    private var watched: [Int: MarkedKey] = [:]
    private var lookedAt: [UInt64?]

    init(in world: World) {
        (self.world, lookedAt) = (world, world.nodes.map { _ in nil })
        // Only a write drops a mark, and only one that has rested at all owners.
        world.observers.writes.append { [unowned self] written in
            guard let key = self.world.keys.number(of: written) else { return }
            for owner in self.world.keys.owners(of: key) { look(at: key, owner) }
        }
        guard let count = world.plan.sides[.retirement] else { return }
        let keys = world.keys.indices.filter { world.keys.place(of: $0)?.kind.holdsContents == true }.prefix(count)
        world.observers.ticked.append { [unowned self] node in
            guard exchange(&lookedAt[node.index], with: node.engine?.appliedBytes) != node.engine?.appliedBytes else {
                return
            }
            for key in keys where self.world.keys.owners(of: key).contains(where: { $0 === node }) {
                look(at: key, node)
            }
        }
    }

    /// See `Promise.marked`.
    var marked: [ObjectKey: VersionVector] {
        Dictionary(uniqueKeysWithValues: watched.map { (world.keys[$0.key], $0.value.marked) })
    }

    private func look(at key: Int, _ node: SimulatedNode) {
        let keys = world.keys
        guard let place = keys.place(of: key), place.kind.holdsContents, node.isServing,
            node.machine?.clock(of: place.group).replicas.count ?? 0 > world.plan.replication.retiredEntries,
            watched[key, default: MarkedKey()].learn(keys.object(key, at: node)), let retired = watched[key]?.retired
        else { return }
        world.probes.reach(.entryRetired)
        for owner in place.owners where owner.isServing {
            guard let dot = keys.object(key, at: owner).liveDots.first(where: retired.covers) else { continue }
            let text = "the entry of \(dot) is retired, and the dot is live at \(owner.member.name)"
            return world.end(with: Violation(.retirement, key: keys[key], text))
        }
    }

    func check() -> [Violation] { [] }
}
