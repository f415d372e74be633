// A node as a pure state machine, the same in production and in the simulator: inputs in, effects out.
//
// The node decides nothing. It routes each input to one of six machines, and each machine's events to the machines that they concern
// (docs/internals/architecture.md). Events are routed depth first: all that follows from one event is done before the next one.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire

@_exported import CoterieControl
@_exported import CoterieCoordinator
@_exported import CoterieFeed
@_exported import CoterieNodeBase
@_exported import CoterieOrdering
@_exported import CoterieRepair
@_exported import CoterieReplica

/// One node. It is not thread-safe, and lives on one event loop.
public final class NodeMachine {
    let view: ClusterView
    let control: ControlMachine
    let replica: Replica
    let coordinator: Coordinator
    let ordering: OrderingMachine
    let repair: RepairMachine
    private let feed: FeedMachine
    private let phase: Int
    /// Messages of this node to itself. They are delivered at the end of the tick.
    private var toItself: [Message] = []
    private var isRetryTimerSet = false

    /// A node over an opened store. Traps if the layout does not name the member, or names a type that is not known.
    public init(_ configuration: Configuration, engine: any StorageEngine) {
        let (member, layout) = (configuration.member, configuration.layout)
        precondition(layout.member(member) != nil, "\(member) is not in the layout of epoch \(layout.epoch)")
        let types = configuration.types.includingRedis(keeping: ExpiryRules(omitting: configuration.settings.omitted))
        if let objection = types.objection(to: layout) { preconditionFailure(objection) }
        let node = NodeContext(
            me: member, nonce: configuration.nonce, settings: configuration.settings, limits: configuration.limits,
            types: types, procedures: RedisRunner(scripts: configuration.scripts, pace: configuration.pace))
        view = ClusterView(node, layout: layout)
        replica = Replica(
            view, engine: engine, clocks: configuration.clocks, isDoubtful: configuration.storeIsDoubtful,
            fsyncLinger: TimeSpan(nanoseconds: configuration.linger.nanoseconds / 2))
        control = ControlMachine(view, store: replica, at: configuration.addresses)
        coordinator = Coordinator(view, replica)
        ordering = OrderingMachine(view, replica, positions: configuration.positions)
        repair = RepairMachine(view, replica)
        feed = FeedMachine(view, replica)
        phase = configuration.phase
    }

    /// Takes one input, and appends what the node wants done.
    /// - Parameter place: what `expect` has returned for the input.
    public func handle(_ input: Input, resolved place: KeyPlace? = nil, at now: Now, into effects: inout Effects) {
        let now = control.bounded(now)
        if coordinator.hasUnsentWrites, !input.isRequest { coordinator.handle(.sendWrites, now, &effects) }
        switch input {
        case .client(let token, let request) where request.isPoll:
            tell(feed: .poll(request, .listener(token), timeLeft: nil), now, &effects)
        case .connection(.request(let poll), let connection) where poll.request.isPoll:
            tell(feed: .poll(poll.request, .connection(connection, poll.id), timeLeft: poll.timeLeft), now, &effects)
        case .client(let token, let request): tell(coordinator: .request(token, request, at: place), now, &effects)
        case .connection(.request(let request), let connection):
            tell(coordinator: .clientRequest(request, from: connection, at: place), now, &effects)
        case .connection(let message, let connection):
            tell(control: .clientMessage(message, from: connection), now, &effects)
        case .peer(let message, let member): receive(message, from: member, now, &effects)
        case .disk(let completion):
            tell(replica: .disk(completion), now, &effects)
            resumeReplica(now, &effects)
            repair.advertiseIfBusy(now, &effects)
        case .tickEnded: endTick(now, &effects)
        case .timer(let name): fired(name, now, &effects)
        case .start: start(now, &effects)
        case .stop: stop(now, &effects)
        case .setProperties(let token, let change): tell(control: .setProperties(token, change), now, &effects)
        case .propose(let token, let layout): tell(control: .propose(token, layout), now, &effects)
        case .recover(let token, let lost): tell(control: .recover(token, lost: lost), now, &effects)
        case .stage(let token, let change): tell(control: .stage(token, change), now, &effects)
        case .inspect(let token, let key): tell(replica: .inspect(token, key), now, &effects)
        case .inspectHints(let token, let key, let group):
            tell(replica: .inspectHints(token, key, group), now, &effects)
        case .writeOff(let token, let key): tell(repair: .writeOff(token, key), now, &effects)
        case .resumeOrdering(let token): tell(ordering: .resume(token), now, &effects)
        case .setBackgroundRate(let rate): tell(repair: .setRate(rate), now, &effects)
        case .list(let token, let page): tell(repair: .list(token, page), now, &effects)
        case .memberConnected(let member, let nonce): connected(member, nonce: nonce, now, &effects)
        case .memberDisconnected(let member): disconnected(member, now, &effects)
        case .unsent(let message, let member): unsent(message, to: member, now, &effects)
        case .connectionClosed: break  // Its requests go on, and nobody reads their answers.
        }
    }

    // MARK: Telling a machine

    @inline(__always)
    private func tell(control input: ControlInput, _ now: Now, _ effects: inout Effects) {
        control.handle(input, now, &effects)
        routeControlEvents(now, &effects)
    }

    @inline(__always)
    private func tell(replica input: ReplicaInput, _ now: Now, _ effects: inout Effects) {
        replica.handle(input, now, &effects)
        routeReplicaEvents(now, &effects)
    }

    /// The coordinator, ordering and repair call the replica, so the replica's events come before their own.
    @inline(__always)
    private func tell(coordinator input: CoordinatorInput, _ now: Now, _ effects: inout Effects) {
        coordinator.handle(input, now, &effects)
        guard !coordinator.events.isEmpty else { return routeReplicaEvents(now, &effects) }
        let events = coordinator.events.take()
        routeReplicaEvents(now, &effects)
        for event in events { route(event, now, &effects) }
    }

    private func tell(ordering input: OrderingInput, _ now: Now, _ effects: inout Effects) {
        ordering.handle(input, now, &effects)
        let events = ordering.events.take()
        routeReplicaEvents(now, &effects)
        for event in events {
            switch event {
            case .ended(let id, let outcome, let acceptors):
                tell(coordinator: .ordered(id, outcome, acceptors: acceptors), now, &effects)
            case .roundWanted(let round): tell(control: .roundWanted(round), now, &effects)
            }
        }
    }

    private func tell(repair input: RepairInput, _ now: Now, _ effects: inout Effects) {
        repair.handle(input, now, &effects)
        guard !repair.events.isEmpty else { return routeReplicaEvents(now, &effects) }
        let events = repair.events.take()
        routeReplicaEvents(now, &effects)
        for event in events { route(event, now, &effects) }
    }

    private func tell(feed input: FeedInput, _ now: Now, _ effects: inout Effects) {
        feed.handle(input, now, &effects)
        let events = feed.events.take()
        routeReplicaEvents(now, &effects)
        for event in events {
            switch event {
            case .toItself(let message): toItself.append(message)
            case .answerOwed(let member): tell(control: .answerOwed(by: member), now, &effects)
            case .feedWanted(let request, let target, let timeLeft):
                tell(control: .feedWanted(request.key), now, &effects)
                tell(feed: .firstPoll(request, target, timeLeft: timeLeft), now, &effects)
            }
        }
    }

    @inline(__always)
    private func routeControlEvents(_ now: Now, _ effects: inout Effects) {
        if !control.events.isEmpty { for event in control.events.take() { route(event, now, &effects) } }
    }

    @inline(__always)
    private func routeReplicaEvents(_ now: Now, _ effects: inout Effects) {
        if !replica.events.isEmpty { for event in replica.events.take() { route(event, now, &effects) } }
    }

    /// Goes through what has waited for the disk or a fence. It is never called while an event is routed.
    private func resumeReplica(_ now: Now, _ effects: inout Effects) {
        while replica.resume(now, &effects) { routeReplicaEvents(now, &effects) }
    }

    // MARK: Messages

    private func receive(_ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let isAdmitted = control.admit(message, from: member, now, &effects)
        routeControlEvents(now, &effects)
        switch message {
        case .store(let store): tell(replica: isAdmitted ? .store(store, from: member) : .held(store), now, &effects)
        case .storeBatch(let batch):
            if isAdmitted { counters.storeBatches += 1 }
            replica.store.visit(batch.rows, isWrite: true) { row in
                if isAdmitted {
                    replica.receive(batch[row], from: member, now, &effects)
                    routeReplicaEvents(now, &effects)
                } else {
                    tell(replica: .held(batch[row]), now, &effects)
                }
            }
        case _ where !isAdmitted: break
        case .fetch(let fetch):
            tell(replica: .fetch(fetch, from: member, lateness: coordinator.lateness(at: now.monotonic)), now, &effects)
        case .fetchBatch(let batch):
            let lateness = coordinator.lateness(at: now.monotonic)
            replica.store.visit(batch.rows, isWrite: false) { row in
                replica.receive(batch[row], from: member, lateness: lateness, &effects)
                routeReplicaEvents(now, &effects)
            }
        case .contextQuery(let query) where query.exchange != 0:
            // The reply to a listing's query must arrive behind the word that a batch is chosen.
            tell(ordering: .sendSteps, now, &effects)
            tell(repair: .message(message, from: member), now, &effects)
        case .contextQuery(let query): tell(replica: .contextQuery(query, from: member), now, &effects)
        case .ordering(let steps): tell(ordering: .message(steps, from: member), now, &effects)
        case .storeReply(let reply) where repair.isDeliveringHints:
            // One reply may answer writes and hints.
            for exchange in [reply.exchange] + reply.others {
                let one = Message.storeReply(StoreReply(exchange: exchange, epoch: reply.epoch, status: reply.status))
                if repair.awaitsHint(exchange, from: member) {
                    tell(repair: .message(one, from: member), now, &effects)
                } else {
                    tell(coordinator: .message(one, from: member), now, &effects)
                }
            }
        case .contextReply(let reply) where reply.exchange != 0:
            tell(repair: .message(message, from: member), now, &effects)
        case .storeReply, .fetchReply, .contextReply, .request, .response:
            tell(coordinator: .message(message, from: member), now, &effects)
        case .scan, .scanReply, .adverts, .pull, .offer, .compare, .comparison, .listPage, .listedPage:
            tell(repair: .message(message, from: member), now, &effects)
        case .feedQuery(let query): tell(feed: .query(query, from: member), now, &effects)
        case .feedReply(let reply): tell(feed: .reply(reply, from: member), now, &effects)
        case .gossip, .layoutRequest, .layoutReply, .prepare, .promised, .accept, .accepted, .properties, .stagedUpdate,
            .introduce, .introduceReply, .joinRequest,
            .roundReport, .handoverDone, .transitionReport, .settingsExchange:
            tell(control: .message(message, from: member), now, &effects)
        // They are the transport's matter.
        case .hello, .refused, .heartbeat, .broadcastRequest, .broadcastReply: break
        }
    }

    private func unsent(_ message: Message, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .store(let store) where repair.awaitsHint(store.exchange, from: member):
            tell(repair: .unsent(message, to: member), now, &effects)
        case .store, .storeBatch, .fetch, .fetchBatch, .contextQuery, .request:
            tell(coordinator: .unsent(message, to: member), now, &effects)
        case .feedQuery: tell(feed: .lost(member), now, &effects)
        case .feedReply: break  // The poll asks another owner.
        case .ordering: break  // Holders repeat their steps.
        case .fetchReply(let reply): tell(replica: .unsent(reply, to: member), now, &effects)
        case .gossip, .roundReport: tell(control: .unsent(message, to: member), now, &effects)
        default: tell(repair: .unsent(message, to: member), now, &effects)
        }
    }

    private func connected(_ member: MemberNumber, nonce: UInt64, _ now: Now, _ effects: inout Effects) {
        guard view.peers[member] != nil else { return }
        tell(control: .connected(member, nonce: nonce), now, &effects)
        tell(coordinator: .connected(member, nonce: nonce), now, &effects)
        tell(ordering: .connected(member), now, &effects)
        tell(repair: .connected(member), now, &effects)
    }

    private func disconnected(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard view.isConnected(member) else { return }
        tell(control: .disconnected(member), now, &effects)
        tell(coordinator: .disconnected(member), now, &effects)
        tell(ordering: .review, now, &effects)
        tell(repair: .disconnected(member), now, &effects)
        tell(feed: .lost(member), now, &effects)
    }

    // MARK: Events

    private func route(_ event: ControlEvent, _ now: Now, _ effects: inout Effects) {
        switch event {
        case .peersChanged:
            tell(coordinator: .peersChanged, now, &effects)
            tell(ordering: .review, now, &effects)
            tell(repair: .peersChanged, now, &effects)
        case .layoutIsDurable(let layout): adopt(layout, now, &effects)
        case .mayHaveMissedWrites: tell(replica: .mayHaveMissedWrites, now, &effects)
        case .fencesFell: tell(replica: .fencesFell, now, &effects)
        case .storeIsNew: tell(replica: .storeIsNew, now, &effects)
        case .storeWasLost: tell(replica: .storeWasLost, now, &effects)
        case .storeIsOldCopy:
            tell(replica: .storeIsOldCopy, now, &effects)
            tell(control: .oldCopyMarked, now, &effects)
        case .peerCaughtUp(let member):
            tell(repair: .peerCaughtUp(member), now, &effects)
            tell(control: .reportRound(to: member), now, &effects)
        case .peerHeardFirst(let member): tell(repair: .peerHeardFirst(member), now, &effects)
        case .attemptsAreVoid: tell(repair: .attemptsAreVoid, now, &effects)
        case .roundReached:
            tell(repair: .roundReached, now, &effects)
            tell(control: .reportRound(to: nil), now, &effects)
        case .introductionAnswered: tell(repair: .mayRebuild, now, &effects)
        }
    }

    private func route(_ event: ReplicaEvent, _ now: Now, _ effects: inout Effects) {
        switch event {
        case .acknowledged(let ids, let answer): tell(coordinator: .acknowledged(ids, answer), now, &effects)
        case .roomChanged(let id): tell(coordinator: .roomChanged(write: id), now, &effects)
        case .hintsCollected(let token, let found): tell(coordinator: .hintsCollected(token, found), now, &effects)
        case .needsRepair(let group, let key): tell(coordinator: .readAllOwners(group, key, .repair), now, &effects)
        case .loaded(.repair, _, _, _, _), .durable(.repair, _): tell(repair: .replica(event), now, &effects)
        case .batchSettled(let id): tell(coordinator: .batchSettled(read: id), now, &effects)
        case .loaded(.ordering, let group, let key, let result, _):
            tell(ordering: .loaded(group, key, result), now, &effects)
        case .durable(.ordering(let group, let vote), let failure):
            tell(ordering: .durable(group, vote: vote, failure), now, &effects)
        case .loaded(.feed(let id), _, _, let result, _): tell(feed: .loaded(id, result), now, &effects)
        case .loaded(let token, _, let key, let result, _):
            tell(coordinator: .loaded(token, key, result), now, &effects)
        case .durable(.control(let id), let failure): tell(control: .durable(id, failure), now, &effects)
        case .durable(let token, _): preconditionFailure("\(token) waits for no barrier")
        case .toItself(let message): toItself.append(message)
        case .started: tell(control: .started, now, &effects)
        case .stopped:
            tell(control: .stopped, now, &effects)
            effects.append(.stopped)
        case .serviceChanged(let service):
            tell(control: .serviceChanged(service), now, &effects)
            tell(ordering: .reset, now, &effects)
            tell(repair: .replica(event), now, &effects)
        case .recordLost(let key):
            tell(coordinator: .recordLost(key), now, &effects)
            tell(repair: .replica(event), now, &effects)
        case .unknownRecordsLost:
            tell(repair: .replica(event), now, &effects)
            tell(control: .votesLost, now, &effects)
            tell(replica: .storeWasLost, now, &effects)
        case .takeoverDamaged, .storeFailed, .writable, .loadEnded, .hintLoaded, .hintKept, .hintRemoved,
            .tombstoneStored, .expiryStored, .handedBack, .worthFolding:
            tell(repair: .replica(event), now, &effects)
        }
    }

    private func route(_ event: CoordinatorEvent, _ now: Now, _ effects: inout Effects) {
        switch event {
        case .answerOwed(let member): tell(control: .answerOwed(by: member), now, &effects)
        case .timedOut(let members): tell(control: .timedOut(members), now, &effects)
        case .toItself(let message): toItself.append(message)
        case .order(let command): tell(ordering: .command(command), now, &effects)
        case .readEnded(let key, let purpose, let read): tell(repair: .readEnded(key, purpose, read), now, &effects)
        case .expiryEnded: tell(repair: .expiryEnded, now, &effects)
        case .foreground(let verdict, let span): tell(repair: .foreground(verdict, span: span), now, &effects)
        }
    }

    private func route(_ event: RepairEvent, _ now: Now, _ effects: inout Effects) {
        switch event {
        case .toItself(let message): toItself.append(message)
        case .readAllOwners(let group, let key, let purpose):
            tell(coordinator: .readAllOwners(group, key, purpose), now, &effects)
        case .expire(let key, let isUrgent): tell(coordinator: .expire(key, isUrgent: isUrgent), now, &effects)
        case .collect(let key): tell(coordinator: .collect(key), now, &effects)
        case .answerOwed(let member): tell(control: .answerOwed(by: member), now, &effects)
        case .roundWanted(let round): tell(control: .roundWanted(round), now, &effects)
        case .leftoversRemoved: tell(control: .leftoversRemoved, now, &effects)
        case .moveCompleted(let partition, let attempt):
            tell(control: .moveCompleted(partition, attempt: attempt), now, &effects)
        case .attemptVoided(let attempt): tell(control: .attemptVoided(attempt), now, &effects)
        case .successorScans(let partition, let attempt):
            tell(control: .successorScans(partition, attempt: attempt), now, &effects)
        case .awaitWord(let members): tell(control: .awaitWord(of: members), now, &effects)
        }
    }

    /// A newer layout is durable. Requests hear of departed members under the layout of their plans, and then follow the new one.
    private func adopt(_ newer: Layout, _ now: Now, _ effects: inout Effects) {
        for member in view.otherMembers where newer.member(member) == nil { disconnected(member, now, &effects) }
        tell(control: .timedOut([]), now, &effects)
        tell(coordinator: .sendWrites, now, &effects)
        tell(ordering: .sendSteps, now, &effects)
        let older = view.layout
        control.handle(.adopt(newer), now, &effects)
        // No request may go on before it has followed the layout.
        let deferred = control.events.take()
        tell(replica: .layoutAdopted, now, &effects)
        tell(ordering: .reset, now, &effects)
        tell(repair: .layoutAdopted(after: older), now, &effects)
        tell(control: .announceLayout, now, &effects)
        tell(coordinator: .layoutAdopted, now, &effects)
        for event in deferred { route(event, now, &effects) }
        for (message, member) in control.takeEarlyMessages() {
            tell(coordinator: .sendWrites, now, &effects)
            receive(message, from: member, now, &effects)
        }
        tell(repair: .resumeUnderLayout, now, &effects)
        tell(feed: .layoutAdopted, now, &effects)
        tell(control: .decideNextLayout, now, &effects)
    }

    // MARK: Time

    private func start(_ now: Now, _ effects: inout Effects) {
        func begin(_ timer: TimerName, every interval: TimeSpan) {
            effects.append(
                .setTimer(
                    timer,
                    at: now.monotonic
                        + TimeSpan(nanoseconds: interval.nanoseconds - interval.nanoseconds / 1_000 * Int64(phase))))
        }
        let settings = view.node.settings
        begin(.exchange, every: settings.exchangeInterval)
        if settings.scrubInterval > .zero { begin(.scrub, every: settings.scrubInterval) }
        if case .interval(let interval) = settings.durability { begin(.flush, every: interval) }
        tell(control: .start, now, &effects)
        tell(repair: .start, now, &effects)
        tell(replica: .start, now, &effects)
    }

    /// New requests are refused. The node says `stopped` when all that is under way is answered and durable, or after `stopTimeout`.
    private func stop(_ now: Now, _ effects: inout Effects) {
        guard !view.isStopping else { return }
        tell(control: .stop, now, &effects)
        tell(coordinator: .stop, now, &effects)
        tell(feed: .stop, now, &effects)
        effects.append(.setTimer(.stop, at: now.monotonic + view.node.settings.stopTimeout))
    }

    private func fired(_ timer: TimerName, _ now: Now, _ effects: inout Effects) {
        switch timer {
        case .deadlines, .hintPauses: tell(coordinator: .timer(timer), now, &effects)
        case .flush, .linger: tell(replica: .timer(timer), now, &effects)
        case .membership, .chain, .transition: tell(control: .timer(timer), now, &effects)
        case .scrub, .reclaim, .hints, .background, .handover, .adverts, .listings:
            tell(repair: .timer(timer), now, &effects)
        case .ordering: tell(ordering: .timer, now, &effects)
        case .feed: tell(feed: .timer, now, &effects)
        case .stop: tell(replica: .stop, now, &effects)
        case .exchange:
            guard !view.hasStopped else { return }
            effects.append(.setTimer(.exchange, at: now.monotonic + view.node.settings.exchangeInterval))
            tell(control: .tick, now, &effects)
            tell(coordinator: .tick, now, &effects)
            tell(replica: .tick, now, &effects)
            tell(ordering: .review, now, &effects)
            tell(repair: .tick, now, &effects)
            tell(feed: .tick, now, &effects)
        case .retry:
            isRetryTimerSet = false
            guard !view.hasStopped else { return }
            tell(replica: .retry, now, &effects)
            tell(control: .retry, now, &effects)
            tell(repair: .retry, now, &effects)
        }
    }

    /// All inputs of one tick of the event loop have been handled. Its messages leave together, and share one barrier.
    private func endTick(_ now: Now, _ effects: inout Effects) {
        if control.takeClockProgress() { tell(coordinator: .peersChanged, now, &effects) }
        resumeReplica(now, &effects)
        if repair.hasUrgentWork { tell(repair: .tickEnding, now, &effects) }
        while replica.resumeWriteAwaitingRoom(now, &effects) { routeReplicaEvents(now, &effects) }
        tell(replica: .acknowledge, now, &effects)
        tell(coordinator: .resumeRequests, now, &effects)
        while !toItself.isEmpty || ordering.hasTickWork {
            for message in exchange(&toItself, with: []) { receive(message, from: view.node.me, now, &effects) }
            guard ordering.hasTickWork else { continue }
            tell(ordering: .tickEnding, now, &effects)
            resumeReplica(now, &effects)
        }
        tell(coordinator: .flush, now, &effects)
        if view.isStopping, coordinator.underWay == 0 { tell(replica: .stop, now, &effects) }
        tell(replica: .commit, now, &effects)
        guard !isRetryTimerSet, replica.needsRetry || repair.needsRetry, !view.hasStopped else { return }
        isRetryTimerSet = true
        effects.append(.setTimer(.retry, at: now.monotonic + view.node.settings.retryInterval))
    }

    /// The node's metrics since its start.
    public private(set) var counters: Counters {
        _read { yield view.node.counters }
        _modify { yield &view.node.counters }
    }
}
