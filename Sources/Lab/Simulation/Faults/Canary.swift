// Planted bugs: the world breaks the machine's effects on purpose, and the checkers must find it. A swarm that finds no
// canary proves nothing by finding nothing else.

/// A bug behind a flag.
public enum Canary: String, Hashable, Sendable, CaseIterable {
    /// fsync does nothing and says that it did: writes are acknowledged that a power loss takes away.
    case skippedFsync
    /// One in eight objects that travels between nodes has lost a sibling, its context still covering it: a merge that
    /// drops one.
    case droppedSibling
    /// One in eight stores is not applied and acknowledged all the same.
    case inventedAcknowledgement
    /// One in eight objects that a replica is asked for is said to be absent: a failed read treated as "not found".
    case forgottenRead
    /// One in eight writes is applied twice by the owner, under two dots: a retry that counts twice.
    case doubledWrite
    /// A node that starts has lost the hints that it kept.
    case forgottenHints
    /// A hint that is delivered is not applied and acknowledged all the same: its keeper deletes it too early.
    case swallowedHint
    /// A voter promises and accepts whatever it is asked, and tells of nothing that it accepted before: two layouts get one number.
    case heedlessVoter
    /// One in eight parts of a listing has lost its last item.
    case shortListing
    /// One in eight projections has lost its last entry. Nothing of it is stored: only its reader can tell.
    case shortProjection
    /// One in eight deltas has lost the last entry that its reader has not seen.
    case shortDelta
    /// One in eight objects that travel between nodes has lost a note of what was taken of a sum. All owners come to agree on that.
    case droppedNote
    /// One in eight scripts runs twice, and the first run is not undone.
    case repeatedScript
    /// A blocking pop relies on hints alone, and every second hint is lost.
    case lostWakeUp
    /// A push does not wait for its connection's earlier writes in other slots.
    case overtakingPush
    /// A command does not wait for its connection's earlier commands in its slot.
    case overtakingCommand
    /// A node starts on another member's data directory.
    case foreignDirectory
}
