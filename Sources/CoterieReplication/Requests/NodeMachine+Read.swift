// The read path: the own replica first, then a digest of it to the other owners, the answer at quorum, and the repair
// of whatever turned out to be stale.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Asks owners for the key: as many as are needed, or all. `afresh`: without what was read last.
    func startRead(
        _ coordination: Coordination, _ slot: UInt64, _ options: ResolvedOptions,
        _ then: Coordination.ThenWhat, afresh: Bool = false, _ now: Now, _ effects: inout Effects
    ) {
        let (group, owners, key) = (coordination.plan.group, coordination.plan.owners, coordination.key)
        coordination.asked = now.monotonic
        let machine = readMachine(
            coordination.plan, options, then == .answer ? coordination.request.options.projection : nil)
        var verdict = Verdict.waiting
        if owners.contains(me) {
            switch ownAnswer(group, key, &effects) {
            case .now(let answer): verdict = ownAnswered(answer, machine, coordination)
            case .later(let ticket): loads.insert(.read(slot), group, key, ticket)
            }
        } else if then == .answer, !afresh, machine.projection == nil,
            let last = lastReads.state(of: key, pagedBy: coordination.rule.labelling)
        {
            machine.build(on: last)
        }
        machine.lossesBefore = losses
        if then == .answer { leaveOut(machine, coordination, slot, now) }
        for owner in owners where owner != me {
            if !isWell(owner), let after = miss(owner, machine, coordination) { verdict = after }
            if machine.isWaiting(for: owner) { fetch(from: owner, machine, coordination, slot, now, &effects) }
        }
        coordination.phase = .arrived
        progress(coordination, machine, then, verdict, slot, now, &effects)
    }

    /// An owner is not well: a fallback may stand in. One that cannot be reached has failed, which comes to a verdict.
    @discardableResult
    func miss(_ owner: MemberNumber, _ machine: ReadMachine, _ coordination: Coordination) -> Verdict? {
        machine.missing += 1
        if isReachable(owner) { return nil }
        return machine.add(.failed(.insufficientReplicas), from: owner, rule: coordination.rule)
    }

    func readMachine(_ plan: RequestPlan, _ options: ResolvedOptions, _ projection: Projection?) -> ReadMachine {
        let quorum = ReadQuorum(
            asked: options.asked, notfoundOK: options.notfoundOK, basicQuorum: options.basicQuorum)
        return ReadMachine(
            owners: plan.owners, fallbacks: fallbacks(for: plan.group, options), quorum: quorum, projection: projection)
    }

    /// Asks an owner by itself who could not tell at once.
    func fetchAgain(_ slot: UInt64, from owner: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let coordination = requests[slot], case .reading(let machine, _) = coordination.phase else { return }
        fetch(from: owner, machine, coordination, slot, now, &effects)
    }

    /// Asks one owner, who may say that it holds the same.
    func fetch(
        from owner: MemberNumber, _ machine: ReadMachine, _ coordination: Coordination, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) {
        var fetch = Fetch(
            exchange: slot, epoch: layout.epoch, group: coordination.plan.group, key: coordination.key,
            digest: machine.ownDigest, floor: coordination.request.options.floor ?? VersionVector(),
            timeLeft: coordination.deadline - now.monotonic,
            abridgement: machine.projection.map { .projection($0) }
                ?? (engine.isLarge(machine.merged) ? .delta(beyond: machine.merged.context) : nil))
        if !coordination.request.operation.isWrite { fetch.allowance = allowance(of: coordination) }
        effects.append(.send(.fetch(fetch), to: owner))
    }

    /// The coordinator's own replica has answered, now or in an earlier `round`.
    func ownAnswered(
        _ answer: ReplicaAnswer, round: UInt64? = nil, _ machine: ReadMachine, _ coordination: Coordination
    ) -> Verdict {
        var (answer, digest) = (answer, nil as UInt64?)
        if case .object(let object) = answer {
            if let part = project(object, of: coordination.key, machine.projection) {
                answer = .projection(part)
            } else {
                digest = engine.digest(ofAnyState: object, coordination.plan.group, coordination.key.bytes)
            }
        }
        let floor = coordination.request.options.floor ?? VersionVector()
        let handled = knowledge.handled(of: floor, in: coordination.plan.group)
        return machine.own(
            answer, digest: digest, round: round ?? rounds.current, handled: handled, of: me, rule: coordination.rule)
    }

    /// One owner's answer to a fetch.
    func receive(
        _ reply: FetchReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        noteEpoch(reply.epoch, of: member, &effects)
        guard requests[reply.exchange] != nil else { return }
        // It is made anew under the newer layout, which was asked for.
        if reply.epoch > layout.epoch, reply.status == .refused(.wrongEpoch) { return }
        if reply.storedBytes > 0, let coordination = requests.take(reply.exchange) {
            if !coordination.request.operation.isWrite,
                defers(coordination, reply.exchange, storedBytes: reply.storedBytes, now, &effects)
            {
                return
            }
            requests.put(coordination, at: reply.exchange)
        }
        readAnswered(
            reply.exchange, by: member, ReplicaAnswer(reply.status), round: reply.round, handled: reply.handled, now,
            &effects)
    }

    /// Feeds an answer to the read in `slot`, if there (still) is one. `round`: in which it left a store.
    func readAnswered(
        _ slot: UInt64, by member: MemberNumber, _ answer: ReplicaAnswer, round: UInt64 = 0,
        handled: VersionVector = VersionVector(), _ now: Now, _ effects: inout Effects
    ) {
        guard let coordination = requests.take(slot) else { return }
        guard case .reading(let machine, let then) = coordination.phase else {
            requests.put(coordination, at: slot)
            return
        }
        coordination.phase = .arrived
        let owns = coordination.plan.owners.contains(member)
        if owns, answer.isOfAStore, !machine.askedLate.contains(member) {
            noteTime(.read, of: coordination, by: member, now)
        }
        if owns, case .failed(.insufficientReplicas) = answer { machine.missing += 1 }
        let verdict: Verdict
        if member == me, owns {
            verdict = ownAnswered(answer, machine, coordination)
        } else {
            verdict = machine.add(
                answer, round: round, handled: handled, from: member, rule: coordination.rule)
        }
        progress(coordination, machine, then, verdict, slot, now, &effects)
    }

    /// Decides what can be decided, and keeps, ends or passes on the request.
    private func progress(
        _ coordination: Coordination, _ machine: ReadMachine, _ then: Coordination.ThenWhat,
        _ verdict: Verdict, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        if machine.needsWhole { return readWhole(coordination, slot, now, &effects) }
        var looksAtOwnHints = false
        if !machine.isDecided, then.needsQuorum {
            if then == .catchUp, verdict != .waiting {
                return endCatchingUp(coordination, machine, slot, now, &effects)
            }
            let floor = settings.omitted.contains(.floors) ? nil : coordination.request.options.floor
            let floorIsMet = floor.map(machine.meets) ?? true
            var verdict = verdict
            if machine.missing > 0, !ownersWillDo(coordination, machine, now) || verdict == .enough && !floorIsMet {
                looksAtOwnHints = askFallbacksOfMissing(coordination, machine, slot, now, &effects)
                verdict = machine.quorum.verdict
            }
            let isComplete = machine.waiting + machine.leftOut == 0
            switch verdict {
            case .enough where floorIsMet:
                machine.decide()
                if then == .write {
                    writeAfter(machine, coordination, slot, now, &effects)
                    return
                }
                answerRead(coordination, machine, now, &effects)
            case .enough where isComplete:
                // What the session has seen may be a hint still: the read widens before it fails.
                let widens = then == .answer || coordination.hasFetched
                looksAtOwnHints = widens && widen(coordination, machine, slot, now, &effects)
                if machine.waiting > 0 { break }
                machine.decide()
                let failure = Failure(
                    .insufficientReplicas, "no \(machine.quorum.asked.quorum) replicas cover the context asked as floor"
                )
                fail(coordination, machine, failure, now, &effects)
            case .failed:
                machine.decide()
                fail(coordination, machine, machine.failure(timedOut: false), now, &effects)
            case .waiting, .enough: break
            }
        }
        if machine.wantsWholeToRepair, mayRepairWhole(coordination.key) {
            return readWhole(coordination, slot, now, &effects)
        }
        if machine.needsLeftOut, !putsOffRepair(machine, coordination, then) {
            askLeftOut(machine, coordination, slot, now, &effects)
        }
        if machine.waiting == 0 || !linger(coordination, machine) {
            endRead(machine, coordination, then, slot, now, &effects)
        } else {
            coordination.phase = .reading(machine, then)
            requests.put(coordination, at: slot)
            if looksAtOwnHints { lookAtOwnHints(coordination, slot, now, &effects) }
        }
    }

    /// Whether a request that is answered may stay for late answers; one that is not answered stays anyway.
    func linger(_ coordination: Coordination, _ machine: ReadMachine) -> Bool {
        guard coordination.isAnswered, coordination.lingeringBytes == nil else { return true }
        guard lingering.hasRoom(settings) else { return false }
        let bytes = machine.merged.memory
        lingering.add(bytes: bytes)
        coordination.lingeringBytes = bytes
        return true
    }

    /// Gives up a request's slot.
    func end(_ slot: UInt64, _ coordination: Coordination) {
        if let bytes = coordination.lingeringBytes { lingering.remove(bytes: bytes) }
        requests.release(slot)
    }

    private func answerRead(
        _ coordination: Coordination, _ machine: ReadMachine, _ now: Now, _ effects: inout Effects
    ) {
        if machine.quorum.fallbacks > 0 { counters.fallbackReads += 1 }
        keepAsLastRead(machine, coordination)
        if machine.buildsOnLastRead { counters.repeatedReads += 1 }
        if machine.hasDelta { counters.deltaReads += 1 }
        if machine.isProjected { counters.projectedReads += 1 }
        let shown = coordination.rule.shown(machine.merged)
        let object = machine.isProjected ? shown : wanted(of: shown, by: coordination.request, coordination.rule)
        answer(coordination, .object(object), receipt(coordination, machine, now), &effects)
    }

    private func fail(
        _ coordination: Coordination, _ machine: ReadMachine, _ failure: Failure, _ now: Now,
        _ effects: inout Effects
    ) {
        answer(coordination, .failed(failure), receipt(coordination, machine, now), &effects)
    }

    private func receipt(_ coordination: Coordination, _ machine: ReadMachine, _ now: Now) -> Receipt {
        receipt(
            of: coordination, machine.quorum.asked, met: machine.quorum.met, metPrimary: machine.quorum.primary,
            responders: machine.responders, now)
    }

    /// The read before a write is decided: checks the condition and writes.
    private func writeAfter(
        _ machine: ReadMachine, _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        let found = coordination.rule.shown(machine.merged)
        let isOfMajority = coordination.request.operation.needsRead
        switch coordination.request.operation {
        case .get: preconditionFailure("a get is not followed by a write")
        case .put(let content, let context, let condition):
            if let unmet = condition?.unmet(by: found) {
                fail(coordination, machine, unmet, now, &effects)
                end(slot, coordination)
                return
            }
            let observed = context ?? (condition?.replaces == true ? found.context : nil)
            coordination.request.operation = .put(content, context: observed, condition: nil)
        case .delete(let context, let condition):
            if let unmet = condition?.unmet(by: found) {
                fail(coordination, machine, unmet, now, &effects)
                end(slot, coordination)
                return
            }
            if context == nil, found.siblings.isEmpty {
                // Nothing to delete: what the client may know about it is the answer.
                answerRead(coordination, machine, now, &effects)
                end(slot, coordination)
                return
            }
            coordination.request.operation = .delete(context: context ?? found.context, condition: nil)
            if coordination.rule.outageFolding != nil, !machine.merged.isEmpty {
                coordination.found = (machine.merged, machine.round)
            }
        case .update(_, let context, _):
            // What is met and not covered was deleted, and its marker is gone: nothing of it is left to act on.
            coordination.actsOn = context.map { VersionVector($0.lastDots.filter { found.context.covers($0) }) }
            coordination.found = (machine.merged, machine.round)
        }
        if isOfMajority, wantsRank(coordination) {
            coordination.ranking.hasRead(machine.merged)
            if !machine.merged.isEmpty { coordination.found = (machine.merged, machine.round) }
        }
        startWrite(coordination, slot, now, &effects)
    }

    /// Sends what was merged to each replica that lacks some of it, within the budget.
    private func repair(
        _ machine: ReadMachine, _ coordination: Coordination, _ now: Now, _ effects: inout Effects
    ) {
        // What was read under an older layout is not stored under a newer one (design, section 4, rule 8).
        guard coordination.plan.epoch == layout.epoch else { return }
        if machine.isLostEverywhere {
            isLostEverywhere(coordination.key, coordination.plan.group, &effects)
        }
        let stale = machine.stale
        guard !stale.isEmpty else { return }
        if machine.hasDelta { repairedWhole.insert(coordination.key.detached) }
        let encoded = machine.merged.encoded()
        for member in stale {
            guard background.admits(.repairs, at: now.monotonic) else {
                counters.readRepairsSkipped += 1
                continue
            }
            background.spend(.repairs, bytes: encoded.readableBytes)
            counters.readRepairs += 1
            let store = Store(
                exchange: 0, epoch: layout.epoch, round: machine.round, group: coordination.plan.group,
                key: coordination.key, object: encoded, event: nil, durable: false)
            if member == me {
                // A lost record is laid over only with all that the other owners have. Where they were asked before it was lost
                // it may hold a write that they had not got yet: they are asked again.
                if let loss = corruptKeys[store.key] {
                    guard machine.isComplete(but: me) else { continue }
                    if machine.lossesBefore >= loss {
                        restored(store.key, store.group, by: machine, &effects)
                    } else {
                        restore(store.group, store.key, now, &effects)
                    }
                } else {
                    receive(store, from: me, now, &effects)
                }
            } else {
                effects.append(.send(.store(store), to: member))
            }
        }
    }

    /// A read's time is up: it fails, or its repair goes without those that are silent.
    func readIsDue(
        _ coordination: Coordination, _ machine: ReadMachine, _ then: Coordination.ThenWhat, _ slot: UInt64,
        _ now: Now, _ effects: inout Effects
    ) {
        if !machine.isDecided, then.needsQuorum {
            machine.decide()
            fail(coordination, machine, machine.failure(timedOut: true), now, &effects)
        }
        for owner in machine.owners where machine.isWaiting(for: owner) { hasTimedOut(owner) }
        machine.giveUp()
        endRead(machine, coordination, then, slot, now, &effects)
    }

    private func endRead(
        _ machine: ReadMachine, _ coordination: Coordination, _ then: Coordination.ThenWhat, _ slot: UInt64,
        _ now: Now, _ effects: inout Effects
    ) {
        if then == .writeOff {
            endWriteOff(machine, coordination, now, &effects)
        } else if !putsOffRepair(machine, coordination, then) {
            repair(machine, coordination, now, &effects)
        }
        end(slot, coordination)
    }

    /// Reads all replicas of a key whose own record is or was lost, for the repair alone.
    func restore(_ group: Group, _ key: ObjectKey, _ now: Now, _ effects: inout Effects) {
        _ = readAllOwners(group, key, then: .nothing, for: .none, now, &effects)
    }

    /// Returns the read's slot; nil where there is no room for it.
    func readAllOwners(
        _ group: Group, _ key: ObjectKey, then: Coordination.ThenWhat, for target: ReplyTarget, _ now: Now,
        _ effects: inout Effects
    ) -> UInt64? {
        guard let type = layout.bucketType(of: key), underWay < limits.maxRequestsInFlight else { return nil }
        let options = ResolvedOptions(
            asked: AskedQuorum(n: type.n, quorum: type.n), notfoundOK: true, basicQuorum: false, sloppy: false,
            returnBody: false, head: false, timeout: settings.repairTimeout)
        let plan = RequestPlan(
            group: group, owners: layout.preferenceList(for: group).primaries, underWay: nil,
            rule: rule(of: key), options: options, epoch: layout.epoch)
        let coordination = Coordination(
            target: target, request: ClientRequest(key: key, operation: .get), plan: plan, started: now.monotonic,
            deadline: now.monotonic + settings.repairTimeout)
        let slot = reserve(for: coordination)
        startRead(coordination, slot, options, then, now, &effects)
        return slot
    }
}
