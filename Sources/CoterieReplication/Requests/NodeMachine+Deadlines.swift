// What ends a request that the answers did not end: its deadline, a message that did not leave, a peer that went away.

import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Sets the timer to the earliest deadline, where it changed.
    func scheduleDeadlines(_ now: Now, _ effects: inout Effects) {
        deadlines.prune(live: requests.count) { requests.contains($0) }
        var next = deadlines.earliest
        if let late = lateReadsDue { next = min(next ?? late, late) }
        // One that was behind soon looks whether it still is.
        if lateness.isBehind {
            let soon = now.monotonic + Lateness.lookAgain
            next = min(next ?? soon, soon)
        }
        guard let earliest = next else {
            if deadlineTimer != nil { effects.append(.cancelTimer(.deadlines)) }
            deadlineTimer = nil
            return
        }
        if let set = deadlineTimer, set <= earliest { return }
        deadlineTimer = earliest
        effects.append(.setTimer(.deadlines, at: earliest))
    }

    /// A slot for a request, which is looked at when it is to be, and when its time is up at the latest.
    func reserve(for coordination: Coordination) -> UInt64 {
        let slot = requests.reserve()
        deadlines.insert(slot, at: coordination.lookAt ?? coordination.deadline)
        return slot
    }

    /// Until when a write waits for owners that it can do without: it keeps most of its time.
    func endOfCourtesy(_ coordination: Coordination, from start: Instant) -> Instant {
        start + min(settings.hintAfter, TimeSpan(nanoseconds: (coordination.deadline - start).nanoseconds / 4))
    }

    /// The next of few instants, so that one timer serves many requests.
    func coarse(_ instant: Instant) -> Instant {
        let step = settings.hintInterval.nanoseconds
        return Instant(nanoseconds: (instant.nanoseconds / step + 1) * step)
    }

    func deadlinesDue(_ now: Now, _ effects: inout Effects) {
        if let due = deadlineTimer { lateness.fired(due: due, at: now.monotonic) }
        deadlineTimer = nil
        while let slot = deadlines.popDue(at: now.monotonic) { due(slot, now, &effects) }
        hedgeLateReads(now, &effects)
        if hasNewTimeout {
            hasNewTimeout = false
            tell(nil, now, &effects)
        }
        scheduleDeadlines(now, &effects)
    }

    private func due(_ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let coordination = requests.take(slot) else { return }
        if let lookAt = coordination.lookAt, lookAt <= now.monotonic {
            coordination.lookAt = nil
            deadlines.insert(slot, at: coordination.deadline)
            lookForSilent(coordination, slot, now, &effects)
            return
        }
        let isDue = coordination.deadline <= now.monotonic
        switch coordination.phase {
        case .forwarded(let forwarding): forwardIsDue(coordination, forwarding, slot, now, &effects)
        case .demanding(let demanding): demandIsDue(coordination, demanding, slot, now, &effects)
        case .parked where isDue:
            let connected = coordination.plan.owners.count { $0 == me || isReachable($0) }
            let failure = Failure(
                .insufficientReplicas,
                "\(connected) of \(coordination.plan.owners.count) owners were connected in time")
            expire(coordination, slot, failure, now, &effects)
        case .parked where coordination.parkedUntil.map { $0 <= now.monotonic } ?? true:
            dispatch(coordination, slot, now, &effects)
        case .reading(let machine, .catchUp)
        where !isDue && endOfCourtesy(coordination, from: coordination.asked ?? coordination.started) <= now.monotonic:
            endCatchingUp(coordination, machine, slot, now, &effects)
        case .ranking where !isDue:
            requests.put(coordination, at: slot)
            contextsAreLate(coordination, slot, now)
        // It was parked once; that instant means nothing now.
        case _ where !isDue: requests.put(coordination, at: slot)
        case .reading(let machine, let then): readIsDue(coordination, machine, then, slot, now, &effects)
        case .writing(let machine): writeIsDue(coordination, machine, slot, now, &effects)
        case .ranking where coordination.ranking.stage == .asking:
            for owner in coordination.plan.owners { hasTimedOut(owner) }
            let failure = Failure(
                .timeout, "request timed out: no majority of the owners answered; nothing was written")
            expire(coordination, slot, failure, now, &effects)
        case .loading, .arrived, .parked, .ranking, .queued: expire(coordination, slot, nil, now, &effects)
        }
    }

    /// Its time is up, and nothing was written.
    func expire(
        _ coordination: Coordination, _ slot: UInt64, _ failure: Failure?, _ now: Now, _ effects: inout Effects
    ) {
        counters.expired += 1
        let usual = Failure(.timeout, "request timed out before anything was written")
        reject(coordination, slot, failure ?? usual, now, &effects)
    }

    /// A message certainly did not leave.
    func unsent(_ message: Message, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .store(let store):
            if store.exchange != 0, !hintIsUnsent(store.exchange, to: member, now) {
                acknowledged(store.exchange, by: member, .failed, now, &effects)
            }
        case .storeBatch(let batch):
            for write in batch.writes.list { acknowledged(write.exchange, by: member, .failed, now, &effects) }
        case .fetch(let fetch):
            readAnswered(fetch.exchange, by: member, .failed(.insufficientReplicas), now, &effects)
        case .confirm(let confirm): unsent(confirm, to: member, now, &effects)
        case .contextQuery(let query): for key in query.keys { contextAnswered(key.request, by: member, nil) }
        case .request(let request): unsentForward(request, to: member, now, &effects)
        case .gossip(let gossip): unsent(gossip, to: member, now, &effects)
        case .scan(let scan): refill?.unsent(scan.exchange)
        case .pull(let pull): _ = exchanges.end(pull.exchange, from: member)
        case .compare(let compare):
            let status = Comparison.Status.refused(.insufficientReplicas)
            let refusal = Comparison(exchange: compare.exchange, epoch: layout.epoch, status: status)
            receive(refusal, from: member, now, &effects)
        case .listPage(let page):
            let refusal = ListedPage.Status.refused(.insufficientReplicas)
            let listed = ListedPage(exchange: page.exchange, epoch: layout.epoch, status: refusal)
            receive(listed, from: member, now, &effects)
        case .roundReport: rounds.untold.insert(member)
        case .adverts(let adverts):
            for advert in adverts.adverts { knowledge.update(advert.group) { $0.isUnadvertised = true } }
        case .fetchReply(let reply):
            // Too much waits for that member, or the object is too long: it asks somebody else sooner than in vain.
            if reply.status.content != nil {
                var refusal = reply
                refusal.status = .refused(.overloaded)
                effects.append(.send(.fetchReply(refusal), to: member))
            }
        case .confirmed(var confirmed):
            let isLarge = confirmed.exceptions.contains { $0.status?.content != nil }
            guard isLarge else { break }
            for place in confirmed.exceptions.indices { confirmed.exceptions[place].status = .refused(.overloaded) }
            effects.append(.send(.confirmed(confirmed), to: member))
        case .scanReply(let reply):
            // No message can carry it; what only waits is asked for again.
            if case .batch(let items, _, _) = reply.status,
                items.reduce(0, { $0 + ($1.object?.readableBytes ?? 0) }) >= Limits.maxMessageBytes
            {
                var refusal = reply
                refusal.status = .refused(.overloaded)
                effects.append(.send(.scanReply(refusal), to: member))
            }
        default: break  // Said again, or asked for again, when the member is connected again.
        }
    }

    /// A member went away: what it was asked in this request will not be answered.
    func lost(_ member: MemberNumber, for slot: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let coordination = requests[slot] else { return }
        switch coordination.phase {
        case .reading(let machine, _):
            if machine.isWaiting(for: member) {
                readAnswered(slot, by: member, .failed(.insufficientReplicas), now, &effects)
            }
        case .writing(let machine):
            if machine.isWaiting(for: member) { acknowledged(slot, by: member, .failed, now, &effects) }
        case .forwarded(let forwarding):
            guard forwarding.owner == member, forwarding.lostUntil == nil, let taken = requests.take(slot) else {
                return
            }
            forwardLost(taken, forwarding, slot, now)
        case .demanding(let demanding):
            guard demanding.owner == member, let taken = requests.take(slot) else { return }
            demandFailed(taken, demanding, slot, now, &effects)
        case .ranking: contextAnswered(slot, by: member, nil)
        case .loading, .arrived, .parked, .queued: break
        }
    }
}

extension NodeMachine {
    /// Refuses what is new, and says `stopped` when all that is under way is answered and durable.
    func stop(_ now: Now, _ effects: inout Effects) {
        guard !isStopping else { return }
        isStopping = true
        endHintPauses(now, &effects)
        giveUpRecovery(Failure(.shuttingDown, "this node is stopping"), now, &effects)
        tell(.stop, now, &effects)
        // `tickEnded` finishes it, as soon as nothing is under way.
        effects.append(.setTimer(.stop, at: now.monotonic + settings.stopTimeout))
    }

    /// Takes the last barrier, once.
    func finishStopping(_ effects: inout Effects) {
        guard !hasTakenLastBarrier else { return }
        hasTakenLastBarrier = true
        barriers.await(.stopped, .durable)
    }
}
