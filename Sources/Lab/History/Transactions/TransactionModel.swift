// The sequential specification of a group's transactions, with two limits that keep the search small and exclude no valid history:
//
// - **A transaction with an unknown outcome needs a position that no answered write has.** Each write of a group takes the next one.
// - **A plain write that may take effect at any later time does so just before a transaction that uses its key.**
//
// Positions order the transactions of each key, and not those of the whole group. In a batch that is exempt from the test, commands of
// different keys may have seen plain writes in another order than their positions.

/// Keys that start absent.
struct TransactionModel: SequentialModel {
    struct Operation {
        let transaction: Transaction
        /// Nil if the transaction may or may not have run.
        let replies: [TransactionResult.Reply]?
        /// From the receipt of an ordered transaction.
        let receipt: (position: UInt64, hasWritten: Bool)?
        let keys: Set<Int>

        init(
            _ transaction: Transaction, replies: [TransactionResult.Reply]?,
            receipt: (position: UInt64, hasWritten: Bool)?
        ) {
            (self.transaction, self.replies, self.receipt) = (transaction, replies, receipt)
            keys = Set(transaction.steps.flatMap(\.keys) + [transaction.watched?.key].compactMap(\.self))
        }
    }

    struct State: Hashable {
        var held: KeyContents
        /// Of the last answered transaction of each key.
        var positions: [UInt64]
        /// The highest that is taken.
        var position: UInt64 = 0
        /// The keys that the next transaction must use.
        var owed: Set<Int> = []
    }

    let initial: State
    private let written: Set<UInt64>
    private let lastPosition: UInt64

    init(keys: Int, _ operations: [Operation]) {
        initial = State(held: KeyContents(keys: keys), positions: Array(repeating: 0, count: keys))
        let receipts = operations.compactMap(\.receipt)
        written = Set(receipts.filter(\.hasWritten).map(\.position))
        lastPosition = receipts.map(\.position).max() ?? 0
    }

    func apply(_ operation: Operation, to state: State) -> State? {
        let transaction = operation.transaction
        guard transaction.watched.map(state.held.watches.contains) ?? true,
            var next = transaction.isPlain
                ? placing(plain: operation, in: state) : placing(ordered: operation, in: state)
        else { return nil }
        let replies = transaction.steps.map { next.held.perform($0) }
        // A transaction without an answer need not run at all, so it is only tried where it changes something.
        guard let answered = operation.replies else { return next.held.contents == state.held.contents ? nil : next }
        return replies == answered ? next : nil
    }

    private func placing(plain operation: Operation, in state: State) -> State? {
        guard operation.replies == nil else { return state.owed.isEmpty ? state : nil }
        guard state.owed.isDisjoint(with: operation.keys) else { return nil }
        var next = state
        next.owed.formUnion(operation.keys)
        return next
    }

    private func placing(ordered operation: Operation, in state: State) -> State? {
        guard state.owed.isSubset(of: operation.keys) else { return nil }
        var next = state
        next.owed = []
        guard let (position, hasWritten) = operation.receipt else {
            next.position += 1
            return written.contains(next.position) || next.position > lastPosition ? nil : next
        }
        for key in operation.keys {
            guard state.positions[key] + (hasWritten ? 1 : 0) <= position else { return nil }
            next.positions[key] = position
        }
        next.position = max(state.position, position)
        return next
    }
}
