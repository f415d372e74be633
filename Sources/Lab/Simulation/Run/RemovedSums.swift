// No law of histories can tell what a number of Redis' clients must be once it was removed: that depends on what the owner held just then. But the
// world sees the notes that removals leave (`RedisUnion.fold`), and never forgets one.
//
// What must hold: **what was taken of a sum never counts again.** Whoever has heard of a note, and still has the sum, has that note or one
// that tells of as much.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

/// All notes of one key that were ever seen.
struct RemovedSums {
    /// By a sum's origin and the note's dot: up to which counter it was taken.
    private var notes: [Dot: [Dot: UInt64]] = [:]

    mutating func learn(_ sibling: Sibling) {
        guard sibling.isNote else { return }
        for part in (try? sibling.takenParts()) ?? [] { notes[part.origin, default: [:]][sibling.dot] = part.last }
    }

    /// Of a live sum, up to which counter it is taken by the notes that the object covers, and by those that it holds. Nil where it covers none.
    func taken(of sibling: Sibling, in object: CausalObject) -> (covered: UInt64, held: UInt64)? {
        guard let notes = sibling.tallyOrigin.flatMap({ notes[$0] }) else { return nil }
        func most(_ counts: (Dot) -> Bool) -> UInt64? { notes.filter { counts($0.key) }.values.max() }
        return most(object.context.covers).map { ($0, most(object.holds) ?? 0) }
    }
}

extension World {
    /// A member sends it.
    @inline(__always)
    func watchSums(in message: Message) {
        if !removedSums.isEmpty, case .store(let store) = message { watchSums(in: store) }
        if !removedSums.isEmpty, case .storeBatch(let batch) = message { batch.stores.forEach(watchSums) }
    }

    private func watchSums(in store: Store) {
        guard removedSums[store.key] != nil else { return }
        if store.digest == nil, let object = try? CausalObject(decoding: store.object) {
            watchSums(in: object, of: store.key)
        } else if let event = try? CausalEvent(decoding: store.object) {
            for (dot, payload) in zip(event.run.dots, event.payloads) {
                removedSums[store.key]?.learn(Sibling(dot: dot, payload: payload))
            }
        }
    }

    /// A whole object, no projection.
    func watchSums(in object: CausalObject, of key: ObjectKey) {
        guard var sums = removedSums.removeValue(forKey: key) else { return }
        object.siblings.visit { sums.learn($0) }
        removedSums[key] = sums
        for sum in object.siblings {
            guard let taken = sums.taken(of: sum, in: object) else { continue }
            probes.reach(.sumOutlivedRemoval)
            guard taken.held < taken.covered else { continue }
            let text = "the sum under \(sum.dot) was taken up to \(taken.covered), and counts again in \(object)"
            return end(with: Violation(.resurrection, key: key, records: [], text))
        }
    }
}
