// The commands of one group that have not been proposed. Nothing of them is applied anywhere.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

/// Commands in the order of their arrival.
struct CommandQueue {
    private(set) var commands: Deque<OrderedCommand> = []
    /// No command's deadline is earlier.
    private var earliest: Instant?
    /// By bucket type. To find one takes as many hashes as there are partitions.
    private var ledgers: [ByteBuffer: ObjectKey] = [:]

    var isEmpty: Bool { commands.isEmpty }
    var earliestDeadline: Instant? { isEmpty ? nil : earliest }

    mutating func append(_ command: OrderedCommand) {
        earliest = min(earliestDeadline ?? command.deadline, command.deadline)
        commands.append(command)
    }

    /// Takes back commands that were proposed in vain.
    mutating func prepend(_ returned: [OrderedCommand]) {
        for command in returned.reversed() {
            earliest = min(earliestDeadline ?? command.deadline, command.deadline)
            commands.prepend(command)
        }
    }

    mutating func removeFirst(_ count: Int) { commands.removeFirst(count) }

    mutating func endAll(_ outcome: OrderedOutcome, _ context: GroupContext) {
        while let command = commands.popFirst() { context.end(command, outcome) }
    }

    mutating func expire(at now: Instant, _ context: GroupContext) {
        guard let earliest = earliestDeadline, earliest <= now else { return }
        let failure = Failure(
            .timeout, "request timed out: no majority of the owners has ordered it; nothing was written")
        for command in commands where command.deadline <= now { context.end(command, .failed(failure)) }
        commands.removeAll { $0.deadline <= now }
        self.earliest = commands.lazy.map(\.deadline).min()
    }

    /// The key of the ledger that remembers the command's answer; nil if the command has no operation id.
    mutating func ledger(of command: OrderedCommand, in layout: Layout) -> ObjectKey? {
        guard command.request.options.operationID != nil else { return nil }
        let key = command.request.key
        if let known = ledgers[key.type] { return known }
        let ledger = layout.ledgerKey(for: key)
        ledgers[ledger.type] = ledger
        return ledger
    }
}
