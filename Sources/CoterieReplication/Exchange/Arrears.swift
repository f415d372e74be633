// Whether this node may have missed writes that are long acknowledged: it was away, or anti-entropy has found so.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Where this owner's objects may be old (NodeMachine+CatchingUp.swift).
struct Arrears {
    /// Of anti-entropy: in one a peer tells all that it had, the next notes it, and the third sees what of it has not come.
    private static let ticksToTell = 3

    private var ticksLeft = 0
    private var groups: Set<Group> = []
    /// Large objects that were read in this tick: whole ones would travel for each update while others write them.
    private var caughtUp: Set<ObjectKey> = []

    @inline(__always)
    var isEmpty: Bool { ticksLeft == 0 && groups.isEmpty }

    func contains(_ key: ObjectKey, of group: Group) -> Bool {
        (ticksLeft > 0 || groups.contains(group)) && !caughtUp.contains(key)
    }

    /// A member is connected that may have written meanwhile: all is in doubt until anti-entropy can tell.
    mutating func doubtAll() { (ticksLeft, caughtUp) = (Self.ticksToTell, []) }

    /// At a tick of anti-entropy: these groups lack something that is not just on its way.
    mutating func found(in lacking: Set<Group>) { (ticksLeft, groups, caughtUp) = (max(0, ticksLeft - 1), lacking, []) }

    mutating func remove(_ key: ObjectKey) { caughtUp.insert(key.detached) }
}
