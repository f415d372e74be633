// One short race of conditional writes and majority reads on one key, and whether it is linearizable.

import CoterieHistory

/// The operations of one race. Every value is written once, and nil is an absent key.
struct ConditionRound: Sendable {
    enum Operation: Hashable, Sendable, CustomStringConvertible {
        case read([Int])
        /// A put or delete that was applied, or may have been.
        case swap(from: Int?, to: Int?)
        /// The answer was that the key does not have this value.
        case refused(expecting: Int?)

        var description: String {
            func text(_ value: Int?) -> String { value.map { "v\($0)" } ?? "nothing" }
            return switch self {
            case .read(let values): "read \(values.isEmpty ? text(nil) : values.map(text).joined(separator: " and "))"
            case .swap(let old, let new): "replaced \(text(old)) by \(text(new))"
            case .refused(let expected): "was refused, expecting \(text(expected))"
            }
        }
    }

    private struct Model: SequentialModel {
        let initial: Int?

        func apply(_ operation: Operation, to state: Int?) -> Int?? {
            switch operation {
            case .read(let values): values.count <= 1 && values.first == state ? .some(state) : nil
            case .swap(let old, let new): old == state ? .some(new) : nil
            case .refused(let expected): expected != state ? .some(state) : nil
            }
        }
    }

    /// The value before the race.
    var initial: Int?
    var operations: [TimedOperation<Operation>] = []

    /// Whether a write without an answer may still take effect.
    var isOpen: Bool { operations.contains { $0.returned == nil } }

    /// What no order explains, with the operations before it; nil if the round is linearizable.
    var violation: String? {
        // A round has few operations, so the search needs no limit.
        guard case .violated(_, let stuck) = linearize(operations, Model(initial: initial), maximumSteps: .max) else {
            return nil
        }
        func line(_ timed: TimedOperation<Operation>) -> String {
            "[\(timed.called), \(timed.returned.map(String.init) ?? "unknown")] \(timed.operation)"
        }
        let before = operations.filter { $0.called < operations[stuck].returned ?? .max }
            .sorted { $0.called < $1.called }
        return (["no order of the operations explains \(line(operations[stuck]))"] + before.map(line))
            .joined(separator: "\n  ")
    }
}
