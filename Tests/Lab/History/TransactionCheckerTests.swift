// The checker of transactions accepts what is promised, and rejects each way to break it.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieWire
import Testing

/// Transactions over two keys of three owners, one after the other.
private struct Transactions {
    private var situation = Situation()
    private var log = TransactionLog()
    private var position: UInt64 = 0

    private mutating func call(_ transaction: Transaction) -> RecordID {
        let id = situation.history.call(
            transaction.isWrite ? .update : .get, key: situation.key, by: ProcessNumber(1), at: situation.now())
        log.call(id, transaction)
        return id
    }

    mutating func run(
        _ steps: Transaction.Step..., watching watch: Transaction.Watch? = nil, gets result: TransactionResult
    ) {
        let transaction = Transaction(steps, watching: watch)
        var receipt = Situation.receipt(a, [1, 2], isWrite: true)
        if transaction.isWrite, case .ran = result {
            position += 1
            receipt.written = Dot(a, position)
        }
        receipt.position = position
        answer(call(transaction), result, receipt)
    }

    mutating func setPlainly(_ key: Int, to number: Int, by owners: [UInt32]) {
        var receipt = Situation.receipt(a, owners, isWrite: true)
        receipt.isRanked = owners.count > 1
        answer(call(Transaction([.set(key, to: number)], isPlain: true)), .ran([.done]), receipt)
    }

    /// - Parameter positions: how many the transaction has taken.
    mutating func fails(_ steps: Transaction.Step..., outcome: Outcome, positions: UInt64) {
        position += positions
        situation.history.complete(call(Transaction(steps)), outcome, at: situation.now())
    }

    mutating func finds(_ first: [Int], _ second: [Int], as family: Transaction.Family = .number) {
        run(.read(0, family), .read(1, family), gets: .ran([.elements(first), .elements(second)]))
    }

    private mutating func answer(_ id: RecordID, _ result: TransactionResult, _ receipt: Receipt) {
        situation.history.complete(id, .ok, receipt: receipt, at: situation.now())
        log.complete(id, result)
    }

    var violation: String? {
        TransactionChecker([situation.key, situation.key], in: situation.history, log, promise: situation.promise)
            .check()
            .violations.first?.text
    }
}

@Suite struct TransactionCheckerTests {
    @Test(
        arguments: [([], [], true), ([-5], [5], true), ([-5], [], false), ([-10], [10], false)]
            as [([Int], [Int], Bool)])
    func anUnknownTransferAppliesWhollyAndAtMostOnce(_ first: [Int], _ second: [Int], holds: Bool) {
        var keys = Transactions()
        keys.fails(.add(0, amount: -5), .add(1, amount: 5), outcome: .unknown, positions: 2)
        keys.finds(first, second)
        #expect((keys.violation == nil) == holds)
    }

    @Test(arguments: [(Outcome.notApplied, 1), (.unknown, 0)] as [(Outcome, UInt64)])
    func aWriteShowsOnlyIfItMayApplyAndHasAPosition(_ outcome: Outcome, positions: UInt64) {
        var keys = Transactions()
        keys.fails(.add(0, amount: 1), outcome: outcome, positions: positions)
        keys.finds([1], [])
        #expect(keys.violation != nil)
    }

    @Test(arguments: [[], [7]]) func aFailedTransactionLeavesNothing(found: [Int]) {
        var keys = Transactions()
        keys.run(.insert(0, .list, [7]), .fail, gets: .failed)
        keys.finds(found, [], as: .list)
        #expect((keys.violation == nil) == found.isEmpty)
    }

    @Test(arguments: [([8], nil), ([7], "7 is handed out twice"), ([], "no order")] as [([Int], String?)])
    func anElementIsNeitherLostNorHandedOutTwice(second: [Int], violation: String?) {
        var keys = Transactions()
        keys.run(.insert(0, .list, [7, 8]), gets: .ran([.count(2)]))
        keys.run(.pop(0, .list), gets: .ran([.elements([7])]))
        keys.run(.pop(0, .list), gets: .ran([.elements(second)]))
        #expect(keys.violation.map { String($0.prefix(violation?.count ?? 0)) } == violation)
    }

    @Test(arguments: [0, 1], [TransactionResult.changed, .ran([.done])])
    func aWatchedKeyMustBeUnchanged(written: Int, _ result: TransactionResult) {
        var keys = Transactions()
        let watch = Transaction.Watch(key: 0, id: 1)
        keys.run(.watch(watch), gets: .ran([.done]))
        keys.run(.set(written, to: 1), .delete(written), gets: .ran([.done, .count(1)]))
        keys.run(.set(0, to: 2), watching: watch, gets: result)
        #expect((keys.violation == nil) == (written == 1 || result == .changed))
    }

    @Test(arguments: [[1], [1, 2]] as [[UInt32]]) func onlyAPlainWriteOfAMinorityMayComeLate(owners: [UInt32]) {
        var keys = Transactions()
        keys.setPlainly(0, to: 1, by: owners)
        keys.setPlainly(1, to: 2, by: [1, 2])
        keys.finds([], [2])
        keys.finds([1], [2])
        #expect((keys.violation == nil) == (owners.count == 1))
    }

    @Test func noAnswerSaysThatAPageIsLost() {
        var keys = Transactions()
        keys.run(.read(0, .list), gets: .broken("a page is lost"))
        #expect(keys.violation?.contains("a page is lost") == true)
    }
}
