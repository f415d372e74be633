// The clocks and indexes of all groups of one replica, and how they survive a restart.
//
// They have no records of their own. Each log record's annotation names the events that were handled with it, a checkpoint carries a
// summary of each group, and opening merges both. An event is durable with the record that names it. The *journal* lists the events that
// wait for a barrier.
//
// A node may lose a partition and get it back. The annotations of the earlier records must then be ignored, but compaction can copy old
// records behind newer ones. So each takeover of a partition has a number, its *tenure*, which stands in the annotations. Annotations of
// another tenure are ignored.
//
// This is a class because it has two holders: the replica, and the store's hook that asks for the summary just before a checkpoint, between
// two batches.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import NIOCore

/// All that one replica knows. Used from one event loop; not thread-safe.
public final class ReplicaClocks {
    private var groups: GroupTable<GroupClocks> {
        _read {
            indexAll()
            yield lagging
        }
        _modify {
            indexAll()
            yield &lagging
        }
    }

    /// `groups` without indexing first, for callers that need only clocks. These indexes lack the events in `unindexed`.
    private var lagging = GroupTable<GroupClocks>()
    /// Events that wait to be indexed, by stripe.
    private var unindexed = Array(repeating: UnindexedEvents(), count: Stripes.count)
    /// Events that are handled and not durable, in log order. `journalStart` is the position of the first.
    private var journal: [(group: Group, dot: Dot)] = []
    package private(set) var journalStart: UInt64 = 0
    /// The replayed annotations by tenure, until it is known which tenure counts.
    private var replayed: [UInt64: ReplayedNotes] = [:]
    /// The tenures of partitions that were taken over or lost.
    private var tenures: [PartitionIndex: UInt64] = [:]
    /// How many rebuilds have begun. What was read for an earlier rebuild is void.
    package private(set) var rebuilds = 0
    /// Whether the last rebuild began with the clocks kept.
    private(set) var isOfOldCopy = false
    /// Groups in which a record was unreadable, here or at the source of their content. Their clocks meet no floors. Each comes with the
    /// events that were taken back, because older annotations and summaries still name those.
    private var lossy: [Group: DotSet] = [:]
    private var recent = RecentChanges()
    /// Buffers that are reused. Each value is finished with before the next is made.
    private var lastNote = ByteBuffer()
    private var lastList: [Dot] = []

    public init() {}

    package subscript(_ group: Group) -> GroupClocks {
        index(group.stripe)
        return lagging[group] ?? GroupClocks()
    }

    /// The group's clock, without copying the rest of its state.
    package func clock(of group: Group) -> PartitionClock {
        lagging.place(of: group).map { lagging.values[$0].clock } ?? PartitionClock()
    }

    /// The other owners' adverts, without copying the rest of the group's state.
    package func heard(of group: Group) -> [MemberNumber: HeardClock] {
        lagging.place(of: group).map { lagging.values[$0].heard } ?? [:]
    }

    package func hasHandled(_ dot: Dot, in group: Group) -> Bool {
        guard let place = lagging.place(of: group) else { return false }
        return lagging.values[place].clock.contains(dot)
    }

    package func update<T>(_ group: Group, _ change: (inout GroupClocks) -> T) -> T {
        index(group.stripe)
        return change(&lagging[group, default: GroupClocks()])
    }

    /// Like `update`, but does nothing for an unknown group.
    private func updateKnown(_ group: Group, _ change: (inout GroupClocks) -> Void) {
        if lagging.place(of: group) != nil { update(group, change) }
    }

    /// Groups of which anything is known, ascending.
    package var known: [Group] { lagging.groups.sorted() }

    /// Groups whose durable clock has grown since it was last advertised, ascending.
    package func unadvertised(in stripes: Stripes) -> [Group] { known(in: stripes) { $0.isUnadvertised } }

    /// `isWanted` must not look at the index.
    private func known(in stripes: Stripes = .all, where isWanted: (borrowing GroupClocks) -> Bool) -> [Group] {
        var wanted: [Group] = []
        for place in lagging.groups.indices
        where stripes.contains(Stripes(lagging.groups[place].stripe)) && isWanted(lagging.values[place]) {
            wanted.append(lagging.groups[place])
        }
        wanted.sort()
        return wanted
    }

    package func unhandled(_ dots: some Sequence<Dot>, in group: Group) -> [Dot] {
        lagging[group]?.unhandled(dots) ?? GroupClocks().unhandled(dots)
    }

    /// The unhandled dots among `events`, followed by those among the object's `namedDots`; at most `ClockAnnotation.maxDots`.
    package func unhandled(_ events: [Dot], andNamedBy object: CausalObject, in group: Group) -> [Dot] {
        let clock = clock(of: group)
        // A write usually brings one new event, and its object names no other. `events` is then returned without an allocation.
        var fresh = events.count == 1 && !clock.contains(events[0]) ? events : unhandled(events, in: group)
        func look(at dot: Dot) {
            guard dot != fresh.first, fresh.count < ClockAnnotation.maxDots, !clock.contains(dot), !fresh.contains(dot)
            else { return }
            fresh.append(dot)
        }
        if let dot = object.siblings.soleDot {
            look(at: dot)
        } else {
            // Nearly all lie below the first gap of their replica.
            var gapless: (replica: ReplicaID, end: UInt64)?
            object.siblings.visit {
                let dot = $0.dot
                if gapless?.replica != dot.replica { gapless = (dot.replica, clock.base(of: dot.replica)) }
                if dot.counter > gapless?.end ?? 0 { look(at: dot) }
            }
        }
        for place in 0 ..< object.context.count { look(at: object.context.dot(at: place)) }
        return fresh
    }

    /// `[dot]`, reusing the last such array's storage if nobody else holds it.
    package func list(of dot: Dot) -> [Dot] {
        if lastList.isEmpty { lastList = [dot] } else { lastList[0] = dot }
        return lastList
    }

    /// Events of a key are handled: a record that names them has just been applied.
    package func handle(_ dots: [Dot], of key: ByteBuffer, in group: Group) {
        key.withUnsafeReadableBytes { key in for dot in dots { handle(dot, of: key, in: group) } }
        if !recent.isEmpty, !dots.isEmpty { recent.note(key, in: group) }
    }

    /// The durable part of the group's clock.
    package func durableClock(of group: Group) -> PartitionClock {
        lagging.place(of: group).map { lagging.values[$0].durable } ?? PartitionClock()
    }

    /// Remembers from here on which keys of the bucket change in the group.
    package func watch(_ bucket: ByteBuffer, in group: Group) {
        recent.mark(bucket, group, lagging[group] ?? GroupClocks())
    }

    /// See `RecentChanges.keys`. Call `watch` first.
    package func changedKeys(of bucket: ByteBuffer, in group: Group, after reported: PartitionClock) -> [ByteBuffer]? {
        recent.keys(of: bucket, in: group, after: reported)
    }

    /// See `RecentChanges.keys(since:)`. Positions begin anew with each of the `rebuilds`.
    package func changedKeys(since position: UInt64) -> ByteBuffer? { recent.keys(since: position) }
    package var changesEnd: UInt64 { recent.end }

    package func stopWatching(where goes: (_ bucket: ByteBuffer) -> Bool) { recent.forget(where: goes) }

    /// Handles one event of a key.
    package func handle(_ dot: Dot, of key: UnsafeRawBufferPointer, in group: Group) {
        journal.append((group, dot))
        let place = lagging.place(of: group, adding: GroupClocks())
        guard lagging.values[place].handleUnindexed(dot) else { return }
        unindexed[group.stripe].add(dot, of: key, in: group)
        if unindexed[group.stripe].isFull { index(group.stripe) }
    }

    /// A hint that an event of the group is about to be handled.
    package func prefetch(_ group: Group) {
        guard let place = lagging.place(of: group) else { return }
        prefetchObject(of: lagging.values[place].clock, bytes: 128)
    }

    private func indexAll() { for stripe in 0 ..< Stripes.count { index(stripe) } }

    private func index(_ stripe: Int) {
        guard !unindexed[stripe].isEmpty else { return }
        unindexed[stripe].drain { group, dot, key in lagging[group, default: GroupClocks()].index(dot, of: key) }
    }

    /// Events of a key that is gone are handled: a record that names them has just been applied.
    func handleAbsent(_ dots: [Dot], in group: Group) {
        guard !dots.isEmpty else { return }
        update(group) { $0.handleAbsent(dots) }
        for dot in dots { journal.append((group, dot)) }
    }

    /// Whether every owner has durably handled the last event of each entry. That is so if each event is handled here, the index holds no
    /// event of its identity up to it, and all other owners have advertised it. The index alone proves nothing, because it may have
    /// forgotten early. O(entries × owners).
    package func isEverywhere(_ context: VersionVector, in group: Group, others: [MemberNumber]) -> Bool {
        index(group.stripe)
        return lagging[group]?.isEverywhere(context, others: others) ?? false
    }

    /// Of all indexes, without the events that are not indexed yet. O(groups).
    var indexBytes: Int { lagging.values.indices.reduce(0) { $0 + lagging.values[$1].index.bytes } }

    var indexedGroups: [Group] { zip(groups.groups, groups.values).filter { !$1.index.isEmpty }.map(\.0) }

    /// Makes the largest indexes forget early, until all together have at most `most` bytes or nothing that they may forget. Events that
    /// are not indexed yet do not trigger this.
    /// - Parameter others: a group's owners besides this one.
    /// - Returns: how many events were forgotten. O(groups) where there is room.
    package func limitIndexes(to most: Int, others: (Group) -> [MemberNumber]) -> Int {
        guard indexBytes > most else { return 0 }
        let sizes = zip(groups.groups, groups.values).map { (group: $0, bytes: $1.index.bytes) }
        var bytes = sizes.reduce(0) { $0 + $1.bytes }
        var forgotten = 0
        for (group, size) in sizes.sorted(by: { ($1.bytes, $0.group) < ($0.bytes, $1.group) }) where bytes > most {
            update(group) { known in
                let count = known.index.count
                known.forgetEarly(heldByAnyOf: others(group))
                forgotten += count - known.index.count
                bytes -= size - known.index.bytes
            }
        }
        return forgotten
    }

    /// A record of the group could not be read: its events are handled, and what they wrote may be gone.
    package func recordLost(in group: Group) { lossy[group] = lossy[group] ?? DotSet() }
    @inline(__always)
    package func hasLosses(in group: Group) -> Bool { !lossy.isEmpty && lossy.keys.contains(group) }

    /// The metadata that records the group's losses, and the events taken back, for later incarnations. Apply it with or before whatever
    /// replaces a lost record; until then that record itself shows the loss. Apply it again after a record that brings such an event back.
    func losses(in group: Group) -> [MetadataChange] {
        guard let lacking = lossy[group]?.subtracting(clock(of: group).dots) else { return [] }
        var value = ByteBuffer(integer: UInt8(1))
        if !lacking.isEmpty { lacking.encode(into: &value) }
        return [MetadataChange(name: Self.lossName(of: group), value: value)]
    }

    func hasTakenBack(_ dot: Dot, in group: Group) -> Bool { !lossy.isEmpty && lossy[group]?.contains(dot) == true }

    /// A key's record was lost, and `object` is all that the other owners have of it. Takes back the key's indexed events that the object
    /// neither holds nor covers, so that they are fetched if they turn up again.
    package func takeBack(_ key: ByteBuffer, notIn object: CausalObject, in group: Group) {
        let dots = update(group) { $0.takeBack(key) { !object.holdsOrCovers($0) } }
        lossy[group, default: DotSet()].formUnion(dots)
        // An event that comes back is durable with its new record, not with the lost one. The journal's end does not move. So earlier
        // events may wait for a later barrier, but no event becomes durable with an earlier one.
        let end = journalEnd
        journal.removeAll { $0.group == group && dots.contains($0.dot) }
        journalStart = end - UInt64(journal.count)
    }

    /// The entries of a vector below which no event is missing. If the clock has an event that the object no longer covers, the event was
    /// deleted and its tombstone removed.
    package func handled(of vector: VersionVector, in group: Group) -> VersionVector {
        guard !vector.isEmpty, !hasLosses(in: group), let known = lagging[group] else { return VersionVector() }
        if (0 ..< vector.count).allSatisfy({ known.lacksNothing(upTo: vector.dot(at: $0)) }) { return vector }
        return VersionVector(vector.lastDots.filter { known.lacksNothing(upTo: $0) })
    }

    /// Discards all clocks, because the store has lost records and cannot tell which. The other owners' adverts stay, because they are not
    /// repeated.
    package func giveUp() {
        rebuilds += 1
        isOfOldCopy = false
        recent = RecentChanges()
        groups.values = groups.values.map { GroupClocks(heard: $0.heard) }
        journalStart += UInt64(journal.count)
        journal.removeAll()
    }

    /// Begins the rebuild of an old copy, which keeps its clocks.
    func keepAsOldCopy() {
        rebuilds += 1
        isOfOldCopy = true
        recent = RecentChanges()
    }

    /// The encoded annotation for a record.
    @inline(__always)
    package func note(_ kind: ClockAnnotation.Kind, in group: Group) -> ByteBuffer {
        lastNote.clear()
        ClockAnnotation.encode(kind, tenure: tenure(of: group), into: &lastNote)
        return lastNote
    }

    @inline(__always)
    private func tenure(of group: Group) -> UInt64 { tenures.isEmpty ? 0 : tenures[group.partition] ?? 0 }

    /// Begins a new tenure: all that is known of the partition is forgotten, whatever older records say. Apply the returned changes in the
    /// batch that begins the tenure. O(`replicas`).
    package func begin(tenure: UInt64, of partition: PartitionIndex, replicas: Int) -> [MetadataChange] {
        precondition(tenure != 0, "the tenure 0 is the first one")
        tenures[partition] = tenure
        recent.forget(partition)
        var changes = [MetadataChange(name: Self.tenureName(of: partition), value: ByteBuffer(integer: tenure))]
        for n in 1 ... replicas {
            let group = Group(partition: partition, n: UInt8(n))
            groups.remove(group)
            changes.append(MetadataChange(name: Self.summaryName(of: group), value: ByteBuffer()))
            if lossy.removeValue(forKey: group) != nil {
                changes.append(MetadataChange(name: Self.lossName(of: group), value: ByteBuffer()))
            }
        }
        return changes
    }

    /// In a new epoch the owners may be others, and all advertise again.
    func forgetHeard() { for place in lagging.values.indices { lagging.values[place].heard = [:] } }

    // MARK: Durability

    /// Whether anything is handled and not durable.
    package var hasJournal: Bool { !journal.isEmpty }

    /// Where the journal ends now: for a durable barrier that is taken now.
    package var journalEnd: UInt64 { journalStart + UInt64(journal.count) }

    /// A durable barrier has completed that was taken when the journal ended at `end`. It also covers the events of earlier barriers that
    /// failed, for example on a full disk.
    package func isDurable(upTo end: UInt64) {
        guard end > journalStart else { return }
        let count = Int(end - journalStart)
        for (group, dot) in journal[..<count] {
            if let place = lagging.place(of: group) { lagging.values[place].isDurable(dot) }
        }
        journal.removeSubrange(..<count)
        journalStart = end
    }

    // MARK: Recovery

    /// Replays one log record while the store opens.
    public func replay(_ record: ReplayedRecord) {
        guard let note = ClockAnnotation(decoding: record.note) else { return }
        replayed[note.tenure, default: ReplayedNotes()].add(note, of: record)
    }

    /// Merges the last checkpoint's summaries with what was replayed.
    public func restore(from engine: any StorageEngine, _ layout: Layout) {
        // Most stores lack some of these records, and then no name has to be built for each group.
        let names = engine.metadataNames
        let (hasTenures, hasLosses, hasSummaries) = (
            names.contains { $0.hasPrefix("tenure/") }, names.contains { $0.hasPrefix("losses/") },
            names.contains { $0.hasPrefix("clock/") }
        )
        for partition in layout.partitions where hasTenures {
            tenures[partition] = engine.metadata(Self.tenureName(of: partition))?.getInteger(at: 0)
        }
        var gone: [Group: [ReplayedNotes.Gone]] = [:]
        for (tenure, notes) in replayed {
            for (group, known) in notes.groups where tenures[group.partition] ?? 0 == tenure {
                update(group) { $0 = known }
            }
            for (group, keys) in notes.gone where tenures[group.partition] ?? 0 == tenure { gone[group] = keys }
        }
        replayed = [:]
        for group in layout.groups {
            if hasLosses, var record = engine.metadata(Self.lossName(of: group)) {
                record.moveReaderIndex(forwardBy: 1)
                lossy[group] = (try? DotSet(decoding: record)) ?? DotSet()
            }
            guard hasSummaries, let bytes = engine.metadata(Self.summaryName(of: group)) else { continue }
            let isWhole = groups[group, default: GroupClocks()].restore(bytes)
            precondition(isWhole, "the summary of \(group) passed its checksum and is none")
        }
        for group in gone.keys.sorted() {
            for (key, context) in gone[group] ?? [] { updateKnown(group) { $0.forget(key, coveredBy: context) } }
        }
        for (group, dots) in lossy { updateKnown(group) { $0.takeBack(dots) } }
        for group in known { update(group) { $0.restoreIsOver() } }
    }

    /// For `LogEngine.beforeCheckpoint`: records the summary of each group that has changed. Each summary is its own batch: while an owner
    /// is away they grow with every write, and together they would exceed one batch.
    public func summarise(_ record: (MetadataChange) throws(StorageFailure) -> Void) throws(StorageFailure) {
        for group in known(where: { $0.isUnsummarised }) {
            try record(summary(of: group))
            update(group) { $0.isUnsummarised = false }
        }
    }

    /// The metadata for a group whose clock was adopted, including its sources' losses.
    package func adoption(of group: Group) -> [MetadataChange] { [summary(of: group)] + losses(in: group) }

    private func summary(of group: Group) -> MetadataChange {
        MetadataChange(name: Self.summaryName(of: group), value: self[group].encoded())
    }

    private static func summaryName(of group: Group) -> String { "clock/\(group.partition.rawValue)/\(group.n)" }
    private static func lossName(of group: Group) -> String { "losses/\(group.partition.rawValue)/\(group.n)" }
    private static func tenureName(of partition: PartitionIndex) -> String { "tenure/\(partition.rawValue)" }

    public func checkInvariants() {
        for group in known { self[group].checkInvariants() }
    }
}

/// The replayed annotations of one tenure.
private struct ReplayedNotes {
    typealias Gone = (key: ByteBuffer, context: VersionVector)

    var groups: [Group: GroupClocks] = [:]
    /// Keys that were removed, and entries that were retired. Other annotations and summaries may still name their events.
    var gone: [Group: [Gone]] = [:]

    mutating func add(_ note: ClockAnnotation, of record: ReplayedRecord) {
        let (group, own) = PatchKey.object(of: record) ?? (record.group, record.key)
        switch note.kind {
        case .handled(let dots, let key):
            groups[group, default: GroupClocks()].handle(dots, of: key ?? own)
        case .handledAbsent(let dots):
            groups[group, default: GroupClocks()].handleAbsent(dots)
        case .gone(let context):
            let key = own.detached
            gone[group, default: []].append((key, context))
        case .retired(let entries, let key):
            gone[group, default: []].append((key.detached, entries))
        }
    }
}

extension GroupClocks {
    fileprivate mutating func handle(_ dots: [Dot], of key: ByteBuffer) {
        for dot in dots { handle(dot, of: key) }
    }
}
