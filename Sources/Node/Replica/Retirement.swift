// Retires ended identities from the contexts of values, so that contexts do not grow with restarts (Rules, section 4, rule 15;
// docs/internals/retirement.md). One write marks their entries, and a later write drops them. Merging stays a join: a replica that has
// missed the second write brings the entries back with their marks, which no condition notices.
//
// What must hold: **an entry goes only when no dot that it covers is live at an owner, or can still arrive there** (INV 6).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage

/// Decides which entries a write marks and drops, and when a receiver follows it.
package final class Retirement: NodePart {
    package let view: ClusterView
    private let store: LocalStore
    private var clocks = RestedClocks()
    /// A stored context with marks, for each key that is written too often for its present context to rest.
    private var earlier: [ObjectKey: (context: VersionVector, round: UInt64)] = [:]
    /// What is known holds for these owners, and until the store is rebuilt.
    private var basis: (epoch: Epoch, rebuilds: Int)?
    private var lastRound: UInt64 = 0

    private static let mostKeys = 4_096
    /// A key's context is remembered for so many rounds: those of the rest under way, and of the next.
    private static let roundsRemembered = 4 * Rounds.rest

    init(_ view: ClusterView, _ store: LocalStore) {
        self.view = view
        self.store = store
    }

    /// The round that all members must reach for the marks here to rest.
    package var wantedRound: UInt64 { clocks.wantedRound }

    /// At each periodic tick of a replica that serves.
    package func tick() {
        let round = view.rounds.current
        guard settings.retiredEntries > 0, round > 0 else { return }
        if !isCurrent {
            (clocks, earlier, basis) = (RestedClocks(), [:], (layout.epoch, store.clocks.rebuilds))
            // A key that is written once between restarts must find its marks rested.
            for group in store.clocks.known
            where view.owns(group) && store.clocks.clock(of: group).replicas.count > settings.retiredEntries {
                clocks.ask(for: group)
            }
        }
        clocks.advance(in: round, store.clocks, others: view.otherOwners)
        if exchange(&lastRound, with: round) != round {
            earlier = earlier.filter { $0.value.round + Self.roundsRemembered > round }
        }
    }

    private var isCurrent: Bool { basis.map { $0 == (layout.epoch, store.clocks.rebuilds) } ?? false }

    /// Whether a read must begin anew: its oldest answer may hold a value whose entry a later answer has retired, and the merge would
    /// show that value beside its replacement. Members' rounds differ by one, at the rest's beginning and at its end.
    package func outlasts(_ merged: CausalObject, readSince round: UInt64, _ rule: TypeRule) -> Bool {
        merged.siblings.count > 1 && settings.retiredEntries > 0 && !rule.isTyped && round < view.rounds.current
            && view.rounds.current - round >= Rounds.rest - 2
    }

    // MARK: At the minter

    /// Marks and drops entries of the object that a write has made of `local`. A fallback only marks.
    @inline(__always)
    func revise(
        _ object: inout CausalObject, writing dot: Dot, over local: CausalObject, _ intent: borrowing WriteIntent,
        asFallback: Bool
    ) {
        guard object.context.count > 1, settings.retiredEntries > 0, !intent.rule.isTyped else { return }
        let observed = intent.operation.context ?? VersionVector()
        guard
            object.context.count > settings.retiredEntries || object.context.hasMarks
                || !local.context.descends(observed), !intent.key.isReserved
        else { return }
        mark(&object, over: local, observed: observed)
        guard !asFallback, object.context.hasMarks, isCurrent else { return }
        drop(from: &object, over: local, observed: observed, intent.key, intent.group)
        if object.context.hasMarks { clocks.ask(for: intent.group, awaiting: dot) }
    }

    private func mark(_ object: inout CausalObject, over local: CausalObject, observed: VersionVector) {
        let dead = object.context.unmarked.lastDots.filter { object.liveDot(of: $0.replica, after: 0) == nil }
        let isDue = dead.count { hasEnded($0.replica) == true } >= settings.retiredEntries
        for last in dead {
            // A client may bring back a retired entry whose mark another owner still has. The owners must agree that it is marked.
            let isBroughtBack = observed.covers(last) && !local.context.covers(last)
            if hasEnded(last.replica).map({ $0 && (isDue || isBroughtBack) }) ?? isBroughtBack {
                object.mark(last)
            }
        }
    }

    /// Whether the identity's process is over; nil if its member has not been connected yet. No safety rests on the answer: an entry
    /// that grows beyond its mark counts again.
    private func hasEnded(_ identity: ReplicaID) -> Bool? {
        guard let nonce = identity.member == me ? view.node.nonce : view.peers[identity.member]?.nonce else {
            return true
        }
        return nonce == 0 ? nil : nonce != identity.incarnation.nonce
    }

    private func drop(
        from object: inout CausalObject, over local: CausalObject, observed: VersionVector, _ key: ObjectKey,
        _ group: Group
    ) {
        let past = [local.context, earlier[key]?.context].compactMap(\.self).first {
            omits(.restOfMarks) || clocks.hasRested($0, in: group) && isEverywhere($0, in: group)
        }
        if let past {
            // A floor that names a retired entry is met by the clock alone, which must have no gap below it.
            let rested = store.clocks.handled(of: past.marked, in: group)
            // The answer includes the client's context, and must not name an entry without the mark that hides it.
            let (marked, named) = (object.context.marked, observed.unmarked)
            object.retire { rested[$0] >= marked[$0] && named[$0] == 0 }
        }
        guard object.context.hasMarks, local.context.hasMarks,
            earlier[key] == nil ? earlier.count < Self.mostKeys : past != nil,
            // An ordered command may act on a copy, whose dots are used again if its batch is withdrawn.
            store.clocks.clock(of: group).hasLastDots(of: local.context)
        else { return }
        earlier[key.detached] = (local.context, view.rounds.current)
    }

    // MARK: At every owner

    /// Whether an arriving object takes the place of the own one, although it lacks marked entries of that. It has seen the writes that
    /// marked them, so it lacks them because they were retired. An object of the same state does not count, or repairs would never end.
    @inline(__always)
    func yields(_ own: CausalObject, to object: CausalObject, merged: CausalObject, _ key: ObjectKey, _ group: Group)
        -> Bool
    {
        merged.context.count > object.context.count && own.context.hasMarks && !view.rule(of: key).isTyped
            && object.context.descends(own.context.unmarked) && !own.context.descends(object.context.unmarked)
            && merged.hasSameDots(as: object) && (omits(.restOfMarks) || isEverywhere(own.context.marked, in: group))
    }

    private func isEverywhere(_ context: VersionVector, in group: Group) -> Bool {
        layout.handover(in: group) == nil && view.owns(group)
            && store.clocks.isEverywhere(context, in: group, others: view.otherOwners(of: group))
    }

    /// Call it before `object` is stored over `own`. A replay would index the retired events again, and an offer of events that their
    /// object does not cover quarantines the replica (rule 6).
    @inline(__always)
    func record(replacing own: CausalObject, by object: CausalObject, _ key: ObjectKey, _ group: Group)
        throws(StorageFailure)
    {
        guard own.context.hasMarks, !object.context.descends(own.context) else { return }
        for part in ClockAnnotation.parts(of: own.context.lastDots.filter { !object.context.covers($0) }) {
            try store.annotate(.retired(VersionVector(part), key: key.bytes), group)
        }
    }
}
