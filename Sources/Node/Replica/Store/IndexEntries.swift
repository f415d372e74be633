// The entries of secondary indexes, as a function of the stored objects. Each replica derives its own, so no message carries them.
//
// What must hold:
//   - **A key has an entry for each term of each of its values, and no other.** The entries change in the batch that changes the object.
//     Hidden and expired values have theirs too: a query reads each object that it finds, and shows what a read would show.
//   - **Where that may not hold, a query scans the objects.** That is so in groups of an earlier release until they are indexed, and in
//     a bucket with a key whose terms are unknown: its entries would be too large, or its record is lost.
//   - **Entries are believed no more than the store is** (INV 26). The vouching digest covers them, and a rebuild mends the entries
//     of each object that it keeps.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import NIOCore

/// Keeps the index entries of one store.
package final class IndexEntries: NodePart {
    /// The first key that may lack its entries. All later keys and groups may too.
    package struct Backlog {
        package var group: Group
        package var start = ByteBuffer()

        package init(group: Group, start: ByteBuffer = ByteBuffer()) { (self.group, self.start) = (group, start) }
    }

    package let view: ClusterView
    private let engine: any StorageEngine
    /// Nil once all objects have their entries.
    package private(set) var backlog: Backlog?
    /// By bucket, the groups in which a query has found no key with unknown terms. To look takes as long as a small query.
    private var withoutUnknownTerms: [ByteBuffer: GroupTable<Void>] = [:]
    /// Whether an entry for unknown terms has been made since the start. It may be stored at any later time, so queries then always look.
    private var hasMadeUnknownTerms = false

    /// No record of an entry has a longer key, so a store must take keys of this length.
    private static let longestRecord = StorageLimits().maxKeyBytes
    /// The keys of one object's records take at most this together.
    private static let mostBytes = 4 << 20
    private static let mostBucketsRemembered = 64

    init(_ view: ClusterView, engine: any StorageEngine) {
        self.view = view
        self.engine = engine
        guard engine.metadata(MetadataName.nonceBeforeIndexes) != nil else { return }
        var record = engine.metadata(MetadataName.indexing) ?? ByteBuffer()
        let (partition, n) = record.readMultipleIntegers(as: (UInt16, UInt8).self) ?? (0, 0)
        backlog = Backlog(group: Group(partition: PartitionIndex(partition), n: n), start: record)
    }

    // MARK: Writing

    /// Whether the key's values can have terms.
    @inline(__always)
    package func mayHaveTerms(_ key: ObjectKey) -> Bool { !view.rule(of: key).isTyped }

    /// What must be applied together with the object. O(siblings), and no look-up, if neither the object nor its group has terms.
    func changes(storing object: CausalObject, _ key: ObjectKey, _ group: Group, _ rule: TypeRule) -> [Change] {
        guard !rule.isTyped else { return [] }
        let (wanted, held) = (entries(of: object, key), held(key, group))
        if wanted.isEmpty, held.isEmpty { return [] }
        let removed = omits(.removingIndexEntries) ? [] : Self.records(of: held, besides: wanted)
        let added = omits(.addingIndexEntries) && !held.isEmpty ? [] : Self.records(of: wanted, besides: held)
        return Self.changes(adding: added, removing: removed, group)
    }

    /// Each once, in the order of the values.
    private func entries(of object: CausalObject, _ key: ObjectKey) -> [IndexEntryKey] {
        // Not `flatMap`, which allocates also for no terms.
        var terms: [NamedValue] = []
        object.siblings.visit { for term in Content.indexes(in: $0.payload) { terms.append(term) } }
        guard !terms.isEmpty, layout.droppedType(of: key) == nil else { return [] }
        var (entries, seen, bytes) = ([IndexEntryKey](), Set<IndexEntryKey>(), 0)
        for entry in terms.lazy.map({ IndexEntryKey(key, $0) }) where seen.insert(entry).inserted {
            let length = entry.records[0].readableBytes
            bytes += 2 * length
            guard length <= Self.longestRecord, bytes <= Self.mostBytes else {
                return [unknownTerms(of: key)]
            }
            entries.append(entry)
        }
        return entries
    }

    private func unknownTerms(of key: ObjectKey) -> IndexEntryKey {
        (hasMadeUnknownTerms, withoutUnknownTerms) = (true, [:])
        return IndexEntryKey(unknownTermsOf: key)
    }

    private func held(_ key: ObjectKey, _ group: Group) -> [IndexEntryKey] {
        guard exist(in: group) else { return [] }
        let prefix = IndexEntryKey.prefix(of: key)
        var (found, start, limit) = ([IndexEntryKey](), prefix, 2)
        while true {
            let records = engine.keys(in: IndexEntryKey.group(of: group), from: start, limit: limit)
                .prefix { $0.starts(with: prefix) }
            found += records.compactMap(IndexEntryKey.init(decoding:))
            guard records.count == limit, let last = records.last else { return found }
            (start, limit) = (last.next, 4 * limit)
        }
    }

    private static func records(of entries: [IndexEntryKey], besides others: [IndexEntryKey]) -> [ByteBuffer] {
        let others = Set(others)
        return entries.filter { !others.contains($0) }.flatMap(\.records)
    }

    private static func changes(adding added: [ByteBuffer], removing removed: [ByteBuffer], _ group: Group) -> [Change]
    {
        let entries = IndexEntryKey.group(of: group)
        return removed.map { Change(group: entries, key: $0, action: .remove) }
            + added.map { Change(group: entries, key: $0, action: .put(ByteBuffer())) }
    }

    // MARK: Reading

    @inline(__always)
    package func exist(in group: Group) -> Bool { engine.count(in: IndexEntryKey.group(of: group)) > 0 }

    /// Whether a query of the bucket can go by the entries of these groups.
    package func cover(_ bucket: ByteBuffer, in groups: [Group]) -> Bool {
        guard groups.allSatisfy(isBuilt) else { return false }
        var known = withoutUnknownTerms[bucket] ?? GroupTable()
        let unseen = groups.filter { known.place(of: $0) == nil }
        if unseen.isEmpty { return true }
        let unknown = IndexEntryKey.prefix(ofUnknownTermsIn: bucket)
        if unseen.contains(where: { firstRecord(from: unknown, $0)?.starts(with: unknown) == true }) { return false }
        guard !hasMadeUnknownTerms else { return true }
        for group in unseen { _ = known.place(of: group, adding: ()) }
        if withoutUnknownTerms.count == Self.mostBucketsRemembered { withoutUnknownTerms = [:] }
        withoutUnknownTerms[ByteBuffer(buffer: bucket)] = known
        return true
    }

    private func isBuilt(_ group: Group) -> Bool { backlog.map { group < $0.group } ?? true }

    private func has(_ record: ByteBuffer, _ group: Group) -> Bool { firstRecord(from: record, group) == record }

    private func firstRecord(from start: ByteBuffer, _ group: Group) -> ByteBuffer? {
        engine.keys(in: IndexEntryKey.group(of: group), from: start, limit: 1).first
    }

    // MARK: Mending

    /// What gives a key the entries of its stored object, also where one record of an entry is missing.
    package func mending(_ local: LocalObject, of key: ObjectKey, _ group: Group) -> [Change] {
        guard mayHaveTerms(key) else { return [] }
        let held = held(key, group)
        let wanted: [IndexEntryKey] =
            switch local {
            case .object(let object): entries(of: object, key)
            case .absent: []
            // A query that would have found the lost record must be refused, and not miss the key.
            case .corrupt where held.isEmpty && (exist(in: group) || !isBuilt(group)):
                [unknownTerms(of: key)]
            case .corrupt, .pending: held
            }
        return Self.changes(
            adding: wanted.flatMap(\.records).filter { !has($0, group) },
            removing: Self.records(of: held, besides: wanted), group)
    }

    /// What removes an entry whose key is gone, or makes its two records whole. Whether the object has the term is then for
    /// `mending(_:of:_:)` to find.
    /// - Parameter isReadable: what is known of this record on the disk.
    package func mending(record: ByteBuffer, isReadable: Bool, _ group: Group) -> [Change] {
        guard has(record, group) else { return [] }
        guard let entry = IndexEntryKey(decoding: record) else {
            return Self.changes(adding: [], removing: [record], group)
        }
        guard engine.keys(in: group, from: entry.key.bytes, limit: 1).first == entry.key.bytes else {
            return Self.changes(adding: [], removing: entry.records.filter { has($0, group) }, group)
        }
        return Self.changes(
            adding: entry.records.filter { $0 == record ? !isReadable : !has($0, group) }, removing: [], group)
    }

    /// Applies what `mending` has returned. False if the disk does not take it now.
    package func apply(_ changes: [Change], _ need: RoomNeed) -> Bool {
        changes.isEmpty
            || engine.hasRoom(for: changes.entryBytes.written, need) && (try? engine.apply(Batch(changes))) != nil
    }

    /// Records how far the entries are built; nil: all are. The record follows those entries in the log, and so is durable only with them.
    package func advance(to next: Backlog?) throws(StorageFailure) {
        var record = ByteBuffer()
        if let next {
            record.writeMultipleIntegers(next.group.partition.rawValue, next.group.n)
            record.writeImmutableBuffer(next.start)
        }
        let end = next == nil ? [MetadataChange(name: MetadataName.nonceBeforeIndexes, value: ByteBuffer())] : []
        try engine.apply(Batch(metadata: [MetadataChange(name: MetadataName.indexing, value: record)] + end))
        backlog = next
    }
}

extension [Change] {
    /// About what these changes of entries write to the log, and how much they add to the live data.
    var entryBytes: (written: Int, growth: Int) {
        let headBytes = 20
        return reduce((0, 0)) { sum, change in
            let bytes = headBytes + change.key.readableBytes
            return (sum.0 + bytes, sum.1 + (change.action == .remove ? -bytes : bytes))
        }
    }
}
