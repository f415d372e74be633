// A node whose disk is full, has failed or does not answer. The other owners reach their quorums without it, so nothing slows down
// what it is sent. The engine keeps a reserve and says which writes fit (`RoomNeed`); only the replica knows what a write means.
//
// What must hold:
//   - What waits for the disk in memory is bounded. What is refused comes later, by hints and anti-entropy.
//   - A write is refused only if neither compaction nor the end of an ordered batch can make room for it. Otherwise it waits, and so its client slows down.
//   - Deletes and expiry go on when nothing else fits.
//   - A write waits, or goes to another owner, before it has a dot (INV 5). Writes of one key keep their order.
//   - What a full replica has refused is not sent to it again until it fits. Tombstones still come.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire

/// What is wrong with a node's disk, in the words of its status.
public enum DiskTrouble: String, Sendable {
    /// New data does not fit; deletes are taken.
    case full
    /// The disk has failed, or has no room even for deletes.
    case readOnly = "read-only"
    /// It has finished no read, or no write, for `diskStalledAfter`.
    case stalled
    /// `maxDiskBacklogBytes` wait for it.
    case backlogged
}

/// Watches how the disk keeps up, and queues the writes that wait for room.
package final class DiskHealth: NodePart {
    /// For how long the disk has finished none of the work of one kind.
    private struct Silence {
        var since: Instant?
        /// As of the last tick's end.
        var isStalled = false

        mutating func look(isAwaited: Bool, at now: Instant, timeout: TimeSpan) {
            since = isAwaited ? since ?? now : nil
            isStalled = since.map { now - $0 >= timeout } ?? false
        }
    }

    package let view: ClusterView
    private let store: LocalStore
    private let barriers: Barriers
    private let acceptors: AcceptorRecords
    private var reads = Silence()
    private var writes = Silence()
    private var readOnlySince: Instant?
    /// `maxDiskBacklogBytes` wait for the disk, so the replica takes no part in requests.
    package private(set) var isBacklogged = false
    private var queue = RoomQueue()
    /// The size of the last write that was refused, until it would fit.
    private var refusedBytes: Int?
    private var isFullnessLogged = false
    /// The size of the last object that was refused and that other replicas have, until it would fit.
    private var declinedBytes: Int?
    /// The events that anti-entropy has offered meanwhile. They are not asked for again.
    private var declined: [Group: PartitionClock] = [:]

    private static let lackOfRoom = StorageFailure.diskFull("only deletes are taken until there is room")
    /// What a client is told.
    package static let noRoom = Failure(.diskFull, "nothing was written: \(lackOfRoom)")

    init(_ view: ClusterView, _ store: LocalStore, _ barriers: Barriers, _ acceptors: AcceptorRecords) {
        self.view = view
        self.store = store
        self.barriers = barriers
        self.acceptors = acceptors
    }

    // MARK: Health

    package var isReadOnly: Bool { readOnlySince != nil }
    package var readsAreStalled: Bool { reads.isStalled }
    package var writesAreStalled: Bool { writes.isStalled }
    package var takesMore: Bool { !isReadOnly && !isBacklogged }

    /// Anti-entropy fetches no large objects, and rebuilds and handovers wait.
    package var declinesTransfers: Bool { declinedBytes != nil }
    package var takesTransfers: Bool { takesMore && !declinesTransfers }

    package var trouble: DiskTrouble? {
        if isReadOnly { return .readOnly }
        if isBacklogged { return .backlogged }
        if refusedBytes != nil { return .full }
        return reads.isStalled || writes.isStalled ? .stalled : nil
    }

    func setReadOnly(_ isReadOnly: Bool, _ now: Now) {
        readOnlySince = isReadOnly ? readOnlySince ?? now.monotonic : nil
    }

    func readEnded() { reads.since = nil }
    func writeEnded() { writes.since = nil }

    /// The end of a tick. Writes of any size may wait for a disk that gets on, because it takes all of them at once.
    func look(hintBytesLoading: Int, _ now: Now) {
        let unread = store.loads.bytes + hintBytesLoading
        reads.look(isAwaited: unread > 0, at: now.monotonic, timeout: settings.diskStalledAfter)
        writes.look(isAwaited: barriers.areUnderWay, at: now.monotonic, timeout: settings.diskStalledAfter)
        isBacklogged = unread + (writes.isStalled ? store.statistics.waitingBytes : 0) >= settings.maxDiskBacklogBytes
    }

    // MARK: Room

    /// Whether every write fits, so that none has to be looked at.
    package var hasAmpleRoom: Bool { queue.isEmpty && store.engine.hasRoom(for: limits.maxObjectBytes, .growing) }

    private func fits(_ demand: RoomDemand) -> Bool { store.engine.hasRoom(for: demand.bytes, demand.need) }

    /// Whether compaction will make the room.
    package func willFit(_ demand: RoomDemand) -> Bool { store.engine.willHaveRoom(for: demand.bytes, demand.need) }

    /// The same for a plain write, which may also wait until the accepted batches are applied. A batch must not: it may be the one that
    /// replaces them.
    private func isWorthWaiting(_ demand: RoomDemand) -> Bool {
        if willFit(demand) { return true }
        let held = RoomNeed.copiesOfMetadata * acceptors.unappliedBytes
        guard held > 0, !isReadOnly else { return false }
        return store.engine.hasRoom(for: demand.bytes - held, demand.need)
            || store.engine.willHaveRoom(for: demand.bytes - held, demand.need)
    }

    /// A background write has failed, and is repeated later. That is no refusal if it has only to wait for compaction.
    package func putOff(after failure: StorageFailure, _ effects: inout Effects) {
        if case .diskFull = failure, store.engine.willHaveRoom(for: 0, .freeing) { return }
        effects.append(.note(.writesRefused(failure)))
    }

    private func demand(of object: CausalObject, over own: CausalObject, _ key: ObjectKey) -> RoomDemand {
        RoomDemand(
            object, over: own, view.rule(of: key), isPatched: store.isLarge(object) && store.isLarge(own),
            entries: layout.group(of: key).map { store.entries.changes(storing: object, key, $0, view.rule(of: key)) }
                ?? [])
    }

    /// What a write that is about to be minted has to wait for; nil if it may go on.
    func roomLacking(for object: CausalObject, over own: CausalObject, _ key: ObjectKey) -> RoomDemand? {
        guard !hasAmpleRoom else { return nil }
        let demand = demand(of: object, over: own, key)
        return queue.isBehindOthers(key) || !fits(demand) ? demand : nil
    }

    /// The same for what a write's read has found, which is merged first.
    package func roomLacking(toMerge found: CausalObject, into own: CausalObject, _ key: ObjectKey) -> RoomDemand? {
        guard !hasAmpleRoom else { return nil }
        var merged = own.merged(with: found)
        view.rule(of: key).settle(&merged)
        return merged.isInTheState(of: own) ? nil : roomLacking(for: merged, over: own, key)
    }

    /// The same for one key's part of an ordered batch.
    package func roomLacking(for write: OrderedBatch.Write, over own: CausalObject) -> RoomDemand? {
        guard !hasAmpleRoom else { return nil }
        let demand = demand(of: write, over: own)
        return fits(demand) ? nil : demand
    }

    /// Whether a chosen write, which may take the room that is kept for deletes, must wait for compaction.
    package func isRoomComing(forChosen write: OrderedBatch.Write, over own: CausalObject) -> Bool {
        !hasAmpleRoom && isRoomComing(forOwed: demand(of: write, over: own).bytes)
    }

    /// The same for an acceptor record. The engine never refuses metadata, and each promise logs the unapplied batch again.
    package func isRoomComing(for record: AcceptorRecord) -> Bool {
        guard let bytes = record.unapplied?.payloadBytes, bytes > 0 else { return false }
        return isRoomComing(forOwed: bytes)
    }

    private func isRoomComing(forOwed bytes: Int) -> Bool {
        !store.engine.hasRoom(for: bytes, .freeing) && store.engine.willHaveRoom(for: bytes, .freeing)
    }

    private func demand(of write: OrderedBatch.Write, over own: CausalObject) -> RoomDemand {
        var object = write.decodedObject ?? own
        for event in write.decodedEvents { _ = object.apply(event) }
        return demand(of: object, over: own, write.key)
    }

    /// Queues a write of the coordinator until `ReplicaEvent.roomChanged`. False if the room will never come.
    package func awaitRoom(_ demand: RoomDemand, forWrite id: UInt64, of key: ObjectKey) -> Bool {
        guard queue.isBehindOthers(key) || isWorthWaiting(demand) else {
            refusedBytes = demand.bytes
            return false
        }
        queue.add(.write(id, key), demand)
        return true
    }

    /// The write has ended, or begun anew under another id.
    package func stopWaiting(write id: UInt64) { queue.cancel(id) }

    /// Whether an incoming object fits.
    enum Admission {
        case fits
        /// It is received again when there is room.
        case waits
        case refused(ErrorCode)
    }

    func admit(_ object: CausalObject, over own: CausalObject, _ incoming: Store, from member: MemberNumber)
        -> Admission
    {
        guard !hasAmpleRoom else { return .fits }
        let demand = demand(of: object, over: own, incoming.key)
        if fits(demand) { return .fits }
        let isComing = isWorthWaiting(demand)
        // Nobody waits for a repair, and it comes again.
        if isComing, incoming.exchange != 0, queue.storeBytes < settings.maxDiskBacklogBytes {
            queue.add(.store(incoming, from: member), demand)
            return .waits
        }
        if !isComing { refusedBytes = demand.bytes }
        if incoming.hintFor == nil { declinedBytes = demand.bytes }
        return .refused(isComing ? .overloaded : .diskFull)
    }

    /// The first waiter, if it fits now or never will.
    func nextWaiter() -> RoomQueue.Waiter? {
        if let bytes = declinedBytes, store.engine.hasRoom(for: bytes, .growing) {
            (declinedBytes, declined) = (nil, [:])
        }
        if let bytes = refusedBytes, store.engine.hasRoom(for: bytes, .growing) { refusedBytes = nil }
        guard let demand = queue.firstDemand(), fits(demand) || !isWorthWaiting(demand) else { return nil }
        return queue.beginTry()
    }

    func logFullness(_ effects: inout Effects) {
        let isFull = refusedBytes != nil
        guard exchange(&isFullnessLogged, with: isFull) != isFull else { return }
        effects.append(.note(isFull ? .writesRefused(Self.lackOfRoom) : .writesAccepted))
    }

    /// What a pull says that it needs no offer of.
    package func notWanted(in group: Group, handled: PartitionClock) -> PartitionClock {
        declined[group].map(handled.merged) ?? handled
    }

    package func decline(_ offered: [OfferedObject], in group: Group) {
        for dot in offered.lazy.flatMap(\.dots) { declined[group, default: PartitionClock()].add(dot) }
    }

    // MARK: Status

    /// A shorter wait for an fsync is not reported.
    private static let usualFsync = TimeSpan.seconds(1)

    package func waiting(at now: Instant) -> [Waiting] {
        var waiting: [Waiting] = []
        if isReadOnly { waiting.append(Waiting("writes", why: Waiting.readOnlyReason, since: readOnlySince, at: now)) }
        if let (count, since) = barriers.underWay, now - since >= Self.usualFsync {
            waiting.append(
                Waiting("fsync of \(count) acknowledgements", why: "the disk has not answered", since: since, at: now))
        }
        if reads.isStalled, let since = reads.since {
            waiting.append(Waiting("reads", why: "the disk has not answered", since: since, at: now))
        }
        if isBacklogged {
            let why = "too much waits for the disk (maxDiskBacklogBytes=\(settings.maxDiskBacklogBytes))"
            waiting.append(
                Waiting(
                    "its part in requests", why: why, since: [reads.since, writes.since].compactMap(\.self).min(),
                    at: now))
        }
        return waiting
    }
}
