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
// The additions of former owners and of fallbacks are folded by one owner only, since two folds of them would both count. Ordered
// additions are folded by the plain identity of the member that ran them.
//
// Names of which a retry may still come are left as they are (Counter+Retention.swift). While an owner is away that is every name: a retry
// may have been applied there, and only the name tells it from a new addition.

import CoterieCausality
import NIOCore

extension ReplicatedCounter {
    public static var folds: Bool { true }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        try foldAfterOutage(object, occasion) { () throws(TypeFault) in try foldAdditions(of: object, occasion) }
    }

    /// A step for the first life that has one, and the dates of all: a busy counter needs a new stamp each time.
    private static func foldAdditions(
        of object: CausalObject, _ occasion: FoldOccasion
    ) throws(TypeFault) -> TypeChange? {
        let entries = try LiveCounterEntry.all(in: object)
        let lives = Set(entries.map(\.dot.replica)).sorted().filter {
            occasion.mayFoldPrefix(of: $0) || occasion.isHeir && occasion.hasLeft($0.member)
        }
        guard let first = lives.first else { return nil }
        var fold = CounterFold(entries, taken: try taken(in: object), of: first, occasion)
        var (step, dates): (TypeChange?, TypeChange) = (nil, TypeChange())
        for life in lives where dates.payloads.count < FoldOccasion.entriesAtOnce / 2 {
            fold.turn(to: life)
            step = step ?? fold.change
            fold.date(in: &dates)
        }
        guard dates != TypeChange() else { return step }
        return TypeChange(drops: (step?.drops ?? []) + dates.drops, payloads: (step?.payloads ?? []) + dates.payloads)
    }

    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        object.siblings.candidates(kinds: noAddition, by: Self.self).allSatisfy { sibling in
            switch try? CounterEntry(sibling) {
            case .fold(_, let anchor): observed.covers(anchor)
            case .closing(let last, _): observed.covers(last)
            case .addition, .taken, .exclusion, .stamp, .expiry, nil: true
            }
        }
    }
}

extension ReplicatedCounter: OutageFolding {
    package static var bookkeepingKinds: UInt8 { noAddition }

    package static func exclusion(in entry: Sibling) -> Exclusion? {
        guard entry.kind == CounterEntry.exclusionKind, case .exclusion(let exclusion) = try? CounterEntry(entry) else {
            return nil
        }
        return exclusion
    }

    package static func isBookkeeping(_ entry: Sibling) -> Bool {
        entry.kind.map { CounterEntry.exclusionKind ... 10 ~= $0 } == true
    }

    /// Additions without a name, and the minter's folds and closings.
    package static func fold(_ object: CausalObject, during outage: Outage) throws(TypeFault) -> TypeChange? {
        try foldBehindExclusion(
            object, outage, payload: { CounterEntry.exclusion($0).encoded(by: outage.minter) },
            where: { $0.kind == 1 || $0.kind == 3 || $0.kind == 5 || $0.kind == 6 })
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
    private var life: ReplicaID
    private var dates: IDDates
    private let occasion: FoldOccasion
    private let taken: Set<OperationID>
    private var copies: [OperationID: [Dot]] = [:]
    /// Of folds, and of those that closings announce.
    private var anchors: Set<Dot> = []

    init(_ entries: [LiveCounterEntry], taken: Set<OperationID>, of life: ReplicaID, _ occasion: FoldOccasion) {
        (self.entries, self.taken, self.life, self.occasion) = (entries, taken, life, occasion)
        dates = IDDates([], of: life)
        copies.reserveCapacity(entries.count)
        for entry in entries {
            switch entry.entry {
            case .addition(_, let id?): copies[id, default: []].append(entry.dot)
            case .fold(_, let anchor), .closing(let anchor, _): anchors.insert(anchor)
            default: break
            }
        }
    }

    mutating func turn(to life: ReplicaID) { (self.life, dates) = (life, IDDates(entries, of: life)) }

    /// Adds to `change` what the life's made-up ids need in order to expire.
    func date(in change: inout TypeChange) {
        guard let retention = occasion.retention else { return }
        let newest = entries.last { entry in
            entry.dot.replica == life && entry.entry.names.contains { $0.isMadeUp(in: retention.round) }
        }
        dates.update(&change, newest: newest?.dot, retention, occasion)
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
        let folds = ready.last.map { self.folds(upTo: $0.dot) } ?? []
        let gains = ready.count + folds.count >= FoldOccasion.leastEntries && sum(of: ready.dropLast(), folds) != nil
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
        let folds = folds(upTo: last)
        guard let anchor = additions.popLast(), anchor.dot == last, additions.count + folds.count > 1,
            let sum = sum(of: additions[...], folds)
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
    private func sum(of additions: ArraySlice<Addition>, _ folds: [(dot: Dot, sum: Int64)]) -> Int64? {
        let before = folds.reduce(0 as Int128) { $0 + Int128($1.sum) }
        return Int64(exactly: additions.reduce(before) { $0 + Int128($1.amount) })
    }

    /// A closing from before an outage does not cover the folds of that outage.
    private func folds(upTo last: Dot) -> [(dot: Dot, sum: Int64)] {
        entries.compactMap { entry in
            guard case .fold(let sum, let anchor) = entry.entry, anchor.replica == life, anchor <= last else {
                return nil
            }
            return (entry.dot, sum)
        }
    }

    /// Additions of this life that no retry can follow any more, ascending.
    private func additions(before round: UInt64) -> [Addition] {
        entries.compactMap { entry in
            guard entry.dot.replica == life, case .addition(let amount, let id) = entry.entry else { return nil }
            guard let id else { return Addition(dot: entry.dot, amount: amount) }
            let copies = copies[id] ?? []
            guard dates.isClosed(id, under: entry.dot, before: round), !taken.contains(id), copies.first == entry.dot
            else { return nil }
            // A retry after the retention can be the least copy of an id whose first application is an anchor by now.
            guard !copies.dropFirst().contains(where: anchors.contains) else { return nil }
            return Addition(dot: entry.dot, amount: amount, copies: copies)
        }
    }

    /// Names of this life's resets that nobody has to remember any more.
    private func expired(before round: UInt64) -> [LiveCounterEntry] {
        entries.filter { entry in
            guard entry.dot.replica == life, case .taken(let names) = entry.entry else { return false }
            return names.allSatisfy { dates.isClosed($0, under: entry.dot, before: round) }
        }
    }
}
