// The progress of the present layout version, as one member knows it: whether the next version may be decided, what that waits for, and how
// far this node's own moves are (INV 31).

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire

/// The transition of the present layout.
public struct TransitionStatus: Equatable, Sendable {
    public var epoch = Epoch(0)
    /// The version's moves, ascending. A move is complete when its owner has recorded that the successor has everything.
    public var complete: [SlotMove] = []
    public var incomplete: [SlotMove] = []
    /// Moves that begin with a later version.
    public var later = 0
    /// Members that lost a slot with this version and may not have learnt it, ascending. Until they have, no version may follow, and the
    /// slots' new owners acknowledge nothing.
    public var unfenced: [MemberNumber] = []
    /// Slots that this node takes over, ascending.
    public var takeovers: [TakeoverStatus] = []
    /// Keys of former partitions that this node still has to remove.
    public var leftovers = 0

    /// Whether another version may follow at all.
    public var mayBeFollowed: Bool { unfenced.isEmpty }

    /// Whether the moves under way may be finalised.
    public var mayBeFinalised: Bool { mayBeFollowed && incomplete.isEmpty && !complete.isEmpty }

    public init() {}
}

/// One slot that is moving to this node.
public struct TakeoverStatus: Equatable, Sendable {
    public var move: SlotMove
    /// The slot's owner, or the partition's other owners if that one is lost.
    public var sources: [MemberNumber]
    /// `keys` have arrived, out of the `of` keys that the sources have reported.
    public var keys: Int
    public var of: Int
    public var bytes: Int
    public var isDone: Bool
    /// How long the takeover has run; nil if it began before this node's start.
    public var span: TimeSpan?
    /// What blocks the takeover, in words for an operator; empty while it progresses.
    public var waitsFor: String
}

extension TransitionStatus {
    /// O(moves + dropped slots × members).
    init(of handover: Handover, at now: Instant) {
        let (layout, transition) = (handover.layout, handover.view.transition)
        let moves = layout.movesUnderWay
        self.init()
        epoch = layout.epoch
        complete = moves.filter { transition.isComplete($0.partition) }
        incomplete = moves.filter { !transition.isComplete($0.partition) }
        later = layout.moves.count - moves.count
        unfenced = Set(layout.dropped.filter { !transition.stands($0, in: layout, at: handover.me) }.map(\.member))
            .sorted()
        leftovers = handover.leftovers.keyCount
        takeovers = handover.takeovers.sorted { $0.key < $1.key }.map { _, takeover in
            TakeoverStatus(
                move: takeover.move, sources: Set(takeover.scans.map(\.source)).sorted(), keys: takeover.keys,
                of: takeover.scans.reduce(0) { $0 + max($1.of, $1.keys) }, bytes: takeover.bytes,
                isDone: takeover.isDone,
                span: takeover.since.map { max(.zero, now - $0) },
                waitsFor: Self.obstacle(to: takeover, in: handover) ?? "")
        }
    }

    /// What the transition waits for.
    static func waiting(of handover: Handover, at now: Instant) -> [Waiting] {
        let (view, layout) = (handover.view, handover.layout)
        if layout.moves.isEmpty, layout.dropped.isEmpty, handover.leftovers.partitions.isEmpty { return [] }
        let (status, since) = (TransitionStatus(of: handover, at: now), view.transition.since)
        var waiting = status.takeovers.filter { !$0.waitsFor.isEmpty }.map { takeover in
            Waiting(
                "taking over \(takeover.move.partition) slot \(takeover.move.slot)", why: takeover.waitsFor,
                since: handover.takeovers[takeover.move.partition]?.since ?? since, at: now,
                member: takeover.sources.first)
        }
        for member in status.unfenced {
            let why = obstacleWithRemedy(member, view) ?? "it has yet to learn the layout of \(layout.epoch)"
            waiting.append(Waiting("the layout after \(layout.epoch)", why: why, since: since, at: now, member: member))
        }
        for member in handover.leftovers.unheardOwners {
            let why = view.obstacle(member) ?? "it has yet to speak under the layout of \(layout.epoch)"
            waiting.append(
                Waiting("removing what is left of former slots", why: why, since: since, at: now, member: member))
        }
        return waiting
    }

    private static func obstacle(to takeover: Takeover, in handover: Handover) -> String? {
        let view = handover.view
        if takeover.isDone {
            guard !view.transition.isComplete(takeover.move.partition) else { return nil }
            return
                "\(view.name(of: view.layout.owner(of: takeover.move.partition, slot: takeover.move.slot))) has yet to record it"
        }
        if handover.service != .serving { return "this node does not serve: \(handover.service)" }
        if handover.replica.disk.isReadOnly || !handover.unrecorded.isEmpty { return Waiting.readOnlyReason }
        if takeover.awaitsVersion { return "it has to begin anew, under the next layout" }
        if !takeover.isCleared { return "what was here of it before is being removed" }
        for scan in takeover.scans where !scan.isComplete {
            if let obstacle = obstacleWithRemedy(scan.source, view) {
                return "\(view.name(of: scan.source)): \(obstacle)"
            }
            if let refusal = scan.refusal { return "\(view.name(of: scan.source)) answered \(refusal)" }
        }
        return nil
    }

    /// Why a member does not answer, and how the transition can go on without it.
    private static func obstacleWithRemedy(_ member: MemberNumber, _ view: ClusterView) -> String? {
        guard let obstacle = view.obstacle(member) else { return nil }
        guard view.peers[member]?.isDead == true, !view.layout.isLost(member) else { return obstacle }
        return "\(obstacle); if it is gone for ever: coterie cluster leave \(view.name(of: member)) --lost, then commit"
    }
}
