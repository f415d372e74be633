// A write at a node that cannot mint its dot goes to an owner, with the request's id.
//
// What must hold: **one client write gets one dot, whatever is retried** (INV 5). The write goes to another owner only if the first
// was certainly not reached, or said that it applied nothing. Otherwise it goes back to the same incarnation of the same owner, or its
// outcome is unknown. If no owner can have it or take it, this node mints it as a fallback (Rules, section 4, rule 13).

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// Passes writes to owners, and mints them as a fallback when no owner is left.
final class Forwarder: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let requests: RequestTable
    private let peers: Peers
    private let writes: QuorumWrites
    private let ordered: OrderedRequests

    init(
        _ view: ClusterView, _ replica: Replica, _ requests: RequestTable, _ peers: Peers, _ writes: QuorumWrites,
        _ ordered: OrderedRequests
    ) {
        self.view = view
        self.replica = replica
        self.requests = requests
        self.peers = peers
        self.writes = writes
        self.ordered = ordered
    }

    func start(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        // An owner never passes on what was passed to it.
        guard case .member = coordination.target else {
            return forward(
                coordination, id: coordination.target.requestID ?? requests.nextForwardID(), avoiding: [me], now,
                &effects)
        }
        let failure =
            coordination.plan.owners.contains(me)
            ? Failure(replica.service == .serving ? .corrupt : .notInSync, "this owner cannot write the key now")
            : Failure(.notOwner, "\(view.name(of: me)) does not own \(coordination.plan.group)")
        requests.reject(coordination, failure, now, &effects)
    }

    /// Sends an ordered command to its holder, which may be this node.
    /// - Parameter refusal: this node's own, if it has had its turn.
    func order(_ coordination: Coordination, after refusal: Failure? = nil, _ now: Now, _ effects: inout Effects) {
        guard case .member = coordination.target else {
            return forward(
                coordination, id: coordination.target.requestID ?? requests.nextForwardID(),
                avoiding: coordination.preparation.passedOver + (refusal == nil ? [] : [me]), after: refusal, now,
                &effects)
        }
        if let refusal { return requests.reject(coordination, refusal, now, &effects) }
        if ordered.canHold(coordination) { return ordered.submit(coordination) }
        let code: ErrorCode = coordination.plan.owners.contains(me) ? .notInSync : .notOwner
        requests.reject(
            coordination, Failure(code, "\(view.name(of: me)) cannot order commands of the key now"), now, &effects)
    }

    /// Tries responsive owners first, then silent ones, and suspects last. Among equals, a plain write stays in this node's zone.
    /// - Parameter refusal: of the owner that was asked last.
    private func forward(
        _ coordination: Coordination, id: RequestID, avoiding unreached: [MemberNumber], after refusal: Failure? = nil,
        _ now: Now, _ effects: inout Effects
    ) {
        // This node may have learnt a layout with a successor while the write was elsewhere. A quorum of the old plan would miss it.
        if coordination.plan.epoch != layout.epoch {
            coordination.plan = view.plan(for: coordination.plan.group, coordination.plan.options)
        }
        let owners =
            coordination.plan.options.isOrdered
            ? ordered.holders(for: coordination) : view.nearestFirst(coordination.plan.owners.filter(view.isReachable))
        let patience = patience(of: coordination)
        let candidates = unreached.isEmpty ? owners : owners.filter { !unreached.contains($0) }
        let best =
            candidates.first { $0 == me || view.isResponsive($0, now, within: patience) }
            ?? candidates.first { view.isWell($0) }
        if best == me {
            coordination.preparation.passedOver = unreached
            return ordered.submit(coordination)
        }
        if best == nil, peers.mayWriteAsFallback(coordination) { return startAsFallback(coordination, now, &effects) }
        guard let owner = best ?? candidates.first, let nonce = view.peers[owner]?.nonce else {
            // If all owners have trouble with their disks, the client is told that.
            if let refusal, refusal.code == .diskFull || refusal.code == .ioError {
                return requests.reject(coordination, refusal, now, &effects)
            }
            let shortfall = WriteQuorum(asked: coordination.plan.options.asked).shortfall
            return requests.reject(
                coordination,
                Failure(.insufficientReplicas, "\(shortfall) (no owner of \(coordination.plan.group) takes the write)"),
                now, &effects)
        }
        counters.forwarded += 1
        requests.noteOwedAnswer(of: owner)
        requests.forwards[id] = coordination.id
        if mayMoveOn(coordination) {
            requests.wake(coordination, at: requests.coarse(now.monotonic + patience))
        }
        send(
            coordination, Forwarding(id: id, owner: owner, nonce: nonce, epoch: layout.epoch, unreached: unreached),
            now, &effects)
    }

    /// How long an owner may be silent before the next one is asked. To ask another one for an ordered command starts a takeover. If
    /// that happened sooner than a takeover ends, the owners would depose each other for ever.
    private func patience(of coordination: Coordination) -> TimeSpan {
        guard coordination.plan.options.isOrdered else { return settings.hintAfter }
        return max(settings.hintAfter, min(coordination.plan.options.timeout, Self.timeForATakeover))
    }

    private static let timeForATakeover = TimeSpan.milliseconds(500)

    private func send(_ coordination: Coordination, _ forwarding: Forwarding, _ now: Now, _ effects: inout Effects) {
        var request = coordination.request
        var options = request.options
        (options.allowance, options.isAdmitted, options.timeLimit) = (requests.allowance(of: coordination), false, nil)
        request.options = options
        coordination.phase = .forwarded(forwarding)
        // The owner must have this node's earlier writes of the key first.
        peers.sendWrites(&effects)
        let message = Request(
            id: forwarding.id, epoch: layout.epoch, timeLeft: coordination.deadline - now.monotonic, forwarded: true,
            request: request)
        effects.append(.send(.request(message), to: forwarding.owner))
    }

    /// Takes the owner's answer.
    /// - Returns: whether nothing was applied and the write has to begin anew, under a newer layout that this node has too.
    func receive(
        _ reply: ClientReply, _ coordination: Coordination, _ forwarding: Forwarding, _ now: Now,
        _ effects: inout Effects
    ) -> Bool {
        let failure = reply.result.failure
        // No node refuses its own epoch: an earlier copy was meant, and the last one may be applied.
        if failure?.code == .wrongEpoch, reply.receipt.epoch == forwarding.epoch { return false }
        requests.forwards[forwarding.id] = nil
        if let failure, requests.defers(coordination, storedBytes: failure.storedBytes, now, &effects) { return false }
        if let failure, failure.outcome == .notApplied {
            if failure.code == .wrongEpoch, reply.receipt.epoch > coordination.plan.epoch {
                coordination.phase = .arrived
                return coordination.plan.epoch != layout.epoch
            }
            if failure.code.isForAnotherOwner {
                forward(
                    coordination, id: forwarding.id, avoiding: forwarding.unreached + [forwarding.owner],
                    after: failure, now, &effects)
                return false
            }
        }
        var receipt = reply.receipt
        receipt.duration = now.monotonic - coordination.started
        coordination.answer = reply.answer
        requests.answer(coordination, reply.result, receipt, &effects)
        requests.end(coordination)
        return false
    }

    // MARK: Owners that go away

    /// The request has certainly not left.
    func unsent(_ coordination: Coordination, _ forwarding: Forwarding, _ now: Now, _ effects: inout Effects) {
        guard forwarding.lostUntil == nil else { return }
        if forwarding.mayHaveArrived { return ownerDisconnected(coordination, forwarding, now) }
        requests.forwards[forwarding.id] = nil
        forward(coordination, id: forwarding.id, avoiding: forwarding.unreached + [forwarding.owner], now, &effects)
    }

    /// An ordered command that any holder may repeat waits neither for a silent owner nor for one that may come back.
    private func mayMoveOn(_ coordination: Coordination) -> Bool {
        coordination.plan.options.isOrdered && coordination.mayRepeat
    }

    /// The owner may come back in the same incarnation.
    func ownerDisconnected(_ coordination: Coordination, _ forwarding: Forwarding, _ now: Now) {
        guard forwarding.lostUntil == nil else { return }
        var forwarding = forwarding
        let grace = mayMoveOn(coordination) ? .zero : settings.reconnectGrace
        let until = min(coordination.deadline, now.monotonic + grace)
        (forwarding.lostUntil, forwarding.mayHaveArrived) = (until, true)
        requests.wake(coordination, at: until)
        coordination.phase = .forwarded(forwarding)
    }

    /// The same incarnation is asked again, under the same id.
    func ownerConnected(
        _ coordination: Coordination, _ forwarding: Forwarding, nonce: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        guard forwarding.lostUntil != nil else { return }
        guard forwarding.nonce == nonce else { return ownerIsGone(coordination, forwarding, now, &effects) }
        var forwarding = forwarding
        (forwarding.lostUntil, forwarding.epoch) = (nil, layout.epoch)
        send(coordination, forwarding, now, &effects)
    }

    /// The write's time may be up, or the owner's time to come back.
    func isDue(_ coordination: Coordination, _ forwarding: Forwarding, _ now: Now, _ effects: inout Effects) {
        if let until = forwarding.lostUntil, until <= now.monotonic {
            return ownerIsGone(coordination, forwarding, now, &effects)
        }
        guard coordination.deadline <= now.monotonic else {
            // Only once: each further owner would take the group from the one before.
            if mayMoveOn(coordination), forwarding.unreached.isEmpty,
                !view.isResponsive(forwarding.owner, now, within: patience(of: coordination))
            {
                ownerIsGone(coordination, forwarding, now, &effects)
            }
            return
        }
        requests.forwards[forwarding.id] = nil
        requests.noteTimeout(of: forwarding.owner)
        let text = "request timed out: owner \(view.name(of: forwarding.owner)) has not answered"
        giveUp(coordination, .timeout, text, now, &effects)
    }

    /// Ends a request whose owner has not answered. That owner may have applied a write.
    private func giveUp(
        _ coordination: Coordination, _ code: ErrorCode, _ text: String, _ now: Now, _ effects: inout Effects
    ) {
        let failure = Failure(code, text, outcome: coordination.isWrite ? .unknown : .notApplied)
        requests.reject(coordination, failure, now, &effects)
    }

    private func ownerIsGone(
        _ coordination: Coordination, _ forwarding: Forwarding, _ now: Now, _ effects: inout Effects
    ) {
        requests.forwards[forwarding.id] = nil
        guard coordination.mayRepeat, coordination.deadline > now.monotonic else {
            let text = "owner \(view.name(of: forwarding.owner)) went away with the write"
            return giveUp(coordination, .ownerLost, text, now, &effects)
        }
        // The operation's id makes it count once, wherever it is performed.
        counters.updatesElsewhere += 1
        coordination.isInDoubt = coordination.isWrite
        forward(coordination, id: forwarding.id, avoiding: forwarding.unreached + [forwarding.owner], now, &effects)
    }

    // MARK: As a fallback

    private func startAsFallback(_ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        if let failure = peers.outOfReach(coordination) { return requests.reject(coordination, failure, now, &effects) }
        coordination.phase = .loading
        if let found = replica.hints.collect(
            coordination.plan.group, coordination.key, for: .write(coordination.id), &effects)
        {
            writeAsFallback(coordination, over: found, now, &effects)
        }
    }

    /// All hints of the key that are kept here are known.
    func writeAsFallback(_ coordination: Coordination, over found: HintContent, _ now: Now, _ effects: inout Effects) {
        guard case .loading = coordination.phase else { return }
        let counted = coordination.plan.owners.filter(coordination.plan.counts(owner:))
        let target = counted.first { !view.isReachable($0) } ?? counted[0]
        do throws(Failure) {
            guard replica.service == .serving else { throw Failure(.notInSync, "this fallback does not serve now") }
            switch try replica.writer.write(coordination.intent(view), over: found, for: target, now, &effects) {
            case .applied(let write):
                counters.fallbackWrites += 1
                writes.spread(coordination, write, keptFor: target, now, &effects)
            case .behind(let observed):
                throw Failure(
                    .insufficientReplicas,
                    "no owner can be reached, and the update rests on more than this fallback knows (\(observed))")
            case .answered(let answer): writes.finish(coordination, answering: answer, now, &effects)
            case .lacksRoom: throw DiskHealth.noRoom
            case .needsWhole: preconditionFailure("a hint is never an excerpt")
            case .demands(let why, _), .elsewhere(let why): throw Failure(.operationRefused, why)
            }
        } catch {
            requests.reject(coordination, error, now, &effects)
        }
    }
}

extension ErrorCode {
    /// Whether an owner that applied nothing for this reason leaves the write to another owner.
    fileprivate var isForAnotherOwner: Bool {
        switch self {
        case .notOwner, .notInSync, .shuttingDown, .corrupt, .readOnly, .diskFull, .ioError, .overloaded, .wrongEpoch:
            true
        default: false
        }
    }
}
