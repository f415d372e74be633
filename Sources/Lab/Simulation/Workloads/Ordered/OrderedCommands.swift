// Sessions that make ordered commands. A write with an operation id is retried when its outcome is unknown, and sometimes repeated after
// its answer. All its attempts are one operation of the history, which ends with the first answer that the cluster remembers.
//
// What must hold, beside `CommandChecker`: **all answers to one operation id agree**, and **once the faults are over, an ordered command
// of every key is answered.**

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The workload `commands`.
final class OrderedCommands: Workload {
    /// A session's command through all its attempts.
    private struct Attempts {
        let drawn: CommandSource.Drawn
        let record: RecordID
        var left = 3
        var mayHaveApplied = false
        /// The answer that a repetition must get again.
        var first: ClientReply?
    }

    private unowned let world: World
    private let requests: RequestSource
    private let sessions: Sessions
    private let sums: RemovedSums
    private var source: CommandSource
    private var log = CommandLog()
    /// Keys whose closing command is not answered yet, with the last failure.
    private var unanswered: [Int: String]
    private var closing: Set<Int> = []
    private var closeAgainAt: Int64 = 0
    private var disagreements: [Violation] = []

    init(_ plan: WorkloadPlan, _ commands: CommandPlan, bucket: String, _ draws: SeededGenerator, in world: World) {
        self.world = world
        requests = RequestSource(plan: plan, bucketTypes: world.plan.definition.bucketTypes, bucket: bucket)
        for key in requests.keys { world.keys.add(key) }
        (source, sums) = (CommandSource(commands, requests), RemovedSums(of: requests, in: world))
        unanswered = Dictionary(uniqueKeysWithValues: requests.keys.indices.map { ($0, "it was never asked") })
        sessions = Sessions(plan, keys: 0, draws, in: world)
        sessions.act = { [unowned self] in act($0) }
    }

    var isDone: Bool { sessions.isDone }

    private func act(_ session: Sessions.Session) {
        let (key, kind) = (requests.drawKey(&sessions.draws), requests.drawOperationKind(&sessions.draws))
        if sessions.isOfTypeToCome(requests.keys[key]) { return sessions.think(session, atLeast: 5_000_000) }
        let drawn = source.draw(kind, of: key, &sessions.draws) { world.history.freshValue() }
        sessions.left -= 1
        send(Attempts(drawn: drawn, record: record(drawn, by: session.process)), session)
    }

    private func record(_ drawn: CommandSource.Drawn, by process: ProcessNumber) -> RecordID {
        let record = world.record(drawn.request, by: process)
        if let command = drawn.command {
            log.call(record, command)
            world.note("command", "\(record) \(drawn.request.key): \(command)")
        }
        return record
    }

    private func send(_ attempts: Attempts, _ session: Sessions.Session) {
        sessions.send(attempts.drawn.request, attempts.record, by: session) { [self] answer in
            if let again = next(after: attempts, answer) { send(again, session) } else { sessions.think(session) }
        }
    }

    /// The further attempt that an answer calls for.
    private func next(after attempts: Attempts, _ answer: Answer) -> Attempts? {
        var attempts = attempts
        let mayRepeat = attempts.drawn.request.options.operationID != nil && world.stage == .safety
        if let first = attempts.first {
            if let again = answer.decision { compare(again, with: first, attempts) }
            return nil
        }
        if answer.failure?.outcome == .unknown { attempts.mayHaveApplied = true }
        attempts.left -= 1
        if let decision = answer.decision {
            complete(attempts.record, attempts.drawn, answer)
            attempts.first = decision
            return mayRepeat && sessions.draws.chance(1, in: 3) ? attempts : nil
        }
        if mayRepeat, attempts.mayHaveApplied, attempts.left > 0 {
            world.probes.reach(.commandRetried)
            return attempts
        }
        let isRefusedLate = attempts.mayHaveApplied && answer.failure?.outcome == .notApplied
        let unknown = Failure(answer.failure?.code ?? .timeout, "an earlier attempt may apply", outcome: .unknown)
        complete(attempts.record, attempts.drawn, isRefusedLate ? .failure(unknown) : answer)
        return nil
    }

    private func complete(_ record: RecordID, _ drawn: CommandSource.Drawn, _ answer: Answer) {
        world.complete(record, with: answer)
        if let result = answer.reply.flatMap({ source.learn($0, to: drawn) }) { log.complete(record, result) }
    }

    private func compare(_ again: ClientReply, with first: ClientReply, _ attempts: Attempts) {
        world.probes.reach(.commandRepeated)
        guard again.remembered != first.remembered else { return }
        let text = "\(attempts.record) was answered \(first.remembered), and when it was repeated \(again.remembered)"
        disagreements.append(
            Violation(.linearizability, key: attempts.drawn.request.key, records: [attempts.record], text))
    }

    // MARK: After the faults

    /// Asks an ordered command of each key that has not answered one since the faults ended.
    func recover() -> Bool {
        if unanswered.isEmpty || world.layouts.votersWaitForEachOther { return true }
        guard world.now >= closeAgainAt else { return false }
        closeAgainAt = world.now + 10 * World.stageStep
        for key in unanswered.keys.sorted() where closing.insert(key).inserted {
            let node = world.members[sessions.draws.below(world.members.count)]
            var drawn = source.closingCommand(of: key, &sessions.draws) { world.history.freshValue() }
            drawn.request.options.timeout = world.plan.bounds.convergenceRead
            let record = record(drawn, by: world.nextProcess())
            world.note("ask", at: node.index, "\(record) after the faults: \(drawn.request.line)")
            node.ask(drawn.request) { [self, drawn] answer in
                closing.remove(key)
                complete(record, drawn, answer)
                let isLost =
                    answer.failure?.code == .corrupt && world.keys.isLostForGood(world.keys.add(drawn.request.key))
                unanswered[key] = answer.decision != nil || isLost ? nil : answer.line
            }
        }
        return false
    }

    var pending: [Pending] {
        guard closeAgainAt > 0 else { return [] }
        return unanswered.sorted { $0.key < $1.key }.map {
            (.unordered, "\(requests.keys[$0]) answers no ordered command: \($1)")
        }
    }

    func check() -> [Violation] {
        var found = OrderingLimits.excusing(disagreements, in: world)
        for (place, key) in requests.keys.enumerated() {
            let checker = CommandChecker(key, in: world.history, log, promise: world.promise)
            let (isMixed, last) = (
                checker.isMixed, world.settling.isEqual ? world.settling.found[world.keys.add(key)] : nil
            )
            let result = checker.check(end: last.flatMap { source.tokens(of: $0, key: place) })
            if result.isUndecided { world.probes.reach(.orderUndecided) }
            found += OrderingLimits.excusing(result.violations, in: world, isMixed: isMixed)
        }
        // A retried `take` is recognised by the order.
        return found
            + OrderingLimits.excusing(world.checkHistory(of: requests.keys), in: world) { $0.checker == .counters }
    }
}

extension Answer {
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
