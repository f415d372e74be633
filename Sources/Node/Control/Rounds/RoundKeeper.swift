// Moves this member from round to round, and tells the others (`Rounds`).
//
// A quiet cluster pays nothing: a round begins only when repair wants one. A member reports its round when it reaches the round,
// when a later one is wanted, and to members that have not heard it.
//
// The reports also spread the cluster's id. Two clusters that were created from one definition have equal layouts, and the random id
// tells them apart at the handshake. The member with the lowest number draws it once all others have reported that they have none.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// Publishes `ClusterView.rounds`, and owns the cluster's id.
final class RoundKeeper: NodePart {
    let view: ClusterView
    private let log: ControlLog
    private let events: EventQueue<ControlEvent>
    private let voter: LayoutVoter
    /// Members to which a report did not leave.
    private var untold: Set<MemberNumber> = []
    /// Ticks since all members were told, while a round is waited for.
    private var ticks = 0
    /// The highest round that a peer has named in answer to this incarnation's introduction.
    private var introduced: UInt64 = 0
    /// The replica has yet to mark itself as an old copy.
    private var awaitsMark = false
    /// The cluster's id, if this incarnation has learnt it from a report or drawn it.
    private var learntID: (id: UInt64, isOfFounders: Bool)?

    /// A report may be lost, so all members are told again after this many ticks.
    private static let ticksBetweenReports = 4

    init(_ view: ClusterView, _ log: ControlLog, _ events: EventQueue<ControlEvent>, _ voter: LayoutVoter) {
        self.view = view
        self.log = log
        self.events = events
        self.voter = voter
    }

    private var recorded: UInt64 { log.store.number(MetadataName.round) ?? 0 }

    /// The round that a new or lost store is told.
    var roundForIntroduction: UInt64 { max(recorded, introduced) }

    /// What this incarnation found in its store is durable.
    func start(_ effects: inout Effects) {
        view.rounds.current = recorded
        report(&effects)
    }

    /// A new or lost store takes the highest round that a majority of its peers has named, before it takes any object.
    func takeIntroducedRound(_ named: UInt64 = 0, _ effects: inout Effects) {
        introduced = max(introduced, named)
        guard view.rounds.current == 0, view.rounds.pending == nil, log.store.service != .starting, view.isAcquainted
        else { return }
        record(max(1, introduced), &effects)
    }

    func want(_ round: UInt64, _ effects: inout Effects) {
        guard round > view.rounds.wanted else { return }
        view.rounds.want(round)
        report(&effects)
        ticks = 0
    }

    func tick(_ now: Now, _ effects: inout Effects) {
        takeIntroducedRound(0, &effects)
        settleClusterID(&effects)
        if view.rounds.wanted > view.rounds.current {
            ticks += 1
            let tellsAll = ticks.isMultiple(of: Self.ticksBetweenReports)
            for member in view.otherMembers where view.isReachable(member) && (tellsAll || untold.contains(member)) {
                report(to: member, &effects)
            }
        }
        step(now, &effects)
    }

    // MARK: Moving

    /// Goes on if all members are ready, and no sooner than `roundInterval` allows.
    func step(_ now: Now, _ effects: inout Effects) {
        guard !view.hasStopped, !awaitsMark, view.rounds.isMoving,
            let next = view.rounds.next(others: view.otherMembers, oldestHint: log.store.oldestHintRound)
        else { return }
        if view.rounds.hasGoneBack(others: view.otherMembers), next > view.rounds.target {
            // An old copy of the directory may hold what all other members have deleted and forgotten.
            (view.rounds.target, awaitsMark) = (next, true)
            voter.loseVotes(now, &effects)
            events.append(.storeIsOldCopy)
        } else if view.rounds.isJumping {
            // The new round must not outlive a crash without the mark that the store is being rebuilt.
            if !log.store.hasUnrecordedMark { record(next, &effects) }
        } else if view.rounds.since.map({ now.monotonic - $0 >= settings.roundInterval }) ?? true {
            record(next, &effects)
        }
    }

    func oldCopyIsMarked(_ now: Now, _ effects: inout Effects) {
        awaitsMark = false
        step(now, &effects)
    }

    private func record(_ round: UInt64, _ effects: inout Effects) {
        guard log.store.record([MetadataChange(name: MetadataName.round, number: round)], &effects) else { return }
        view.rounds.pending = round
        log.whenDurable(.round(round))
    }

    /// The next tick tries again.
    func recordingFailed() { view.rounds.pending = nil }

    /// The round is durable.
    func reached(_ round: UInt64, _ now: Now, _ effects: inout Effects) {
        view.rounds.pending = nil
        guard round > view.rounds.current else { return }
        view.rounds.reach(round, now)
        counters.rounds += 1
        events.append(.roundReached)
        step(now, &effects)
    }

    // MARK: Reports

    func report(_ effects: inout Effects) {
        for member in view.otherMembers where view.isReachable(member) { report(to: member, &effects) }
    }

    func report(to member: MemberNumber, _ effects: inout Effects) {
        // Leftovers of lost partitions may be older than what the other members have forgotten.
        guard view.rounds.current > 0, !log.store.hasLeftovers else { return }
        var report = RoundReport(
            epoch: layout.epoch, round: view.rounds.current, heard: view.rounds.heard[member] ?? 0,
            wanted: view.rounds.wanted)
        report.clusterID = clusterID
        untold.remove(member)
        effects.append(.send(.roundReport(report), to: member))
    }

    func reportIsUnsent(to member: MemberNumber) { untold.insert(member) }

    func receive(_ report: RoundReport, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard report.epoch == layout.epoch, view.peers[member] != nil else { return }
        view.rounds.hear(report.round, of: member)
        view.rounds.want(report.wanted)
        settleClusterID(reported: report.clusterID, &effects)
        if report.heard < view.rounds.current { self.report(to: member, &effects) }
        step(now, &effects)
    }

    // MARK: The cluster's id

    /// 0 until this node has learnt it.
    var clusterID: UInt64 {
        guard let learntID else { return recordedClusterID }
        // Founders that were all wiped take themselves for a new cluster and draw an id, until they hear of a later layout.
        return learntID.isOfFounders && view.transition.hasMissedFirstChange ? 0 : learntID.id
    }

    private var recordedClusterID: UInt64 { log.store.number(MetadataName.cluster) ?? 0 }

    /// Takes the id from a member's report or draws it, and records it.
    /// - Parameter reported: 0 if the member has none.
    private func settleClusterID(reported: UInt64 = 0, _ effects: inout Effects) {
        if clusterID == 0 {
            guard reported != 0 || mayDrawClusterID else { return }
            learntID = (reported != 0 ? reported : view.node.nonce, layout.isFirst)
            if reported == 0 { report(&effects) }
        }
        // If the disk is full, the next tick tries again.
        guard log.store.service != .starting, recordedClusterID != clusterID,
            (try? log.store.record([MetadataChange(name: MetadataName.cluster, number: clusterID)])) != nil
        else { return }
        log.store.whenDurable(nil)
    }

    private var mayDrawClusterID: Bool {
        view.rounds.current > 0
            && view.witnesses.allSatisfy { me < $0 && view.isConnected($0) && view.rounds.heard[$0] != nil }
    }
}
