// The scrub of index entries, in both directions. Entries follow from the own objects, so no other owner is asked.
//
// What must hold: **after a pass over a group, its entries are those of its objects.** The records of the entries are walked first. That
// removes the entries of absent keys, and makes each other entry whole and readable. The walk over the objects then finds all entries of
// each key, and compares them with its terms.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieStorage
import NIOCore

/// Checks and mends the index entries of the group that the scrub is at.
final class EntryScrub: RepairPart {
    let context: RepairContext
    /// The group whose entries are walked, and where its next records begin; nil once all are read.
    private var walk: (group: Group, start: ByteBuffer?)?
    private var isReading = false

    /// An entry's records are small, so a step takes this many for each of `scrubKeys`.
    private static let recordsPerKey = 8

    init(_ context: RepairContext) { self.context = context }

    /// Before the scrub reads a group's objects: one step over its entries. False once there is no step left.
    func step(in group: Group) -> Bool {
        if isReading { return true }
        if walk?.group != group { walk = (group, ByteBuffer()) }
        guard let start = walk?.start, store.entries.exist(in: group) else {
            walk = nil
            return false
        }
        let limit = Self.recordsPerKey * settings.scrubKeys
        let records = store.keys(in: IndexEntryKey.group(of: group), from: start, limit: limit)
        walk?.start = records.count < limit ? nil : records.last?.next
        read(records[...], in: group)
        // A small group costs no tick of its own.
        if walk?.start == nil, !isReading { walk = nil }
        return walk != nil
    }

    private func read(_ records: ArraySlice<ByteBuffer>, in group: Group) {
        var records = records
        while let record = records.first {
            let result = store.reread(IndexEntryKey.group(of: group), record)
            if case .pending(let ticket) = result, let key = IndexEntryKey(decoding: record)?.key {
                isReading = true
                store.readAhead(of: ticket, records.dropFirst(), bytes: Int(settings.scanBatchBytes))
                return context.awaitLoad(ticket, group, key, then: .entries(records))
            }
            check(records.removeFirst(), result, in: group)
        }
    }

    /// If the entry's key was written meanwhile, the result is that key's. The next pass then reads the record.
    func loaded(_ result: ReadResult, _ records: ArraySlice<ByteBuffer>, in group: Group) {
        var records = records
        isReading = false
        check(records.removeFirst(), result, in: group)
        read(records, in: group)
    }

    private func check(_ record: ByteBuffer, _ result: ReadResult, in group: Group) {
        context.budget.spend(.scrub, bytes: record.readableBytes)
        let isReadable = if case .corrupt = result { false } else { true }
        if !isReadable { counters.faults += 1 }
        mend(store.entries.mending(record: record, isReadable: isReadable, group), in: group)
    }

    /// The scrub has read a key.
    func check(_ local: LocalObject, of key: ObjectKey, in group: Group) {
        mend(store.entries.mending(local, of: key, group), in: group)
    }

    /// What the disk does not take now is left to the next pass. The entries of a partition that has left are removed anyway.
    private func mend(_ changes: [Change], in group: Group) {
        guard !changes.isEmpty, view.owns(group), store.entries.apply(changes, .adjusting) else { return }
        counters.mendedIndexEntries += changes.count
        replica.barriers.request()
    }
}
