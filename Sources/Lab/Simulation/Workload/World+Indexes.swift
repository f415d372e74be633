// The stored entries of secondary indexes, compared with the objects beside them.
//
// What must hold: **each owner has both records of an entry for each term of each value that it stores.** Unless a record was lost or
// unreadable, it has no other entry, and its scrub has had nothing to mend.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import NIOCore

extension World {
    /// Values have terms in the runs that list buckets.
    var storesIndexEntries: Bool { plan.workload.listingInterval > .zero }

    /// The first difference at any owner.
    var indexFault: String? {
        for node in members {
            guard let mended = node.machine?.counters.mendedIndexEntries, mended > 0, !mayHaveLostEntries(node) else {
                continue
            }
            return "the scrub of \(node.member.number) has mended \(mended) records of index entries, and none was lost"
        }
        for key in keys.indices {
            guard let place = place(of: key) else { continue }
            for node in place.owners { if let fault = indexFault(of: key, place, at: node) { return fault } }
        }
        return nil
    }

    private func mayHaveLostEntries(_ node: SimulatedNode) -> Bool {
        probes[.corruptRecord] + probes[.quarantined] + (node.machine?.counters.faults ?? 0) > 0
    }

    private func indexFault(of key: Int, _ place: HeldObjects.Place, at node: SimulatedNode) -> String? {
        guard storesIndexEntries, place.kind.holdsContents, let engine = node.engine,
            stored(key, at: node) != nil
        else { return nil }
        let terms = object(key, at: node).siblings.flatMap { (try? Content(decoding: $0.payload))?.indexes ?? [] }
        let wanted = Set(terms.map(\.value)).sorted().flatMap { [$0, $0] }
        let group = IndexEntryKey.group(of: place.group)
        var held = engine.keys(in: group, from: ByteBuffer(), limit: engine.count(in: group) + 1)
            .compactMap(IndexEntryKey.init(decoding:)).filter { $0.key == keys[key] }.map { String(buffer: $0.term) }
            .sorted()
        if mayHaveLostEntries(node) { held.removeAll { !wanted.contains($0) } }
        return held == wanted
            ? nil : "\(node.member.number) has index records of \(keys[key]) for \(held), and needs \(wanted)"
    }
}
