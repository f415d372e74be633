// The second half of the one write path: a write that has its dot is sent to the other owners, and their acknowledgements are
// counted. The own acknowledgement comes behind its barrier like every other. A fallback keeps a hint for an owner that is away.
//
// An owner that loses a record is restored from the other owners, which may answer before a write under way has reached them. What
// must hold: **a write that is answered is at as many owners as it has counted, once they are restored.**
//   - A coordinator that is an owner has the write first. If it loses the record, it counts itself no more.
//   - A coordinator that is no owner asks twice. The first quorum makes sure that owners have the write, and the second one counts.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import NIOCore

/// Replicates minted writes, and answers them at their quorum.
final class QuorumWrites: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<CoordinatorEvent>
    private let requests: RequestTable
    private let peers: Peers
    private let hosts: HostSpread
    let hints: HintPacing

    init(
        _ view: ClusterView, _ replica: Replica, _ events: EventQueue<CoordinatorEvent>, _ requests: RequestTable,
        _ peers: Peers
    ) {
        self.view = view
        self.replica = replica
        self.events = events
        self.requests = requests
        self.peers = peers
        hosts = HostSpread(view)
        hints = HintPacing(view, replica, peers)
    }

    // MARK: Sending

    /// Sends the write to the other owners and to a successor, and begins to count.
    /// - Parameters:
    ///   - target: the owner for whom this node keeps the write as a fallback.
    ///   - round: in which the write was first sent, if it is sent again.
    func spread(
        _ coordination: Coordination, _ write: AppliedWrite, keptFor target: MemberNumber? = nil, round: UInt64? = nil,
        _ now: Now, _ effects: inout Effects
    ) {
        // Behind this event an owner would have something else than a read of this tick has found here.
        if write.digest != nil, peers.outbox.hasRead(of: coordination.key) { peers.sendAll(&effects) }
        let (machine, underWay) = (coordination.write, coordination.plan.underWay)
        machine.begin(
            write, coordination.plan, round: round ?? view.rounds.current,
            observed: coordination.request.operation.context ?? VersionVector())
        (coordination.asked, coordination.isFallback, coordination.phase) = (now.monotonic, target != nil, .writing)
        if let answer = write.answer { coordination.answer = answer }
        requests.keyQueues.release(&coordination.turn)
        if let target {
            coordination.ranking.giveUp()
            machine.standIn(me, for: target)
        }
        let areAllQuick = peers.areQuick(machine.owners, now)
        let preferred = peers.preferred(
            for: coordination.plan, handedOver: underWay?.place, areAllQuick: areAllQuick, now)
        machine.countedOn = preferred.countedOn
        var store = store(of: machine, coordination, write.encoded)
        store.digest = write.digest
        for place in machine.owners.indices where machine.owners[place] != me {
            let owner = machine.owners[place]
            if areAllQuick || view.isReachable(owner) {
                send(&store, to: owner, isSpared: preferred.spares(place), coordination)
            }
            guard !areAllQuick, !view.isWell(owner), owner != target, coordination.plan.counts(place) else { continue }
            if write.digest != nil, hints.putOff(for: owner, of: coordination, now) {
                machine.putOffHint(at: place)
            } else {
                askFallback(for: owner, machine, coordination, now, &effects)
            }
        }
        if let successor = underWay?.successor {
            if successor == me {
                events.append(.toItself(.store(store)))
            } else if view.isReachable(successor) {
                send(&store, to: successor, isSpared: preferred.sparesSuccessor, coordination)
            } else {
                machine.add(.failed, from: successor)
            }
        }
        if !areAllQuick {
            for owner in machine.owners where owner != me && !view.isReachable(owner) {
                machine.add(.failed, from: owner)
            }
        }
        replica.barriers.acknowledgeOwnWrite(coordination.id, of: coordination.plan.group, isDurable: store.durable)
        progress(coordination, machine, now, &effects)
    }

    private func store(of machine: WriteMachine, _ coordination: Coordination, _ encoded: ByteBuffer) -> Store {
        Store(
            exchange: coordination.id, epoch: layout.epoch, round: machine.round, group: coordination.plan.group,
            key: coordination.key, object: encoded,
            event: machine.event, durable: coordination.plan.options.asked.durable > 0)
    }

    /// At an owner that the write does not count on it waits once: an update for its fsync, any other write for its message.
    @inline(__always)
    private func send(_ store: inout Store, to member: MemberNumber, isSpared: Bool, _ coordination: Coordination) {
        store.isPatient = isSpared
        if isSpared, case .update = coordination.request.operation { store.mayPutOffFsync = true }
        peers.outbox.add(store, for: member, mayWait: isSpared && !store.mayPutOffFsync)
        (store.isPatient, store.mayPutOffFsync) = (false, false)
    }

    /// Sends the write again under the present layout and another id, and counts anew. The write keeps its dot.
    func respread(
        _ coordination: Coordination, _ machine: WriteMachine, isSecondQuorum: Bool = false, _ now: Now,
        _ effects: inout Effects
    ) {
        requests.renumber(coordination, from: now.monotonic)
        let write = AppliedWrite(
            machine.object, machine.event, encoded: machine.eventAlone ?? machine.object.encoded(),
            digest: machine.eventAlone == nil ? nil : machine.object.digest)
        let hasLostOwnCopy = machine.hasLostOwnCopy
        spread(
            coordination, write, keptFor: coordination.isFallback ? machine.target(of: me) : nil, round: machine.round,
            now, &effects)
        guard !coordination.isAnswered, case .writing = coordination.phase else { return }
        if hasLostOwnCopy { machine.ownCopyIsLost(by: me) }
        machine.isAskedAgain = isSecondQuorum
    }

    /// Sends the whole object to an owner that has not answered. Once the write is answered, anti-entropy brings the object.
    private func sendWhole(_ coordination: Coordination, to member: MemberNumber, _ effects: inout Effects) {
        let machine = coordination.write
        guard !coordination.isAnswered, case .writing = coordination.phase, machine.isWaiting(for: member),
            hasWhole(machine, coordination, &effects)
        else { return }
        counters.wholesSent += 1
        let store = store(of: machine, coordination, machine.object.encoded())
        if member == me {
            events.append(.toItself(.store(store)))
        } else {
            peers.outbox.add(store, for: member, mayWait: false)
        }
    }

    /// Loads the whole object if the write has an excerpt. False if that has to wait for the disk, or is lost.
    private func hasWhole(_ machine: WriteMachine, _ coordination: Coordination, _ effects: inout Effects) -> Bool {
        guard machine.object.isExcerpt else { return true }
        guard !machine.awaitsWhole else { return false }
        let (group, key) = (coordination.plan.group, coordination.key)
        let local = replica.store.load(group, key, &effects)
        guard case .pending(let ticket) = local else { return machine.takeWhole(local.known) }
        machine.awaitsWhole = true
        replica.store.awaitLoad(ticket, group, key, for: .write(coordination.id))
        return false
    }

    /// The whole object has come from the disk. All get it, since the write does not remember who has asked.
    func wholeLoaded(
        _ coordination: Coordination, _ machine: WriteMachine, _ local: LocalObject, _ now: Now,
        _ effects: inout Effects
    ) {
        guard exchange(&machine.awaitsWhole, with: false) else { return }
        if machine.takeWhole(local.known), coordination.plan.epoch == layout.epoch {
            respread(coordination, machine, isSecondQuorum: machine.isAskedAgain, now, &effects)
        } else {
            progress(coordination, machine, now, &effects)
        }
    }

    // MARK: Fallbacks

    /// Has the next fallback keep the write for an owner.
    private func askFallback(
        for owner: MemberNumber, _ machine: WriteMachine, _ coordination: Coordination, _ now: Now,
        _ effects: inout Effects
    ) {
        guard !coordination.plan.fallbacks.isEmpty, coordination.plan.counts(owner: owner),
            hasWhole(machine, coordination, &effects),
            let member = machine.standIn(for: owner, of: coordination.plan.fallbacks, where: { view.isWell($0) })
        else { return }
        sendHint(to: member, for: owner, machine, coordination, now, &effects)
    }

    private func sendHint(
        to member: MemberNumber, for owner: MemberNumber, _ machine: WriteMachine, _ coordination: Coordination,
        _ now: Now, _ effects: inout Effects
    ) {
        var hint = store(of: machine, coordination, machine.object.encoded())
        (hint.event, hint.hintFor) = (nil, owner)
        hints.send(hint, to: member, now, &effects)
    }

    /// A share of the write's time is over: fallbacks stand in for the owners that are silent.
    func lookForSilent(_ coordination: Coordination, _ machine: WriteMachine, _ now: Now, _ effects: inout Effects) {
        // Later writes must not put their hints off in reliance on these owners.
        if machine.hasPutOffHints { for owner in machine.uncovered { requests.noteOwedAnswer(of: owner) } }
        for owner in machine.takePutOff() { askFallback(for: owner, machine, coordination, now, &effects) }
        for owner in machine.uncovered where owner != me {
            askFallback(for: owner, machine, coordination, now, &effects)
        }
        guard !machine.awaitedForHosts.isEmpty else { return }
        for member in machine.awaitedForHosts { requests.noteOwedAnswer(of: member) }
        machine.late += exchange(&machine.awaitedForHosts, with: [])
        progress(coordination, machine, now, &effects)
    }

    /// Whether a write that has its quorum waits for further hosts. It leaves a quarter of its time for the answer's way.
    private func awaitsHosts(
        _ coordination: Coordination, _ machine: WriteMachine, _ now: Now, _ effects: inout Effects
    )
        -> Bool
    {
        guard let owner = machine.missedOwner else { return false }
        let latest =
            coordination.started
            + TimeSpan(nanoseconds: (coordination.deadline - coordination.started).nanoseconds / 4 * 3)
        guard now.monotonic < latest else { return false }
        var need = hosts.need(of: machine, coordination.plan, now)
        if !need.further.isEmpty, hasWhole(machine, coordination, &effects) {
            for member in need.further {
                machine.standIn(member, for: owner)
                sendHint(to: member, for: owner, machine, coordination, now, &effects)
            }
        } else if !machine.awaitsWhole {
            need.further = []
        }
        let awaited = need.awaited + need.further
        if !awaited.allSatisfy(machine.awaitedForHosts.contains) {
            let instant = min(latest, requests.coarse(now.monotonic + settings.hintAfter))
            coordination.lookAt = instant
            requests.wake(coordination, at: instant)
        }
        machine.awaitedForHosts = awaited
        return !awaited.isEmpty
    }

    // MARK: Counting

    func receive(_ reply: StoreReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        for place in 0 ... reply.others.count {
            let coordination = requests[place == 0 ? reply.exchange : reply.others[place - 1]]
            if reply.status == .refused(.causalityFault) {
                // Rules 3 and 5: something has vanished here unnoticed.
                replica.store.renewIdentity("\(member) holds an event of it that it forgot", &effects)
                if let coordination { _ = replica.state.audit(coordination.plan.group, &effects) }
            }
            guard let coordination else { continue }
            switch reply.status {
            case .stored(let durable):
                acknowledged(coordination, by: member, durable ? .durable : .stored, now, &effects)
            case .lacksBase: sendWhole(coordination, to: member, &effects)
            // All owners acknowledge anew under the newer layout, which has been asked for.
            case .refused(.wrongEpoch) where reply.epoch > layout.epoch: break
            case .refused: acknowledged(coordination, by: member, .failed, now, &effects)
            }
        }
    }

    /// Feeds an acknowledgement or a refusal to a request, if that request is still counting.
    func acknowledged(
        _ coordination: Coordination, by member: MemberNumber, _ answer: Responder.Answer, _ now: Now,
        _ effects: inout Effects
    ) {
        guard case .writing = coordination.phase else { return }
        let machine = coordination.write
        if answer != .failed {
            peers.noteTime(.write, of: coordination, by: member, now)
        } else if machine.isWaiting(for: member), let owner = machine.target(of: member), owner != me,
            !machine.standIns.contains(where: { $0.target == owner && $0.member != member && !$0.hasAnswered })
        {
            askFallback(for: owner, machine, coordination, now, &effects)
        }
        machine.add(answer, from: member)
        let countedOn = machine.countedOn
        progress(coordination, machine, now, &effects)
        guard answer == .failed, countedOn != 0 else { return }
        // A spared owner is needed now. It gets the write before a fallback's answer can make reads miss it.
        peers.noteRefusal(by: member, now)
        for (place, owner) in machine.owners.enumerated() where owner != me && countedOn & .bit(place) == 0 {
            sendWhole(coordination, to: owner, &effects)
        }
    }

    /// The own record of a key is lost. O(requests under way).
    func withdrawOwnCopies(of key: ObjectKey) {
        for id in requests.ids {
            guard let coordination = requests[id], case .writing = coordination.phase, !coordination.isFallback,
                coordination.key == key
            else { continue }
            coordination.write.ownCopyIsLost(by: me)
        }
    }

    private func progress(_ coordination: Coordination, _ machine: WriteMachine, _ now: Now, _ effects: inout Effects) {
        switch machine.quorum.verdict {
        case .waiting: break
        // What only one owner has acknowledged is lost with that owner's copy anyway.
        case .enough where machine.quorum.primary > 1 && !machine.isAskedAgain && coordination.plan.ownPlace == nil:
            // A fallback's write does not follow the layout.
            if coordination.plan.epoch == layout.epoch {
                return respread(coordination, machine, isSecondQuorum: true, now, &effects)
            }
            fail(
                coordination, machine, .insufficientReplicas,
                "the layout changed before the owners had confirmed what a fallback wrote", now, &effects)
        case .enough where awaitsHosts(coordination, machine, now, &effects): break
        case .enough:
            if machine.countedOn != 0 { peers.notePace(of: machine, asked: coordination.asked ?? now.monotonic, now) }
            finish(coordination, machine, result(of: coordination, machine, now), now, &effects)
        case .failed where machine.awaitsWhole: break
        case .failed where machine.hasPutOffHints:
            for owner in machine.takePutOff() { askFallback(for: owner, machine, coordination, now, &effects) }
            progress(coordination, machine, now, &effects)
        case .failed: fail(coordination, machine, .insufficientReplicas, machine.quorum.shortfall, now, &effects)
        }
    }

    func timedOut(_ coordination: Coordination, _ machine: WriteMachine, _ now: Now, _ effects: inout Effects) {
        for owner in machine.owners where machine.isWaiting(for: owner) { requests.noteTimeout(of: owner) }
        fail(coordination, machine, .timeout, "request timed out: \(machine.quorum.shortfall)", now, &effects)
    }

    /// The write is applied here and perhaps elsewhere, so its outcome is unknown.
    private func fail(
        _ coordination: Coordination, _ machine: WriteMachine, _ code: ErrorCode, _ text: String, _ now: Now,
        _ effects: inout Effects
    ) {
        finish(coordination, machine, .failed(Failure(code, text, outcome: .unknown)), now, &effects)
    }

    /// Ends a write whose procedure has changed nothing. Like an unmet condition, that needs no other replica.
    func finish(_ coordination: Coordination, answering answer: ByteBuffer, _ now: Now, _ effects: inout Effects) {
        let receipt = requests.receipt(
            of: coordination, coordination.plan.options.asked, met: 0, metPrimary: 0, metDurable: 0, written: nil, now)
        coordination.answer = answer
        requests.answer(coordination, .stored(context: VersionVector(), object: nil), receipt, &effects)
        requests.end(coordination)
    }

    private func finish(
        _ coordination: Coordination, _ machine: WriteMachine, _ result: consuming ClientResult, _ now: Now,
        _ effects: inout Effects
    ) {
        let quorum = machine.quorum
        let receipt = requests.receipt(
            of: coordination, quorum.asked, met: quorum.stored, metPrimary: quorum.primary, metDurable: quorum.durable,
            counted: quorum.counted, responders: machine.responders, written: machine.run?.last, now)
        requests.answer(coordination, result, receipt, &effects)
        requests.end(coordination)
    }

    private func result(of coordination: Coordination, _ machine: WriteMachine, _ now: Now) -> ClientResult {
        guard coordination.plan.options.returnBody else {
            return .stored(context: machine.contextForClient, object: nil)
        }
        return requests.stored(showing: machine.object, to: coordination, now)
    }
}
