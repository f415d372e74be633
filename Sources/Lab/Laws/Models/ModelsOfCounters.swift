// The specifications of counters, and what their operations are drawn from.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes

extension ReplicatedCounter: Lawful {
    public static func randomOperation(
        using random: inout SeededGenerator, among replicas: [ReplicaID]
    ) -> CounterOperation {
        if random.chance(1, in: 8) { return .reset }
        return .add(random.chance(1, in: 40) ? 1 << 52 : Int64(random.below(9)) - 3)
    }

    /// The sum of all additions that count.
    public static func expected(after past: Past<CounterOperation>) throws -> Int64? {
        counted(after: past).map(sum)
    }

    /// The same without any of the operations that `mayBeDeletedWhole`.
    public static func alternatives(after past: Past<CounterOperation>) -> [Int64] {
        var choices: [Set<OperationID>] = [[]]
        for id in Set(past.events.filter { mayBeDeletedWhole($0, in: past) }.compactMap(\.id)).sorted() {
            choices += choices.map { $0.union([id]) }
        }
        return choices.compactMap { counted(after: past, without: $0).map(sum) }
    }

    /// The amounts that are drawn cannot overflow: a sum beyond 64 bits has no value.
    private static func sum(_ amounts: [Int64]) -> Int64 { amounts.reduce(0, +) }

    /// Each operation once, of which no reset has observed an application, however often it was applied since. Nil where a
    /// delete has observed a reset: it may have taken away what that remembered, and then applications count that the reset
    /// had not seen.
    static func counted(after past: Past<CounterOperation>, without gone: Set<OperationID> = []) -> [Int64]? {
        let resets = past.operations.filter { $0.operation == .reset }.map(\.event)
        if resets.contains(where: past.isDeleted) { return nil }
        var counted = gone
        for reset in resets {
            let before = past.before(reset)
            for (addition, _) in past.whole.operations {
                guard let id = addition.id, reset.observed.contains(addition.number) else { continue }
                if !before.isDeleted(addition) { counted.insert(id) }
            }
        }
        var amounts: [Int64] = []
        for (addition, operation) in past.operations {
            guard case .add(let amount) = operation, !past.isDeleted(addition) else { continue }
            let isReset = resets.contains { $0.observed.contains(addition.number) }
            if !isReset, addition.id.map({ counted.insert($0).inserted }) ?? true { amounts.append(amount) }
        }
        return amounts
    }

    /// Whether a delete has observed another application of this operation, and a fold had both and not that delete. It may have
    /// made them one, which the delete takes: the operation is gone, as its client wanted. Else this application counts.
    private static func mayBeDeletedWhole(_ event: PastEvent<CounterOperation>, in past: Past<CounterOperation>) -> Bool
    {
        guard event.id != nil, !past.isDeleted(event) else { return false }
        return past.whole.events.contains { other in
            other.id == event.id && past.isDeleted(other)
                && past.events.contains { fold in
                    guard case .fold = fold.deed else { return false }
                    return fold.seen.contains(event.number) && fold.seen.contains(other.number)
                        && !past.before(fold).isDeleted(other)
                }
        }
    }
}

extension BoundedCounter: Lawful {
    public static func randomOperation(
        using random: inout SeededGenerator, among replicas: [ReplicaID]
    ) -> BoundedCounterOperation {
        let amount = Int64(1 + random.below(4))
        return switch random.below(6) {
        case 0 ..< 2: .add(amount + 2)
        case 2 ..< 4: .take(amount)
        case 4: .give(amount, to: replicas[random.below(replicas.count)])
        default: .give(amount, to: (replicas + [orderedAccount])[random.below(replicas.count + 1)])
        }
    }

    /// Which of its lives a member's rights belong to is its own matter.
    public static func essence(of value: BoundedCounterValue) -> BoundedCounterValue {
        var rights: [MemberNumber: Int64] = [:]
        for right in value.rights { rights[right.replica.member, default: 0] += right.amount }
        return BoundedCounterValue(
            rights.filter { $0.value != 0 }.sorted { $0.key < $1.key }.map {
                .init(ReplicaID(member: $0.key, incarnation: Incarnation(nonce: 0)), $0.value)
            })
    }

    /// Each operation moves rights: to its minter, away from it, from it to another.
    public static func expected(after past: Past<BoundedCounterOperation>) throws -> BoundedCounterValue? {
        var rights: [ReplicaID: Int64] = [:]
        for (event, operation) in past.operations {
            switch operation {
            case .add(let amount): rights[account(of: event.minter), default: 0] += amount
            case .take(let amount): rights[account(of: event.minter), default: 0] -= amount
            case .give(let amount, let replica):
                rights[account(of: event.minter), default: 0] -= amount
                rights[replica, default: 0] += amount
            // How much it gives depends on what its minter has inherited.
            case .spare: return nil
            }
        }
        return BoundedCounterValue(
            rights.filter { $0.value != 0 }.sorted { $0.key < $1.key }.map { .init($0.key, $0.value) })
    }

    /// Nobody ever sees less than nothing.
    public static func fault(in value: BoundedCounterValue) -> String? {
        if value.amount < 0 { return "the amount is below zero: \(value.amount)" }
        return value.rights.first { $0.amount < 0 }.map { "\($0.replica) has taken more than it had: \($0.amount)" }
    }
}
