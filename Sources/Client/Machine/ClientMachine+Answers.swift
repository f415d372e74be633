// What comes in over a connection.

import CoteriePrimitives
import CoterieRing
import CoterieWire

extension ClientMachine {
    mutating func receive(
        _ message: Message, over id: LinkID, at now: Instant, into effects: inout [ClientEffect]
    ) {
        guard link(id)?.isUp == true else { return }
        nodes[id.node].hear(id, at: now)
        switch message {
        case .response(let response): answer(response, over: id, at: now, into: &effects)
        case .layoutReply(let reply): learn(reply, over: id, at: now, into: &effects)
        case .refused(let refusal): drop(id, .refused(refusal), at: now, into: &effects)
        case .heartbeat(let beat) where !beat.isReply:
            let reply = Heartbeat(sequence: beat.sequence, isReply: true, epoch: layout?.epoch ?? beat.epoch)
            effects.append(.send(id, .heartbeat(reply)))
        default: break
        }
        if nodes[id.node].isRetired { closeIfIdle(id.node, into: &effects) }
    }

    /// The node is slow, and not silent.
    mutating func moved(_ id: LinkID, at now: Instant) {
        if nodes[id.node].links[id.lane]?.id == id, nodes[id.node].links[id.lane]?.silentSince != nil {
            nodes[id.node].links[id.lane]?.silentSince = now
        }
    }

    private mutating func answer(
        _ response: Response, over id: LinkID, at now: Instant, into effects: inout [ClientEffect]
    ) {
        let reply = response.reply
        round = max(round, reply.receipt.round)
        if reply.receipt.epoch > layout?.epoch ?? Epoch(0), settings.routing == .owners || layout == nil {
            askForLayout(over: id, at: now, into: &effects)
        }
        if reply.result.failure?.code == .overloaded { noteOverload(of: id.node, at: now) }
        if response.id == healthCheckID { return healthIsTold(by: reply.result, over: id, at: now, into: &effects) }
        let sequence = Call.sequence(of: response.id)
        calls.prefetch(behind: sequence)
        // Late, repeated, or somebody else's: there is nobody to tell.
        guard response.id.origin == origin,
            calls.update(sequence, { $0.isNamed(by: response.id) && $0.awaits(id) }) == true
        else { return }
        if let failure = reply.result.failure, let call = calls[sequence] {
            if failure.code == .shuttingDown { nodes[id.node].isStopping = true }
            if failure.code.mayMeanCutOff { checkHealth(over: id, reading: call.request.key, at: now, into: &effects) }
            if askAgain(call, after: failure, reply.receipt, over: id, at: now, into: &effects) { return }
        }
        finish(sequence, with: reply, over: id, into: &effects)
        if nodes[id.node].links[id.lane]?.outstanding == 0 { nodes[id.node].links[id.lane]?.silentSince = nil }
    }

    /// Whether a refused call goes on: nothing was applied, or it counts once whatever was, another node may do better,
    /// and the budget allows it.
    private mutating func askAgain(
        _ call: Call, after failure: Failure, _ receipt: Receipt, over id: LinkID, at now: Instant,
        into effects: inout [ClientEffect]
    ) -> Bool {
        let isSure = failure.outcome == .notApplied || !call.isWrite
        guard call.isRepeatable || isSure && !call.inDoubt else { return false }
        if case .hedged(let first, let second) = call.phase, failure.code.mayPassElsewhere {
            // The other one may still answer.
            move(call.sequence, to: .sent(first.link == id ? second : first))
            return true
        }
        // Only a repeat can tell what became of a named write, so any node is asked, at worst the same one.
        let needsAnswer = !isSure && call.request.options.operationID != nil
        guard failure.code.mayPassElsewhere || needsAnswer && failure.code == .timeout, now < call.nodeDeadline,
            call.sends < settings.maxAttempts
        else { return false }
        if failure.code == .wrongEpoch, settings.routing == .owners, receipt.epoch > layout?.epoch ?? Epoch(0) {
            _ = calls.update(call.sequence) { call in
                call.refusals += 1
                call.inDoubt = call.inDoubt || !isSure
            }
            move(call.sequence, to: .awaitingLayout(receipt.epoch))
            return true
        }
        let hasOther = nodes.indices.contains { $0 != id.node && nodes[$0].isUp && !nodes[$0].isRetired }
        guard hasOther || needsAnswer, budget.spend() else { return false }
        _ = calls.update(call.sequence) { call in
            call.refusals += 1
            call.inDoubt = call.inDoubt || !isSure
            call.avoided = id.node
        }
        dispatch(call.sequence, at: now, into: &effects)
        return true
    }
}

extension ErrorCode {
    /// Whether it speaks of the node that refused, or of what that node can reach, so that another may do better. What
    /// speaks of the request is an answer.
    var mayPassElsewhere: Bool {
        switch self {
        case .overloaded, .notInSync, .wrongEpoch, .notOwner, .shuttingDown, .ownerLost, .readOnly, .diskFull,
            .corrupt, .ioError, .internalError, .causalityFault, .insufficientReplicas, .rightsUnreachable:
            true
        case .badRequest, .unknownBucketType, .nMismatch, .badQuorum, .keyTooLarge, .valueTooLarge, .contextTooLarge,
            .preconditionFailed, .tooManySiblings, .badOperation, .wrongType, .operationRefused, .operationTooOld,
            .timeout, .unauthenticated, .forbidden, .cursorTooOld:
            false
        }
    }
}
