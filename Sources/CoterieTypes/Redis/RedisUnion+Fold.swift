// What is remembered of tallies that were taken goes when nobody can need it any more.
//
// A note is needed where its tally may still turn up: its replica had not heard of the removal and went on adding. Only that
// replica continues the tally. So it alone discharges the note, as soon as it has it and the tally is gone: whoever hears of
// that hears of all its tallies, too. What an earlier life of a member left is discharged by the present one, once nothing of
// that life can arrive any more.

import CoterieCausality

extension RedisUnion {
    public static var folds: Bool { true }

    public static func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        isHandedBack(object, to: minter)
            || !object.siblings.isEmpty
                && !object.siblings.anySatisfy { $0.kind != RedisEntry.lifetimeKind }
    }

    /// Whether there is a note that the minter has to discharge.
    public static func isHandedBack(_ object: CausalObject, to minter: ReplicaID) -> Bool {
        object.siblings.anySatisfy(kinds: RedisNotes.kinds, by: Self.self) { $0.isNote }
            && RedisNotes.hasOne(for: minter.member, in: object)
    }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        var notes: [Note] = []
        for sibling in RedisNotes.all(in: object) {
            guard case .taken(let parts) = try RedisEntry(sibling), occasion.mayFold(parts[0].origin.replica) else {
                continue
            }
            notes.append((sibling.dot, parts))
        }
        let need = NeedOfNotes(notes, in: object)
        var change = TypeChange()
        for (dot, parts) in notes {
            let needed = parts.filter { need.needs($0, under: dot) }
            guard needed.count < parts.count else { continue }
            change.drops.append(dot)
            if !needed.isEmpty { change.payloads.append(RedisEntry.taken(needed).encoded()) }
        }
        // Without a family only lifetimes are left.
        let outline = try RedisState(object, .outline)
        if outline.family == nil { change.drops += outline.live.map(\.dot) }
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
