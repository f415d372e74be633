// When the names of dropped bucket types are free again (Rules, section 11, rule 4).
//
// What must hold: **the mark of a dropped type leaves the layout only when no member has a value of the type, and none can arrive.**
// A member advances its round only when it has emptied its own keys of the type (`Purge`), and has delivered its hints of earlier
// rounds. Rounds are reported under one epoch. So when this member is a tombstone's rest further under the same layout, all members
// have learnt the mark and have emptied their keys durably, and what had left a store before is too old to be taken.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing

/// Counts the rounds for which the layout's dropped types have rested.
final class DroppedTypes: NodePart {
    let view: ClusterView
    private let store: any ControlStore
    /// The round in which the rest ends. It holds for one epoch: a member that has missed versions cannot tell whether a type was
    /// created and dropped again between them.
    private var rest: (epoch: Epoch, until: UInt64, since: Instant)?

    init(_ view: ClusterView, _ store: any ControlStore) {
        self.view = view
        self.store = store
    }

    /// Returns the round that all members are to reach, if any.
    func tick(_ now: Now) -> UInt64? {
        guard !layout.droppedTypes.isEmpty, store.service == .serving, view.knowsRound else { return nil }
        if rest?.epoch != layout.epoch {
            rest = (layout.epoch, view.rounds.current + (omits(.restOfDroppedTypes) ? 0 : Rounds.rest), now.monotonic)
        }
        return rest?.until
    }

    /// Nil unless the rest is over.
    var nextVersion: Layout? {
        guard let rest, rest.epoch == layout.epoch, view.rounds.current >= rest.until else { return nil }
        return layout.forgettingDroppedTypes()
    }

    func waiting(at now: Instant) -> [Waiting] {
        guard let rest, rest.epoch == layout.epoch, view.rounds.current < rest.until else { return [] }
        let names = layout.droppedTypes.map(\.name).joined(separator: ", ")
        let why = "all members have to reach round \(rest.until), and this is round \(view.rounds.current)"
        return [Waiting("the drop of \(names)", why: why, since: rest.since, at: now)]
    }
}
