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
        hasUnnamed(object) { $0.kind == RedisEntry.takenKind } && hasNote(for: minter, in: object)
    }

    /// By itself, as `dropOrphans` is.
    @inline(never)
    private static func hasNote(for minter: ReplicaID, in object: CausalObject) -> Bool {
        hasUnnamed(object) { sibling in
            guard sibling.kind == RedisEntry.takenKind,
                case .taken(let parts) = try? RedisEntry(sibling)
            else { return false }
            return parts.first?.origin.replica.member == minter.member
        }
    }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        let state = try RedisState(object)
        let notes = RedisNotes(state.live)
        var change = TypeChange()
        for each in state.live {
            switch each.entry {
            case .taken(let parts):
                guard let replica = parts.first?.origin.replica, occasion.mayFold(replica) else { continue }
                let needed = parts.filter { notes.needs($0, under: each.dot) }
                guard needed.count < parts.count else { continue }
                change.drops.append(each.dot)
                if !needed.isEmpty { change.payloads.append(RedisEntry.taken(needed).encoded()) }
            case .lifetime where state.family == nil: change.drops.append(each.dot)
            default: break
            }
        }
        return change.drops.isEmpty ? nil : change
    }
}

/// What a fold looks up for each note, gathered once: an object may have tens of thousands of them.
private struct RedisNotes {
    private var liveOrigins: Set<Dot> = []
    /// Of each tally the note that tells most of it, of equal ones the first.
    private var fullest: [Dot: (last: UInt64, dot: Dot)] = [:]

    /// - Parameter live: ascending by dot.
    init(_ live: [RedisState.Live]) {
        for each in live {
            switch each.entry {
            case .tally(_, _, let origin): liveOrigins.insert(Dot(each.dot.replica, origin ?? each.dot.counter))
            case .taken(let parts):
                for part in parts where part.last > fullest[part.origin]?.last ?? 0 {
                    fullest[part.origin] = (part.last, each.dot)
                }
            default: break
            }
        }
    }

    /// Whether the tally is live, and no other note tells more of it.
    func needs(_ part: RedisTaken, under dot: Dot) -> Bool {
        guard liveOrigins.contains(part.origin), let known = fullest[part.origin] else { return false }
        return known.last == part.last && known.dot == dot
    }
}
