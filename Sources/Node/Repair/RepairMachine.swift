// All work that no client waits for: hints, anti-entropy, the scrub, rebuilds, handovers, read repair, tombstone collection, expiry
// and folding, within one budget. Listings walk the store in the same way.
//
// This file routes inputs to the parts that own the state. No part calls back into it.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire

/// Keeps one node's replicas complete, equal to the other owners', and free of what is no longer needed.
package final class RepairMachine: NodePart {
    package let view: ClusterView
    package let events = EventQueue<RepairEvent>()
    private let replica: Replica
    private let context: RepairContext
    private let questions: WaitingQuestions
    private let hints: HintDeliverer
    private let rebuilder: Rebuilder
    private let scans: ScanSource
    private let handover: Handover
    private let antiEntropy: AntiEntropy
    private let offers: OfferSource
    private let reclaimer: Reclaimer
    private let scrubber: Scrubber
    private let indexBuilder: IndexBuilder
    private let readRepair: ReadRepair
    private let listings: Listings
    /// `ReplicaClocks.rebuilds` when the parts last followed the replica.
    private var rebuilds = 0

    package init(_ view: ClusterView, _ replica: Replica) {
        self.view = view
        self.replica = replica
        context = RepairContext(view, replica, events)
        questions = WaitingQuestions(context)
        hints = HintDeliverer(context)
        rebuilder = Rebuilder(context)
        scans = ScanSource(context, questions)
        handover = Handover(context)
        antiEntropy = AntiEntropy(context, rebuilder)
        offers = OfferSource(context, questions)
        reclaimer = Reclaimer(context)
        scrubber = Scrubber(context, questions, antiEntropy, reclaimer)
        indexBuilder = IndexBuilder(context)
        readRepair = ReadRepair(context, reclaimer, handover)
        listings = Listings(context)
    }

    package func handle(_ input: RepairInput, _ now: Now, _ effects: inout Effects) {
        followRebuild(now, &effects)
        route(input, now, &effects)
        followRebuild(now, &effects)
        handover.publish()
    }

    /// The replica may give up its content in any call. No part must go on with what it knew before.
    @inline(__always)
    private func followRebuild(_ now: Now, _ effects: inout Effects) {
        while rebuilds != replica.store.clocks.rebuilds {
            rebuilds = replica.store.clocks.rebuilds
            reclaimer.restart()
            if !layout.isFirst { handover.restartAll() }
            rebuilder.begin(now, &effects)
        }
    }

    private func route(_ input: RepairInput, _ now: Now, _ effects: inout Effects) {
        switch input {
        case .start:
            reclaimer.start(now)
            indexBuilder.start(now, &effects)
            handover.resume(forgetting: reclaimer.forget, now, &effects)
            // Some hints may be for slots that are this node's own by now, and no other member may ever connect.
            hints.wake(now, &effects)
        case .timer(let name): fired(name, now, &effects)
        case .tick: tick(now, &effects)
        case .retry: rebuilder.retry(now, &effects)
        case .tickEnding: reclaimer.expiry.removeUrgent(&effects)
        case .message(let message, let member): receive(message, from: member, now, &effects)
        case .unsent(let message, let member): unsent(message, to: member, now, &effects)
        case .connected:
            rebuilder.askForMore(now, &effects)
            listings.unpark(now, &effects)
            hints.wake(now, &effects)
            handover.goOn(now, &effects)
        case .disconnected(let member):
            rebuilder.interrupt(member)
            handover.interrupt(member)
            antiEntropy.interrupt(member)
            questions.forget(member)
            hints.interrupt(member)
            listings.lose(member, now, &effects)
        case .list(let token, let page): listings.list(page, for: token, now, &effects)
        case .writeOff(let token, let key): readRepair.writeOff(key, for: token, &effects)
        case .setRate(let rate): context.budget.change(to: rate, at: now.monotonic)
        case .layoutAdopted(let older): followLayout(after: older, now, &effects)
        case .resumeUnderLayout:
            listings.unpark(now, &effects)
            hints.wake(now, &effects)
            handover.goOn(now, &effects)
        case .peersChanged: hints.wake(now, &effects)
        case .peerCaughtUp(let member):
            antiEntropy.advertiseAll(to: [member], &effects)
            reclaimer.restorer.hurry()
        case .peerHeardFirst(let member): handover.heardFirst(member)
        case .attemptsAreVoid: handover.restartVoidAttempts()
        case .roundReached:
            // That a clock has not grown is news too, for an owner that waits for an incarnation to be over (`FoldOccasion.isOver`).
            antiEntropy.advertiseAll(to: view.otherMembers, &effects)
            reclaimer.tick(now, &effects)
            rebuilder.askForMore(now, &effects)
        case .mayRebuild: rebuilder.askForMore(now, &effects)
        case .replica(let event): follow(event, now, &effects)
        case .readEnded(let key, let purpose, let read):
            readRepair.readEnded(read, of: key, for: purpose, now, &effects)
        case .expiryEnded: reclaimer.expiry.removalEnded()
        case .foreground(let verdict, let span):
            if !omits(.yielding), context.budget.follow(verdict, of: span, at: now.monotonic) {
                counters.backgroundCuts += 1
            }
        }
    }

    private func fired(_ timer: TimerName, _ now: Now, _ effects: inout Effects) {
        switch timer {
        case .scrub: if !indexBuilder.takeTurn(now, &effects) { scrubber.timerFired(now, &effects) }
        case .reclaim: reclaimer.step(now, &effects)
        case .hints: hints.timerFired(now, &effects)
        case .handover: handover.timerFired(now, &effects)
        case .listings: listings.timerFired(now, &effects)
        case .adverts: antiEntropy.advertiseUnlessBusy(now, &effects)
        case .background:
            for (question, member) in questions.takeAdmitted(now) {
                // The question is checked anew: the layout and the replica's service may have changed while it waited.
                switch question {
                case .pull(let pull): offers.receive(pull, from: member, hasWaited: true, now, &effects)
                case .scan(let scan): scans.receive(scan, from: member, hasWaited: true, now, &effects)
                case .compare(let compare): scrubber.receive(compare, from: member, hasWaited: true, now, &effects)
                }
            }
            questions.goOn(now, &effects)
        default: preconditionFailure("\(timer) is no timer of repair")
        }
    }

    private func tick(_ now: Now, _ effects: inout Effects) {
        listings.tick(now, &effects)
        replica.store.tidy()
        if replica.service == .serving {
            antiEntropy.tick(now, &effects)
            reclaimer.folder.tick(now)
            reclaimer.tick(now, &effects)
            replica.retirement.tick()
            if replica.retirement.wantedRound > view.rounds.wanted {
                events.append(.roundWanted(replica.retirement.wantedRound))
            }
        }
        reclaimer.wantRound()
    }

    private func followLayout(after older: Layout, _ now: Now, _ effects: inout Effects) {
        antiEntropy.restart()
        reclaimer.followLayout()
        hints.interruptAll()
        if handover.begin(after: older, forgetting: reclaimer.forget, now, &effects) || replica.service != .serving {
            rebuilder.followLayout(now, &effects)
        } else {
            // The other owners have what this node lacks of its new slot.
            replica.state.quarantine(&effects)
        }
        antiEntropy.forgetWhereAlone()
    }

    private func receive(_ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .storeReply(let reply): hints.receive(reply, from: member, now, &effects)
        case .scan(let scan): scans.receive(scan, from: member, now, &effects)
        case .scanReply(let reply):
            if !handover.receive(reply, from: member, now, &effects) {
                rebuilder.receive(reply, from: member, now, &effects)
            }
        case .adverts(let adverts): antiEntropy.receive(adverts, from: member)
        case .pull(let pull): offers.receive(pull, from: member, now, &effects)
        case .offer(let offer): antiEntropy.receive(offer, from: member, now, &effects)
        case .compare(let compare): scrubber.receive(compare, from: member, now, &effects)
        case .comparison(let comparison): scrubber.receive(comparison, from: member, now)
        case .listPage, .listedPage, .contextQuery, .contextReply:
            listings.receive(message, from: member, now, &effects)
        default: preconditionFailure("\(message.kind) is no message of repair")
        }
    }

    /// A message has certainly not left. What is not named here is sent again when the member connects.
    private func unsent(_ message: Message, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .store(let store): hints.unsent(store.exchange, to: member, now)
        case .scan(let scan): rebuilder.unsent(scan)
        case .scanReply(let reply): scans.unsent(reply, to: member, &effects)
        case .pull(let pull): antiEntropy.unsent(pull, to: member)
        case .adverts(let adverts): antiEntropy.unsent(adverts)
        case .compare(let compare):
            scrubber.receive(
                Comparison(exchange: compare.exchange, epoch: layout.epoch, status: .refused(.insufficientReplicas)),
                from: member, now)
        case .listPage(let page):
            listings.receive(
                .listedPage(
                    ListedPage(exchange: page.exchange, epoch: layout.epoch, status: .refused(.insufficientReplicas))),
                from: member, now, &effects)
        default: break
        }
    }

    private func follow(_ event: ReplicaEvent, _ now: Now, _ effects: inout Effects) {
        switch event {
        case .serviceChanged:
            antiEntropy.advertiseAll(to: view.otherMembers, &effects)
            handover.goOn(now, &effects)
        case .writable: rebuilder.askForMore(now, &effects)
        case .unknownRecordsLost: hints.interruptAll()
        case .recordLost(let key): reclaimer.restorer.add(key)
        case .takeoverDamaged(let partition): handover.restart(partition)
        case .storeFailed(let group):
            handover.failed(group)
            rebuilder.failed(group)
        case .durable(.repair(let id), let failure):
            if let wait = context.takeWait(id) { resume(wait, failure, &effects) }
        case .loaded(.repair(let id), let group, let key, let result, let isOvertaken):
            if let load = context.takeLoad(id, in: group) {
                resume(load, group, key, result, isOvertaken: isOvertaken, now, &effects)
            }
        case .loadEnded(let group):
            rebuilder.resumeAdoptions(now, &effects)
            handover.loadEnded(in: group, now, &effects)
        case .hintLoaded(let place, let result): hints.deliver(result, of: place, now, &effects)
        case .hintKept(let replaced): hints.kept(replacing: replaced, now, &effects)
        case .hintRemoved(let place, let failure): hints.removed(place, failure, now)
        case .tombstoneStored(let tombstone): reclaimer.stored(tombstone)
        case .expiryStored(let key, let end, let bytes): reclaimer.stored(key, expiring: end, payloadBytes: bytes)
        case .handedBack(let key, let object): reclaimer.stored(handedBack: object, of: key)
        case .worthFolding(let key): reclaimer.folder.updated(key)
        default: preconditionFailure("\(event) is no event for repair")
        }
    }

    private func resume(_ wait: RepairWait, _ failure: StorageFailure?, _ effects: inout Effects) {
        switch wait {
        case .adopted(let group, let clock): rebuilder.adoptionRecorded(of: clock, group, failure)
        case .takenOver(let partition, let epoch, let attempt):
            handover.recorded(partition, epoch, attempt, failure, &effects)
        case .change(let token): confirmChange(to: token, unless: failure, &effects)
        }
    }

    /// What another member asked under an older layout is refused, and what this node asked is asked for again.
    private func resume(
        _ load: RepairLoad, _ group: Group, _ key: ObjectKey, _ result: ReadResult, isOvertaken: Bool, _ now: Now,
        _ effects: inout Effects
    ) {
        switch load {
        case .scan(let scan): scans.loaded(result, scan, isOvertaken: isOvertaken, &effects)
        case .offer(let offer): offers.loaded(result, offer, isOvertaken: isOvertaken, &effects)
        case .listing(let walk): listings.loaded(result, key, walk, isOvertaken: isOvertaken, now, &effects)
        case .tombstone(let tombstone): reclaimer.loaded(result, of: tombstone, key, isOvertaken: isOvertaken, &effects)
        case .scanned where isOvertaken, .offered where isOvertaken: break
        case .scanned(let scanned) where scanned.isOfTakeover:
            handover.merge(scanned, over: replica.store.interpret(result, key, &effects), now, &effects)
        case .scanned(let scanned):
            rebuilder.merge(scanned, over: replica.store.interpret(result, key, &effects), now, &effects)
        case .offered(let offered):
            antiEntropy.take(offered, of: group, over: replica.store.interpret(result, key, &effects), now, &effects)
        case .sweep(let sweep): rebuilder.sweepLoaded(result, sweep, now, &effects)
        case .range(let range): scrubber.loaded(result, key, range, now, &effects)
        case .entries(let records): scrubber.entries.loaded(result, records, in: group)
        case .indexing(let step): indexBuilder.loaded(result, key, step, &effects)
        case .handedBack:
            reclaimer.folder.loaded(
                replica.store.interpret(result, key, &effects), of: KeptKey(group: group, key: key), &effects)
        case .leftovers:
            reclaimer.expiry.collect(
                KeptKey(group: group, key: key), replica.store.interpret(result, key, &effects), now)
        case .ledger:
            reclaimer.expiry.sweep(KeptKey(group: group, key: key), replica.store.interpret(result, key, &effects), now)
        case .purge: reclaimer.purge.loaded(result, of: key, group, isOvertaken: isOvertaken, &effects)
        case .walk: reclaimer.walkLoaded(result, of: key, group, now, &effects)
        }
    }

    /// Events have become durable. This is asked after each disk completion, and mostly does nothing.
    package func advertiseIfBusy(_ now: Now, _ effects: inout Effects) { antiEntropy.advertiseIfBusy(now, &effects) }

    // MARK: What the node routes by

    package var hasUrgentWork: Bool { reclaimer.expiry.hasUrgentKeys }
    package var needsRetry: Bool { rebuilder.needsRetry }
    package var isDeliveringHints: Bool { hints.isDelivering }

    /// Whether this correlation id is of a hint that waits for that member's answer.
    package func awaitsHint(_ exchange: UInt64, from member: MemberNumber) -> Bool {
        hints.awaits(exchange, from: member)
    }

    // MARK: Status

    /// Parts fetched and parts in all, while the replica is rebuilt.
    package var rebuildProgress: (done: Int, of: Int)? { rebuilder.progress }

    /// The rate that was set, whatever the foreground leaves of it now.
    package var rate: BackgroundRate {
        BackgroundRate(
            operationsPerSecond: context.budget.settings.operationsPerSecond,
            bytesPerSecond: context.budget.settings.bytesPerSecond)
    }

    package func exchangeStatus(at now: Instant) -> ExchangeStatus { antiEntropy.status(at: now) }
    package func scrubStatus(at now: Instant) -> ScrubStatus { scrubber.status(at: now) }
    package func reclaimStatus(at now: Instant) -> ReclaimStatus { reclaimer.status(at: now) }
    package func hintStatus(at now: Instant) -> [HintStatus] { hints.status(at: now) }
    package func transitionStatus(at now: Instant) -> TransitionStatus { TransitionStatus(of: handover, at: now) }
    package func backgroundStatus(at now: Instant, reads: (now: Int?, calm: Int?), writes: (now: Int?, calm: Int?))
        -> BackgroundStatus
    {
        questions.status(at: now, reads: reads, writes: writes)
    }

    package func waiting(at now: Instant) -> [Waiting] {
        reclaimer.restorer.waiting(at: now) + rebuilder.waiting(at: now) + antiEntropy.waiting(at: now)
            + reclaimer.purge.waiting(at: now) + reclaimer.waiting(at: now) + indexBuilder.waiting(at: now)
            + scrubber.waiting(at: now) + questions.waiting(at: now) + TransitionStatus.waiting(of: handover, at: now)
    }

    package func checkInvariants() { handover.checkInvariants() }
}
