// Members tell each other who has learnt the layout's version, and which moves are complete (Rules, section 7, rules 3, 5 and 6).
//
// What must hold: a slot that this node got acknowledges nothing before its former owner has learnt the version. Otherwise a
// coordinator with the old layout could read a quorum without this node. The replica holds such acknowledgements at a *fence*.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Publishes `ClusterView.transition`.
final class TransitionReports: NodePart {
    let view: ClusterView
    private let log: ControlLog
    private let events: EventQueue<ControlEvent>
    private let layouts: LayoutKeeper
    private let succession: Succession
    private var isTimerSet = false
    /// Firings of the timer since all members were told.
    private var ticks = 0

    /// A report may be lost, so all members are told again after this many.
    private static let ticksBetweenReports = 4

    init(
        _ view: ClusterView, _ log: ControlLog, _ events: EventQueue<ControlEvent>, _ layouts: LayoutKeeper,
        _ succession: Succession
    ) {
        self.view = view
        self.log = log
        self.events = events
        self.layouts = layouts
        self.succession = succession
    }

    // MARK: Beginning

    /// A newer layout is adopted.
    func begin(after older: Layout, _ now: Now, _ effects: inout Effects) {
        view.transition.begin(with: view.otherMembers)
        view.transition.since = now.monotonic
        if older.isFirst {
            let isNext = older.epoch.rawValue + 1 == layout.epoch.rawValue
            view.transition.hasMissedFirstChange = !isNext || view.votes?.pledge.accepted == nil
        }
        raiseFences()
        schedule(now, &effects)
    }

    /// An incarnation starts.
    func resume(_ now: Now, _ effects: inout Effects) {
        guard !layout.isFirst else { return }
        if !layout.moves.isEmpty || !layout.dropped.isEmpty { view.transition.begin(with: view.otherMembers) }
        raiseFences()
        for move in layout.movesUnderWay {
            guard let record = log.store.metadata(MetadataName.handover(move.partition)),
                record.getInteger(at: 0) == layout.epoch.rawValue, let attempt: UInt64 = record.getInteger(at: 8)
            else { continue }
            view.transition.complete(move.partition, attempt: attempt)
        }
        schedule(now, &effects)
    }

    /// The fences of the version before had fallen when this version was decided, except for those that it has taken over.
    private func raiseFences() {
        view.transition.fences = [:]
        for dropped in layout.dropped
        where layout.owner(of: dropped.partition, slot: dropped.slot) == me && !omits(.fences) {
            if !view.transition.stands(dropped, in: layout, at: me) {
                view.transition.fences[dropped.partition] = dropped
            }
        }
    }

    private func lowerFences() {
        let transition = view.transition
        let left = transition.fences.filter { !transition.stands($0.value, in: layout, at: me) }
        guard left.count < transition.fences.count else { return }
        view.transition.fences = left
        events.append(.fencesFell)
    }

    // MARK: Telling

    func schedule(_ now: Now, _ effects: inout Effects) {
        guard !isTimerSet, !view.hasStopped,
            !layout.moves.isEmpty || view.transition.behind.contains(where: view.isConnected)
        else { return }
        isTimerSet = true
        effects.append(.setTimer(.transition, at: now.monotonic + settings.retryInterval))
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        isTimerSet = false
        guard !view.isStopping else { return }
        ticks += 1
        if ticks >= Self.ticksBetweenReports, !layout.moves.isEmpty {
            tellAll(now, &effects)
        } else {
            for member in view.transition.behind.sorted() where view.isConnected(member) { tell(member, &effects) }
        }
        schedule(now, &effects)
    }

    func connected(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        tell(member, &effects)
        events.append(.peerCaughtUp(member))
        schedule(now, &effects)
    }

    func awaitWord(of members: [MemberNumber], _ now: Now, _ effects: inout Effects) {
        for member in members { view.transition.isBehind(member) }
        schedule(now, &effects)
    }

    /// Tells every connected member, also those that are held dead.
    func tellAll(_ now: Now, _ effects: inout Effects) {
        guard log.store.service != .starting else { return }
        ticks = 0
        let learnt = learntAndAwaited
        for member in view.otherMembers where view.isConnected(member) {
            effects.append(.send(report(to: member, learnt), to: member))
        }
    }

    private func tell(_ member: MemberNumber, _ effects: inout Effects) {
        guard !layout.isFirst, log.store.service != .starting else { return }
        effects.append(.send(report(to: member, learntAndAwaited), to: member))
    }

    /// Members that have learnt this version and that a fence may wait for: few, in a large cluster.
    private var learntAndAwaited: Set<MemberNumber> {
        var named: Set<MemberNumber> = []
        for dropped in layout.dropped {
            guard let member = layout.member(dropped.member), member.standing != .lost else {
                return view.transition.learnt
            }
            if view.transition.learnt.contains(member.number) { named.insert(member.number) }
        }
        return named
    }

    private func report(to member: MemberNumber, _ learnt: Set<MemberNumber>) -> Message {
        // A member that is not said to have learnt the version answers.
        var learnt = learnt
        if view.transition.behind.contains(member) { learnt.remove(member) } else { learnt.insert(member) }
        let complete = view.transition.completions.sorted { $0.key < $1.key }.map {
            TransitionReport.Completion($0.key, attempt: $0.value)
        }
        return .transitionReport(
            TransitionReport(
                epoch: layout.epoch, complete: complete, learnt: learnt.sorted(), void: view.transition.void.sorted()))
    }

    // MARK: Hearing

    /// A member speaks under an epoch that it has learnt durably.
    func hears(_ epoch: Epoch, from member: MemberNumber, _ effects: inout Effects) {
        if epoch == layout.epoch {
            if view.transition.heard.insert(member).inserted { events.append(.peerHeardFirst(member)) }
            guard !view.transition.behind.isEmpty, view.transition.isHere(member) else { return }
            events.append(.peerCaughtUp(member))
            lowerFences()
        } else if epoch > layout.epoch {
            layouts.ask(member, for: epoch, &effects)
        } else if view.peers[member] != nil {
            view.transition.isBehind(member)
            layouts.tellOnce(member, &effects)
        }
    }

    /// The member could not take in what it was told under this epoch. It is told again when it speaks under this epoch.
    func receive(_ request: LayoutRequest, from member: MemberNumber, _ effects: inout Effects) {
        guard request.epoch < layout.epoch else { return }
        view.transition.isBehind(member)
        layouts.tell(member, &effects)
    }

    func receive(_ report: TransitionReport, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let wasHeard = !view.transition.behind.contains(member)
        hears(report.epoch, from: member, &effects)
        guard report.epoch == layout.epoch else { return }
        view.transition.areVoid(report.void)
        if !report.void.isEmpty { events.append(.attemptsAreVoid) }
        for completion in report.complete {
            view.transition.complete(completion.partition, attempt: completion.attempt)
        }
        view.transition.haveLearnt(report.learnt)
        if !report.learnt.contains(me) {
            tell(member, &effects)
            // The member has ignored what it was told before it had learnt this version.
            if wasHeard { events.append(.peerCaughtUp(member)) }
        }
        lowerFences()
        if !report.complete.isEmpty { succession.moveCompleted(now, &effects) }
    }

    // MARK: The owner's end of a handover

    /// The successor of this node's slot has everything. That is recorded, and then told to all members (rule 3).
    func receive(_ done: HandoverDone, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard done.epoch == layout.epoch, Int(done.partition.rawValue) < layout.partitionCount,
            let move = layout.handover(in: done.partition), move.slot == done.slot, move.to == member,
            layout.owner(of: done.partition, slot: done.slot) == me, log.store.service == .serving
        else { return }
        if view.transition.isComplete(done.partition) { return tell(member, &effects) }
        var record = ByteBuffer(integer: layout.epoch.rawValue)
        record.writeInteger(done.attempt)
        guard
            log.recordUnlessPresent(
                MetadataChange(name: MetadataName.handover(done.partition), value: record), &effects)
        else { return }
        log.whenDurable(.handedOver(done))
        if omits(.durableFlag) { isHandedOver(done, now, &effects) }
    }

    /// The record is durable.
    func isHandedOver(_ done: HandoverDone, _ now: Now, _ effects: inout Effects) {
        guard done.epoch == layout.epoch, !view.transition.isComplete(done.partition) else { return }
        complete(done.partition, attempt: done.attempt, now, &effects)
        succession.moveCompleted(now, &effects)
    }

    func complete(_ partition: PartitionIndex, attempt: UInt64, _ now: Now, _ effects: inout Effects) {
        view.transition.complete(partition, attempt: attempt)
        tellAll(now, &effects)
    }

    /// A successor that had everything and scans in another attempt has lost its store, so the record of the first attempt is void.
    func successorScans(_ partition: PartitionIndex, attempt: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let completed = view.transition.completions[partition], completed != attempt,
            view.transition.isComplete(partition)
        else { return }
        view.transition.areVoid([completed])
        tellAll(now, &effects)
    }
}
