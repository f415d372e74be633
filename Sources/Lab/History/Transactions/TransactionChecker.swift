// Transactions are strictly serializable (Rules, section 10).
//
// What must hold, for the keys of one group:
// - **All transactions have one order** that respects real time. Each takes effect wholly or not at all. One that was refused or has failed
//   never takes effect, and one with an unknown outcome at most once.
// - **A transaction runs only if its watched key is unchanged.** It may be refused although the key is unchanged.
// - **A plain `SET` joins that order** as on a mixed key (`CommandChecker`).
// - **No element is handed to two clients**, and none shows that no transaction can have inserted. The order implies both, but they are
//   checked also where the search gives up.
// - **No answer says that a page is lost**, or has any other error than the expected ones.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// What the operations of a history mean as transactions.
public struct TransactionLog: Sendable {
    fileprivate var entries: [RecordID: (transaction: Transaction, result: TransactionResult?)] = [:]

    public init() {}

    public mutating func call(_ record: RecordID, _ transaction: Transaction) { entries[record] = (transaction, nil) }

    /// For an operation that has an answer of its procedure, or a plain write that was acknowledged.
    public mutating func complete(_ record: RecordID, _ result: TransactionResult) { entries[record]?.result = result }
}

/// Checks the transactions of one group.
public struct TransactionChecker {
    private struct Entry {
        let record: Record
        let transaction: Transaction
        let result: TransactionResult?

        var replies: [TransactionResult.Reply]? { if case .ran(let replies)? = result { replies } else { nil } }
        var mayHaveRun: Bool {
            result == nil ? record.outcome.mayHaveApplied && !transaction.steps.contains(.fail) : replies != nil
        }

        var line: String {
            let answer = replies.map { "\($0)" } ?? result.map { "\($0)" }
            return record.line(asking: "\(transaction)", answered: answer)
        }
    }

    private let keyCount: Int
    private let rule: BucketRule
    private let promise: Promise
    private let entries: [Entry]
    private var found: Findings

    /// - Parameter keys: by their numbers; not empty.
    public init(_ keys: [ObjectKey], in history: History, _ log: TransactionLog, promise: Promise) {
        (keyCount, rule, self.promise) = (keys.count, history.rule(of: keys[0]), promise)
        entries = history.records.compactMap { record in
            log.entries[record.id].map { Entry(record: record, transaction: $0.transaction, result: $0.result) }
        }
        found = Findings(.linearizability, key: keys[0], promise: promise)
    }

    /// Whether some key has taken a plain write.
    public var isMixed: Bool { entries.contains { $0.transaction.isPlain } }

    public consuming func check() -> CommandChecker.Result {
        checkAnswers()
        for fault in PositionFault.all(in: entries.map(\.record)) {
            report(fault.text, [entries[fault.earlier], entries[fault.later]])
        }
        checkElements()
        let isDecided = !found.violations.isEmpty || checkOrder()
        return CommandChecker.Result(violations: found.violations, isUndecided: !isDecided)
    }

    private mutating func report(_ text: String, _ shown: [Entry]) {
        found.add([], ([text] + shown.map { "  " + $0.line }).joined(separator: "\n"))
    }

    private mutating func checkAnswers() {
        for entry in entries {
            guard let result = entry.result else { continue }
            let mustFail = entry.transaction.steps.contains(.fail)
            let isPossible =
                switch result {
                case .ran: !mustFail
                case .failed: mustFail && entry.record.receipt?.written == nil
                case .changed: entry.transaction.watched != nil && entry.record.receipt?.written == nil
                case .broken: false
                }
            if !isPossible || entry.record.isOrdered == entry.transaction.isPlain {
                report("\(entry.record.id) has an answer that it must never get", [entry])
            }
        }
    }

    private mutating func checkElements() {
        var (sources, takers) = ([Int: Entry](), [Int: Entry]())
        for entry in entries {
            for case .insert(_, _, let elements) in entry.transaction.steps {
                for element in elements { sources[element] = entry }
            }
        }
        for entry in entries {
            for case (let step, .elements(let elements)) in zip(entry.transaction.steps, entry.replies ?? []) {
                if case .read(_, .number) = step { continue }
                if let alien = elements.first(where: { sources[$0]?.mayHaveRun != true }) {
                    report(
                        "\(entry.record.id) shows \(alien), which no transaction can have inserted",
                        [sources[alien], entry].compactMap(\.self))
                }
                guard step.pops, let element = elements.first,
                    let first = takers.updateValue(entry, forKey: element)
                else { continue }
                report("\(element) is handed out twice", [first, entry])
            }
        }
    }

    /// Returns false if the search ran out of steps.
    private mutating func checkOrder() -> Bool {
        let parts = entries.compactMap { entry in operation(of: entry).map { (entry: entry, timed: $0) } }
        let model = TransactionModel(keys: keyCount, parts.map(\.timed.operation))
        switch linearize(parts.map(\.timed), model, maximumSteps: promise.linearizabilitySteps) {
        case .linearizable: return true
        case .undecided: return false
        case .violated(let longest, let stuck):
            let keys = parts[stuck].timed.operation.keys
            let before = longest.filter { !parts[$0].timed.operation.keys.isDisjoint(with: keys) }.suffix(8)
            report(
                "no order of the transactions explains \(parts[stuck].entry.record.id); on its keys the longest order ends with:",
                (before + [stuck]).map { parts[$0].entry })
            return true
        }
    }

    /// Nil for what has no place in the order.
    private func operation(of entry: Entry) -> TimedOperation<TransactionModel.Operation>? {
        let (record, transaction) = (entry.record, entry.transaction)
        guard entry.mayHaveRun, entry.result != nil || transaction.isWrite else { return nil }
        let isInOrder =
            transaction.isPlain
            ? record.isRanked && record.strength(promise, rule) >= rule.majority : entry.result != nil
        let receipt = record.receipt?.position.map { (position: $0, hasWritten: record.receipt?.written != nil) }
        return TimedOperation(
            TransactionModel.Operation(
                transaction, replies: isInOrder ? entry.replies : nil, receipt: isInOrder ? receipt : nil),
            called: record.called.order, returned: isInOrder ? record.returnOrder : nil)
    }
}
