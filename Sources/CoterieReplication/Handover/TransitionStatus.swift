// Where the present version of the layout stands, as one member knows it: whether the next one may be decided, what is
// missing for it, and how far this node's own part is (INV 31).

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// The transition of the present layout.
public struct TransitionStatus: Equatable, Sendable {
    public var epoch = Epoch(0)
    /// Moves that are under way, ascending: those whose successor has everything, recorded by its owner, and the others.
    public var complete: [SlotMove] = []
    public var incomplete: [SlotMove] = []
    /// Moves that begin with a later version.
    public var later = 0
    /// Members that lost a slot with this version and may not have learnt it, ascending. No version may follow before they
    /// have; until then the slots' new owners acknowledge nothing.
    public var unfenced: [MemberNumber] = []
    /// Slots that this node takes over, ascending.
    public var takeovers: [TakeoverStatus] = []
    /// Keys of partitions that this node has lost, which it still has to remove.
    public var leftovers = 0

    /// Whether another version may follow at all.
    public var mayBeFollowed: Bool { unfenced.isEmpty }
    /// Whether the moves under way may be finalised.
    public var mayBeFinalised: Bool { mayBeFollowed && incomplete.isEmpty && !complete.isEmpty }

    public init() {}
}

/// One slot on its way to this node.
public struct TakeoverStatus: Equatable, Sendable {
    public var move: SlotMove
    /// Its owner; where that is lost for good, the partition's other owners.
    public var sources: [MemberNumber]
    /// Keys that have come, and that the sources have, as far as they have told.
    public var keys: Int
    public var of: Int
    public var bytes: Int
    public var isDone: Bool
    /// For how long; nil: since before this node's start.
    public var span: TimeSpan?
    /// What holds it up, in words for an operator; empty while it is coming.
    public var waitsFor: String
}

extension NodeMachine {
    /// Whether this member remembers its votes, or has restored them: layouts are decided by those that do.
    public var hasItsVotes: Bool { chain.votes?.canVote ?? false }

    /// What a proposer of the next version goes by. O(moves + dropped slots × members).
    public func transitionStatus(at now: Instant) -> TransitionStatus {
        var status = TransitionStatus()
        status.epoch = layout.epoch
        let moves = layout.movesUnderWay
        status.complete = moves.filter { transition.isComplete($0.partition) }
        status.incomplete = moves.filter { !transition.isComplete($0.partition) }
        status.later = layout.moves.count - moves.count
        status.unfenced = Set(
            layout.dropped.filter { !transition.stands($0, in: layout, at: me) }.map(\.member)
        ).sorted()
        status.takeovers = transition.takeovers.keys.sorted().compactMap { partition in
            transition.takeovers[partition].map { takeoverStatus($0, at: now) }
        }
        for partition in transition.leftovers {
            for group in foreignGroups(of: partition) { status.leftovers += engine.count(in: group) }
        }
        return status
    }

    private func takeoverStatus(_ takeover: Takeover, at now: Instant) -> TakeoverStatus {
        TakeoverStatus(
            move: takeover.move, sources: Set(takeover.scans.map(\.source)).sorted(), keys: takeover.keys,
            of: takeover.scans.reduce(0) { $0 + max($1.of, $1.keys) }, bytes: takeover.bytes, isDone: takeover.isDone,
            span: takeover.since.map { max(.zero, now - $0) }, waitsFor: obstacle(to: takeover, at: now) ?? "")
    }

    private func obstacle(to takeover: Takeover, at now: Instant) -> String? {
        if takeover.isDone {
            guard !transition.isComplete(takeover.move.partition) else { return nil }
            let owner = layout.owner(of: takeover.move.partition, slot: takeover.move.slot)
            return "\(name(of: owner)) has yet to record it"
        }
        if service != .serving { return "this node does not serve: \(service)" }
        if isReadOnly || !transition.changes.isEmpty { return Self.readOnlyReason }
        if takeover.awaitsVersion { return "it has to begin anew, under the next layout" }
        if !takeover.isCleared { return "what was here of it before is being removed" }
        for scan in takeover.scans where !scan.isComplete {
            if let obstacle = obstacleWithRemedy(scan.source, at: now) {
                return "\(name(of: scan.source)): \(obstacle)"
            }
            if let refusal = scan.refusal { return "\(name(of: scan.source)) answered \(refusal)" }
        }
        return nil
    }

    /// Why a member does not answer, and how a transition goes on without it.
    private func obstacleWithRemedy(_ member: MemberNumber, at now: Instant) -> String? {
        guard let obstacle = obstacle(member, at: now) else { return nil }
        guard peers[member]?.isDead == true, layout.member(member)?.standing != .lost else { return obstacle }
        return "\(obstacle); if it is gone for ever: coterie cluster leave \(name(of: member)) --lost, then commit"
    }

    /// What the transition waits for, in the words of the status.
    func transitionWaiting(at now: Instant) -> [Waiting] {
        if layout.moves.isEmpty, layout.dropped.isEmpty, transition.leftovers.isEmpty { return [] }
        let status = transitionStatus(at: now)
        let span = transition.since.map { max(.zero, now - $0) } ?? .zero
        var waiting = status.takeovers.filter { !$0.waitsFor.isEmpty }.map { takeover in
            Waiting(
                what: "taking over \(takeover.move.partition) slot \(takeover.move.slot)", why: takeover.waitsFor,
                span: takeover.span ?? span,
                member: takeover.sources.first)
        }
        for member in status.unfenced {
            let why = obstacleWithRemedy(member, at: now) ?? "it has yet to learn the layout of \(layout.epoch)"
            waiting.append(Waiting(what: "the layout after \(layout.epoch)", why: why, span: span, member: member))
        }
        for member in Set(transition.leftovers.flatMap(unheardOwners)).sorted() {
            let why = obstacle(member, at: now) ?? "it has yet to speak under the layout of \(layout.epoch)"
            waiting.append(Waiting(what: "removing what is left of former slots", why: why, span: span, member: member))
        }
        return waiting
    }
}
