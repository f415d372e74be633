// Anti-entropy by partition clocks (Rules, section 4, rules 6 and 7): it costs what is missing.
//
// At each tick a node advertises to the other owners of a group what it has handled, if that has grown. An owner that lacks events
// which a peer already had at the tick before pulls them; until then they are probably on their way. The index forgets a dot that
// every owner has advertised.
//
// What must hold: no node advertises what a crash could take back, and no event is forgotten that no other owner has advertised. An
// owner that lacks an event finds it in some owner's index, or else takes the group's whole content.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import DequeModule

/// One key of an offer, on its way into the store.
struct Offered {
    let object: OfferedObject
    let round: UInt64
    let source: MemberNumber
}

/// Advertises this replica's clocks, and pulls what it lacks.
final class AntiEntropy: RepairPart {
    private struct Pulling {
        let group: Group
        let source: MemberNumber
        let since: Instant
    }

    let context: RepairContext
    private let rebuilder: Rebuilder
    /// How often this incarnation has advertised.
    private var adverts: UInt64 = 0
    private var turns = AdvertTurns()
    /// By correlation id.
    private var pulls: [UInt64: Pulling] = [:]
    /// Pulls that have timed out, one for each group and source. Their offers are still taken: a source's budget may delay all of them.
    private var overdue: [UInt64: Pulling] = [:]
    /// Groups in which a peer may have more than this node.
    private(set) var suspects: Set<Group> = []
    /// What peers had handled at the last tick. What is still lacking of that is not just on its way.
    private var settled: [Group: [MemberNumber: PartitionClock]] = [:]
    /// For groups that still lack something, who was last chosen as the source.
    private var lastSource: [Group: MemberNumber] = [:]
    /// Pulls for which there was no room yet, in order.
    private var due: Deque<(group: Group, source: MemberNumber)> = []
    /// Keys whose objects were offered by their digest alone, and are needed.
    private var wanted: [Group: [ObjectKey]] = [:]
    private var watch = SyncWatch()

    init(_ context: RepairContext, _ rebuilder: Rebuilder) {
        self.context = context
        self.rebuilder = rebuilder
    }

    func tick(_ now: Now, _ effects: inout Effects) {
        for (id, pull) in pulls where now.monotonic - pull.since >= settings.repairTimeout {
            overdue = overdue.filter { $0.value.group != pull.group || $0.value.source != pull.source }
            overdue[id] = pulls.removeValue(forKey: id)
        }
        // Repairs ask for no barrier of their own, and only what is durable is advertised.
        if clocks.hasJournal { replica.whenDurable(nil) }
        advertiseUnlessBusy(now, &effects)
        replica.indexQuota.tick(at: now.monotonic)
        lookForLacking(now, &effects)
        watch.look(
            at: view.otherMembers.map { ($0, view.isWell($0)) }, lacked: Set(settled.values.flatMap(\.keys)),
            now.monotonic)
    }

    /// In a new epoch everything is advertised anew.
    func restart() { (pulls, overdue, suspects, settled, due, wanted) = ([:], [:], [], [:], [], [:]) }

    func interrupt(_ source: MemberNumber) {
        pulls = pulls.filter { $0.value.source != source }
        overdue = overdue.filter { $0.value.source != source }
    }

    // MARK: Adverts

    /// A busy owner does not wait for the tick. That would keep requests waiting, and so would checkpoints of large indexes.
    func advertiseIfBusy(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, !view.isStopping else { return }
        let stripes = turns.take(
            durable: clocks.journalStart, eachAfter: settings.exchangeEvents, interval: settings.exchangeInterval,
            at: now.monotonic)
        if !stripes.isEmpty { advertiseGrown(in: stripes, &effects) }
    }

    /// Advertises all that has grown, or later if each stripe has had its turn.
    func advertiseUnlessBusy(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, !view.hasStopped else { return }
        let respite = turns.respite(
            durable: clocks.journalStart, interval: settings.exchangeInterval, at: now.monotonic)
        if let respite { effects.append(.setTimer(.adverts, at: respite)) } else { advertiseGrown(in: .all, &effects) }
    }

    private func advertiseGrown(in stripes: Stripes, _ effects: inout Effects) {
        let grown = clocks.unadvertised(in: stripes)
        guard !grown.isEmpty else { return }
        for group in grown { clocks.update(group) { $0.isUnadvertised = false } }
        advertise(grown, to: view.otherMembers, &effects)
        for group in grown { forgetAdvertised(group) }
        counters.forgottenEarly += clocks.limitIndexes(to: settings.maxIndexBytes, others: view.otherOwners)
    }

    func advertiseAll(to members: [MemberNumber], _ effects: inout Effects) {
        if service == .serving { advertise(clocks.known, to: members, &effects) }
    }

    private func advertise(_ groups: [Group], to members: [MemberNumber], _ effects: inout Effects) {
        for member in members where view.isConnected(member) {
            let shared = groups.filter { ($0.n > 1 || !layout.moves.isEmpty) && shares($0, with: member) }
            guard !shared.isEmpty else { continue }
            adverts += 1
            counters.adverts += shared.count
            let list = shared.map {
                Adverts.Advert(
                    group: $0, clock: omits(.durableClock) ? clocks.clock(of: $0) : clocks[$0].durable,
                    pending: pending(in: $0))
            }
            // A batch that is dropped changes no clock, and the others must hear of that too.
            for advert in list where !advert.pending.isEmpty {
                clocks.update(advert.group) { $0.isUnadvertised = true }
            }
            effects.append(
                .send(
                    .adverts(Adverts(epoch: layout.epoch, number: adverts, round: view.rounds.current, adverts: list)),
                    to: member))
        }
    }

    /// An ordered write enters the log when it is chosen, and so perhaps behind events that it has not seen.
    private func pending(in group: Group) -> PartitionClock {
        guard let record = replica.acceptors[group] else { return PartitionClock() }
        let known = clocks[group]
        var pending = PartitionClock(known.durable.missing(from: known.clock))
        for write in record.unapplied?.writes ?? [] { pending.add(write.lastDot) }
        return pending
    }

    func unsent(_ adverts: Adverts) {
        for advert in adverts.adverts { clocks.update(advert.group) { $0.isUnadvertised = true } }
    }

    func receive(_ adverts: Adverts, from member: MemberNumber) {
        guard adverts.epoch == layout.epoch, let life = view.peers[member]?.nonce else { return }
        replica.indexQuota.heard(from: member)
        for advert in adverts.adverts where shares(advert.group, with: member) {
            let isNews = clocks.update(advert.group) { known in
                if let heard = known.heard[member], heard.life == life, heard.number >= adverts.number { return false }
                known.heard[member] = HeardClock(
                    life: life, number: adverts.number, round: adverts.round, clock: advert.clock,
                    pending: advert.pending)
                return true
            }
            guard isNews else { continue }
            if !advert.clock.isSubset(of: clocks.clock(of: advert.group)) { suspects.insert(advert.group) }
            forgetAdvertised(advert.group)
        }
    }

    /// No advert will ever move the index of a group that this node alone has since the layout changed.
    func forgetWhereAlone() {
        for group in clocks.known where layout.holders(of: group).allSatisfy({ $0 == me }) { forgetAdvertised(group) }
    }

    private func forgetAdvertised(_ group: Group) {
        let (others, isEarly) = (layout.holders(of: group).filter { $0 != me }, omits(.forgetting))
        clocks.update(group) { if isEarly { $0.forgetEarly(heldByAnyOf: others) } else { $0.forget(heldBy: others) } }
    }

    // MARK: Pulls

    private func lookForLacking(_ now: Now, _ effects: inout Effects) {
        due.removeAll(keepingCapacity: true)
        var lacking: [PartitionIndex] = []
        // A successor gets what it lacks with its scan.
        for group in suspects.sorted() where !replica.state.isIncomplete(group.partition) {
            let (own, before) = (clocks.clock(of: group), settled[group] ?? [:])
            let ahead = clocks.heard(of: group).mapValues(\.clock).filter { !$0.value.isSubset(of: own) }
            guard !ahead.isEmpty else {
                suspects.remove(group)
                (settled[group], lastSource[group]) = (nil, nil)
                continue
            }
            settled[group] = ahead
            let sources = before.filter { view.isReachable($0.key) && !$0.value.isSubset(of: own) }.keys.sorted()
            if !sources.isEmpty { lacking.append(group.partition) }
            // The sources take turns: one that is rebuilt refuses, and one that hangs does not answer.
            guard !isPulling(group),
                let source = lastSource[group].flatMap({ last in sources.first { $0 > last } }) ?? sources.first
            else { continue }
            lastSource[group] = source
            due.append((group, source))
        }
        replica.state.lag.found(
            in: lacking, at: now.monotonic, nextWithin: settings.exchangeInterval + settings.hintAfter)
        pullDue(now, &effects)
    }

    private func isPulling(_ group: Group) -> Bool { pulls.values.contains { $0.group == group } }

    private func pullDue(_ now: Now, _ effects: inout Effects) {
        while pulls.count < settings.pullsAtOnce, let (group, source) = due.popFirst() {
            if view.isReachable(source), !isPulling(group) { pull(group, from: source, now, &effects) }
        }
    }

    private func pull(_ group: Group, from source: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard replica.disk.takesMore else { return }
        // A full disk asks for no large objects. Tombstones are small, and come unasked.
        let keys = wanted.removeValue(forKey: group) ?? []
        let pull = Pull(
            exchange: view.node.nextCorrelationID(), epoch: layout.epoch, group: group,
            handled: replica.disk.notWanted(in: group, handled: clocks.clock(of: group)),
            wanted: replica.disk.declinesTransfers ? [] : keys, maxBytes: settings.scanBatchBytes)
        pulls[pull.exchange] = Pulling(group: group, source: source, since: now.monotonic)
        counters.pulls += 1
        effects.append(.send(.pull(pull), to: source))
    }

    func unsent(_ pull: Pull, to member: MemberNumber) { pulls[pull.exchange] = nil }

    /// What cannot be taken now is asked for again at a later tick.
    func receive(_ offer: Offer, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let asked = pulls[offer.exchange] ?? overdue[offer.exchange], asked.source == member else { return }
        (pulls[offer.exchange], overdue[offer.exchange]) = (nil, nil)
        guard service == .serving, offer.epoch == layout.epoch else { return }
        let group = asked.group
        defer { pullDue(now, &effects) }
        guard case .batch(let objects, let isLast, let isForgotten) = offer.status else { return }
        guard !view.isTooOld(offer.round) else { return counters.tooOld += 1 }
        let before = clocks.clock(of: group)
        for object in objects {
            take(
                Offered(object: object, round: offer.round, source: member), of: group,
                over: store.load(group, object.key, &effects), now, &effects)
        }
        if replica.disk.declinesTransfers { replica.disk.decline(objects, in: group) }
        // After an overdue offer, the pull that has replaced it goes on.
        guard !isPulling(group), pulls.count < settings.pullsAtOnce else { return }
        if wanted[group] != nil || !isLast && clocks.clock(of: group) != before {
            pull(group, from: member, now, &effects)
        } else if isLast, isForgotten, service == .serving {
            rebuilder.fetch(group, from: member, now, &effects)
        }
    }

    func take(_ taken: Offered, of group: Group, over local: LocalObject, _ now: Now, _ effects: inout Effects) {
        let offered = taken.object
        if case .pending(let ticket) = local {
            context.awaitLoad(ticket, group, offered.key, then: .offered(taken))
        } else if let object = offered.object {
            counters.offersTaken += 1
            replica.merger.merge(
                repair(of: offered.key, in: group, object, round: taken.round), over: local, also: offered.dots,
                from: taken.source, now, &effects)
        } else if case .object(let own) = local, own.digest == offered.digest {
            _ = replica.merger.handle(offered.dots.filter(own.holdsOrCovers), of: offered.key, group, &effects)
        } else {
            wanted[group, default: []].append(offered.key)
        }
    }

    // MARK: Status

    /// O(groups × owners).
    func status(at now: Instant) -> ExchangeStatus {
        var status = ExchangeStatus(of: self, watch, at: now)
        status.pullsUnderWay = pulls.count
        return status
    }

    func waiting(at now: Instant) -> [Waiting] {
        let here =
            service != .serving
            ? "this node does not serve: \(service)"
            : replica.disk.isReadOnly ? Waiting.readOnlyReason : "they are being fetched"
        return replica.indexQuota.waiting(at: now)
            + view.otherMembers.compactMap { member in
                watch.lacking[member].map {
                    Waiting("events", why: view.obstacle(member) ?? here, since: $0, at: now, member: member)
                }
            }
    }
}
