// What is remembered of tallies that were taken goes when nobody can need it any more.
//
// A note is needed where its tally may still turn up: its replica had not heard of the removal and went on adding. Only that
// replica continues the tally. So it alone discharges the note, as soon as it has it and the tally is gone: whoever hears of
// that hears of all its tallies, too. What an earlier life of a member left is discharged by the present one, once nothing of
// that life can arrive any more; what a former owner left likewise, by any owner.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes

extension RedisUnion {
    public static var folds: Bool { true }

    /// Only a sketch grows with its updates. All else that is folded is handed back.
    public static func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        object.siblings.count >= entries && hasSketch(object)
    }

    /// A note to the member of its tallies; lifetimes of which nothing else is left, to who wrote the first.
    @inline(__always)
    public static func isHandedBack(_ object: CausalObject, to isMeant: (MemberNumber) -> Bool) -> Bool {
        let mayBe = object.siblings.anySatisfy(kinds: RedisNotes.kind | unnamed, by: Self.self) {
            $0.isNote || $0.isAboutTTL
        }
        return mayBe && hasLeavings(object, for: isMeant)
    }

    /// By itself, so that a plain SET counts none of its references.
    @inline(never)
    private static func hasLeavings(_ object: CausalObject, for isMeant: (MemberNumber) -> Bool) -> Bool {
        let all = object.siblings
        guard all.anySatisfy({ !$0.isAboutTTL }) else { return isMeant(all[0].dot.replica.member) }
        return all.anySatisfy(kinds: RedisNotes.kind, by: Self.self) {
            $0.notedReplica.map { isMeant($0.member) } ?? false
        }
    }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        if let change = try discharge(object, occasion) { return change }
        return try foldSketch(of: object) { (sketch) throws(TypeFault) in try DistinctCount.fold(sketch, occasion) }
    }

    private static func discharge(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        var notes: [Note] = []
        for note in RedisNotes.all(in: object) {
            guard let life = note.notedReplica, occasion.mayFold(life) || occasion.hasLeft(life.member) else {
                continue
            }
            notes.append((note.dot, try note.takenParts()))
        }
        let need = NeedOfNotes(notes, in: object)
        var change = TypeChange()
        for (dot, parts) in notes where change.payloads.count < FoldOccasion.entriesAtOnce {
            let needed = parts.filter { need.needs($0, under: dot) }
            guard needed.count < parts.count else { continue }
            change.drops.append(dot)
            if !needed.isEmpty { change.payloads.append(RedisEntry.taken(needed).encoded()) }
        }
        // Without a family only lifetimes are left, and exclusions, which are their minters' to drop.
        let outline = try RedisState(object, .outline)
        if outline.family == nil { change.drops += outline.live.filter { !$0.entry.isSketchFolding }.map(\.dot) }
        return change.drops.isEmpty ? nil : change
    }
}

private typealias Note = (dot: Dot, parts: [RedisTaken])

/// What a fold looks up for each note, gathered once: an object may have tens of thousands of them.
private struct NeedOfNotes {
    private var liveOrigins: Set<Dot> = []
    /// Of each tally the note that tells most of it, of equal ones the first.
    private var fullest: [Dot: (last: UInt64, dot: Dot)] = [:]

    /// - Parameter notes: ascending by dot.
    init(_ notes: [Note], in object: CausalObject) {
        if notes.isEmpty { return }
        for (dot, parts) in notes {
            for part in parts where part.last > fullest[part.origin]?.last ?? 0 {
                fullest[part.origin] = (part.last, dot)
            }
        }
        object.siblings.visit { if let origin = $0.tallyOrigin, fullest[origin] != nil { liveOrigins.insert(origin) } }
    }

    /// Whether the tally is live, and no other note tells more of it.
    func needs(_ part: RedisTaken, under dot: Dot) -> Bool {
        guard liveOrigins.contains(part.origin), let known = fullest[part.origin] else { return false }
        return known.last == part.last && known.dot == dot
    }
}
