// What this owner has promised and accepted for ordered commands, one record for each group (Rules, section 10, rule 2). The
// ordering machine writes the records. They are kept here because they bear on all else that the replica does:
//   - A majority read waits for an unapplied batch that writes its key (rule 12).
//   - A record goes with its slot: the scan of a handover copies it (rule 15).
//   - A replica that is rebuilt has lost its record, if it or any other owner has one (rule 16).
//   - An unapplied batch holds up this member's round, as a hint does (rule 17).
//
// A group in which no command was ever ordered has no record, and pays nothing.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule
import NIOCore

/// Owns the acceptor records, and the reads that wait for them.
package final class AcceptorRecords: NodePart {
    /// A read that waits for a batch.
    enum Waiter {
        case fetch(Fetch, from: MemberNumber)
        /// The coordinator's read with this request id.
        case own(UInt64)
    }

    /// What a read is to do.
    package enum ReadVerdict {
        case proceed
        case wait
        case refuse
    }

    /// Where one group's record is kept. The record is large, and its acceptor reads it here without a look-up or a copy.
    package final class Entry {
        /// Empty unless `isStored`.
        package fileprivate(set) var record = AcceptorRecord()
        /// Whether the record has an unapplied batch that writes something.
        package fileprivate(set) var hasUnappliedWrites = false
        fileprivate var isStored = false
        fileprivate let name: String

        fileprivate init(_ group: Group) { name = MetadataName.acceptor(group) }
    }

    package let view: ClusterView
    private let store: LocalStore
    private var entries = GroupTable<Entry>()
    /// The groups whose unapplied batch writes something, and the groups whose record is lost.
    private var unapplied: Set<Group> = []
    private var lost: Set<Group> = []
    private var waiters: [Group: Deque<Waiter>] = [:]
    private var released: Deque<Waiter> = []

    /// In each group. Beyond that the oldest are forgotten, and time out.
    private static let mostWaiters = 4_096

    init(_ view: ClusterView, _ store: LocalStore) {
        self.view = view
        self.store = store
        for name in store.engine.metadataNames {
            guard let group = MetadataName.acceptorGroup(of: name), let bytes = store.engine.metadata(name) else {
                continue
            }
            var unreadable = AcceptorRecord()
            unreadable.isLost = true
            keep((try? AcceptorRecord(decoding: bytes)) ?? unreadable, of: group)
        }
    }

    /// Nil if this node has never taken part in ordering the group.
    package subscript(group: Group) -> AcceptorRecord? { entries[group].flatMap { $0.isStored ? $0.record : nil } }

    /// It stays the group's entry, also when the record is forgotten.
    package func entry(of group: Group) -> Entry {
        let place = entries.place(of: group, adding: Entry(group))
        return entries.values[place]
    }

    package func isLost(_ group: Group) -> Bool { !lost.isEmpty && lost.contains(group) }

    package func unappliedWrites(in group: Group) -> [OrderedBatch.Write] {
        entries[group]?.record.unapplied?.writes ?? []
    }

    package var isAnyLost: Bool { !lost.isEmpty }

    /// The own groups that refuse commands until an operator accepts a loss, ascending. O(groups).
    package var suspended: [Group] {
        entries.groups.filter { self[$0]?.isSuspended == true && view.owns($0) }.sorted()
    }

    /// The groups that need a takeover or the word of a holder, ascending.
    package var unsettled: [Group] { unapplied.isEmpty && lost.isEmpty ? [] : unapplied.union(lost).sorted() }

    /// What the unapplied batches take in the records.
    var unappliedBytes: Int { unapplied.reduce(0) { $0 + (entries[$1]?.record.unapplied?.payloadBytes ?? 0) } }

    var oldestUnappliedRound: UInt64? {
        omits(.holdingRounds) ? nil : unapplied.compactMap { self[$0]?.unapplied?.round }.min()
    }

    // MARK: Writing

    /// The record is durable behind the next barrier.
    package func write(_ record: AcceptorRecord, of group: Group) throws(StorageFailure) {
        try store.record([MetadataChange(name: entry(of: group).name, value: record.encoded())])
        keep(record, of: group)
    }

    private func keep(_ record: AcceptorRecord, of group: Group, isStored: Bool = true) {
        let (entry, batch) = (entry(of: group), record.unapplied)
        if !waiters.isEmpty, batch?.id != entry.record.unapplied?.id {
            released += waiters.removeValue(forKey: group) ?? []
        }
        entry.record = record
        (entry.isStored, entry.hasUnappliedWrites) = (isStored, batch?.writes.isEmpty == false)
        if entry.hasUnappliedWrites { unapplied.insert(group) } else { unapplied.remove(group) }
        if record.isLost { lost.insert(group) } else if !lost.isEmpty { lost.remove(group) }
    }

    /// A rebuild, or the takeover of a lost owner's slot, has begun to scan a source. An owner records its own promise before it
    /// asks for others. So if nobody has a record, nothing tells that a command was ever ordered.
    package func markLost(_ group: Group, sourceHas theirs: AcceptorRecord?) throws(StorageFailure) {
        guard theirs != nil || self[group] != nil, !isLost(group), !omits(.restoringAcceptors) else { return }
        var record = self[group] ?? AcceptorRecord()
        record.isLost = true
        // No plan moves the slots of a lost majority without an operator's acceptance.
        record.isLossAccepted =
            !view.owns(group) && view.owners(of: group).count(where: layout.isLost) * 2 > Int(group.n)
        try write(record, of: group)
    }

    /// The scan of a handover has begun. What the owner has passed on since then is newer than its copy.
    package func inherit(_ theirs: AcceptorRecord?, of group: Group) throws(StorageFailure) {
        guard let theirs, !omits(.copyingAcceptor) else { return }
        if let own = self[group]?.stamp, theirs.stamp.map({ $0 <= own }) ?? true { return }
        try write(theirs, of: group)
    }

    /// This node has no part in the partition any more, or begins anew in it. Returns the removals for the caller to record.
    package func forget(_ partition: PartitionIndex) -> [MetadataChange] {
        guard !entries.groups.isEmpty else { return [] }
        return layout.groups(of: partition).filter { self[$0] != nil }.map { group in
            keep(AcceptorRecord(), of: group, isStored: false)
            return MetadataChange(name: MetadataName.acceptor(group), value: ByteBuffer())
        }
    }

    // MARK: Reads

    /// O(1) unless the group has an unapplied batch.
    /// - Parameter floor: with `forBatch`, the write that is waited for.
    @inline(__always)
    package func verdict(
        onReading key: ObjectKey, in group: Group, _ wait: Fetch.Wait, floor: @autoclosure () -> VersionVector? = nil
    ) -> ReadVerdict {
        wait == .none || unapplied.isEmpty && lost.isEmpty ? .proceed : unsettledVerdict(key, group, wait, floor())
    }

    private func unsettledVerdict(_ key: ObjectKey, _ group: Group, _ wait: Fetch.Wait, _ floor: VersionVector?)
        -> ReadVerdict
    {
        if wait == .forAnyBatch, lost.contains(group) { return .refuse }
        // A repair gets nothing from a lost record, and the batch may need that repair to be applied.
        if wait == .forBatch, store.lost.contains(key) { return .proceed }
        guard unapplied.contains(group), let write = unappliedWrites(in: group).first(where: { $0.key == key }),
            !omits(.waitingReads)
        else { return .proceed }
        return wait == .forAnyBatch || floor?.covers(write.lastDot) == true ? .wait : .proceed
    }

    /// What a repair of the own replica waits for at the other owners. They may not have applied the batch that this owner applied
    /// last. For any other batch it must not wait, because a takeover may need the repaired key.
    package func writeAwaitedByRepair(of key: ObjectKey, in group: Group) -> Dot? {
        self[group]?.lastApplied?.writes.first { $0.key == key }?.dot
    }

    /// The read goes on with `ReplicaEvent.batchSettled`. It waits for the present batch only, so a busy key cannot starve it.
    package func awaitBatch(in group: Group, forRead id: UInt64) { add(.own(id), in: group) }

    func add(_ waiter: Waiter, in group: Group) {
        waiters[group, default: []].append(waiter)
        if waiters[group]?.count ?? 0 > Self.mostWaiters { waiters[group]?.removeFirst() }
    }

    func nextReleased() -> Waiter? { released.popFirst() }

    /// Fetches are refused under the new layout, and the coordinator begins its reads anew.
    func followLayout() {
        for (_, waiting) in exchange(&waiters, with: [:]).sorted(by: { $0.key < $1.key }) {
            released += waiting.filter { if case .fetch = $0 { true } else { false } }
        }
    }
}

extension AcceptorRecord {
    /// The last batch that its owner knows to be chosen.
    package var lastApplied: BatchOutline? {
        if case .applied(let outline) = accepted { outline } else { unapplied?.predecessor }
    }
}
