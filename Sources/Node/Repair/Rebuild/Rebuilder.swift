// The taking end of a rebuild (`Rebuild`): it asks for scans, merges them, and adopts their sources' clocks (Rules, section 4,
// rules 11 and 16).
//
// Before it adopts a clock, the replica *sweeps* its own keys that some source did not send:
//   - Their events enter the clock and the index, so that the other owners can be offered them.
//   - A replica that is rebuilt may hold values that everybody else has deleted. A live event that a source has handled, and has
//     nothing of, was deleted, and is dropped. It stays if a serving source that has handled it holds it: then the first source has
//     lost a record. A scan from a round that is too old shows no such thing: a delete may have come and gone since.
//     What is dropped leaves no tombstone, so it kills nothing elsewhere.
//
// A replica that is rebuilt does not adopt the clock of a source that could not read a record. That clock may tell of a write which
// only this record had, and which a hint brings later.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A walk over the own keys that a scan did not bring.
struct Sweep {
    let group: Group
    let scans: [Rebuild.Scanning]
    /// What the sources had handled.
    let clock: PartitionClock
    /// `ReplicaClocks.rebuilds` and the epoch when the sweep began. If either changes, the sweep is void.
    let rebuilds: Int
    let epoch: Epoch
    /// The keys that are left, the next one first.
    var keys: ArraySlice<ByteBuffer>

    /// The live events of an own object that some source knows to be deleted, and that no serving source holds.
    func deleted(of object: CausalObject, _ key: ByteBuffer) -> [Dot] {
        object.liveDots.filter { dot in
            scans.contains { $0.hasLost(dot, of: key) }
                && scans.allSatisfy { $0.isUnvouched || !$0.hasHandled(dot) || $0.hasLost(dot, of: key) }
        }
    }
}

/// Fetches whole groups from other owners.
final class Rebuilder: RepairPart {
    let context: RepairContext
    private var rebuild: Rebuild?
    /// `ReplicaClocks.rebuilds` when `rebuild` was made.
    private var generation = 0
    /// Groups whose scans are complete, and whose objects are not all merged yet.
    private var adoptions: [Group] = []
    /// Those, and the sweeps under way.
    private var sweeps = 0
    /// Adopted clocks that a full disk has refused to record.
    private var unrecorded: [(group: Group, clock: PartitionClock)] = []
    /// Firings of the retry timer so far.
    private var retries: UInt64 = 0
    private var since: Instant?

    init(_ context: RepairContext) { self.context = context }

    var needsRetry: Bool { rebuild != nil || !unrecorded.isEmpty }
    var progress: (done: Int, of: Int)? { rebuild.map { ($0.done, $0.total) } }

    /// False once the replica has given up its content again, until `begin`.
    private var isCurrent: Bool { generation == clocks.rebuilds }

    // MARK: Beginning

    /// The replica vouches for nothing any more, and takes everything from the other owners.
    func begin(_ now: Now, _ effects: inout Effects) {
        generation = clocks.rebuilds
        restart(without: [], now, &effects)
    }

    /// Under a new layout the owners may be others. Complete groups stay: they hold all that this node can have acknowledged.
    func followLayout(_ now: Now, _ effects: inout Effects) {
        guard let adopted = rebuild?.adopted else { return }
        if service == .rebuilding { return restart(without: adopted, now, &effects) }
        // A replica that serves asks again for what it still lacks.
        dropAdoptions()
        rebuild = nil
    }

    private func restart(without adopted: Set<Group>, _ now: Now, _ effects: inout Effects) {
        dropAdoptions()
        if rebuild == nil { since = now.monotonic }
        rebuild = Rebuild(layout: layout, me: me, without: adopted)
        // If no other owner of a group is left, what is here counts.
        let alone = layout.groups.filter {
            view.owns($0) && layout.sources(of: $0, besides: me).isEmpty && !adopted.contains($0)
        }
        for group in alone {
            attempt(in: group, &effects) { () throws(StorageFailure) in
                try replica.acceptors.markLost(group, sourceHas: nil)
            }
        }
        let filled = alone.filter { store.count(in: $0) > 0 }
        sweeps += filled.count
        for group in filled { sweep(group, after: [], now, &effects) }
        askForMore(now, &effects)
    }

    /// Sweeps that read from disk end when their records have come.
    private func dropAdoptions() { sweeps -= exchange(&adoptions, with: []).count }

    /// A serving replica lacks events that every index has forgotten.
    func fetch(_ group: Group, from source: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if rebuild == nil { (rebuild, since) = (Rebuild(), now.monotonic) }
        rebuild?.add(Rebuild.Part(group: group, source: source))
        askForMore(now, &effects)
    }

    // MARK: Asking

    func askForMore(_ now: Now, _ effects: inout Effects) {
        // Without a round the replica could not tell which objects are too old.
        guard var rebuild, isCurrent, replica.disk.takesTransfers, view.knowsRound else { return }
        var id = view.node.nextCorrelationID()
        while let (part, start) = rebuild.ask(
            id, atOnce: settings.scansAtOnce, retry: retries,
            life: { view.isConnected($0) ? view.peers[$0]?.nonce : nil })
        {
            let scan = Scan(
                exchange: id, epoch: layout.epoch, group: part.group, start: start, maxBytes: settings.scanBatchBytes,
                takesUnvouched: service == .rebuilding && rebuild.takesUnvouched(part.group))
            effects.append(.send(.scan(scan), to: part.source))
            id = view.node.nextCorrelationID()
        }
        self.rebuild = rebuild
        guard rebuild.isComplete, sweeps == 0,
            service == .serving || service == .rebuilding && view.isAcquainted && view.knowsNewestLayout
        else { return }
        self.rebuild = nil
        if service == .rebuilding { replica.state.serve(&effects) }
    }

    func retry(_ now: Now, _ effects: inout Effects) {
        retries += 1
        for (group, clock) in exchange(&unrecorded, with: []) where clock.isSubset(of: clocks.clock(of: group)) {
            recordAdoption(of: clock, group, &effects)
        }
        rebuild?.giveUp(at: retries)
        askForMore(now, &effects)
    }

    func interrupt(_ source: MemberNumber) { rebuild?.interrupt(source) }
    func unsent(_ scan: Scan) { rebuild?.unsent(scan.exchange) }

    /// Something of the group could not be stored, so its scans are incomplete.
    func failed(_ group: Group) {
        if service == .rebuilding {
            rebuild?.restart(group, from: layout.sources(of: group, besides: me))
        } else {
            rebuild?.abandon(group)
        }
    }

    // MARK: Batches

    func receive(_ reply: ScanReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let part = rebuild?.asked[reply.exchange]?.part, part.source == member else { return }
        if reply.hasLosses { clocks.recordLost(in: part.group) }
        switch reply.status {
        case .refused(let code): rebuild?.refused(reply.exchange, code, isRebuilding: reply.isRefilled)
        case .batch where view.isTooOld(reply.round):
            counters.tooOld += 1
            rebuild?.unsent(reply.exchange)
        case .batch(let items, let next, let clock):
            rebuild?.receiving(reply.exchange, items, clock: clock, round: reply.round, isRebuilding: reply.isRefilled)
            if service == .rebuilding {
                do throws(StorageFailure) {
                    try replica.acceptors.markLost(part.group, sourceHas: reply.acceptor)
                } catch {
                    effects.append(.note(.writesRefused(error)))
                    return failed(part.group)
                }
            }
            for item in items where isCurrent {
                guard let object = item.object else {
                    if service == .serving { isLostAtSource(item.key, part) }
                    continue
                }
                var incoming = repair(of: item.key, in: part.group, object, round: reply.round)
                incoming.isFromOldCopy = reply.isRefilled
                merge(
                    ScannedStore(store: incoming, dots: [], source: member, isOfTakeover: false),
                    over: store.load(part.group, item.key, &effects), now, &effects)
            }
            guard isCurrent else { return }
            if rebuild?.received(reply.exchange, next: next) != nil {
                sweeps += 1
                adoptions.append(part.group)
                resumeAdoptions(now, &effects)
                if service == .rebuilding, let rebuild {
                    effects.append(.note(.rebuildProgress(done: rebuild.done, of: rebuild.total)))
                }
            }
        }
        askForMore(now, &effects)
    }

    func merge(_ scanned: ScannedStore, over local: LocalObject, _ now: Now, _ effects: inout Effects) {
        let (group, key) = (scanned.store.group, scanned.store.key)
        switch local {
        case .pending(let ticket): return context.awaitLoad(ticket, group, key, then: .scanned(scanned))
        case .object, .absent:
            if service == .rebuilding, !view.isTooOld(scanned.store.round),
                let object = try? CausalObject(decoding: scanned.store.object)
            {
                rebuild?.compare(local.known, with: object, of: key, group, scanned.source)
            }
        case .corrupt: break
        }
        mendEntries(of: key, local, group)
        switch replica.merger.merge(scanned: scanned.store, over: local, also: [], from: scanned.source, now, &effects)
        {
        case .handled: break
        case .notStored: failed(group)
        case .recordIsLost:
            // The record may be readable later, and older than the adopted clock says. So it stays lost until all other owners are read.
            attempt(in: group, &effects) { () throws(StorageFailure) in try store.markLost(key, group) }
            events.append(.readAllOwners(group, key, .repair))
        }
    }

    /// The loss that led to the rebuild may have taken index entries too. Each key that stays is either merged or swept.
    private func mendEntries(of key: ObjectKey, _ local: LocalObject, _ group: Group) {
        guard service == .rebuilding else { return }
        if !store.entries.apply(store.entries.mending(local, of: key, group), .freeing) { failed(group) }
    }

    /// The only source of a scan cannot read a record, so its clock would vouch here for what has not come. The scan brings the other
    /// keys and no clock, unless the own record is lost too. A read has the source restore its record meanwhile.
    private func isLostAtSource(_ key: ObjectKey, _ part: Rebuild.Part) {
        guard !store.lost.contains(key) else { return }
        rebuild?.withholdClock(of: part)
        events.append(.readAllOwners(part.group, key, .repair))
    }

    private func attempt(in group: Group, _ effects: inout Effects, _ change: () throws(StorageFailure) -> Void) {
        do throws(StorageFailure) {
            try change()
        } catch {
            failed(group)
            replica.disk.putOff(after: error, &effects)
        }
    }

    // MARK: Adopting

    /// A clock must not vouch for objects that still wait for the own record, so those are merged first.
    func resumeAdoptions(_ now: Now, _ effects: inout Effects) {
        guard !adoptions.isEmpty, isCurrent else { return }
        let ready = adoptions.filter { !context.isMergingScan(into: $0) && !store.isAwaitingRepair(in: $0) }
        adoptions.removeAll(where: ready.contains)
        for group in ready {
            // A group without scans was given up meanwhile, and is asked for again.
            let scans = rebuild?.take(group) ?? []
            if scans.isEmpty { sweeps -= 1 } else { sweep(group, after: scans, now, &effects) }
        }
        if !ready.isEmpty { askForMore(now, &effects) }
    }

    private func sweep(_ group: Group, after scans: [Rebuild.Scanning], _ now: Now, _ effects: inout Effects) {
        var scans = scans
        for place in scans.indices where view.isTooOld(scans[place].round) { scans[place].isUnvouched = true }
        var clock = PartitionClock()
        for scan in scans where service != .rebuilding || scan.unreadable.isEmpty {
            clock.merge(scan.clock ?? PartitionClock())
        }
        let keys = store.keys(in: group, limit: store.count(in: group)).filter { key in
            scans.isEmpty
                || scans.contains {
                    !$0.seen.contains(key) || $0.lacking.contains(key) || $0.contexts[key] != scans[0].contexts[key]
                }
        }
        goOn(
            Sweep(
                group: group, scans: scans, clock: clock, rebuilds: clocks.rebuilds, epoch: layout.epoch,
                keys: keys[...]), now, &effects)
    }

    private func holds(_ sweep: Sweep) -> Bool { sweep.rebuilds == clocks.rebuilds && sweep.epoch == layout.epoch }

    func sweepLoaded(_ result: ReadResult, _ sweep: Sweep, _ now: Now, _ effects: inout Effects) {
        var sweep = sweep
        look(at: result, in: &sweep, &effects)
        goOn(sweep, now, &effects)
    }

    private func goOn(_ sweep: consuming Sweep, _ now: Now, _ effects: inout Effects) {
        var sweep = sweep
        while holds(sweep), let key = sweep.keys.first {
            let result = store.get(sweep.group, key)
            if case .pending(let ticket) = result {
                return context.awaitLoad(ticket, sweep.group, ObjectKey(stored: key), then: .sweep(sweep))
            }
            look(at: result, in: &sweep, &effects)
        }
        sweeps -= 1
        if holds(sweep) {
            clocks.update(sweep.group) { $0.adopt(sweep.clock) }
            rebuild?.isAdopted(sweep.group)
            recordAdoption(of: sweep.clock, sweep.group, &effects)
        }
        askForMore(now, &effects)
    }

    private func look(at result: ReadResult, in sweep: inout Sweep, _ effects: inout Effects) {
        let (group, key) = (sweep.group, ObjectKey(stored: sweep.keys.removeFirst()))
        let local = store.interpret(result, key, &effects)
        guard holds(sweep) else { return }
        mendEntries(of: key, local, group)
        guard case .object(let object) = local else { return }
        let deleted = service == .rebuilding && !omits(.dropping) ? sweep.deleted(of: object, key.bytes) : []
        if deleted.isEmpty {
            if !replica.merger.handle(object.namedDots, of: key, group, &effects) { failed(group) }
            return
        }
        attempt(in: group, &effects) { [clock = sweep.clock] () throws(StorageFailure) in
            try store.drop(deleted, of: object, key, group, knownBy: clock)
            counters.dropped += deleted.count
            replica.barriers.request()
        }
    }

    /// An adopted clock is not advertised until it is durable.
    private func recordAdoption(of clock: PartitionClock, _ group: Group, _ effects: inout Effects) {
        if replica.record(clocks.adoption(of: group), &effects) {
            context.whenDurable(.adopted(group, clock))
        } else {
            unrecorded.append((group, clock))
        }
    }

    func adoptionRecorded(of clock: PartitionClock, _ group: Group, _ failure: StorageFailure?) {
        if failure == nil {
            clocks.update(group) { $0.adoptedIsDurable(clock) }
        } else {
            unrecorded.append((group, clock))
        }
    }

    // MARK: Status

    func waiting(at now: Instant) -> [Waiting] {
        guard let rebuild else { return [] }
        let here =
            view.rounds.current == 0
            ? "no majority of the others has told its round" : replica.disk.isReadOnly ? Waiting.readOnlyReason : nil
        var counts: [MemberNumber: Int] = [:]
        for part in rebuild.openList { counts[part.source, default: 0] += 1 }
        return counts.sorted { $0.key < $1.key }.map { source, parts in
            let why =
                view.obstacle(source) ?? here ?? rebuild.refusals[source].map { "it answered \($0)" }
                ?? "they are being fetched"
            return Waiting("\(parts) parts of a rebuild", why: why, since: since, at: now, member: source)
        }
    }
}
