// A listing is a majority read of whether each key has a value. It shows a key whose put a majority had acknowledged before it began,
// and leaves out a key whose values were all deleted so.
//
// A listing shows no contexts. So a key is judged only where no other write can explain the answer. How many owners a write stands
// on under lost and rotten disks is in `Strength`. O(listings × writes²) per key at worst, and mostly O(listings × writes).

import CoterieCausality
import CoteriePrimitives
import CoterieRing

/// What one page of a listing has told of one key in its range.
struct Sighting: Hashable, Sendable {
    let isListed: Bool
    /// `History.position` when the listing began, and when the page came.
    let called: Int
    let returned: Int
}

enum ListingLaw {
    static func check(_ history: KeyHistory, _ sightings: [Sighting]) -> [Violation] {
        guard !sightings.isEmpty, history.rule.kind == .siblings || history.rule.kind == .lww,
            !history.records.contains(where: { $0.action == .update })
        else { return [] }
        var found = Findings(.listings, history)
        let (puts, deletes) = (history.writes.filter { $0.value != nil }, history.writes.filter { $0.value == nil })
        for sighting in sightings where !found.isFull {
            func isOwed(_ write: WriteEvent) -> Bool {
                write.strength >= history.rule.majority && write.record.returnOrder < sighting.called
            }
            func hasBegun(_ write: WriteEvent) -> Bool { write.record.called.order < sighting.returned }
            if sighting.isListed {
                guard let last = puts.last(where: hasBegun),
                    puts.reversed().allSatisfy({ put in
                        !hasBegun(put) || deletes.contains { isOwed($0) && replaces($0, put) }
                    })
                else { continue }
                found.add(
                    [last.record.id],
                    "a listing shows the key, although a majority had acknowledged deletes of all its values before")
            } else if let put = puts.last(where: isOwed),
                deletes.allSatisfy({ !hasBegun($0) || spares($0, put, history.rule.kind) })
            {
                found.add(
                    [put.record.id],
                    "a listing lacks the key, although \(put.strength) owners had acknowledged \(put.record.id) before")
            }
        }
        return found.violations
    }

    private static func replaces(_ delete: WriteEvent, _ put: WriteEvent) -> Bool {
        guard put.record.outcome == .ok, let dot = put.dot else { return false }
        return delete.replaces?.covers(dot) == true
    }

    /// Under `lww`, a delete also hides later puts that lose against the deleted value.
    private static func spares(_ delete: WriteEvent, _ put: WriteEvent, _ kind: TypeKind) -> Bool {
        kind == .siblings && !delete.record.replacesFound && delete.record.outcome == .ok
            && delete.record.returnOrder < put.record.called.order
    }
}
