// The write path at an owner: load, drop what the client has seen, mint, join, apply in one batch; send it to the other
// owners at once, before the own barrier; count acknowledgements, the own one behind its barrier like everybody's. A
// fallback that mints a write goes the same way from the minting on (NodeMachine+Fallback.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Writes here, as an owner that serves.
    func startWrite(
        _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        let local = load(coordination.plan.group, coordination.key, &effects)
        write(coordination, over: local, slot, now, &effects)
    }

    /// A write that has waited for others begins anew: elsewhere, if this node has ceased to serve meanwhile.
    func resumeWrite(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        precondition(coordination.plan.epoch == layout.epoch, "a write goes on that has not followed the layout")
        coordination.phase = .arrived
        if service == .serving {
            startWrite(coordination, slot, now, &effects)
        } else {
            startForward(coordination, slot, now, &effects)
        }
    }

    /// The own record came from disk, and is as it was read: what was stored meanwhile was looked at again.
    func writeLoaded(_ slot: UInt64, _ local: LocalObject, _ now: Now, _ effects: inout Effects) {
        guard let coordination = requests.take(slot) else { return }
        guard case .loading = coordination.phase else {
            requests.put(coordination, at: slot)
            return
        }
        if coordination.deadline <= now.monotonic {
            expire(coordination, slot, nil, now, &effects)
        } else if service == .serving {
            write(coordination, over: local, slot, now, &effects)
        } else {
            startForward(coordination, slot, now, &effects)
        }
    }

    private func write(
        _ coordination: Coordination, over local: LocalObject, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        switch local {
        case .object(let object): write(coordination, over: object, slot, now, &effects)
        case .absent: write(coordination, over: CausalObject(), slot, now, &effects)
        case .pending(let ticket):
            coordination.phase = .loading
            requests.put(coordination, at: slot)
            loads.insert(.write(slot), coordination.plan.group, coordination.key, ticket)
        case .corrupt:
            // A failed read is never treated as absent (INV 1): another owner takes it, and this one is restored.
            restore(coordination.plan.group, coordination.key, now, &effects)
            startForward(coordination, slot, now, &effects)
        }
    }

    /// The one step of rule 2, then the spreading.
    private func write(
        _ coordination: Coordination, over local: CausalObject, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) {
        if let failure = outOfReach(coordination) {
            reject(coordination, slot, failure, now, &effects)
            return
        }
        // The node's own removals look at the clock before they begin.
        if coordination.target != .none, needsClock(coordination, over: local) {
            return forwardForClock(coordination, slot, now, &effects)
        }
        if let found = coordination.found {
            if let demand = roomLacking(toTakeIn: found.object, over: local, coordination.key) {
                return awaitRoom(demand, coordination, slot, now, &effects)
            }
            takeIn(found, over: local, coordination, slot, now, &effects)
            return
        }
        if !local.context.descends(coordination.ranking.required),
            catchUpToRank(coordination, over: local, slot, now, &effects)
        {
            return
        }
        do throws(Failure) {
            switch try mint(coordination, over: local, asFallback: false, now, &effects) {
            case .event(let object, let event, nil):
                let encoded = object.encoded(in: &lastEncoded)
                try store(object, encoded, event, coordination)
                spread(coordination, object, encoded, event, keptFor: nil, slot, now, &effects)
            case .event(let object, let event, let alone?):
                try store(object, nil, by: alone, event, coordination)
                let digest = engine.digest(of: object, coordination.plan.group, coordination.key.bytes)
                sendQuestions(about: coordination.key, now, &effects)
                spread(coordination, object, alone.encoded(), digest: digest, event, keptFor: nil, slot, now, &effects)
            case .repeated:
                counters.repeatedUpdates += 1
                spread(coordination, local, local.encoded(), nil, keptFor: nil, slot, now, &effects)
            case .behind(let observed): try fetchWhatWasSeen(observed, over: local, coordination, slot, now, &effects)
            case .elsewhere(let why): leaveToAnotherOwner(coordination, because: why, slot, now, &effects)
            case .lacksRoom(let demand): awaitRoom(demand, coordination, slot, now, &effects)
            case .demands(let why, let demands): try demand(demands, why, coordination, slot, now, &effects)
            }
        } catch {
            reject(coordination, slot, error, now, &effects)
        }
    }

    private func store(
        _ object: CausalObject, _ encoded: ByteBuffer?, by alone: CausalEvent? = nil,
        _ event: Store.Event, _ coordination: Coordination
    ) throws(Failure) {
        // What a delete covers is everywhere before its marker goes: also what only its client had seen.
        let minted =
            event.count == 1 || settings.omitted.contains(.wholeRuns) ? knowledge.list(of: event.dot) : event.run.dots
        let fresh =
            object.isMarker
            ? knowledge.unhandled(minted + object.namedDots, in: coordination.plan.group) : minted
        do throws(StorageFailure) {
            try apply(object, encoded: encoded, by: alone, fresh, coordination.plan.group, coordination.key)
        } catch {
            throw Failure(error.code, "nothing was written: \(error)")
        }
    }

    /// Sends the write to the other owners, and to the successor of one, and begins to count. `event`: nil of an update that
    /// was applied before. `digest`: of the object, where `encoded` is its event by itself. `target`: for whom this node, a
    /// fallback, keeps it. `round`: in which it was sent first, where it is sent again.
    func spread(
        _ coordination: Coordination, _ object: CausalObject, _ encoded: ByteBuffer, digest: UInt64? = nil,
        _ event: Store.Event?, keptFor target: MemberNumber?, round: UInt64? = nil, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) {
        let (group, options, underWay) = (
            coordination.plan.group, coordination.plan.options, coordination.plan.underWay
        )
        let durable = options.asked.durable > 0
        let round = round ?? rounds.current
        coordination.asked = now.monotonic
        coordination.isFallback = target != nil
        if coordination.isFallback { coordination.ranking.giveUp() }
        keyQueues.release(coordination.key, &coordination.turn)
        let machine = WriteMachine(
            owners: coordination.plan.owners, underWay: settings.omitted.contains(.bothOfASlot) ? nil : underWay,
            fallbacks: fallbacks(for: group, options), object: object, event: event,
            round: round, observed: coordination.request.operation.context ?? VersionVector(),
            quorum: WriteQuorum(asked: options.asked, durableOwnersOnly: options.durableOwnersOnly))
        if let target { machine.standIn(me, for: target) }
        var verdict = Verdict.waiting
        let areAllQuick = areQuick(machine.owners, now)
        var isUpdate = false
        if case .update = coordination.request.operation { isUpdate = true }
        let haste = Haste(
            machine.owners, options.asked, handedOver: underWay?.place, at: me,
            sparesNone: sparesNone(areAllQuick: areAllQuick, now))
        // For an owner that the write does not count on it waits once: an update there, all else on its way.
        func message(isPatient: Bool) -> Message {
            .store(
                Store(
                    exchange: slot, epoch: layout.epoch, round: round, group: group, key: coordination.key,
                    object: encoded, digest: digest, event: event, durable: durable, isPatient: isPatient,
                    mayPutOffFsync: isPatient && isUpdate))
        }
        func send(to member: MemberNumber, patiently: Bool) {
            let message = message(isPatient: patiently)
            effects.append(
                patiently && !isUpdate
                    ? .sendPatiently(consume message, to: member) : .send(consume message, to: member))
        }
        for place in machine.owners.indices where machine.owners[place] != me {
            let owner = machine.owners[place]
            if areAllQuick || isReachable(owner) { send(to: owner, patiently: haste.spares(place)) }
            if !areAllQuick, !isWell(owner), owner != target {
                if digest != nil, putOffHint(for: owner, of: coordination, now) {
                    machine.putOffHint(at: place)
                } else {
                    standIn(for: owner, machine, coordination, slot, now, &effects)
                }
            }
        }
        machine.countedOn = haste.countedOn
        if let successor = underWay?.successor {
            if successor == me {
                toItself.append(message(isPatient: haste.sparesSuccessor))
            } else if isReachable(successor) {
                send(to: successor, patiently: haste.sparesSuccessor)
            } else {
                verdict = machine.add(.failed, from: successor)
            }
        }
        if !areAllQuick {
            for owner in machine.owners where owner != me && !isReachable(owner) {
                verdict = machine.add(.failed, from: owner)
            }
        }
        coordination.phase = .writing(machine)
        acknowledge(.ownWrites(Exchanges(slot)), of: group, strength(forcedDurable: durable))
        progress(coordination, machine, verdict, slot, now, &effects)
    }

    /// Another owner's answer to a store.
    func receive(
        _ reply: StoreReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        noteEpoch(reply.epoch, of: member, &effects)
        isAnswered(reply, by: member, now, &effects)
        guard !reply.others.isEmpty else { return }
        var next = StoreReply(exchange: 0, epoch: reply.epoch, status: reply.status)
        for other in reply.others {
            next.exchange = other
            isAnswered(next, by: member, now, &effects)
        }
    }

    private func isAnswered(
        _ reply: StoreReply, by member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        if hintIsAnswered(reply, by: member, now, &effects) { return }
        switch reply.status {
        case .stored(let durable):
            acknowledged(reply.exchange, by: member, durable ? .durable : .stored, now, &effects)
        case .lacksBase: sendWhole(reply.exchange, to: member, &effects)
        // Under the newer layout, which was asked for, all have to acknowledge anew.
        case .refused(.wrongEpoch) where reply.epoch > layout.epoch: break
        case .refused(let code):
            if code == .causalityFault {
                // Rules 3 and 5: something has gone here without anybody's noticing.
                renewIdentity("\(member) holds an event of it that it forgot", &effects)
                if let group = requests[reply.exchange]?.plan.group { _ = audit(group, &effects) }
            }
            acknowledged(reply.exchange, by: member, .failed, now, &effects)
        }
    }

    /// Feeds an acknowledgement to the write in `slot`, if there (still) is one.
    func acknowledged(
        _ slot: UInt64, by member: MemberNumber, _ answer: Responder.Answer, _ now: Now, _ effects: inout Effects
    ) {
        guard !acknowledgedPlainly(slot, by: member, answer, now, &effects), let coordination = requests.take(slot)
        else {
            return
        }
        guard case .writing(let machine) = coordination.phase else {
            requests.put(coordination, at: slot)
            return
        }
        if answer != .failed { noteTime(.write, of: coordination, by: member, now) }
        if answer == .failed, machine.isWaiting(for: member) {
            let owner = machine.target(of: member)
            let isCovered = machine.standIns.contains { $0.target == owner && $0.member != member && !$0.hasAnswered }
            if let owner, owner != me, !isCovered { standIn(for: owner, machine, coordination, slot, now, &effects) }
        }
        let verdict = machine.add(answer, from: member)
        progress(coordination, machine, verdict, slot, now, &effects)
        guard answer == .failed, machine.countedOn != 0 else { return }
        // An owner that the write had not needed is needed now: it is told before a fallback's answer makes reads miss the write.
        peers[member]?.pace.hasRefused(at: now.monotonic)
        for (place, owner) in machine.owners.enumerated() where owner != me && machine.countedOn & 1 << place == 0 {
            sendWhole(slot, to: owner, &effects)
        }
    }

    private func progress(
        _ coordination: Coordination, _ machine: WriteMachine, _ verdict: Verdict, _ slot: UInt64,
        _ now: Now, _ effects: inout Effects
    ) {
        switch verdict {
        case .waiting: requests.put(coordination, at: slot)
        case .enough where mustAskAgain(machine): askAgain(machine, of: coordination, slot, now, &effects)
        case .enough:
            if machine.countedOn != 0 {
                notePace(
                    of: machine.owners, countedOn: machine.countedOn, asked: coordination.asked ?? now.monotonic, now,
                    hasAnswered: machine.hasAnswered)
            }
            answer(coordination, result(of: coordination, machine), receipt(coordination, machine, now), &effects)
            end(slot, coordination)
        case .failed where machine.hasPutOffHints:
            sendPutOffHints(machine, coordination, slot, now, &effects)
            progress(coordination, machine, machine.quorum.verdict, slot, now, &effects)
        case .failed:
            let failure = Failure(.insufficientReplicas, machine.quorum.shortfall, outcome: .unknown)
            fail(machine, of: coordination, slot, failure, now, &effects)
        }
    }

    /// A write's time is up: it is applied here and perhaps elsewhere.
    func writeIsDue(
        _ coordination: Coordination, _ machine: WriteMachine, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        for owner in machine.owners where machine.isWaiting(for: owner) { hasTimedOut(owner) }
        let failure = Failure(
            .timeout, "request timed out: \(machine.quorum.shortfall)", outcome: .unknown)
        fail(machine, of: coordination, slot, failure, now, &effects)
    }

    /// Ends a write that was spread.
    func fail(
        _ machine: WriteMachine, of coordination: Coordination, _ slot: UInt64, _ failure: Failure, _ now: Now,
        _ effects: inout Effects
    ) {
        answer(coordination, .failed(failure), receipt(coordination, machine, now), &effects)
        end(slot, coordination)
    }

    /// Ends a write of which nothing was applied.
    func reject(
        _ coordination: Coordination, _ slot: UInt64, _ failure: Failure, _ now: Now, _ effects: inout Effects
    ) {
        answer(
            coordination, .failed(failure), receipt(of: coordination, coordination.plan.options.asked, now), &effects)
        end(slot, coordination)
    }

    private func result(of coordination: Coordination, _ machine: WriteMachine) -> ClientResult {
        guard coordination.plan.options.returnBody else {
            return .stored(context: machine.contextForClient, object: nil)
        }
        // The own doors share the object's pages.
        let projection = coordination.target.requestID == nil ? nil : coordination.request.options.projection
        let part = project(machine.object, of: coordination.key, projection)
        return .stored(context: machine.object.context, object: part ?? coordination.rule.shown(machine.object))
    }

    private func receipt(_ coordination: Coordination, _ machine: WriteMachine, _ now: Now) -> Receipt {
        receipt(
            of: coordination, machine.quorum.asked, met: machine.quorum.stored, metPrimary: machine.quorum.primary,
            metDurable: machine.quorum.durable, responders: machine.responders, written: machine.run?.last, now)
    }
}
