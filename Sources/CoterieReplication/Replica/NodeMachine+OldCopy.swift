// A data directory that was restored from an old copy. It may hold values that were deleted since, and whose tombstones have been
// reclaimed. A node learns that its store is such a copy when a member reports a round that it could not have reached otherwise.
//
// What must hold:
//   - **Nothing of an old copy travels as ordinary content in the newer round until it has been checked against every other owner.**
//     So each jump of the round begins the rebuild anew, no scan is asked for before the jump is durable, and hints from before the
//     jump are marked when they are delivered.
//   - **A value is dropped only where an owner's verified clock has handled its dot, that owner's object does not cover the dot, and no
//     owner in service holds it.** No other owner has handled a write that was taken since the restore without holding or covering
//     it, so that write survives.
//   - **An old copy is behind, not damaged: its clocks stay.** They are the only evidence of earlier deletes where all owners of a
//     partition are copies of different ages.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Whether the clocks say what the store holds: the replica serves, or is an old copy that is being rebuilt.
    var hasValidClocks: Bool { service == .serving || service == .refilling && knowledge.isOfOldCopy }

    /// A member's round has shown that this store is an old copy. O(keys).
    func rebuildOldCopy(_ effects: inout Effects) {
        guard service == .serving || service == .refilling else { return }
        if service == .refilling, settings.omitted.contains(.roundBeforeRebuild) { return }
        // A fallback does not mint over its old hints, so it must not cover their dots.
        fallbackMinter.renewAll()
        guard hasValidClocks, !settings.omitted.contains(.clocksOfOldCopies) else { return quarantine(&effects) }
        for group in knowledge.known { guard audit(group, &effects) else { return } }
        renewIdentity("its data directory is an old copy", &effects)
        effects.append(.note(.quarantined))
        mark(ServiceMark.oldCopy, thenAwait: nil, &effects)
        beginRefill(asOldCopy: true, &effects)
    }

    /// Whether a hint was kept before this store was found to be an old copy. Otherwise no round passes a hint.
    func isFromOldCopy(_ hint: HintKey) -> Bool { rounds.current > 0 && refuses(hint.round) }

    /// What is merged of an object from an old copy: without the live dots that were deleted here and whose tombstone is gone.
    /// Nil where nothing else is new in it.
    func withoutDeleted(_ incoming: CausalObject, over own: CausalObject, in group: Group) -> CausalObject? {
        var rest = incoming
        let deleted = rest.retain { own.holdsOrCovers($0.dot) || !knowledge.hasHandled($0.dot, in: group) }
        return !deleted.isEmpty && knowledge.unhandled(rest.namedDots, in: group).isEmpty ? nil : rest
    }

    /// Whether this replica knows all deletes of the group, so that it can check a hint from an old copy.
    func canCheckOldHints(in group: Group) -> Bool {
        service == .serving && transition.takeovers[group.partition]?.isDone != false
    }
}
