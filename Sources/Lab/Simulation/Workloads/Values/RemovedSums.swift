// No checker of histories can tell what a Redis number must be once it was removed: that depends on what the owner held just then. But the
// world sees the notes that removals leave (`RedisUnion.fold`), and never forgets one.
//
// What must hold: **what was taken of a sum never counts again.** Whoever has heard of a note, and still has the sum, has that note or one
// that tells of as much.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// All notes that were ever seen of a workload's Redis keys.
final class RemovedSums {
    private unowned let world: World
    /// By key, a sum's origin and the note's dot: up to which counter it was taken.
    private var notes: [ObjectKey: [Dot: [Dot: UInt64]]] = [:]

    init(of source: RequestSource, in world: World) {
        self.world = world
        for (key, kind) in zip(source.keys, source.kinds) where source.plan.embedding?.stored ?? kind == .redis {
            notes[key] = [:]
        }
        guard !notes.isEmpty else { return }
        world.observers.stores.append { [unowned self] in watch($0) }
        world.observers.finalReads.append { [unowned self] in watch($1, of: $0) }
    }

    private func watch(_ store: Store) {
        guard notes[store.key] != nil else { return }
        if store.digest == nil, let object = try? CausalObject(decoding: store.object) {
            watch(object, of: store.key)
        } else if let event = try? CausalEvent(decoding: store.object) {
            for (dot, payload) in zip(event.run.dots, event.payloads) {
                learn(Sibling(dot: dot, payload: payload), of: store.key)
            }
        }
    }

    private func learn(_ sibling: Sibling, of key: ObjectKey) {
        guard sibling.isNote else { return }
        for part in (try? sibling.takenParts()) ?? [] {
            notes[key]?[part.origin, default: [:]][sibling.dot] = part.last
        }
    }

    /// A whole object, no projection.
    func watch(_ object: CausalObject, of key: ObjectKey) {
        guard !notes.isEmpty, notes[key] != nil else { return }
        object.siblings.visit { learn($0, of: key) }
        for sum in object.siblings {
            guard let taken = sum.tallyOrigin.flatMap({ notes[key]?[$0] }) else { continue }
            func most(_ counts: (Dot) -> Bool) -> UInt64? { taken.filter { counts($0.key) }.values.max() }
            guard let covered = most(object.context.covers) else { continue }
            world.probes.reach(.sumOutlivedRemoval)
            guard most(object.holds) ?? 0 < covered else { continue }
            let text = "the sum under \(sum.dot) was taken up to \(covered), and counts again in \(object)"
            return world.end(with: Violation(.resurrection, key: key, text))
        }
    }
}
