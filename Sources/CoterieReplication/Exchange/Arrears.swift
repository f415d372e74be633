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
    /// Where no tick has come by then, this process has stood still. Requests may be handled before that timer.
    private var overdue = Instant(nanoseconds: .max)

    @inline(__always)
    func isEmpty(at now: Instant) -> Bool { ticksLeft == 0 && now < overdue && groups.isEmpty }

    func contains(_ key: ObjectKey, of group: Group, at now: Instant) -> Bool {
        now >= overdue || (ticksLeft > 0 || groups.contains(group)) && !caughtUp.contains(key)
    }

    /// Others may have written without this node: all is in doubt until anti-entropy can tell.
    mutating func doubtAll() { (ticksLeft, caughtUp) = (Self.ticksToTell, []) }

    /// At a tick of anti-entropy: these groups lack something that is not just on its way.
    mutating func found(in lacking: Set<Group>, at now: Instant, nextWithin span: TimeSpan) {
        ticksLeft = now < overdue ? max(0, ticksLeft - 1) : Self.ticksToTell
        (groups, caughtUp, overdue) = (lacking, [], now + span)
    }

    mutating func remove(_ key: ObjectKey) { caughtUp.insert(key.detached) }
}
