// Ordered commands are linearizable (Rules, section 10).
//
// What must hold, for each key:
// - **Ordered commands and majority reads have one order** that respects real time. A command that was not applied never takes effect, and
//   one with an unknown outcome at most once.
// - **On a mixed key, a plain write joins that order** within its interval if a majority of the owners acknowledged it, and otherwise at any
//   later time or never. Plain reads of such a key promise nothing here.
// - **Positions of ordered writes differ, and grow in real time.**

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Checks the commands of one key.
public struct CommandChecker {
    /// What the check of a key came to.
    public struct Result: Sendable {
        public let violations: [Violation]
        /// The search for an order ran out of steps.
        public let isUndecided: Bool
    }

    private struct Entry {
        let record: Record
        let command: Command
        let result: CommandResult?

        var line: String { record.line(asking: "\(command)", answered: result?.description) }
    }

    private let rule: BucketRule
    private let promise: Promise
    private let entries: [Entry]
    /// Whether the key has taken a plain write.
    public let isMixed: Bool
    private var found: Findings

    public init(_ key: ObjectKey, in history: History, _ log: CommandLog, promise: Promise) {
        (rule, self.promise) = (history.rule(of: key), promise)
        entries = history.records.compactMap { record in
            guard record.key == key, let entry = log.entries[record.id] else { return nil }
            return Entry(record: record, command: entry.command, result: entry.result)
        }
        isMixed = entries.contains { $0.command.isPlain }
        found = Findings(.linearizability, key: key, promise: promise)
    }

    /// - Parameter end: what the key holds once its replicas have converged.
    public consuming func check(end: Tokens?) -> Result {
        checkReceipts()
        checkPositions()
        checkSources()
        let isDecided = !found.violations.isEmpty || checkOrder(end: end)
        return Result(violations: found.violations, isUndecided: !isDecided)
    }

    private mutating func report(_ text: String, _ shown: [Entry]) {
        found.add([], ([text] + shown.map { "  " + $0.line }).joined(separator: "\n"))
    }

    private mutating func checkReceipts() {
        for entry in entries where entry.result != nil && !entry.command.isRead {
            guard entry.record.isOrdered == entry.command.isPlain else { continue }
            report("the receipt of \(entry.record.id) is wrong about whether it was ordered", [entry])
        }
    }

    private mutating func checkPositions() {
        for fault in PositionFault.all(in: entries.map(\.record)) {
            report(fault.text, [entries[fault.earlier], entries[fault.later]])
        }
    }

    /// Every answer, also that of a single replica, shows only tokens of commands that had begun and were not refused.
    private mutating func checkSources() {
        for entry in entries {
            guard var shown = entry.result?.shown, !shown.isEmpty else { continue }
            for source in entries where source.record.outcome.mayHaveApplied {
                if source.record.called.order < entry.record.returnOrder { shown.subtract(source.command.adds) }
            }
            guard !shown.isEmpty else { continue }
            report(
                "\(entry.record.id) shows \(shown), which no command can have written by then",
                entries.filter { !$0.command.adds.isDisjoint(with: shown) } + [entry])
        }
    }

    // MARK: The order

    /// Returns false if the search ran out of steps.
    private mutating func checkOrder(end: Tokens?) -> Bool {
        let parts = entries.compactMap { entry in operation(of: entry).map { (entry: entry, operation: $0) } }
        var operations = parts.map(\.operation)
        if let end {
            let read = CommandModel.Operation(command: .read, result: .done(before: end))
            operations.append(TimedOperation(read, called: .max - 1, returned: .max))
        }
        let observed = entries.reduce(end ?? []) { $0.union($1.result?.shown ?? []) }
        let model = CommandModel(observed: observed.subtracting(.unobserved))
        switch linearize(operations, model, maximumSteps: promise.linearizabilitySteps) {
        case .linearizable: return true
        case .undecided: return false
        case .violated(let longest, let stuck):
            let isEnd = stuck == parts.count
            let name = isEnd ? "the final state \(end ?? [])" : "\(parts[stuck].entry.record.id)"
            let before = longest.filter { $0 < parts.count }.suffix(8) + (isEnd ? [] : [stuck])
            report(
                "no order of the commands explains \(name); the longest order ends with:",
                before.map { parts[$0].entry })
            return true
        }
    }

    /// Nil for what has no place in the order.
    private func operation(of entry: Entry) -> TimedOperation<CommandModel.Operation>? {
        func timed(_ result: CommandResult?, until returned: Int?) -> TimedOperation<CommandModel.Operation> {
            TimedOperation(
                CommandModel.Operation(command: entry.command, result: result), called: entry.record.called.order,
                returned: returned)
        }
        if entry.result != nil, isInOrder(entry) { return timed(entry.result, until: entry.record.returnOrder) }
        guard !entry.command.isRead, entry.record.outcome.mayHaveApplied else { return nil }
        // No replica shows an ordered write before it is chosen, so the first answer that shows it ends its interval.
        let sightings = entries.filter { $0.result?.shown.isDisjoint(with: entry.command.adds) == false }
        guard !entry.command.isPlain, let first = sightings.map(\.record.returnOrder).min() else {
            return timed(nil, until: nil)
        }
        return timed(.done(), until: first)
    }

    /// Whether an answered request must take effect within its interval.
    private func isInOrder(_ entry: Entry) -> Bool {
        let record = entry.record
        if record.isOrdered { return true }
        guard record.strength(promise, rule) >= rule.majority else { return false }
        if entry.command.isRead { return !isMixed }
        return entry.command.removes.isEmpty || record.isRanked
    }
}
