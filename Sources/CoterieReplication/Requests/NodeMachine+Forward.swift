// A write at a node that cannot mint its dot goes to an owner, with the request's id: one client write gets one dot,
// whatever is retried (INV 5). It goes to another owner only if the first one was certainly not reached, or said that
// it applied nothing; otherwise it comes back to the same life of the same owner, or its outcome is unknown. Where no
// owner is left that could have it or take it, this node writes it as a fallback (NodeMachine+Fallback.swift).

import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Passes a write to the first owner that can be reached; those that are silent later, and suspects last.
    func startForward(
        _ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        if case .member = coordination.target {
            // An owner never passes on what was passed to it.
            let owns = coordination.plan.owners.contains(me)
            let failure =
                owns
                ? Failure(service == .serving ? .corrupt : .notInSync, "this owner cannot write the key now")
                : Failure(.notOwner, "\(name(of: me)) does not own \(coordination.plan.group)")
            reject(coordination, slot, failure, now, &effects)
            return
        }
        nextForward += 1
        let id = coordination.target.requestID ?? RequestID(origin: nonce, sequence: nextForward)
        forward(coordination, slot, id: id, avoiding: [me], now, &effects)
    }

    /// `refusal`: of the owner that was asked last.
    private func forward(
        _ coordination: Coordination, _ slot: UInt64, id: RequestID, avoiding unreached: [MemberNumber],
        after refusal: Failure? = nil, _ now: Now, _ effects: inout Effects
    ) {
        // What is sent under a layout is planned under it: while the write was elsewhere this node may have learnt a newer one, in
        // which somebody takes a slot over. A quorum of the old one could do without him, and he answers for the slot later.
        if coordination.plan.epoch != layout.epoch { coordination.plan = planned(coordination.plan) }
        let candidates = coordination.plan.owners.filter { isReachable($0) && !unreached.contains($0) }
        let writesItself = mayStandIn(coordination)
        let best = candidates.first { isResponsive($0, now) } ?? candidates.first { isWell($0) }
        guard let owner = best ?? (writesItself ? nil : candidates.first),
            let nonce = peers[owner]?.nonce
        else {
            if writesItself {
                startFallbackWrite(coordination, slot, now, &effects)
                return
            }
            // Where all owners have trouble with their disks, that is what their clients are told.
            if let refusal, refusal.code.isOfDisk {
                return reject(coordination, slot, refusal, now, &effects)
            }
            let asked = coordination.plan.options.asked
            let shortfall = WriteQuorum(asked: asked).shortfall
            let failure = Failure(
                .insufficientReplicas, "\(shortfall) (no owner of \(coordination.plan.group) takes the write)")
            reject(coordination, slot, failure, now, &effects)
            return
        }
        counters.forwarded += 1
        owesAnswer(owner, now)
        forwards[id] = slot
        effects.append(.send(.request(message(coordination, id, now)), to: owner))
        coordination.phase = .forwarded(
            Forwarding(
                id: id, owner: owner, nonce: nonce, epoch: layout.epoch, unreached: unreached, lostUntil: nil))
        requests.put(coordination, at: slot)
    }

    private func message(_ coordination: Coordination, _ id: RequestID, _ now: Now) -> Request {
        Request(
            id: id, epoch: layout.epoch, timeLeft: coordination.deadline - now.monotonic, forwarded: true,
            request: forwarded(coordination))
    }

    /// An owner's answer to a write that was passed to it.
    func receive(
        _ response: Response, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        noteEpoch(response.reply.receipt.epoch, of: member, &effects)
        guard let slot = forwards[response.id], let coordination = requests.take(slot) else { return }
        if case .demanding(let demanding) = coordination.phase, demanding.owner == member {
            demandAnswered(response, coordination, demanding, slot, now, &effects)
            return
        }
        guard case .forwarded(let forwarding) = coordination.phase, forwarding.owner == member else {
            requests.put(coordination, at: slot)
            return
        }
        let failure = response.reply.result.failure
        if let failure, failure.code == .wrongEpoch, response.reply.receipt.epoch == forwarding.epoch {
            // Nobody refuses what is of his own epoch: an earlier copy was meant, and this one may be applied.
            requests.put(coordination, at: slot)
            return
        }
        forwards[response.id] = nil
        if let failure, defers(coordination, slot, storedBytes: failure.storedBytes, now, &effects) { return }
        if let failure, failure.outcome == .notApplied,
            failure.code == .wrongEpoch, response.reply.receipt.epoch > coordination.plan.epoch
        {
            // Nothing was applied: it goes to an owner under the newer layout.
            if coordination.plan.epoch == layout.epoch {
                awaitLayout(coordination, slot)
            } else {
                followAlone(coordination, slot, now, &effects)
            }
            return
        }
        if let failure, failure.outcome == .notApplied, failure.code.isForAnotherOwner {
            let unreached = forwarding.unreached + [member]
            forward(coordination, slot, id: response.id, avoiding: unreached, after: failure, now, &effects)
            return
        }
        var receipt = response.reply.receipt
        receipt.duration = now.monotonic - coordination.started
        answer(coordination, response.reply.result, receipt, &effects)
        end(slot, coordination)
    }

    /// A request that certainly did not leave goes to the next owner.
    func unsentForward(_ request: Request, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let slot = forwards[request.id], let coordination = requests.take(slot) else { return }
        if case .demanding(let demanding) = coordination.phase, demanding.owner == member {
            demandFailed(coordination, demanding, slot, now, &effects)
            return
        }
        guard case .forwarded(let forwarding) = coordination.phase, forwarding.owner == member,
            forwarding.lostUntil == nil
        else {
            requests.put(coordination, at: slot)
            return
        }
        if forwarding.mayHaveArrived {
            forwardLost(coordination, forwarding, slot, now)
            return
        }
        forwards[request.id] = nil
        forward(
            coordination, slot, id: request.id, avoiding: forwarding.unreached + [member], now, &effects)
    }

    /// The owner's connection went down with the answer outstanding: it may come back in the same life.
    func forwardLost(
        _ coordination: Coordination, _ forwarding: Forwarding, _ slot: UInt64, _ now: Now
    ) {
        var forwarding = forwarding
        let until = min(coordination.deadline, now.monotonic + settings.reconnectGrace)
        forwarding.lostUntil = until
        forwarding.mayHaveArrived = true
        deadlines.insert(slot, at: until)
        coordination.phase = .forwarded(forwarding)
        requests.put(coordination, at: slot)
    }

    /// A member is connected (again): what it was asked in this life is asked again, under the same id.
    func resume(_ member: MemberNumber, nonce: UInt64, _ now: Now, _ effects: inout Effects) {
        for slot in requests.ids {
            guard let looked = requests[slot], case .forwarded(var forwarding) = looked.phase,
                forwarding.owner == member, forwarding.lostUntil != nil, let coordination = requests.take(slot)
            else { continue }
            if forwarding.nonce == nonce {
                forwarding.lostUntil = nil
                forwarding.epoch = layout.epoch
                effects.append(.send(.request(message(coordination, forwarding.id, now)), to: member))
                coordination.phase = .forwarded(forwarding)
                requests.put(coordination, at: slot)
            } else {
                ownerIsGone(coordination, forwarding, slot, now, &effects)
            }
        }
    }

    /// A forwarded write's time is up, or the owner's time to come back is.
    func forwardIsDue(
        _ coordination: Coordination, _ forwarding: Forwarding, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        if let until = forwarding.lostUntil, until <= now.monotonic {
            ownerIsGone(coordination, forwarding, slot, now, &effects)
        } else if coordination.deadline <= now.monotonic {
            forwards[forwarding.id] = nil
            hasTimedOut(forwarding.owner)
            let failure = Failure(
                .timeout, "request timed out: owner \(name(of: forwarding.owner)) has not answered", outcome: .unknown)
            answer(
                coordination, .failed(failure), receipt(of: coordination, coordination.plan.options.asked, now),
                &effects)
            end(slot, coordination)
        } else {
            requests.put(coordination, at: slot)  // It came back in time.
        }
    }

    private func ownerIsGone(
        _ coordination: Coordination, _ forwarding: Forwarding, _ slot: UInt64, _ now: Now,
        _ effects: inout Effects
    ) {
        forwards[forwarding.id] = nil
        if coordination.rule.mayRepeat(coordination.request.operation), coordination.deadline > now.monotonic {
            // Wherever it is performed, its id makes it count once.
            counters.updatesElsewhere += 1
            coordination.isInDoubt = true
            forward(
                coordination, slot, id: forwarding.id, avoiding: forwarding.unreached + [forwarding.owner], now,
                &effects)
            return
        }
        let failure = Failure(
            .ownerLost, "owner \(name(of: forwarding.owner)) went away with the write",
            outcome: .unknown)
        answer(
            coordination, .failed(failure), receipt(of: coordination, coordination.plan.options.asked, now), &effects)
        end(slot, coordination)
    }

    /// Answers a retry of a write from memory, or lets it wait for the first one's answer. True where that was it.
    func replay(_ id: RequestID, for target: ReplyTarget, _ effects: inout Effects) -> Bool {
        switch remembered[id] {
        case nil where !remembered.mayHaveForgotten(id): return false
        case nil, .forgotten:
            let failure = Failure(
                .ownerLost, "the request is older than what this node remembers",
                outcome: .unknown)
            counters.unknown += 1
            let receipt = Receipt(coordinator: me, epoch: layout.epoch)
            deliver(ClientReply(result: .failed(failure), receipt: receipt), to: target, &effects)
            return true
        case .answered(let reply):
            counters.replayed += 1
            deliver(reply, to: target, &effects)
            return true
        case .underWay(let slot):
            // The connection of the first try is gone, or this is a repetition: the answer goes where it was asked last.
            guard let coordination = requests.take(slot) else { return false }
            counters.replayed += 1
            coordination.target = target
            requests.put(coordination, at: slot)
            return true
        }
    }
}

extension ErrorCode {
    fileprivate var isOfDisk: Bool { self == .diskFull || self == .ioError }

    /// Whether an owner that applied nothing for this reason leaves the write to another.
    fileprivate var isForAnotherOwner: Bool {
        switch self {
        case .notOwner, .notInSync, .shuttingDown, .corrupt, .readOnly, .diskFull, .ioError, .overloaded, .wrongEpoch:
            true
        default: false
        }
    }
}
