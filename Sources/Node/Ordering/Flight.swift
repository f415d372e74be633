// The commands of one batch, from their first proposal until their outcome is known.
//
// What must hold: **a command that may be in a recorded batch is never run again, and never called "not applied", until that batch is
// known to be dropped** (Rules, section 10, rule 14). That outlasts the holding: the next holder may adopt the batch.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieWire

/// Commands that have been proposed. It is a class because each answer changes it in place.
final class Flight {
    /// In the order of the commands, with their request ids.
    typealias Outcomes = [(id: UInt64, outcome: OrderedOutcome)]

    /// One run of the commands.
    private struct Attempt {
        let id: Stamp
        let outcomes: Outcomes
        let writes: [OrderedBatch.Write]
    }

    /// Those that have not ended.
    private(set) var commands: [OrderedCommand]
    private var attempts: [Attempt] = []
    /// The highest dot of any attempt; nil if none writes.
    private(set) var lastDot: Dot?

    /// How often plain writes have overtaken each command (`Retest`).
    var overtaken: [UInt64: Int] = [:]

    // The present proposal.
    private(set) var stamp: Stamp
    private(set) var batch: OrderedBatch
    private(set) var isRecorded: Bool
    private(set) var accepted: [MemberNumber] = []
    private(set) var ahead: [MemberNumber] = []

    /// - Parameter outcomes: nil for a batch that opens a holding, which has no commands of this node.
    init(
        _ commands: [OrderedCommand], _ stamp: Stamp, _ batch: OrderedBatch, isRecorded: Bool,
        outcomes: Outcomes?
    ) {
        (self.commands, self.stamp, self.batch, self.isRecorded) = (commands, stamp, batch, isRecorded)
        if let outcomes { note(outcomes) }
    }

    var isOpening: Bool { attempts.isEmpty }
    /// Whether an empty batch would ask less of the acceptors. An adopted batch may be chosen already.
    var canBeBuried: Bool { !isOpening && !batch.base.isEmpty }
    /// The keys that any attempt writes.
    var writtenKeys: [ObjectKey] { attempts.flatMap(\.writes).map(\.key) }
    var batchIDs: [Stamp] { attempts.map(\.id) }
    var earliestDeadline: Instant? { commands.lazy.map(\.deadline).min() }

    func step(supplying objects: [KeyedObject] = []) -> OrderingStep {
        .accept(stamp, batch, isRecorded: isRecorded, objects: objects)
    }

    /// The batch is withdrawn, and the same commands have been run again.
    func replace(by batch: OrderedBatch, isRecorded: Bool, outcomes: Outcomes) {
        (stamp, self.batch, self.isRecorded, accepted, ahead) = (batch.id, batch, isRecorded, [], [])
        note(outcomes)
    }

    private func note(_ outcomes: Outcomes) {
        attempts.append(Attempt(id: batch.id, outcomes: outcomes, writes: batch.writes))
        for write in batch.writes { lastDot = max(lastDot ?? write.lastDot, write.lastDot) }
    }

    func hasAnswered(_ member: MemberNumber) -> Bool { accepted.contains(member) || ahead.contains(member) }

    func add(_ member: MemberNumber, isAhead: Bool) {
        guard !hasAnswered(member) else { return }
        if isAhead { ahead.append(member) } else { accepted.append(member) }
    }

    /// Answers the commands, if the chosen batch is one of their attempts.
    @discardableResult
    func answer(ifChosen id: Stamp, by acceptors: [MemberNumber], _ context: GroupContext) -> Bool {
        guard let attempt = attempts.first(where: { $0.id == id }) else { return false }
        // Commands that have ended since the attempt are passed over.
        var rest = attempt.outcomes[...]
        for command in takeCommands() {
            rest = rest.drop { $0.id != command.id }
            guard let outcome = rest.first?.outcome else { preconditionFailure("a command was not run") }
            context.end(command, outcome, acceptors: acceptors)
        }
        return true
    }

    /// Whether the own replica has a write of some attempt.
    func shows(in context: GroupContext) -> Bool {
        attempts.flatMap(\.writes).contains { context.hasHandled($0.lastDot) }
    }

    func takeCommands() -> [OrderedCommand] { exchange(&commands, with: []) }

    /// Ends commands without an answer. The batch itself goes on.
    func fail(_ failure: Failure, _ context: GroupContext, where isMeant: (OrderedCommand) -> Bool = { _ in true }) {
        for command in commands where isMeant(command) {
            var failure = failure
            if lastDot != nil, command.request.operation.isWrite { failure.outcome = .unknown }
            context.end(command, .failed(failure))
        }
        commands.removeAll(where: isMeant)
    }
}
