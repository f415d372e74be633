// The stored entries of secondary indexes, compared with the objects beside them.
//
// What must hold: **each owner has both records of an entry for each term of each value that it stores.** Unless a record was lost or
// unreadable, it has no other entry, and its scrub has had nothing to mend.

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import NIOCore

/// The workload `indexes`. Values have terms in the runs that list buckets.
final class Indexes: Workload {
    private unowned let world: World
    private var violations: [Violation]?

    init(in world: World) { self.world = world }

    func settle() -> Bool {
        if violations == nil, world.settling.lost.isEmpty {
            violations = fault.map { [Violation(.listings, $0)] } ?? []
        }
        return true
    }

    func check() -> [Violation] { violations ?? [] }

    /// The first difference at any owner.
    private var fault: String? {
        for node in world.members where !mayHaveLostEntries(node) {
            guard let mended = node.machine?.counters.mendedIndexEntries, mended > 0 else { continue }
            return "the scrub of \(node.number) has mended \(mended) records of index entries, and none was lost"
        }
        for key in world.keys.indices where !world.keys[key].isPage {
            guard let place = world.keys.place(of: key), place.kind.holdsContents else { continue }
            for node in place.owners { if let fault = fault(of: key, in: place.group, at: node) { return fault } }
        }
        return nil
    }

    private func mayHaveLostEntries(_ node: SimulatedNode) -> Bool {
        world.probes[.corruptRecord] + world.probes[.quarantined] + (node.machine?.counters.faults ?? 0) > 0
    }

    private func fault(of key: Int, in group: Group, at node: SimulatedNode) -> String? {
        let (keys, group) = (world.keys, IndexEntryKey.group(of: group))
        guard let engine = node.engine, keys.stored(key, at: node) != nil else { return nil }
        let terms = keys.object(key, at: node).siblings.flatMap { (try? Content(decoding: $0.payload))?.indexes ?? [] }
        let wanted = Set(terms.map(\.value)).sorted().flatMap { [$0, $0] }
        var held = engine.keys(in: group, from: ByteBuffer(), limit: engine.count(in: group) + 1)
            .compactMap(IndexEntryKey.init(decoding:)).filter { $0.key == keys[key] }.map { String(buffer: $0.term) }
            .sorted()
        if mayHaveLostEntries(node) { held.removeAll { !wanted.contains($0) } }
        return held == wanted
            ? nil : "\(node.number) has index records of \(keys[key]) for \(held), and needs \(wanted)"
    }
}
