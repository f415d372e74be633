// Carries requests from their arrival to their answer. This file sends each request to the part that its phase calls for.
//
// When the layout changes, each request goes on under the new one, and no client notices. It gets another id, so that late answers
// under the old layout count for nothing.
//   - A read, and a write that has no dot yet, begin anew. A read that only waits to repair ends.
//   - A write that has its dot is sent to all who have a part in its key now.
//   - A forwarded write goes on at its owner. A fallback's write goes on as it was: its hint finds its way.
//   - An update that has demanded something of another owner waits for the answer first. That owner would refuse a second demand
//     for what it has just given away.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The coordinator of one node.
package final class Coordinator: NodePart {
    package let view: ClusterView
    package let events = EventQueue<CoordinatorEvent>()
    private let replica: Replica
    private let requests: RequestTable
    private let admission: Admission
    private let peers: Peers
    private let parking: Parking
    private let ranker: Ranker
    private let reads: QuorumReads
    private let writes: QuorumWrites
    private let ordered: OrderedRequests
    private let forwarder: Forwarder
    private let ownerWrites: OwnerWrites
    /// For when the timer `deadlines` is set.
    private var timer: Instant?

    package init(_ view: ClusterView, _ replica: Replica) {
        self.view = view
        self.replica = replica
        requests = RequestTable(view, replica, events)
        admission = Admission(view, replica, requests)
        peers = Peers(view, replica, requests)
        parking = Parking(view, replica, requests, peers)
        ranker = Ranker(view, replica.acceptors, requests, peers)
        reads = QuorumReads(view, replica, events, requests, peers)
        writes = QuorumWrites(view, replica, events, requests, peers)
        ordered = OrderedRequests(view, replica, events, requests)
        forwarder = Forwarder(view, replica, requests, peers, writes, ordered)
        ownerWrites = OwnerWrites(view, replica, events, requests, peers, ranker, reads, writes, forwarder)
    }

    package func handle(_ input: CoordinatorInput, _ now: Now, _ effects: inout Effects) {
        switch input {
        case .request(let token, let request, let place):
            arrive(request, at: place, for: .listener(token), timeLeft: nil, now, &effects)
        case .clientRequest(let request, let connection, let place):
            requests.deduplication.noteDeadline(of: request, at: now.monotonic, limits: limits)
            requests.deduplication.forget(before: request.firstIncomplete, of: request.id)
            let target = ReplyTarget.connection(connection, request.id)
            if request.request.operation.isWrite, admission.replays(request.id, for: target, &effects) { return }
            arrive(request.request, at: place, for: target, timeLeft: request.timeLeft, now, &effects)
        case .message(let message, let member): receive(message, from: member, now, &effects)
        case .unsent(let message, let member): unsent(message, to: member, now, &effects)
        case .connected(let member, let nonce):
            forEachRequest {
                if case .forwarded(let forwarding) = $0.phase, forwarding.owner == member {
                    forwarder.ownerConnected($0, forwarding, nonce: nonce, now, &effects)
                }
            }
            unpark(now, &effects)
        case .disconnected(let member): forEachRequest { lose(member, for: $0, now, &effects) }
        case .peersChanged: unpark(now, &effects)
        case .layoutAdopted: forEachRequest { followLayout($0, now, &effects) }
        case .timer(.deadlines): deadlinesAreDue(now, &effects)
        case .timer(.hintPauses), .stop: writes.hints.endPauses(now, &effects)
        case .timer(let name): preconditionFailure("\(name) is no timer of the coordinator")
        case .tick:
            reads.tick()
            requests.dropSpare()
        case .sendWrites: peers.sendWrites(&effects)
        case .resumeRequests: resumeRequests(now, &effects)
        case .flush: flush(now, &effects)
        case .ordered(let id, let outcome, let acceptors):
            if let coordination = requests[id] { orderingEnded(coordination, outcome, acceptors, now, &effects) }
        case .batchSettled(let id):
            if let coordination = requests[id] { reads.batchSettled(coordination, now, &effects) }
        case .acknowledged(let ids, let answer):
            ids.visit {
                if let coordination = requests[$0] { writes.acknowledged(coordination, by: me, answer, now, &effects) }
            }
        case .loaded(let token, let key, let result):
            loaded(replica.store.interpret(result, key, &effects), for: token, now, &effects)
        case .roomChanged(let id):
            guard let coordination = requests[id] else { return }
            coordination.isAwaitingRoom = false
            ownerWrites.loaded(
                coordination, replica.store.load(coordination.plan.group, coordination.key, &effects), now, &effects)
        case .hintsCollected(.read(let id), let found):
            if let coordination = requests[id] { reads.ownHintsCollected(coordination, found, now, &effects) }
        case .hintsCollected(.write(let id), let found):
            if let coordination = requests[id] { forwarder.writeAsFallback(coordination, over: found, now, &effects) }
        case .hintsCollected(let token, _): preconditionFailure("\(token) is no token of the coordinator")
        case .recordLost(let key): writes.withdrawOwnCopies(of: key)
        case .readAllOwners(let group, let key, let purpose): reads.readAllOwners(group, key, purpose, now, &effects)
        case .expire(let key, let isUrgent): expire(key, isUrgent: isUrgent, now, &effects)
        case .collect(let key): expire(key, isUrgent: false, by: view.node.procedures?.collection, now, &effects)
        }
        resumeWritesAfterReads(now, &effects)
        requests.clearEnded()
    }

    private func forEachRequest(_ body: (Coordination) -> Void) {
        for id in requests.ids { if let coordination = requests[id] { body(coordination) } }
    }

    private func resumeWritesAfterReads(_ now: Now, _ effects: inout Effects) {
        while let read = reads.nextDecidedForWrite() { ownerWrites.readIsDecided(read, now, &effects) }
    }

    // MARK: Arrival

    private func arrive(
        _ request: ClientRequest, at place: KeyPlace? = nil, for target: ReplyTarget, timeLeft: TimeSpan?, _ now: Now,
        _ effects: inout Effects
    ) {
        guard let coordination = admission.admit(request, at: place, for: target, timeLeft: timeLeft, now, &effects)
        else {
            return
        }
        let ranks = ranker.mayAsk(coordination, now)
        if target.isListener {
            coordination.turn = requests.keyQueues.join(coordination.key, coordination.id, holds: ranks)
        }
        if ranks {
            ranker.ask(coordination, now)
        } else if coordination.turn.isWaiting {
            coordination.phase = .queued
        } else {
            begin(coordination, now, &effects)
        }
    }

    /// Sends a request on its way, after a wait or anew.
    private func dispatch(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if ranker.mayAsk(coordination, now) {
            ranker.ask(coordination, now)
        } else {
            begin(coordination, now, &effects)
        }
    }

    private func begin(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if parking.park(coordination, now) { return }
        if coordination.plan.options.isOrdered {
            forwarder.order(coordination, now, &effects)
        } else if !coordination.isWrite {
            reads.start(coordination, coordination.plan.options, .answer, now, &effects)
        } else if peers.servesAsOwner(coordination) {
            ownerWrites.start(coordination, now, &effects)
            // The next request for the key must find this write minted, if its read is decided already.
            resumeWritesAfterReads(now, &effects)
        } else {
            forwarder.start(coordination, now, &effects)
        }
    }

    private func orderingEnded(
        _ coordination: Coordination, _ outcome: OrderedOutcome, _ acceptors: [MemberNumber], _ now: Now,
        _ effects: inout Effects
    ) {
        coordination.phase = .arrived
        switch outcome {
        case .answered(let reply, let object):
            ordered.answer(coordination, reply, showing: object, acceptors: acceptors, now, &effects)
        case .failed(let failure): requests.reject(coordination, failure, now, &effects)
        case _ where coordination.deadline <= now.monotonic: requests.expire(coordination, nil, now, &effects)
        case _ where coordination.plan.epoch != layout.epoch: restart(coordination, now, &effects)
        case .elsewhere(let refusal): forwarder.order(coordination, after: refusal, now, &effects)
        case .demands(let why, let demands): ownerWrites.demand(demands, why, coordination, now, &effects)
        }
    }

    /// The removal of an expired key is an update like others: it is ordered, or else reads a majority, and only then does the type
    /// look at the TTL. An urgent one drops what plain writes have left, and is plain itself.
    /// - Parameter procedure: removes pages instead, which is always ordered.
    private func expire(
        _ kept: KeptKey, isUrgent: Bool, by procedure: ByteBuffer? = nil, _ now: Now, _ effects: inout Effects
    ) {
        guard view.owns(kept.group), let operation = view.removal(of: kept.key)
        else { return isUrgent ? () : events.append(.expiryEnded) }
        var request = ClientRequest(key: kept.key, operation: .update(operation, context: nil, id: nil))
        if isUrgent || omits(.orderedExpiry) { request.options.ordered = .off }
        if let procedure { (request.options.procedure, request.options.ordered) = (Procedure(procedure), .all) }
        if kept.key.isReserved { request.options.ordered = .all }
        guard let (plan, rule) = try? admission.plan(&request, forwardedBy: me) else {
            return isUrgent ? () : events.append(.expiryEnded)
        }
        let coordination = requests.make(
            request, for: .none, plan, rule, started: now.monotonic, timeout: plan.options.timeout)
        requests.begin(coordination)
        if isUrgent { return ownerWrites.load(coordination, now, &effects) }
        (coordination.isExpiry, coordination.preparation.hasReadMajority) = (true, true)
        if procedure == nil { counters.endings += 1 } else { counters.pageCollections += 1 }
        if plan.options.isOrdered { return forwarder.order(coordination, now, &effects) }
        reads.start(coordination, plan.options.readBefore(), .write, now, &effects)
    }

    // MARK: Messages

    private func receive(_ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .storeReply(let reply): writes.receive(reply, from: member, now, &effects)
        case .fetchReply(let reply): reads.receive(reply, from: member, now, &effects)
        case .contextReply(let reply):
            for place in reply.answers.indices {
                ranker.answered(reply.answers[place].request, by: member, reply.answers[place].context)
            }
        case .request(let request):
            requests.deduplication.noteDeadline(of: request, at: now.monotonic, limits: limits)
            let target = ReplyTarget.member(member, request.id)
            // What became of the first copy counts, whatever the layout is by now.
            if request.request.operation.isWrite, admission.replays(request.id, for: target, &effects) { return }
            if !admission.refuses(request, for: target, &effects) {
                arrive(request.request, for: target, timeLeft: request.timeLeft, now, &effects)
            }
        case .response(let response):
            guard let coordination = requests.forwards[response.id].flatMap({ requests[$0] }) else { return }
            switch coordination.phase {
            case .demanding(let demanding) where demanding.owner == member:
                demandEnded(coordination, demanding, response.reply.result, now, &effects)
            case .forwarded(let forwarding) where forwarding.owner == member:
                if forwarder.receive(response.reply, coordination, forwarding, now, &effects) {
                    restart(coordination, now, &effects)
                }
            default: break
            }
        default: preconditionFailure("\(message.kind) is no message of the coordinator")
        }
    }

    /// A message has certainly not left.
    private func unsent(_ message: Message, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .store(let store):
            if let coordination = requests[store.exchange] {
                writes.acknowledged(coordination, by: member, .failed, now, &effects)
            }
        case .storeBatch(let batch): for store in batch.stores { unsent(.store(store), to: member, now, &effects) }
        case .fetch(let fetch):
            if let coordination = requests[fetch.exchange] {
                reads.answered(coordination, by: member, .failed(.insufficientReplicas), now, &effects)
            }
        case .fetchBatch(let batch): for fetch in batch.fetches { unsent(.fetch(fetch), to: member, now, &effects) }
        case .contextQuery(let query): for row in query.rows { ranker.answered(row.exchange, by: member, nil) }
        case .request(let request):
            guard let coordination = requests.forwards[request.id].flatMap({ requests[$0] }) else { return }
            switch coordination.phase {
            case .demanding(let demanding) where demanding.owner == member:
                demandEnded(coordination, demanding, nil, now, &effects)
            case .forwarded(let forwarding) where forwarding.owner == member:
                forwarder.unsent(coordination, forwarding, now, &effects)
            default: break
            }
        default: break
        }
    }

    /// A member has gone away, and will not answer what this request has asked it.
    private func lose(_ member: MemberNumber, for coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        switch coordination.phase {
        case .reading where coordination.read.isWaiting(for: member):
            reads.answered(coordination, by: member, .failed(.insufficientReplicas), now, &effects)
        case .writing where coordination.write.isWaiting(for: member):
            writes.acknowledged(coordination, by: member, .failed, now, &effects)
        case .forwarded(let forwarding) where forwarding.owner == member:
            forwarder.ownerDisconnected(coordination, forwarding, now)
        case .demanding(let demanding) where demanding.owner == member:
            demandEnded(coordination, demanding, nil, now, &effects)
        case .ranking: ranker.answered(coordination.id, by: member, nil)
        default: break
        }
    }

    private func loaded(_ local: LocalObject, for token: WaitToken, _ now: Now, _ effects: inout Effects) {
        switch token {
        case .read(let id):
            if let coordination = requests[id] {
                reads.answered(coordination, by: me, ReplicaAnswer(local), now, &effects)
            }
        case .write(let id):
            guard let coordination = requests[id] else { return }
            if case .writing = coordination.phase {
                writes.wholeLoaded(coordination, coordination.write, local, now, &effects)
            } else {
                ownerWrites.loaded(coordination, local, now, &effects)
            }
        case .control, .repair, .ordering, .feed: preconditionFailure("\(token) is no token of the coordinator")
        }
    }

    // MARK: Going on after a wait

    /// A request whose time is up is not begun: its deadline ends it.
    private func unpark(_ now: Now, _ effects: inout Effects) {
        for id in parking.takeAll() {
            if let coordination = requests[id], case .parked = coordination.phase, coordination.deadline > now.monotonic
            {
                dispatch(coordination, now, &effects)
            }
        }
    }

    /// The end of a tick: ranked writes are minted, and the requests that have queued behind them begin.
    private func resumeRequests(_ now: Now, _ effects: inout Effects) {
        for id in ranker.takeReady() {
            if let coordination = requests[id], case .ranking = coordination.phase, !coordination.turn.isWaiting {
                resume(coordination, now, &effects)
            }
        }
        while let key = requests.keyQueues.nextReleased() { passOn(key, now, &effects) }
        reads.hedge(now)
    }

    /// Begins the requests that have waited for a key, up to the next one that holds it.
    private func passOn(_ key: KeyQueues.Mark, _ now: Now, _ effects: inout Effects) {
        while let id = requests.keyQueues.next(for: key) {
            guard let coordination = requests[id], case .waiting(let holds) = coordination.turn else { continue }
            coordination.turn = holds ? .holding(key) : .free
            if coordination.ranking.stage != .asking || coordination.plan.epoch != layout.epoch {
                resume(coordination, now, &effects)
            }
            if holds { return }
        }
    }

    private func resume(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        coordination.phase = .arrived
        if coordination.deadline <= now.monotonic { return requests.expire(coordination, nil, now, &effects) }
        if coordination.plan.epoch != layout.epoch { return restart(coordination, now, &effects) }
        // The instant to look for silent owners has passed during the wait.
        if coordination.lookAt == nil, requests.whenToLook(coordination, from: coordination.started) != nil {
            requests.renumberAfterWait(coordination, now)
        }
        dispatch(coordination, now, &effects)
    }

    private func followLayout(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        switch coordination.phase {
        case .forwarded, .ordered: break
        case .writing:
            if !coordination.isFallback { writes.respread(coordination, coordination.write, now, &effects) }
        case .reading(let purpose) where coordination.read.isDecided || !purpose.needsQuorum:
            reads.abandon(coordination, purpose)
        case .demanding(let demanding):
            let isAwaited =
                view.owners(of: coordination.plan.group).contains(demanding.owner)
                && (demanding.owner == me || view.isResponsive(demanding.owner, now))
            if !isAwaited { demandEnded(coordination, demanding, nil, now, &effects) }
        // A queue knows its requests by their ids, so a queued request follows when its turn has come.
        case .reading, .loading, .arrived, .parked, .ranking, .queued:
            if !coordination.turn.isWaiting { restart(coordination, now, &effects) }
        }
    }

    /// An update whose demand has outlasted its layout begins anew.
    private func demandEnded(
        _ coordination: Coordination, _ demanding: Demanding, _ result: ClientResult?, _ now: Now,
        _ effects: inout Effects
    ) {
        guard coordination.plan.epoch != layout.epoch else {
            return ownerWrites.demandEnded(coordination, demanding, result, now, &effects)
        }
        requests.forwards[demanding.id] = nil
        restart(coordination, now, &effects)
    }

    /// Begins anew a request of which nothing was applied.
    private func restart(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        let key = coordination.request.key
        guard layout.typeIndex(of: key) != nil else {
            coordination.phase = .arrived
            let failure = Failure(.unknownBucketType, "the bucket type '\(String(buffer: key.type))' was dropped")
            return requests.reject(coordination, failure, now, &effects)
        }
        requests.renumber(coordination, from: now.monotonic)
        (coordination.phase, coordination.preparation, coordination.ranking) = (.arrived, WritePreparation(), Ranking())
        dispatch(coordination, now, &effects)
    }

    // MARK: Time

    private func flush(_ now: Now, _ effects: inout Effects) {
        peers.sendAll(&effects)
        ranker.sendQueries(&effects)
        setTimer(now, &effects)
        if let (verdict, span) = requests.foreground.look(at: now.monotonic) {
            events.append(.foreground(verdict, span: span))
        }
    }

    private func setTimer(_ now: Now, _ effects: inout Effects) {
        var next = requests.earliestDeadline()
        if let hedge = reads.nextHedge { next = min(next ?? hedge, hedge) }
        // A node that was behind soon measures whether it still is.
        if requests.lateness.isBehind {
            next = min(next ?? now.monotonic + Lateness.lookAgain, now.monotonic + Lateness.lookAgain)
        }
        guard let next else {
            if timer.take() != nil { effects.append(.cancelTimer(.deadlines)) }
            return
        }
        if let timer, timer <= next { return }
        timer = next
        effects.append(.setTimer(.deadlines, at: next))
    }

    private func deadlinesAreDue(_ now: Now, _ effects: inout Effects) {
        if let due = timer.take() { requests.lateness.fired(due: due, at: now.monotonic) }
        while let id = requests.nextDue(at: now.monotonic) {
            if let coordination = requests[id] { isDue(coordination, now, &effects) }
            resumeWritesAfterReads(now, &effects)
        }
        requests.reportTimeouts()
    }

    private func isDue(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if let lookAt = coordination.lookAt, lookAt <= now.monotonic {
            return lookForSilent(coordination, now, &effects)
        }
        if case .forwarded(let forwarding) = coordination.phase {
            return forwarder.isDue(coordination, forwarding, now, &effects)
        }
        if coordination.deadline <= now.monotonic { return timedOut(coordination, now, &effects) }
        switch coordination.phase {
        case .parked where coordination.parkedUntil.map { $0 <= now.monotonic } ?? true:
            dispatch(coordination, now, &effects)
        case .reading(.catchUp)
        where requests.endOfCourtesy(coordination, from: coordination.asked ?? coordination.started) <= now.monotonic:
            reads.handOver(coordination, .catchUp)
        case .ranking: ranker.ownersAreLate(coordination)
        default: break  // The instant was set for a phase that is over.
        }
    }

    /// A share of the request's time is over, and fallbacks stand in for silent owners.
    private func lookForSilent(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        coordination.lookAt = nil
        requests.wake(coordination, at: coordination.deadline)
        switch coordination.phase {
        case .writing: writes.lookForSilent(coordination, coordination.write, now, &effects)
        case .reading where !coordination.read.isDecided:
            reads.lookForSilent(coordination, coordination.read, now, &effects)
        case .ranking: ranker.ownersAreLate(coordination)
        default: break
        }
    }

    private func timedOut(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        switch coordination.phase {
        case .reading(let purpose): reads.timedOut(coordination, coordination.read, purpose, now, &effects)
        case .writing: writes.timedOut(coordination, coordination.write, now, &effects)
        case .demanding(let demanding): ownerWrites.demandTimedOut(coordination, demanding, now, &effects)
        case .parked:
            let connected = coordination.owners { $0 == me || view.isReachable($0) }
            requests.expire(
                coordination,
                Failure(
                    .insufficientReplicas,
                    "\(connected) of \(coordination.plan.owners.count) owners were connected in time"), now, &effects)
        case .ranking where coordination.ranking.stage == .asking:
            for owner in coordination.plan.owners { requests.noteTimeout(of: owner) }
            requests.expire(
                coordination,
                Failure(.timeout, "request timed out: no majority of the owners answered; nothing was written"), now,
                &effects)
        case .loading, .arrived, .ranking, .queued, .forwarded: requests.expire(coordination, nil, now, &effects)
        case .ordered: break  // Only the ordering machine knows whether it was proposed.
        }
    }

    // MARK: Status

    /// Requests that wait for their answer.
    package var underWay: Int { requests.underWay }

    /// Reads that are answered, and wait for late answers.
    package var lingeringReads: Int { requests.lingeringCount }

    /// Whether writes wait for `CoordinatorInput.sendWrites`.
    package var hasUnsentWrites: Bool { peers.outbox.hasWrites }

    /// How many writes have begun to be ranked.
    package var rankedWrites: UInt64 { ranker.begun }
    package var latencies: Latencies { requests.latencies }
    package var slowLog: SlowLog { requests.slowLog }
    package var hotKeys: HotKeys { requests.hotKeys }
    package var messageTimes: MessageTimes { peers.messageTimes }

    /// What nine of ten requests took in the last window and take when all is calm, in microseconds.
    package var foreground: (reads: (now: Int?, calm: Int?), writes: (now: Int?, calm: Int?)) {
        let watch = requests.foreground
        return ((watch.reads.latency, watch.reads.calm), (watch.writes.latency, watch.writes.calm))
    }

    /// About how long what arrives now has waited at this node.
    package func lateness(at now: Instant) -> TimeSpan { requests.lateness.estimate(at: now) }
    package func waiting(at now: Instant) -> [Waiting] { parking.waiting(at: now) }
}
