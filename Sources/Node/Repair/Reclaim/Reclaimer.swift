// Collects tombstones: it looks whether all owners have their events, and removes those that have rested (Rules, section 4, rules 9
// and 10; INV 13, 14). Expiry, folding, the restoring of lost records and the purge of dropped types share its steps.
//
// What must hold: **a tombstone is removed only when nothing that could contradict it can arrive any more.** All owners have handled
// the last event of each entry of its context, so each of them holds or has held what covers all that the tombstone covers. What left
// a store before that is refused everywhere, because all members are rounds further. Then the key's absence means nothing.
//
// The steps are small, with pauses between them, so that requests do not wait. Each record that is read counts against the budget,
// unless writes have paid for it (`Prepaid`).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieTypes
import NIOCore

/// Owns the tombstones that are on their way out, and the timer of all reclaiming.
final class Reclaimer: RepairPart {
    let context: RepairContext
    let expiry: Expiry
    let folder: Folder
    let restorer: Restorer
    let purge: Purge
    private var tombstones: Tombstones
    private var isTimerSet = false
    /// `PropertiesTable.feedChanges` when the resting tombstones were given their rounds.
    private var feedChanges = 0
    /// Since when deletes wait for owners, and the next round for members, as of the ticks.
    private var deletesSince: Instant?
    private var roundSince: Instant?

    /// So many records are looked at in one step.
    static let step = 256
    /// So many waiting tombstones are looked at in one step, which reads no record.
    private static let looks = 1_024
    /// Between two steps, and when the budget is used up.
    private static let pause = (usual: TimeSpan.milliseconds(5), long: TimeSpan.milliseconds(20))

    init(_ context: RepairContext) {
        self.context = context
        expiry = Expiry(context)
        folder = Folder(context)
        restorer = Restorer(context)
        purge = Purge(context)
        tombstones = Tombstones(limit: context.view.node.settings.markersRemembered)
        // From an empty store on, each tombstone is met when it is stored.
        if store.groups.isEmpty { tombstones.walk = nil }
    }

    /// The keys of a second expire together, and the tombstones of a round have rested together. A step takes such a share of the
    /// backlog that the work is spread over about that time.
    private static func step(for backlog: Int, over steps: Int) -> Int { min(step, max(step / 16, backlog / steps)) }

    private var rest: UInt64 { omits(.rest) ? 0 : Tombstones.rest }
    private var hasCredit: Bool { tombstones.prepaid.hasCredit(or: context.budget) }

    /// Writes pay only while there is work, so nothing is saved up.
    private var isReclaiming: Bool { isTimerSet || tombstones.walk?.isReading == true }

    // MARK: What is stored and found

    func stored(_ tombstone: Tombstone) {
        tombstones.add(tombstone)
        if isReclaiming { tombstones.prepaid.pay(bytes: 0) }
    }

    func stored(_ key: KeptKey, expiring end: WallTime, payloadBytes: Int) {
        // The walk may have to find the key, so the write pays for that too.
        if expiry.stored(key, expiring: end, paying: isReclaiming ? payloadBytes : nil) {
            tombstones.prepaid.pay(bytes: payloadBytes)
        }
    }

    func stored(handedBack object: CausalObject, of key: KeptKey) { folder.stored(object, of: key, pays: isReclaiming) }

    /// The walk or the scrub has read an object.
    func found(_ object: CausalObject, _ group: Group, _ key: ObjectKey, _ now: Now) {
        folder.found(object, group, key)
        expiry.found(object, group, key, now)
    }

    // MARK: Changes of the store and the layout

    func start(_ now: Now) { expiry.look(at: now) }

    /// The replica has given up what it knew of its store.
    func restart() { tombstones.restart() }
    func followLayout() { tombstones.disturb() }

    func forget(_ partitions: Set<PartitionIndex>) {
        if !partitions.isEmpty { tombstones.forget { partitions.contains($0.partition) } }
    }

    func forgetTombstone(of key: ObjectKey) { tombstones.forget(key.bytes) }
    func scrubHasPassed() { tombstones.walkForUnread() }

    // MARK: Steps

    /// At each periodic tick, and when a round is reached.
    func tick(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, view.rounds.current > 0, !view.hasStopped else { return }
        searchForLostRecords()
        restorer.tick(isSearching: tombstones.walk != nil, now, &effects)
        tombstones.lookAgain()
        layToRest()
        tombstones.walkAgainIfNeeded()
        expiry.tick(now)
        if tombstones.walk == nil, expiry.needsWalk || folder.needsWalk {
            tombstones.walk = TombstoneWalk(findsTombstones: false)
        }
        schedule(now, &effects)
        deletesSince = tombstones.waiting.isEmpty ? nil : deletesSince ?? now.monotonic
        roundSince = roundWaits ? roundSince ?? now.monotonic : nil
    }

    func wantRound() {
        if tombstones.wantedRound > view.rounds.wanted { events.append(.roundWanted(tombstones.wantedRound)) }
    }

    private func searchForLostRecords() {
        if restorer.wantsSearch(isSearching: tombstones.walk != nil) {
            tombstones.walk = TombstoneWalk(findsTombstones: false)
        }
    }

    private func schedule(_ now: Now, _ effects: inout Effects) {
        guard !isTimerSet, service == .serving, !view.hasStopped else { return }
        let removes =
            tombstones.isRested(at: view.rounds.current, rest: rest) || expiry.hasWork || folder.handedBackBacklog > 0
            || purge.hasWork
        let folds = folder.backlog > 0
        isTimerSet = removes || folds || restorer.hasWork || tombstones.hasLooksLeft || tombstones.canWalk
        if isTimerSet {
            // Work that is told to wait makes the budget grow. A walk that finds nothing is not worth that.
            let goesOn = removes ? context.mayBegin(.reclaim, now) : context.budget.hasCredit(.reclaim)
            let isPaid = tombstones.prepaid.hasCredit || expiry.prepaid.hasCredit || folder.prepaid.hasCredit
            effects.append(
                .setTimer(
                    .reclaim, at: now.monotonic + (goesOn || isPaid || folds ? Self.pause.usual : Self.pause.long)))
        } else if !isReclaiming {
            (tombstones.prepaid, expiry.prepaid, folder.prepaid) = (Prepaid(), Prepaid(), Prepaid())
        }
    }

    /// The timer has fired.
    func step(_ now: Now, _ effects: inout Effects) {
        isTimerSet = false
        guard service == .serving, !view.hasStopped, !replica.disk.isReadOnly else { return }
        if restorer.hasWork { searchForLostRecords() }
        restorer.step(now)
        followFeeds()
        let may = context.mayBegin(.reclaim, now) || tombstones.prepaid.hasCredit
        tombstones.waitsSince = may ? nil : tombstones.waitsSince ?? now.monotonic
        var left = may ? Self.step : 0
        let spared = Self.step - Self.step(for: tombstones.rested(at: view.rounds.current, rest: rest), over: 512)
        while left > spared, context.reclaimLoads < Self.step, hasCredit,
            let tombstone = tombstones.popRested(at: view.rounds.current, rest: rest)
        {
            left -= 1
            reclaim(tombstone, &effects)
        }
        // Nobody knows how many expired keys a walk will find.
        expiry.step(
            atMost: tombstones.walk == nil ? Self.step(for: expiry.backlog, over: 256) : Self.step, now, &effects)
        purge.step(atMost: Self.step, now, &effects)
        folder.discharge(atMost: Self.step(for: folder.handedBackBacklog, over: 256), &effects)
        folder.fold(atMost: Self.step(for: folder.backlog, over: 32), &effects)
        guard service == .serving else { return }
        layToRest()
        tombstones.walkAgainIfNeeded()
        if !expiry.isCrowded { walk(atMost: left, now, &effects) }
        schedule(now, &effects)
    }

    // MARK: Tombstones

    /// Tombstones whose events every owner has begin to rest.
    private func layToRest() {
        followFeeds()
        let othersWait = !tombstones.hasRoom || tombstones.isIncomplete
        for _ in 0 ..< Self.looks {
            guard view.rounds.current > 0, let tombstone = tombstones.popWaiting() else { return }
            // The leftovers of lost partitions are removed anyway.
            if !view.owns(tombstone.group), !replica.state.takesOver(tombstone.group) { continue }
            if layout.handover(in: tombstone.group) != nil {
                // The handover may take for ever, and other tombstones need not wait for it.
                if othersWait { tombstones.leaveToNextVersion() } else { tombstones.putBack(tombstone) }
            } else if isEverywhere(tombstone) {
                tombstones.rest(tombstone, since: startOfRest(of: tombstone))
            } else {
                tombstones.putBack(tombstone)
            }
        }
    }

    /// A tombstone is what tells a watcher of a delete, so its rest begins when the feed's oldest cursor has passed it. The round is
    /// rounded up, so that a long feed takes few queues.
    private func startOfRest(of tombstone: Tombstone) -> UInt64 {
        guard feedChanges > 0, !tombstone.isOfRemovedRanks, !omits(.keepingTombstonesForFeeds),
            let feed = view.properties.feed(of: ObjectKey(stored: tombstone.key).prefixes.bucket), feed.isOn
        else { return view.rounds.current }
        let step = max(1, feed.rounds / 16)
        return (view.rounds.current + feed.rounds + step - 1) / step * step
    }

    private func followFeeds() {
        if exchange(&feedChanges, with: view.properties.feedChanges) != feedChanges { tombstones.disturb() }
    }

    private func isEverywhere(_ tombstone: Tombstone) -> Bool {
        clocks.isEverywhere(
            tombstone.context, in: tombstone.group,
            others: omits(.forgetting) ? [] : view.otherOwners(of: tombstone.group))
    }

    private func reclaim(_ tombstone: Tombstone, _ effects: inout Effects) {
        let key = ObjectKey(stored: tombstone.key)
        switch store.get(tombstone.group, tombstone.key) {
        case .pending(let ticket): context.awaitLoad(ticket, tombstone.group, key, then: .tombstone(tombstone))
        case let result: loaded(result, of: tombstone, key, isOvertaken: false, &effects)
        }
    }

    /// The record is removed if it is exactly what it was when it began to rest.
    func loaded(
        _ result: ReadResult, of tombstone: Tombstone, _ key: ObjectKey, isOvertaken: Bool, _ effects: inout Effects
    ) {
        if isOvertaken { return tombstones.putBack(tombstone) }
        guard let object = read(result, key, &effects), service == .serving else { return }
        if tombstone.isOfRemovedRanks {
            let isDone = folder.dischargeRanks(of: object, KeptKey(group: tombstone.group, key: key), &effects)
            return isDone ? () : tombstones.putBackUnlessCrowded(tombstone)
        }
        guard object.isTombstone && object.context == tombstone.context || omits(.exactState) else { return }
        guard layout.handover(in: tombstone.group) == nil, isEverywhere(tombstone) else {
            return tombstones.putBack(tombstone)
        }
        do throws(StorageFailure) {
            try store.remove(key, covered: object.context, tombstone.group)
            counters.reclaimed += 1
            replica.barriers.request()
        } catch {
            tombstones.putBack(tombstone)
            effects.append(.note(.writesRefused(error)))
        }
    }

    /// Pays for a record, and returns its object.
    private func read(_ result: ReadResult, _ key: ObjectKey, _ effects: inout Effects) -> CausalObject? {
        tombstones.prepaid.spend(bytes: result.size, or: &context.budget)
        switch store.interpret(result, key, &effects) {
        case .object(let object): return object
        case .corrupt: tombstones.couldNotRead()
        case .absent, .pending: break
        }
        return nil
    }

    // MARK: The walk

    /// Looks at the next keys of the store for tombstones, TTLs and entries that are handed back.
    private func walk(atMost count: Int, _ now: Now, _ effects: inout Effects) {
        var left = count
        while left > 0, tombstones.canWalk, var walk = tombstones.walk {
            if walk.groups == nil {
                expiry.walkBegins()
                folder.walkBegins()
                walk.groups = ArraySlice(store.groups.filter { $0.n > 0 })
            }
            guard let group = walk.groups?.first else { return tombstones.walk = nil }
            defer { tombstones.walk = walk }
            let keys = store.keys(in: group, from: walk.start, limit: left)
            for (place, bytes) in keys.enumerated() {
                guard hasCredit else { return walk.start = bytes.detached }
                let (key, result) = (ObjectKey(stored: bytes), store.get(group, bytes))
                if case .pending(let ticket) = result {
                    (walk.start, walk.isReading, walk.left) = (bytes.next, true, left - place - 1)
                    return context.awaitLoad(ticket, group, key, then: .walk)
                }
                look(at: result, of: key, group, now, &effects)
            }
            if keys.count < left { walk.groups?.removeFirst() }
            walk.start = keys.count < left ? ByteBuffer() : keys.last?.next ?? ByteBuffer()
            left -= max(keys.count, 1)
        }
    }

    func walkLoaded(_ result: ReadResult, of key: ObjectKey, _ group: Group, _ now: Now, _ effects: inout Effects) {
        look(at: result, of: key, group, now, &effects)
        guard let left = tombstones.walk?.left, tombstones.walk?.isReading == true else { return }
        tombstones.walk?.isReading = false
        if service == .serving { walk(atMost: left, now, &effects) }
        schedule(now, &effects)
    }

    private func look(at result: ReadResult, of key: ObjectKey, _ group: Group, _ now: Now, _ effects: inout Effects) {
        guard let object = read(result, key, &effects) else { return }
        if !object.isTombstone { found(object, group, key, now) }
        guard tombstones.walk?.findsTombstones == true,
            object.isTombstone || view.rule(of: key).ranked?.hasRemovedRank(object) == true
        else { return }
        guard layout.handover(in: group) == nil else { return tombstones.leaveToNextVersion() }
        guard object.isTombstone else { return tombstones.found(Tombstone(ofRemovedRanks: key, in: group)) }
        tombstones.found(Tombstone(group: group, key: key.bytes, context: object.context))
        // A record that could not be read at the start may have named events that the clock lacks since. No other owner may be able to
        // bring them, and it is enough that the tombstone covers them.
        guard view.owns(group), !clocks.clock(of: group).hasLastDots(of: object.context) else { return }
        _ = replica.merger.handle(Array(object.context.lastDots), of: key, group, &effects)
        if !clocks.clock(of: group).hasLastDots(of: object.context) { tombstones.couldNotRead() }
    }

    // MARK: Status

    /// So many waiting tombstones are looked at for the owners that hold them up.
    private static let sample = 64

    /// Rule 8: hints are kept here that were stored before this node's round.
    private var hintsHoldTheRound: Bool { replica.oldestHintRound.map { $0 < view.rounds.current } ?? false }

    /// Whether a later round is wanted, and a member or this node's hints hold it up.
    private var roundWaits: Bool {
        let rounds = view.rounds
        return rounds.wanted > rounds.current && rounds.current > 0 && rounds.pending == nil
            && (!rounds.behind(of: view.otherMembers).isEmpty || hintsHoldTheRound)
    }

    func status(at now: Instant) -> ReclaimStatus {
        let rounds = view.rounds
        let unadvertised = tombstones.waiting.prefix(Self.sample).flatMap { tombstone in
            view.otherOwners(of: tombstone.group).filter { !clocks[tombstone.group].hasTold($0, of: tombstone.context) }
        }
        return ReclaimStatus(
            round: rounds.current, wantedRound: rounds.wanted, waiting: tombstones.waiting.count,
            resting: tombstones.restingCount,
            noted: folder.handedBackCount, isWalking: tombstones.walk != nil, unadvertised: Set(unadvertised).sorted(),
            behind: rounds.wanted > rounds.current ? rounds.behind(of: view.otherMembers) : [],
            since: rounds.since.map { now - $0 })
    }

    func waiting(at now: Instant) -> [Waiting] {
        let status = status(at: now)
        var waiting = status.unadvertised.map {
            Waiting(
                "\(status.waiting) deletes", why: view.obstacle($0) ?? "it has not told that it has them durably",
                since: deletesSince, at: now, member: $0)
        }
        if status.waiting > 0, waiting.isEmpty {
            waiting.append(
                Waiting(
                    "\(status.waiting) deletes", why: "they are not durable here, or not looked at yet",
                    since: deletesSince, at: now))
        }
        if let since = tombstones.waitsSince {
            waiting.append(
                Waiting("\(status.resting) resting deletes", why: context.budgetReason, since: since, at: now))
        }
        guard roundWaits else { return waiting }
        // The node may have waited for an earlier round before.
        let (what, since) = (
            "round \(status.round + 1)", [roundSince ?? now, view.rounds.since].compactMap(\.self).max()
        )
        for member in status.behind {
            waiting.append(
                Waiting(
                    what, why: view.obstacle(member) ?? "it has not told that it has reached round \(status.round)",
                    since: since, at: now, member: member))
        }
        if hintsHoldTheRound, !purge.hasWork {
            waiting.append(
                Waiting(what, why: "hints are kept here from before round \(status.round)", since: since, at: now))
        }
        return waiting
    }
}
