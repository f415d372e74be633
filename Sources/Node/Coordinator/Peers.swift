// What the coordinator knows of the other owners from its own requests, and who can take part in a request now.
//
// What must hold: a fallback counts only towards r, w and node_confirms, and only if the request allows it (sloppy quorums; DeCandia
// et al., "Dynamo", 2007, section 4.6). Success never rests on a look at the connections. A refusal before anything is applied may.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire

/// Tracks how promptly owners answer, and holds the messages that are about to leave for them.
final class Peers: NodePart {
    /// How an owner has answered reads of late, the best first.
    enum Promptness: Comparable {
        case prompt
        /// An answer does not make an owner prompt: one behind a slow link answers all the time.
        case late(until: Instant)
        case silent
    }

    let view: ClusterView
    private let replica: Replica
    private let requests: RequestTable
    var outbox = Outbox()
    /// Of the peers, and of this node's own disk.
    private var paces = MemberTable<WritePace>()
    /// Until when reads ask other owners first.
    private var lateUntil = MemberTable<Instant>()
    private var times = MessageTimes()

    init(_ view: ClusterView, _ replica: Replica, _ requests: RequestTable) {
        self.view = view
        self.replica = replica
        self.requests = requests
    }

    func sendWrites(_ effects: inout Effects) {
        if outbox.hasWrites { counters.batchedWrites += outbox.sendWrites(&effects) }
    }

    /// Writes leave before reads, so that an owner confirms a digest that includes them.
    func sendAll(_ effects: inout Effects) {
        sendWrites(&effects)
        if outbox.hasReads { outbox.sendReads(&effects) }
    }

    var messageTimes: MessageTimes {
        var told = times
        told.distant = times.members.filter { !view.zones.areNear(me, $0) }
        return told
    }

    /// An owner has answered the request's last question.
    @inline(__always)
    func noteTime(_ kind: MessageTimes.Kind, of coordination: Coordination, by member: MemberNumber, _ now: Now) {
        if let asked = coordination.asked { times.note(kind, by: member, after: now.monotonic - asked) }
    }

    // MARK: Reads

    @inline(__always)
    func isLate(_ owner: MemberNumber, _ now: Now) -> Bool {
        !lateUntil.isEmpty && lateUntil[owner].map { now.monotonic < $0 } == true
    }

    func promptness(of owner: MemberNumber, _ now: Now) -> Promptness {
        guard isLate(owner, now), let until = lateUntil[owner] else { return .prompt }
        return view.peers[owner]?.silentSince == nil ? .late(until: until) : .silent
    }

    /// A read has waited for this owner, and asked others.
    func noteLate(_ owner: MemberNumber, _ now: Now) {
        guard owner != me else { return }
        lateUntil[owner] = now.monotonic + Hedging.avoidance
        requests.noteOwedAnswer(of: owner)
    }

    // MARK: Writes

    func isQuick(_ member: MemberNumber, _ now: Now) -> Bool { paces[member]?.isQuick(at: now.monotonic) ?? true }

    /// Whether writes may count on each of these owners, apart from this node.
    func areQuick(_ owners: [MemberNumber], _ now: Now) -> Bool {
        owners.indices.allSatisfy { owners[$0] == me || view.isWell(owners[$0]) && isQuick(owners[$0], now) }
    }

    /// The owners that a write counts on.
    func preferred(for plan: borrowing RequestPlan, handedOver: Int?, areAllQuick: Bool, _ now: Now)
        -> PreferredReplicas
    {
        PreferredReplicas(
            plan.owners, w: plan.options.asked.quorum, most: plan.options.asked.most, handedOver: handedOver, at: me,
            sparesNone: view.spansZones || !areAllQuick || !isQuick(me, now))
    }

    /// A write that spared some owner has its quorum. Owners that it counted on and that have not answered have held it up.
    func notePace(of machine: WriteMachine, asked: Instant, _ now: Now) {
        for place in machine.owners.indices {
            let (owner, hasAnswered) = (machine.owners[place], machine.hasAnswered(place))
            guard owner == me || machine.countedOn & 1 << place != 0 else { continue }
            if !hasAnswered { requests.noteOwedAnswer(of: owner) }
            if hasAnswered, paces[owner] == nil { continue }
            var pace = paces[owner] ?? WritePace()
            pace.wasCountedOn(from: asked, to: now.monotonic, hasAnswered: hasAnswered)
            paces[owner] = pace
        }
    }

    /// The owner's disk may be full, so the next writes would be refused too.
    func noteRefusal(by owner: MemberNumber, _ now: Now) {
        guard owner != me else { return }
        var pace = paces[owner] ?? WritePace()
        pace.hasRefused(at: now.monotonic)
        paces[owner] = pace
    }

    // MARK: Who can take part

    @inline(__always)
    func servesAsOwner(_ coordination: Coordination) -> Bool {
        replica.service == .serving && coordination.plan.ownPlace != nil
    }

    /// Whether this node may mint the write as a fallback. What has to be read first is left to owners.
    func mayWriteAsFallback(_ coordination: Coordination) -> Bool {
        guard coordination.plan.options.sloppy, replica.service == .serving, !coordination.plan.owners.contains(me),
            !replica.disk.isBacklogged
        else { return false }
        if case .member = coordination.target { return false }
        return !coordination.request.operation.needsRead
            && !coordination.rule.needsOwner(coordination.request.operation)
    }

    /// Why a write cannot be acknowledged by the nodes that can be reached now; nil if it may be.
    func outOfReach(_ coordination: Coordination) -> Failure? {
        let asked = coordination.plan.options.asked
        // A slot in handover needs its successor too.
        var halted: MemberNumber?
        if let underWay = coordination.plan.underWay, underWay.successor != me, !view.isReachable(underWay.successor) {
            halted = coordination.plan.owners[underWay.place]
        }
        func canStore(_ owner: MemberNumber) -> Bool { owner != halted && (owner == me || view.isReachable(owner)) }
        if coordination.ownersSuffice(where: canStore) { return nil }
        let (owners, counted) = (coordination.owners(where: canStore), coordination.plan.countedOwners(where: canStore))
        // A fallback that is about to leave keeps no hints.
        let departed = layout.departed
        let inReach = coordination.plan.fallbacks.count {
            !departed.contains($0) && ($0 == me ? replica.service == .serving : view.isWell($0))
        }
        let fallbacks = min(inReach, coordination.plan.countedOwners { $0 != me && !view.isReachable($0) })
        let (stores, ownersOnly) = (owners + fallbacks, coordination.plan.options.durableOwnersOnly)
        if counted + fallbacks >= asked.quorum, stores >= asked.nodeConfirms, owners >= asked.primary,
            (ownersOnly ? owners : stores) >= asked.durable
        {
            return nil
        }
        let shortfall = WriteQuorum(asked: asked, durableOwnersOnly: ownersOnly).shortfall
        let others = fallbacks > 0 ? " and \(fallbacks) fallbacks for others" : ""
        let outside = coordination.plan.options.uncounted.nonzeroBitCount
        let reached =
            outside > 0 && counted + fallbacks < asked.quorum
            ? "\(counted) of \(asked.n - outside) owners in the asker's zone" : "\(owners) of \(asked.n) owners"
        return Failure(.insufficientReplicas, "\(shortfall) (\(reached)\(others) reachable, nothing written)")
    }

    /// Whether a request for such a key may depend on a clock that no majority has confirmed yet.
    @inline(__always)
    func lacksClock(for rule: TypeRule) -> Bool {
        guard !view.isClockAgreed, case .typed(let type) = rule else { return false }
        return type.ending != nil
    }
}
