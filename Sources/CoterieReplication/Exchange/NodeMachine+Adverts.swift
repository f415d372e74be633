// Anti-entropy by partition clocks (design, section 4, rules 6 and 7): what it costs is what is missing.
//
// At each tick a node tells the other owners of a group what it has handled, if that has grown. Whoever lacks something
// that a peer had already at the tick before asks for it: until then it is probably on its way. A dot that every owner
// has advertised is forgotten by the index.
//
// What must hold: nobody advertises what a crash could take back, and nothing is forgotten that no other owner has
// advertised. Whoever lacks an event finds it in some owner's index; where it does not (its store was lost, or it was away for
// longer than the indexes have room), it takes the group's whole content.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule

extension NodeMachine {
    /// The tick of anti-entropy.
    func exchange(_ now: Now, _ effects: inout Effects) {
        guard !hasStopped else { return }
        effects.append(.setTimer(.exchange, at: now.monotonic + settings.exchangeInterval))
        tendLayout(now)
        forgetOldQuestions(now)
        repairedWhole = []
        lastReads.tick()
        tendRounds(now, &effects)
        tendListings(now, &effects)
        // What is copied while slots move may be given away soon.
        if layout.moves.isEmpty { engine.tidyUp() } else { engine.putOffTidying() }
        giveUpEarlyEvents(&effects)
        tendSuccession(now, &effects)
        tendRecovery(now, &effects)
        spreadDismissal(&effects)
        guard service == .serving else { return }
        exchanges.giveUp(olderThan: settings.repairTimeout, at: now.monotonic)
        // Repairs ask for no barrier of their own, and only what is durable is told.
        if knowledge.hasJournal { barriers.await(.told, .durable) }
        advertiseUnlessBusy(now, &effects)
        lookForLacking(now, &effects)
        tendFolds(now)
        tendMarkers(now, &effects)
        watchExchange(now)
    }

    /// Events have become durable. While they are many the tick is not waited for: it would keep requests waiting, and so would each
    /// checkpoint that has to write indexes of megabytes.
    func advertiseIfBusy(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, !isStopping else { return }
        let stripes = exchanges.turns.take(
            durable: knowledge.journalStart, eachAfter: settings.exchangeEvents, interval: settings.exchangeInterval,
            at: now.monotonic)
        if !stripes.isEmpty { advertiseGrown(in: stripes, &effects) }
    }

    /// All that has grown; later, where each stripe has had its turn.
    func advertiseUnlessBusy(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, !hasStopped else { return }
        let respite = exchanges.turns.respite(
            durable: knowledge.journalStart, interval: settings.exchangeInterval, at: now.monotonic)
        if let respite { effects.append(.setTimer(.adverts, at: respite)) } else { advertiseGrown(in: .all, &effects) }
    }

    private func advertiseGrown(in stripes: Stripes, _ effects: inout Effects) {
        let grown = knowledge.unadvertised(in: stripes)
        for group in grown { knowledge.update(group) { $0.isUnadvertised = false } }
        advertise(grown, &effects)
        for group in grown { forget(group) }
        if !grown.isEmpty {
            counters.forgottenEarly += knowledge.limitIndexes(to: settings.maxIndexBytes, others: otherOwners)
        }
    }

    /// A peer is connected, or under this version now: it hears all that counts only there.
    func tellProgress(to member: MemberNumber, _ effects: inout Effects) {
        if service == .serving { advertise(knowledge.known, to: member, &effects) }
        reportRound(to: member, &effects)
        scrub.restoration.hurry()
    }

    /// To all that are connected.
    func advertise(_ groups: [Group], _ effects: inout Effects) {
        guard service == .serving else { return }
        for member in peers.keys where isConnected(member) { advertise(groups, to: member, &effects) }
    }

    private func advertise(_ groups: [Group], to member: MemberNumber, _ effects: inout Effects) {
        let shared = groups.filter { ($0.n > 1 || !layout.moves.isEmpty) && isSharedGroup($0, with: member) }
        guard !shared.isEmpty else { return }
        exchanges.adverts += 1
        let adverts = shared.map { Adverts.Advert(group: $0, clock: told(of: $0)) }
        counters.adverts += adverts.count
        effects.append(
            .send(
                .adverts(
                    Adverts(epoch: layout.epoch, number: exchanges.adverts, round: rounds.current, adverts: adverts)),
                to: member))
    }

    private func told(of group: Group) -> PartitionClock {
        settings.omitted.contains(.durableClock) ? knowledge.clock(of: group) : knowledge[group].durable
    }

    /// What another owner has.
    func receive(_ adverts: Adverts, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        hears(adverts.epoch, from: member, now, &effects)
        guard adverts.epoch == layout.epoch, let life = peers[member]?.nonce else { return }
        for advert in adverts.adverts where isSharedGroup(advert.group, with: member) {
            let isNews = knowledge.update(advert.group) { known in
                if let heard = known.heard[member], heard.life == life, heard.number >= adverts.number { return false }
                known.heard[member] = HeardClock(
                    life: life, number: adverts.number, round: adverts.round, clock: advert.clock)
                return true
            }
            guard isNews else { continue }
            if !advert.clock.isSubset(of: knowledge.clock(of: advert.group)) { exchanges.suspects.insert(advert.group) }
            forget(advert.group)
        }
    }

    /// Whether both have the group: as owners, or as the successor of one.
    func isSharedGroup(_ group: Group, with member: MemberNumber) -> Bool {
        group.n > 0 && Int(group.n) <= layout.replicas && Int(group.partition.rawValue) < layout.partitionCount
            && (layout.isOwner(me, of: group) || takesOver(group))
            && (layout.isOwner(member, of: group) || layout.handover(in: group)?.to == member)
    }

    func otherOwners(of group: Group) -> [MemberNumber] {
        layout.preferenceList(for: group).primaries.filter { $0 != me }
    }

    /// Of groups that this node alone has since the layout changed: nobody's word will ever move them.
    func forgetWhereAlone() {
        for group in knowledge.known where layout.holders(of: group).allSatisfy({ $0 == me }) { forget(group) }
    }

    private func forget(_ group: Group) {
        let others = layout.holders(of: group).filter { $0 != me }
        if settings.omitted.contains(.forgetting) {
            knowledge.update(group) { $0.forgetEarly(heldByAnyOf: others) }
        } else {
            knowledge.update(group) { $0.forget(heldBy: others) }
        }
    }

    /// Asks for what is lacking and not just on its way.
    private func lookForLacking(_ now: Now, _ effects: inout Effects) {
        exchanges.due.removeAll(keepingCapacity: true)
        var lacking: [PartitionIndex] = []
        for group in exchanges.suspects.sorted() {
            // Who takes a slot over gets what it lacks with the scan, and after it as any owner.
            if !transition.takeovers.isEmpty, transition.takeovers[group.partition]?.isDone == false { continue }
            let own = knowledge.clock(of: group)
            let before = exchanges.settled[group] ?? [:]
            var settled: [MemberNumber: PartitionClock] = [:]
            for (member, heard) in knowledge.heard(of: group) where !heard.clock.isSubset(of: own) {
                settled[member] = heard.clock
            }
            exchanges.settled[group] = settled.isEmpty ? nil : settled
            if settled.isEmpty {
                exchanges.suspects.remove(group)
                exchanges.lastSource[group] = nil
                continue
            }
            let sources = before.keys.sorted().filter { member in
                guard let clock = before[member], isReachable(member) else { return false }
                return !clock.isSubset(of: own)
            }
            if !sources.isEmpty { lacking.append(group.partition) }
            guard !exchanges.isPulling(group) else { continue }
            // Each in its turn: one that is refilled refuses, and one that hangs does not answer.
            let next = exchanges.lastSource[group].flatMap { last in sources.first { $0 > last } }
            guard let source = next ?? sources.first else { continue }
            exchanges.lastSource[group] = source
            exchanges.due.append((group, source))
        }
        arrears.found(in: lacking, at: now.monotonic, nextWithin: settings.exchangeInterval + settings.hintAfter)
        pullDue(now, &effects)
    }
}
