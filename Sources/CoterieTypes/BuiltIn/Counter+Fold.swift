// Making a counter small: many old additions become one entry. In two steps, since others must know of it first.
//
// *A closing* says: the additions of this life up to here are about to be folded. From then on an owner refuses a reset whose
// client has seen a part of them: of a sum nobody can take a part. Once every owner has the closing, and the minter all that
// each of them had by then, no such reset can turn up any more.
//
// *The fold* has their sum, and an anchor: the newest of them, which stays as it is. The fold counts only while its anchor is
// live. So a reset that its minter has not heard of, and that saw all of them, takes the fold along: it knows nothing of it,
// but has dropped the anchor. A fold that stood for itself would bring their sum back.
//
// Of additions with one name the least dot is folded by its life, and the others are dropped with it; their lives leave them
// alone. The anchor is the addition that the closing names, or nothing is summed: an older one may have become the least of its
// name by a delete since, and a life that has not heard of that delete drops it with its own.
//
// Names of which a retry may still come are left as they are, and so is what has a name without a round.

import CoterieCausality
import NIOCore

extension ReplicatedCounter {
    public static var folds: Bool { true }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        let entries = try LiveCounterEntry.all(in: object)
        let lives = Set(entries.map(\.dot.replica)).sorted().filter(occasion.mayFold)
        guard let first = lives.first else { return nil }
        var fold = CounterFold(entries, taken: try taken(in: object), of: first, occasion)
        for life in lives {
            fold.life = life
            if let change = fold.change { return change }
        }
        return nil
    }

    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        object.siblings.candidates(kinds: noAddition, by: Self.self).allSatisfy { sibling in
            switch try? CounterEntry(sibling) {
            case .fold(_, let anchor): observed.covers(anchor)
            case .closing(let last, _): observed.covers(last)
            case .addition, .taken, nil: true
            }
        }
    }
}

/// What can be made of the additions of one life.
private struct CounterFold {
    struct Addition {
        let dot: Dot
        let amount: Int64
        /// All with its name, its own included; none where it has no name.
        var copies: [Dot] = []
    }

    private let entries: [LiveCounterEntry]
    var life: ReplicaID
    private let occasion: FoldOccasion
    private let taken: Set<OperationID>
    private var copies: [OperationID: [Dot]] = [:]

    init(_ entries: [LiveCounterEntry], taken: Set<OperationID>, of life: ReplicaID, _ occasion: FoldOccasion) {
        (self.entries, self.taken, self.life, self.occasion) = (entries, taken, life, occasion)
        copies.reserveCapacity(entries.count)
        for entry in entries {
            if case .addition(_, let id?) = entry.entry { copies[id, default: []].append(entry.dot) }
        }
    }

    var change: TypeChange? {
        var closings: [(dot: Dot, last: Dot, before: UInt64)] = []
        for entry in entries {
            guard case .closing(let last, let before) = entry.entry, last.replica == life else { continue }
            closings.append((entry.dot, last, before))
        }
        guard let closing = closings.max(by: { $0.last < $1.last }) else { return announced }
        guard closings.allSatisfy({ occasion.isSettled($0.dot) }) else { return nil }
        return folded(upTo: closing.last, before: closing.before, dropping: closings.map(\.dot))
    }

    /// The first step, where the second one will gain something.
    private var announced: TypeChange? {
        let ready = additions(before: occasion.closedBefore).filter { occasion.isSettled($0.dot) }
        let expired = expired(before: occasion.closedBefore).filter { occasion.isSettled($0.dot) }
        let gains = ready.count + folds.count > 3 && sum(of: ready.dropLast()) != nil
        guard gains || !expired.isEmpty else { return nil }
        guard let last = (ready.map(\.dot) + expired.map(\.dot)).max() else { return nil }
        return TypeChange(
            payloads: [CounterEntry.closing(upTo: last, before: occasion.closedBefore).encoded(by: occasion.minter)])
    }

    /// The second step.
    private func folded(upTo last: Dot, before round: UInt64, dropping closings: [Dot]) -> TypeChange {
        var change = TypeChange(drops: closings)
        for entry in expired(before: round) where entry.dot <= last {
            change.drops.append(entry.dot)
            for name in entry.entry.names { change.drops += copies[name] ?? [] }
        }
        var additions = additions(before: round).filter { $0.dot <= last }
        guard let anchor = additions.popLast(), anchor.dot == last, additions.count + folds.count > 1,
            let sum = sum(of: additions[...])
        else {
            return change
        }
        change.drops += folds.map(\.dot)
        for addition in additions {
            if addition.copies.isEmpty { change.drops.append(addition.dot) } else { change.drops += addition.copies }
        }
        change.payloads = [CounterEntry.fold(sum, anchor: anchor.dot).encoded(by: occasion.minter)]
        return change
    }

    /// With what was folded before; nil where no entry can hold it.
    private func sum(of additions: ArraySlice<Addition>) -> Int64? {
        let before = folds.reduce(0 as Int128) { $0 + Int128($1.sum) }
        return Int64(exactly: additions.reduce(before) { $0 + Int128($1.amount) })
    }

    private var folds: [(dot: Dot, sum: Int64)] {
        entries.compactMap { entry in
            guard case .fold(let sum, let anchor) = entry.entry, anchor.replica == life else { return nil }
            return (entry.dot, sum)
        }
    }

    /// Additions of this life that no retry can follow any more, ascending.
    private func additions(before round: UInt64) -> [Addition] {
        entries.compactMap { entry in
            guard entry.dot.replica == life, case .addition(let amount, let id) = entry.entry else { return nil }
            guard let id else { return Addition(dot: entry.dot, amount: amount) }
            let copies = copies[id] ?? []
            guard id.round > 0, id.round < round, !taken.contains(id), copies.first == entry.dot else { return nil }
            return Addition(dot: entry.dot, amount: amount, copies: copies)
        }
    }

    /// Names of this life's resets that nobody has to remember any more.
    private func expired(before round: UInt64) -> [LiveCounterEntry] {
        entries.filter { entry in
            guard entry.dot.replica == life, case .taken(let names) = entry.entry else { return false }
            return names.allSatisfy { $0.round > 0 && $0.round < round }
        }
    }
}
