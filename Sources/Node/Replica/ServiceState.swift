// Whether the replica serves, and what it can vouch for.
//
// A data directory that was restored from an old copy may hold values whose tombstones have been reclaimed since. A node learns that
// its store is such a copy when a member reports a round that it could not have reached otherwise. What must hold:
//   - **Nothing of an old copy travels as ordinary content in the newer round until it has been checked against every other owner.**
//     So each jump of the round begins the rebuild anew, no scan is asked for before the jump is durable, and hints from before the
//     jump are marked when they are delivered.
//   - **A value is dropped only where an owner's verified clock has handled its dot, that owner's object does not cover the dot, and no
//     owner in service holds it.** No other owner has handled a write that was taken since the restore without holding or covering
//     it, so that write survives.
//   - **An old copy is behind, not damaged: its clocks stay.** They are the only evidence of earlier deletes where all owners of a
//     partition are copies of different ages.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import NIOCore

/// Values of the metadata record `service`.
private enum ServiceMark: String {
    case serving
    case rebuilding = "refilling"
    /// An old copy that is being rebuilt, and keeps its clocks meanwhile.
    case oldCopy = "old-copy"

    var record: MetadataChange { MetadataChange(name: MetadataName.service, value: ByteBuffer(string: rawValue)) }
}

/// Owns the replica's `Service`, and its record in the store.
package final class ServiceState: NodePart {
    package let view: ClusterView
    private let events: EventQueue<ReplicaEvent>
    private let store: LocalStore
    private let barriers: Barriers
    /// The store was opened with losses that name no keys, so its content vouches for nothing.
    let isDoubtful: Bool
    package private(set) var service = Service.starting
    /// The disk has refused the last mark. It is tried again.
    private(set) var hasUnrecordedMark = false
    /// Where this replica may lack acknowledged writes.
    package var lag = ReplicationLag()
    package var incoming = IncomingSlots()
    /// `service` at the end of the last tick, and since when it is so.
    private var observed: (service: Service, since: Instant)?

    init(
        _ view: ClusterView, _ events: EventQueue<ReplicaEvent>, _ store: LocalStore, _ barriers: Barriers,
        isDoubtful: Bool
    ) {
        self.view = view
        self.events = events
        self.store = store
        self.barriers = barriers
        self.isDoubtful = isDoubtful
    }

    /// Whether the clocks say what the store holds: the replica serves, or is an old copy that is being rebuilt.
    package var hasValidClocks: Bool { service == .serving || service == .rebuilding && store.clocks.isOfOldCopy }

    /// Whether this node is taking over a slot of the group, and takes the group's writes.
    package func takesOver(_ group: Group) -> Bool {
        !incoming.slots.isEmpty
            && incoming.slots[group.partition].map { $0.isCleared && $0.slot < Int(group.n) } ?? false
    }

    /// Whether a takeover in the partition has yet to bring all of its content.
    package func isIncomplete(_ partition: PartitionIndex) -> Bool {
        !incoming.slots.isEmpty && incoming.slots[partition]?.isDone == false
    }

    private var recordedMark: ServiceMark? {
        store.engine.metadata(MetadataName.service).flatMap { ServiceMark(rawValue: String(buffer: $0)) }
    }

    // MARK: Starting

    func start(_ effects: inout Effects) {
        if isDoubtful { effects.append(.note(.quarantined)) }
        recordStart(&effects)
    }

    /// The start nonce is made durable before anything is minted under it.
    private func recordStart(_ effects: inout Effects) {
        let nonce = view.node.nonce
        func isMissing(_ name: String) -> Bool { store.engine.metadata(name) == nil }
        var changes = [MetadataChange(name: MetadataName.nonce, number: nonce)]
        if isMissing(MetadataName.store) { changes.append(MetadataChange(name: MetadataName.store, number: nonce)) }
        if isMissing(MetadataName.member) { changes.append(StoreOwner.record(in: view)) }
        if isMissing(MetadataName.layout) {
            changes.append(MetadataChange(name: MetadataName.layout, value: layout.encoded()))
        }
        // A store may have begun to serve before its first round was recorded. A new store learns its round by introductions.
        if isMissing(MetadataName.round), recordedMark == .serving {
            changes.append(MetadataChange(name: MetadataName.round, number: 1))
        }
        if isDoubtful {
            changes += [
                ServiceMark.rebuilding.record, MetadataChange(name: MetadataName.doubted, number: nonce),
                view.lostVotesRecord,
            ]
        }
        if record(changes, &effects) { barriers.add(.started, .durable) }
    }

    /// On a full disk the record stays first in the log's queue, and nothing is stored or minted until it is written. So a store
    /// that was whole may answer reads meanwhile.
    func startRecorded(_ failure: StorageFailure?, _ effects: inout Effects) {
        if let failure {
            guard case .diskFull = failure, service == .starting, recordedMark == .serving else {
                return hasUnrecordedMark = true
            }
        }
        events.append(.started)
        barriers.passNext(.serviceResumed)
    }

    /// Goes on in the state that the store has recorded.
    func resumeService(_ effects: inout Effects) {
        switch recordedMark {
        case .serving:
            enter(.serving)
            effects.append(.note(.serving))
            if ownsIncompleteSlot { quarantine(&effects) }
        case .rebuilding: beginRebuild(asOldCopy: false)
        case .oldCopy: beginRebuild(asOldCopy: true)
        case nil: enter(.introducing)
        }
    }

    /// Whether a crash has left a slot that this node owns now, and of which it has not everything.
    private var ownsIncompleteSlot: Bool {
        !layout.isFirst
            && layout.partitions.contains { partition in
                guard layout.slots(of: partition).contains(me),
                    let record = store.engine.metadata(MetadataName.takeover(partition))
                else { return false }
                return Takeover(decoding: record, of: partition)?.isAdopted == false
            }
    }

    func retry(_ effects: inout Effects) {
        guard exchange(&hasUnrecordedMark, with: false) else { return }
        switch service {
        case .starting: recordStart(&effects)
        case .rebuilding:
            mark(store.clocks.isOfOldCopy ? .oldCopy : .rebuilding, &effects)
            if isRebuilt { serve(&effects) }
        case .introducing: if view.isAcquainted { serve(&effects) }
        case .serving: break
        }
    }

    // MARK: Serving

    /// The rebuild has fetched everything, and only the mark is missing.
    private var isRebuilt = false

    /// The replica serves from the moment that this is durable.
    package func serve(_ effects: inout Effects) {
        isRebuilt = true
        if mark(.serving, &effects) { barriers.add(.serving(rebuilds: store.clocks.rebuilds), .durable) }
    }

    func servingRecorded(rebuilds: Int, _ failure: StorageFailure?, _ effects: inout Effects) {
        guard failure == nil else { return hasUnrecordedMark = true }
        guard rebuilds == store.clocks.rebuilds else { return }
        // The next start must not miss again what was lost and has come back.
        if service == .rebuilding { store.engine.requestCheckpoint() }
        enter(.serving)
        effects.append(.note(.serving))
    }

    // MARK: Losing trust in the store

    func storeWasLost(_ effects: inout Effects) {
        guard service == .introducing else { return quarantine(&effects) }
        rebuild(asOldCopy: false, &effects)
    }

    /// Nobody can tell what is lost, so the store vouches for nothing until it is rebuilt.
    package func quarantine(_ effects: inout Effects) {
        store.renewIdentity("records were lost, and which cannot be told", &effects)
        if service == .serving || service == .rebuilding { rebuild(asOldCopy: false, &effects) }
    }

    /// Rule 11: a store whose index of a group disagrees with its digest is quarantined. O(keys of the group).
    /// - Returns: whether the group is sound.
    package func audit(_ group: Group, _ effects: inout Effects) -> Bool {
        guard !store.engine.audit(group) else { return true }
        counters.faults += 1
        effects.append(.note(.digestDisagrees(group)))
        quarantine(&effects)
        return false
    }

    /// O(keys).
    func rebuildOldCopy(_ effects: inout Effects) {
        guard service == .serving || service == .rebuilding && !omits(.roundBeforeRebuild) else { return }
        guard hasValidClocks, !omits(.clocksOfOldCopies) else { return quarantine(&effects) }
        for group in store.clocks.known { guard audit(group, &effects) else { return } }
        store.renewIdentity("its data directory is an old copy", &effects)
        rebuild(asOldCopy: true, &effects)
    }

    private func rebuild(asOldCopy: Bool, _ effects: inout Effects) {
        effects.append(.note(.quarantined))
        mark(asOldCopy ? .oldCopy : .rebuilding, &effects)
        beginRebuild(asOldCopy: asOldCopy)
    }

    private func beginRebuild(asOldCopy: Bool) {
        if asOldCopy { store.clocks.keepAsOldCopy() } else { store.clocks.giveUp() }
        isRebuilt = false
        enter(.rebuilding)
    }

    private func enter(_ next: Service) {
        service = next
        events.append(.serviceChanged(next))
    }

    /// The votes are recorded with the mark, so that their loss is known from the same moment on.
    @discardableResult
    private func mark(_ mark: ServiceMark, _ effects: inout Effects) -> Bool {
        record([mark.record] + [view.votesRecord].compactMap(\.self), &effects)
    }

    private func record(_ changes: [MetadataChange], _ effects: inout Effects) -> Bool {
        do throws(StorageFailure) {
            try store.record(changes)
            return true
        } catch {
            hasUnrecordedMark = true
            effects.append(.note(.writesRefused(error)))
            return false
        }
    }

    // MARK: Status

    func look(at now: Instant) { if observed?.service != service { observed = (service, now) } }

    /// Since when `service` is what it is.
    package var since: Instant? { observed?.since }

    /// What keeps the replica from serving, once introductions and the rebuild do not.
    package func waiting(at now: Instant) -> [Waiting] {
        let again = hasUnrecordedMark ? "the disk has refused it: it is tried again" : nil
        return switch service {
        case .serving: []
        case .starting:
            [Waiting("start", why: again ?? "the nonce of this start is not durable yet", since: since, at: now)]
        case .rebuilding where !isRebuilt: []
        case .introducing, .rebuilding:
            [Waiting("service", why: again ?? "that this node serves is not durable yet", since: since, at: now)]
        }
    }
}
