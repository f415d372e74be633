// Sessions that make ordered commands. A write with an operation id is retried when its outcome is unknown, and sometimes repeated after
// its answer. All its attempts are one operation of the history, which ends with the first answer that the cluster remembers.
//
// What must hold: **all answers to one operation id agree**, and **once the faults are over, an ordered command of every key is answered.**

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

/// The ordered commands of a run.
struct Commands {
    var source: CommandSource
    var log = CommandLog()
    /// Keys whose closing command is not answered yet, with the last failure.
    var unanswered: [Int: String]
    /// The closing commands under way, by key.
    var closing: [Int: (record: RecordID, drawn: CommandSource.Drawn)] = [:]
    var closeAgainAt: Int64 = 0
    /// Repeated operations that were answered differently.
    var disagreements: [Violation] = []

    init(_ plan: CommandPlan, _ requests: RequestSource) {
        source = CommandSource(plan, requests)
        unanswered = Dictionary(uniqueKeysWithValues: requests.keys.indices.map { ($0, "it was never asked") })
    }
}

/// A session's command through all its attempts.
struct CommandAttempts {
    let drawn: CommandSource.Drawn
    var left = 3
    var mayHaveApplied = false
    /// The answer that a repetition must get again.
    var first: ClientReply?
}

extension World {
    // MARK: Sessions

    func askCommand(session index: Int) {
        let (key, kind) = (requests.drawKey(&workloadDraws), requests.drawOperationKind(&workloadDraws))
        if isOfTypeToCome(key) { return think(index, atLeast: 5_000_000) }
        guard let drawn = commands?.source.draw(kind, of: key, &workloadDraws, fresh: { history.freshValue() }) else {
            return
        }
        operationsLeft -= 1
        send(
            drawn.request, key: key, record(drawn, by: sessions[index].process),
            .command(CommandAttempts(drawn: drawn)), session: index)
    }

    private func record(_ drawn: CommandSource.Drawn, by process: ProcessNumber) -> RecordID {
        statistics.operations += 1
        let record = history.call(drawn.request, by: process, at: Instant(nanoseconds: now))
        if let command = drawn.command {
            commands?.log.call(record, command)
            if trace.isOn { trace.add(now, "--", "command", "\(record) \(keys[drawn.key]): \(command)") }
        }
        return record
    }

    func commandAnswered(_ answer: Answer, _ call: Session.Call, _ attempts: CommandAttempts, session index: Int) {
        var attempts = attempts
        let hasID = attempts.drawn.request.options.operationID != nil
        if let first = attempts.first {
            if let again = answer.decision { compare(again, with: first, call) }
            return think(index)
        }
        if answer.failure?.outcome == .unknown { attempts.mayHaveApplied = true }
        attempts.left -= 1
        if let decision = answer.decision {
            complete(call.record, attempts.drawn, answer)
            guard hasID, stage == .safety, workloadDraws.chance(1, in: 3) else { return think(index) }
            attempts.first = decision
        } else if hasID, attempts.mayHaveApplied, attempts.left > 0, stage == .safety {
            probes.reach(.commandRetried)
        } else {
            let isRefusedLate = attempts.mayHaveApplied && answer.failure?.outcome == .notApplied
            let unknown = Failure(answer.failure?.code ?? .timeout, "an earlier attempt may apply", outcome: .unknown)
            complete(call.record, attempts.drawn, isRefusedLate ? .failure(unknown) : answer)
            return think(index)
        }
        send(attempts.drawn.request, key: call.key, call.record, .command(attempts), session: index)
    }

    private func complete(_ record: RecordID, _ drawn: CommandSource.Drawn, _ answer: Answer) {
        complete(record, with: answer)
        guard case .reply(let reply) = answer, let result = commands?.source.learn(reply, to: drawn) else { return }
        commands?.log.complete(record, result)
    }

    private func compare(_ again: ClientReply, with first: ClientReply, _ call: Session.Call) {
        probes.reach(.commandRepeated)
        guard again.remembered != first.remembered else { return }
        let text = "\(call.record) was answered \(first.remembered), and when it was repeated \(again.remembered)"
        commands?.disagreements.append(Violation(.linearizability, key: keys[call.key], records: [call.record], text))
    }

    // MARK: After the faults

    /// Asks an ordered command of each key that has not answered one since the faults ended. True once all have.
    func closeCommands() -> Bool {
        guard let state = commands, !votersWaitForEachOther else { return true }
        guard now >= state.closeAgainAt else { return state.unanswered.isEmpty }
        commands?.closeAgainAt = now + 10 * Self.phaseStep
        for key in state.unanswered.keys.sorted() where state.closing[key] == nil {
            guard let node = workloadDraws.pick(members),
                var drawn = commands?.source.closingCommand(of: key, &workloadDraws, fresh: { history.freshValue() })
            else { continue }
            drawn.request.options.timeout = plan.bounds.convergenceRead
            let record = record(drawn, by: nextProcess())
            commands?.closing[key] = (record, drawn)
            note("ask", node.index, "\(record) after the faults: \(drawn.request.line)")
            callDoor(of: node, as: .closing(key: key, node: node.index)) { .client($0, drawn.request) }
        }
        return state.unanswered.isEmpty
    }

    func closingAnswered(_ key: Int, _ answer: Answer) {
        guard let (record, drawn) = commands?.closing.removeValue(forKey: key) else { return }
        if trace.isOn { trace.add(now, "--", "answer", "\(record) \(answer.line)") }
        complete(record, drawn, answer)
        let isOver = answer.decision != nil || answer.failure?.code == .corrupt && isLostForGood(key)
        commands?.unanswered[key] = isOver ? nil : answer.line
    }

    /// One line for each key that answers no ordered command.
    var unansweredCommands: [String] {
        (commands?.unanswered ?? [:]).sorted { $0.key < $1.key }.map { "\(keys[$0]) answers no ordered command: \($1)" }
    }

    /// What the checker finds, by key. `isMixed`: the key has taken plain writes.
    func checkCommands() -> [(violation: Violation, isMixed: Bool)] {
        guard let commands else { return [] }
        var found = commands.disagreements.map { (violation: $0, isMixed: false) }
        for key in requests.keys.indices {
            let checker = CommandChecker(keys[key], in: history, commands.log, promise: plan.promise)
            let isMixed = checker.isMixed
            let end = isEqual ? convergence?.found[key].flatMap { commands.source.tokens(of: $0, key: key) } : nil
            let result = checker.check(end: end)
            if result.isUndecided { probes.reach(.orderUndecided) }
            found += result.violations.map { ($0, isMixed) }
        }
        return found
    }
}

extension World.Answer {
    fileprivate var failure: Failure? {
        switch self {
        case .reply(let reply): reply.result.failure
        case .failure(let failure): failure
        }
    }

    /// The reply, if it is a success or a refusal that a majority has confirmed.
    fileprivate var decision: ClientReply? {
        guard case .reply(let reply) = self else { return nil }
        guard let failure else { return reply }
        return reply.receipt.isOrdered && failure.outcome == .notApplied && failure.code != .operationTooOld
            ? reply : nil
    }
}

extension ClientReply {
    /// What every answer to one operation id has in common.
    fileprivate var remembered: String {
        let outcome =
            switch result {
            case .object: "nothing to delete"
            case .stored(let context, _): "stored \(context)"
            case .failed(let failure): "\(failure.code)"
            }
        return "\(outcome) as \(receipt.written?.description ?? "no dot") at position \(receipt.position ?? 0)"
    }
}
