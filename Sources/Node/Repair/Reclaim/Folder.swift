// Makes objects smaller that grow with their operations, such as counters (docs/internals/types.md, "Folding").
//
// What must hold, for what the types do (`ReplicatedType.fold`):
//   - *Settled*: every owner and successor has advertised the dot's event, and all that it has advertised is here. So what an owner
//     took before it had the event is known. That includes the ordered batches that it had accepted and not yet applied.
//   - *Closed*: no node in round r + 2 or later takes an operation id of round r. Once all nodes are in round r + 3, no earlier content
//     is on its way as a message or a hint. No member is more than one round behind, so ids up to this node's round less four are closed.
//   - *Over*: by the same rounds, what an earlier incarnation of this member wrote and nobody has can arrive nowhere any more. So it
//     is with a former owner, counted from this version of the layout. Only an advert of such a round tells what another owner has.
//   - **Nothing is left of a deleted or expired number in the end**, although no request comes for it again. Its removal entries are
//     *handed back* to the members that had added to it, and only without them is the key a tombstone.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire

/// Chooses the objects to fold, and has them folded.
final class Folder: RepairPart {
    /// What came of a look at an object.
    private enum Outcome {
        case folded(CausalObject)
        /// A later look will gain something.
        case waits
        case nothing
    }

    let context: RepairContext
    /// For the keys that are handed back.
    var prepaid = Prepaid()
    /// Lost with a restart: the next update of a key brings it back.
    private var candidates = FoldQueue(limit: 65_536)
    private var handedBack: FoldQueue
    private var pacing = FoldPacing()
    /// Updates of candidates since the last tick.
    private var updates = 0
    /// The time at the last tick; nil unless a majority had confirmed it.
    private var time: WallTime?
    /// The node's identity and its epoch at the last look, each with the round in which it was first seen.
    private var identity: (value: ReplicaID, since: UInt64)?
    private var epoch: (value: Epoch, since: UInt64)?

    /// So many rounds later all nodes refuse what was sent in a round, and all of it that was taken is with its owners.
    private static let closingRounds: UInt64 = 4
    /// So many objects are looked at in a tick if the budget has room, and in any case one for each so many updates. An update takes time
    /// with all entries of its object, so folding must keep pace. But a fold is two writes, and may gain only two entries.
    private static let pace = (looks: 256, updates: 8)

    init(_ context: RepairContext) {
        self.context = context
        handedBack = FoldQueue(limit: context.view.node.settings.endingsRemembered)
    }

    var backlog: Int { candidates.backlog }
    var handedBackBacklog: Int { handedBack.backlog }
    var handedBackCount: Int { handedBack.count }
    var needsWalk: Bool { handedBack.needsWalk }

    func walkBegins() { handedBack.isIncomplete = false }

    private var mayFold: Bool { service == .serving && !replica.disk.isReadOnly && !view.isStopping }

    func tick(_ now: Now) {
        lookAtIdentity()
        time = view.isClockAgreed ? now.wall : nil
        handedBack.lookAgain()
        pacing.tick()
        let hasBudget = candidates.count > 0 && mayFold && context.mayBegin(.reclaim, now)
        candidates.lookAgain(
            atMost: (hasBudget ? Self.pace.looks : 0) + exchange(&updates, with: 0) / Self.pace.updates)
    }

    private func lookAtIdentity() {
        let round = view.rounds.current
        guard round > 0 else { return }
        if identity?.value != store.minter.identity { identity = (store.minter.identity, round) }
        if epoch?.value != layout.epoch { epoch = (layout.epoch, round) }
    }

    /// Ids are closed, and incarnations are over, by rounds alone.
    private func wantNextRound() {
        if view.rounds.wanted <= view.rounds.current { events.append(.roundWanted(view.rounds.current + 1)) }
    }

    // MARK: Objects that are updated

    func updated(_ key: KeptKey) {
        updates += 1
        candidates.append(key)
    }

    func fold(atMost count: Int, _ effects: inout Effects) {
        for _ in 0 ..< count {
            guard mayFold, replica.disk.takesMore, let candidate = candidates.next() else { return }
            switch look(at: candidate, &effects) {
            case .nothing:
                candidates.lookedInVain()
                continue
            case .waits: candidates.putBack(candidate)
            case .folded(let object):
                guard isWorthFolding(object, candidate.key) else { continue }
                candidates.append(candidate)
            }
            wantNextRound()
        }
    }

    private func isWorthFolding(_ object: CausalObject, _ key: ObjectKey) -> Bool {
        view.rule(of: key).isWorthFolding(object, by: store.minter.identity, entries: settings.foldedEntries)
    }

    private func look(at candidate: KeptKey, _ effects: inout Effects) -> Outcome {
        guard view.owns(candidate.group) else { return .nothing }
        // A successor counts as an owner here, and may not have everything yet.
        guard layout.handover(in: candidate.group) == nil else { return .waits }
        // A record on disk was not updated lately, and is read with its next update.
        guard case .typed(let type) = view.rule(of: candidate.key),
            case .object(let object) = store.load(candidate.group, candidate.key, &effects),
            isWorthFolding(object, candidate.key)
        else { return .nothing }
        // An object that is nearly full will soon refuse ids, so it does not rest.
        let isNearlyFull = object.isLarger(than: limits.maxObjectBytes / 4 * 3)
        guard isNearlyFull || pacing.admits(candidate, entries: object.siblings.count) else { return .waits }
        return fold(object, type, candidate, isHandedBack: false, &effects)
    }

    // MARK: Entries that are handed back

    func stored(_ object: CausalObject, of key: KeptKey, pays: Bool) {
        // A large object may have thousands of such entries, so whose they are is asked once in a tick and not at each write.
        guard store.isLarge(object) || view.rule(of: key.key).isHandedBack(object, to: { actsFor($0, in: key.group) })
        else { return }
        handedBack.add(key)
        if pays { prepaid.pay(bytes: 0) }
    }

    /// Entries that are still needed take no room in the queue, or the store would be walked for them without end.
    func found(_ object: CausalObject, _ group: Group, _ key: ObjectKey) {
        guard case .typed(let type) = view.rule(of: key), type.isHandedBack(object, to: { actsFor($0, in: group) }),
            layout.holders(of: group).contains(me), foldsInTheEnd(object, type, in: group)
        else { return }
        handedBack.add(KeptKey(group: group, key: key))
    }

    func discharge(atMost count: Int, _ effects: inout Effects) {
        for _ in 0 ..< count {
            guard mayFold, replica.disk.takesMore, context.reclaimLoads < Reclaimer.step,
                prepaid.hasCredit(or: context.budget), let key = handedBack.next()
            else { return }
            if isTime(for: key) { discharge(store.load(key.group, key.key, &effects), of: key, &effects) }
        }
    }

    func loaded(_ local: LocalObject, of key: KeptKey, _ effects: inout Effects) {
        if isTime(for: key) { discharge(local, of: key, &effects) }
    }

    /// Otherwise the key is put back, or forgotten if it has gone to other owners.
    private func isTime(for key: KeptKey) -> Bool {
        if mayFold, layout.handover(in: key.group) == nil { return view.owns(key.group) }
        handedBack.putBack(key)
        return false
    }

    private func discharge(_ local: LocalObject, of key: KeptKey, _ effects: inout Effects) {
        if case .pending(let ticket) = local { return context.awaitLoad(ticket, key.group, key.key, then: .handedBack) }
        guard case .object(let object) = local, case .typed(let type) = view.rule(of: key.key) else { return }
        // An object in pages was in memory.
        prepaid.spend(bytes: object.siblings.isPaged ? 0 : object.payloadBytes, or: &context.budget)
        guard type.isHandedBack(object, to: { actsFor($0, in: key.group) }),
            case .waits = fold(object, type, key, isHandedBack: true, &effects)
        else { return }
        handedBack.putBack(key)
        wantNextRound()
    }

    private func actsFor(_ member: MemberNumber, in group: Group) -> Bool { member == me || isLeaving(member, group) }

    /// Whether the member is no owner, or hands its slot over.
    private func isLeaving(_ member: MemberNumber, _ group: Group) -> Bool {
        layout.slot(of: member, in: group).map { $0 == layout.handover(in: group)?.slot } ?? true
    }

    // MARK: Removed ranks

    /// Drops the removed ranks of a key whose entry in the tombstones' queue has rested. The first owner does it, and the others watch.
    /// - Returns: false if the key must be looked at again.
    func dischargeRanks(of object: CausalObject, _ kept: KeptKey, _ effects: inout Effects) -> Bool {
        guard let type = view.rule(of: kept.key).ranked, type.hasRemovedRank(object) else { return true }
        let entries = RankedEntries(of: object, type)
        // A later removal has queued the key again.
        if entries.removals.contains(where: { $0.removed.round &+ 2 > view.rounds.current }) { return true }
        // An event whose annotation all owners have lost is in no clock, and would never be advertised.
        _ = replica.merger.handle(entries.removals.map(\.dot), of: kept.key, kept.group, &effects)
        guard mayFold, layout.holders(of: kept.group).first == me,
            !store.minter.isAhead(object.context, in: kept.group),
            let change = RemovedRanks(view, clocks).discharge(of: entries, in: kept.group),
            case .folded = write(change, over: object, kept, &effects)
        else { return false }
        return true
    }

    // MARK: Folding

    /// What is handed back waits for no other owner.
    private func fold(
        _ object: CausalObject, _ type: AnyReplicatedType, _ kept: KeptKey, isHandedBack: Bool, _ effects: inout Effects
    ) -> Outcome {
        let group = kept.group
        guard KeyTTL(of: object).isUniform(at: time) else { return .waits }
        // No ordinary fold is settled while an owner is away. To find that out in a large object at each tick would keep requests waiting.
        let absent = layout.holders(of: group).filter { $0 != me && !view.isReachable($0) }
        let isHeldUp = store.isLarge(object) && !absent.isEmpty
        let alone = FoldOccasion(
            minter: store.minter.identity, closedBefore: 0, isSettled: { _ in false }, isOver: { _ in false })
        if isHandedBack || !isHeldUp, !store.minter.isAhead(object.context, in: group),
            let occasion = occasion(for: object, kept) ?? (isHandedBack ? alone : nil),
            let change = try? type.fold(object, occasion)
        {
            return write(change, over: object, kept, &effects)
        }
        if isHeldUp {
            guard Outage.isUrgent(object, foldedEntries: settings.foldedEntries, maxObjectBytes: limits.maxObjectBytes),
                !store.minter.isAhead(object.context, in: group),
                let isSettled = settled(kept, without: absent)?.test,
                let change = try? type.outageFolding?.fold(
                    object.withoutTTLMarks,
                    during: Outage(
                        minter: store.minter.identity, absent: absent, nextOrdered: nextOrdered(in: group),
                        isSettled: isSettled))
            else { return .waits }
            return write(change, over: object, kept, &effects)
        }
        // An event whose annotation all owners have lost is in no clock, and would never be settled.
        _ = replica.merger.handle(object.liveDots, of: kept.key, group, &effects)
        return foldsInTheEnd(object, type, in: group) ? .waits : .nothing
    }

    private func foldsInTheEnd(_ object: CausalObject, _ type: AnyReplicatedType, in group: Group) -> Bool {
        let occasion = FoldOccasion.inTheEnd(
            minter: store.minter.identity, retention: retention(of: object),
            isHeir: layout.holders(of: group).first == me, hasLeft: { self.isLeaving($0, group) })
        return (try? type.fold(object, occasion)) != nil
    }

    private func retention(of object: CausalObject) -> IDRetention? {
        guard let time, view.rounds.current > 0 else { return nil }
        return IDRetention(of: object, maxObjectBytes: limits.maxObjectBytes, now: time, round: view.rounds.current)
    }

    /// Which dots are settled among a group's owners, and the oldest round of their adverts. Nil if one of them has advertised nothing,
    /// or something that is not here yet.
    private func settled(_ kept: KeptKey, without absent: [MemberNumber] = []) -> (
        test: (Dot) -> Bool, advertisedIn: UInt64
    )? {
        let (group, known) = (kept.group, clocks[kept.group])
        let others = layout.holders(of: group).filter { $0 != me && !absent.contains($0) }
        guard let adverts = known.caughtUpAdverts(of: others, in: view.rounds.current) else { return nil }
        let advertised = [known.durable] + adverts.clocks
        let open = replica.acceptors[group]?.unapplied?.base.first { $0.key == kept.key }?.context
        return ({ dot in advertised.allSatisfy { $0.contains(dot) } && open?.covers(dot) != false }, adverts.round)
    }

    /// The dots of a batch are spent only when it is chosen.
    private func nextOrdered(in group: Group) -> UInt64 {
        let next = replica.writer.nextOrderedDot(in: group)
        let open = replica.acceptors[group]?.unapplied?.writes.map(\.lastDot).filter { $0.replica == next.replica }
        return max(next.counter, (open?.max()?.counter ?? 0) + 1)
    }

    private func occasion(for object: CausalObject, _ kept: KeptKey) -> FoldOccasion? {
        guard let (isSettled, advertisedIn) = settled(kept) else { return nil }
        let group = kept.group
        lookAtIdentity()
        func isLongAgo(_ since: UInt64?) -> Bool { since.map { advertisedIn >= $0 + Self.closingRounds } ?? false }
        let (round, isOldIdentity, isOldLayout) = (
            view.rounds.current, isLongAgo(identity?.since), isLongAgo(epoch?.since)
        )
        var occasion = FoldOccasion(
            minter: store.minter.identity,
            closedBefore: round < Self.closingRounds ? 0 : round - Self.closingRounds + 1, isSettled: isSettled,
            isOver: { _ in isOldIdentity }, hasLeft: { isOldLayout && !self.layout.isOwner($0, of: group) })
        occasion.retention = retention(of: object)
        occasion.isHeir = isOldIdentity && layout.holders(of: group).first == me
        return occasion
    }

    /// An owner that misses the message gets the fold by anti-entropy.
    private func write(
        _ change: TypeChange, over object: CausalObject, _ kept: KeptKey,
        _ effects: inout Effects
    ) -> Outcome {
        do throws(StorageFailure) {
            guard let write = try replica.writer.fold(change, over: object, kept) else { return .nothing }
            counters.folds += 1
            replica.barriers.request()
            var message = repair(of: kept.key, in: kept.group, write.encoded, round: view.rounds.current)
            (message.digest, message.event) = (write.digest, write.event)
            for owner in layout.holders(of: kept.group) where view.isReachable(owner) {
                effects.append(.send(.store(message), to: owner))
            }
            return .folded(write.object)
        } catch {
            replica.disk.putOff(after: error, &effects)
            return .waits
        }
    }
}
