// Draws the transactions of a run.

import CoterieHistory
import CoteriePrimitives
import NIOCore

/// The transactions of a run, and what each session is watching.
struct TransactionSource {
    typealias Step = Transaction.Step

    /// A session between `WATCH` and `EXEC`.
    private struct Watching {
        let watch: Transaction.Watch
        let version: ByteBuffer
        /// Nil until the session has read the key.
        var seen: [Int]?
    }

    private let plan: TransactionPlan
    private let keyCount: Int
    private var watching: [Int: Watching] = [:]
    /// Counts elements, watches and assigned numbers.
    private var serial = 0
    /// The elements that were inserted into each key, which removals name.
    private var inserted: [Int: [Int]] = [:]
    private var owesLongList: Bool

    /// With the longest elements each is a page.
    static let longList = 140

    init(_ plan: TransactionPlan, keys: Int) { (self.plan, keyCount, owesLongList) = (plan, keys, plan.hasLongList) }

    private func family(of key: Int) -> Transaction.Family { plan.families[key % plan.families.count] }

    /// - Returns: also the version of the watched key.
    mutating func draw(_ kind: PlanChanges.OperationKind, of key: Int, session: Int, _ draws: inout SeededGenerator)
        -> (Transaction, version: ByteBuffer?)
    {
        guard let known = watching[session] else { return (draw(kind, of: key, &draws), nil) }
        let key = known.watch.key
        guard let seen = known.seen else { return (Transaction([.read(key, family(of: key))]), nil) }
        watching[session] = nil
        let steps = family(of: key) == .number ? [.set(key, to: (seen.first ?? 0) + 1)] : removal(from: key, &draws)
        return (Transaction(steps, watching: known.watch), known.version)
    }

    /// - Parameter version: what a `WATCH` was answered.
    mutating func learn(
        _ replies: [TransactionResult.Reply], to transaction: Transaction, version: ByteBuffer?, session: Int
    ) {
        if case .watch(let watch) = transaction.steps[0], let version {
            watching[session] = Watching(watch: watch, version: version)
        } else if case .elements(let elements)? = replies.first {
            watching[session]?.seen = elements
        } else {
            watching[session] = nil
        }
    }

    /// Reads all that the keys can hold.
    mutating func closing(writes: Bool, _ draws: inout SeededGenerator) -> Transaction {
        let reads = (0 ..< keyCount).flatMap(reading)
        return Transaction(reads + (writes ? addition(to: 0, &draws) : []))
    }

    private func reading(_ key: Int) -> [Step] {
        [.read(key, .number)] + (family(of: key) == .number ? [] : [.read(key, family(of: key))])
    }

    private mutating func draw(_ kind: PlanChanges.OperationKind, of key: Int, _ draws: inout SeededGenerator)
        -> Transaction
    {
        switch kind {
        case .get:
            let keys = draws.chance(1, in: 3) ? [key] : [key, partner(of: key, &draws), draws.below(keyCount)]
            return Transaction(keys.flatMap(reading))
        case .conditional: return Transaction([.watch(Transaction.Watch(key: key, id: next()))])
        case .blindPut: return Transaction([.set(key, to: 1_000 * next())], isPlain: plan.hasPlainWrites)
        case .put, .update, .delete, .blindDelete:
            var steps = change(kind, of: key, &draws)
            if draws.chance(1, in: 4) { steps += change(.update, of: draws.below(keyCount), &draws) }
            if draws.chance(1, in: 6) { steps += reading(draws.below(keyCount)) }
            return Transaction(steps + (draws.chance(plan.failing, in: 1_000) ? [.fail] : []))
        }
    }

    private mutating func change(_ kind: PlanChanges.OperationKind, of key: Int, _ draws: inout SeededGenerator)
        -> [Step]
    {
        switch kind {
        // A plain `SET` must not keep a key from being a collection for long.
        case .put where family(of: key) != .number && draws.chance(1, in: 4): [.delete(key)] + addition(to: key, &draws)
        case .put: addition(to: key, &draws)
        case .delete: draws.chance(1, in: 4) ? [.prolong(key)] : [.rename(key, to: partner(of: key, &draws))]
        case .blindDelete: draws.chance(1, in: 3) ? [.expire(key)] : [.delete(key)]
        default: removal(from: key, &draws)
        }
    }

    private mutating func addition(to key: Int, _ draws: inout SeededGenerator) -> [Step] {
        let family = family(of: key)
        if family == .number { return [.add(key, amount: 1 + draws.below(100))] }
        let isLong = family == .list && exchange(&owesLongList, with: false)
        let elements = (0 ..< (isLong ? Self.longList : min(plan.mostElements, draws.weighted([1: 2, 3: 1, 8: 2])))).map
        { _ in
            freshElement() + (isLong ? TransactionWords.firstLongElement : 0)
        }
        inserted[key, default: []] += elements
        return [.insert(key, family, elements)]
    }

    private func removal(from key: Int, _ draws: inout SeededGenerator) -> [Step] {
        let (family, choice) = (family(of: key), draws.below(5))
        switch family {
        case .number:
            let amount = 1 + draws.below(100)
            return [.add(key, amount: -amount), .add(partner(of: key, &draws), amount: amount)]
        case .list where choice == 0: return [.trim(key, front: draws.below(8), back: draws.below(3))]
        case .list where choice < 3: return [.move(key, to: partner(of: key, &draws))]
        case .list: return [.pop(key, family)]
        case .sortedSet where choice < 3: return [.pop(key, family)]
        case .set, .sortedSet, .hash:
            let recent = inserted[key, default: [0]].suffix(20)
            return [.remove(key, family, Array(recent.dropFirst(draws.below(recent.count)).prefix(1 + 2 * choice)))]
        }
    }

    /// Another key of the same family, if there is one.
    private func partner(of key: Int, _ draws: inout SeededGenerator) -> Int {
        draws.pick((0 ..< keyCount).filter { $0 != key && family(of: $0) == family(of: key) }) ?? key
    }

    /// The factor scatters the members of a sorted set.
    mutating func freshElement() -> Int { next() * 7_919 % 1_000_003 }

    private mutating func next() -> Int {
        serial += 1
        return serial
    }
}
