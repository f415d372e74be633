// The control plane of a node: who is alive, which layout holds, which round it is, and what operators have set.
//
// This file routes inputs to the parts that own the state. No part calls back into it.

import CoterieMembership
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// Decides what a node believes about its cluster, and publishes that as a `ClusterView`.
package final class ControlMachine: NodePart {
    package let view: ClusterView
    package let events = EventQueue<ControlEvent>()
    private let log: ControlLog
    private let detector: FailureDetector
    private let layouts: LayoutKeeper
    private let voter: LayoutVoter
    private let staging: Staging
    private let recovery: LayoutRecovery
    private let relocation: Relocation
    private let droppedTypes: DroppedTypes
    private let succession: Succession
    private let rounds: RoundKeeper
    private let introductions: Introductions
    private let transitions: TransitionReports
    private let properties: BucketOverrides
    private let changes: SettingsQuorum
    /// The replica has not reported its first `Service` yet.
    private var isStarting = true

    /// - Parameter addresses: where this node listens; nil: where the layout says.
    package init(_ view: ClusterView, store: any ControlStore, at addresses: Member.Addresses? = nil) {
        self.view = view
        log = ControlLog(store)
        detector = FailureDetector(view, events)
        layouts = LayoutKeeper(view, log, listeningAt: addresses?.peer)
        voter = LayoutVoter(view, log, layouts)
        staging = Staging(view, log)
        recovery = LayoutRecovery(view, log, layouts, voter, staging)
        relocation = Relocation(view, at: addresses)
        droppedTypes = DroppedTypes(view, store)
        succession = Succession(view, store, voter, relocation, droppedTypes)
        rounds = RoundKeeper(view, log, events, voter)
        introductions = Introductions(view, log, events, voter, rounds)
        transitions = TransitionReports(view, log, events, layouts, succession)
        properties = BucketOverrides(view, log)
        changes = SettingsQuorum(view, log, properties, staging)
    }

    package func handle(_ input: ControlInput, _ now: Now, _ effects: inout Effects) {
        switch input {
        case .start:
            properties.restore()
            staging.restore()
            detector.start(isRestart: log.store.metadata(MetadataName.service) != nil, now, &effects)
            transitions.resume(now, &effects)
        case .stop:
            view.isStopping = true
            recovery.giveUp(Self.stopping, &effects)
            changes.giveUp(Self.stopping, &effects)
            detector.tell(.stop, now, &effects)
        case .stopped: view.hasStopped = true
        case .timer(.membership): detector.tell(.timer, now, &effects)
        case .timer(.chain): voter.timerFired(now, &effects)
        case .timer(.transition): transitions.timerFired(now, &effects)
        case .timer(let name): preconditionFailure("\(name) is no timer of control")
        case .tick:
            layouts.tick(now, &effects)
            rounds.tick(now, &effects)
            relocation.tick(now, &effects)
            properties.resetDroppedTypes(&effects)
            if let round = properties.lapseFeeds(&effects) { rounds.want(round, &effects) }
            if let round = droppedTypes.tick(now) { rounds.want(round, &effects) }
            succession.tick(now, &effects)
            recovery.tick(now, &effects)
            changes.tick(now, &effects)
        case .retry: introductions.retry(&effects)
        case .message(let message, let member): receive(message, from: member, now, &effects)
        case .clientMessage(let message, let connection): receive(message, from: connection, now, &effects)
        case .unsent(.gossip(let gossip), let member): detector.unsent(gossip, to: member, now, &effects)
        case .unsent(.roundReport, let member): rounds.reportIsUnsent(to: member)
        case .unsent: break  // It is sent again when the member connects.
        case .connected(let member, let nonce): connected(member, nonce: nonce, now, &effects)
        case .disconnected(let member):
            detector.disconnected(member, now, &effects)
            layouts.forget(member)
            relocation.forget(member)
        // A node says nothing more after its last barrier.
        case .setProperties(let token, _) where view.isStopping, .propose(let token, _) where view.isStopping,
            .recover(let token, _) where view.isStopping, .stage(let token, _) where view.isStopping:
            refuse(token, Self.stopping, &effects)
        case .setProperties(let token, let change): changes.begin(.properties(change), for: token, now, &effects)
        case .feedWanted(let key): properties.switchFeedOn(of: key.prefixes.bucket, &effects)
        case .propose(let token, let layout): voter.propose(layout, for: token, now, &effects)
        case .recover(let token, let lost): recovery.recover(without: lost, for: token, now, &effects)
        case .stage(let token, let change): changes.begin(.staging(change), for: token, now, &effects)
        case .answerOwed(let member): detector.owesAnswer(member, now)
        case .timedOut(let members): detector.requestsTimedOut(at: members, now, &effects)
        case .adopt(let newer): adopt(newer, now, &effects)
        case .announceLayout:
            transitions.tellAll(now, &effects)
            rounds.report(&effects)
        case .decideNextLayout:
            introductions.restart(&effects)
            voter.followLayout(now, &effects)
            staging.followLayout(&effects)
        case .durable(let id, let failure):
            if let (wait, failure) = log.completed(id, failure, &effects) { resume(wait, failure, now, &effects) }
        case .started:
            rounds.start(&effects)
        case .serviceChanged(let service):
            if service != .introducing { voter.open(now, &effects) }
            if service != .serving { introductions.begin(&effects) }
            transitions.schedule(now, &effects)
            // A replica that is still starting cannot be marked as an old copy, and its node reports no transition.
            guard exchange(&isStarting, with: false) else { return }
            if !layout.isFirst { transitions.tellAll(now, &effects) }
            rounds.step(now, &effects)
        case .votesLost: voter.loseVotes(now, &effects)
        case .oldCopyMarked: rounds.oldCopyIsMarked(now, &effects)
        case .roundWanted(let round): rounds.want(round, &effects)
        case .leftoversRemoved, .reportRound(to: nil): rounds.report(&effects)
        case .reportRound(let member?): rounds.report(to: member, &effects)
        case .moveCompleted(let partition, let attempt):
            transitions.complete(partition, attempt: attempt, now, &effects)
        case .attemptVoided(let attempt): view.transition.areVoid([attempt])
        case .successorScans(let partition, let attempt):
            transitions.successorScans(partition, attempt: attempt, now, &effects)
        case .awaitWord(let members): transitions.awaitWord(of: members, now, &effects)
        }
    }

    private static let stopping = Failure(.shuttingDown, "this node is stopping")

    private func receive(_ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .gossip(let gossip):
            // An equal epoch proves nothing: a node gossips before what it has read of its store is known to be durable.
            if gossip.epoch != layout.epoch { transitions.hears(gossip.epoch, from: member, &effects) }
            detector.receive(gossip, from: member, now, &effects)
        case .layoutRequest(let request) where request.exchange != 0: recovery.answer(request, of: member, &effects)
        case .layoutRequest(let request): transitions.receive(request, from: member, &effects)
        case .layoutReply(let reply):
            layouts.learn(reply.layout, from: member, &effects)
            recovery.receive(reply, from: member, now, &effects)
        case .prepare, .promised, .accept, .accepted: voter.receive(message, from: member, now, &effects)
        case .properties(let update): properties.learn([update], from: member, &effects)
        case .stagedUpdate(let update): staging.learn([update], from: member, &effects)
        case .settingsExchange(let exchange): changes.receive(exchange, from: member, now, &effects)
        case .joinRequest(let request): relocation.receive(request, from: member)
        case .introduce(let introduce): introductions.receive(introduce, from: member, &effects)
        case .introduceReply(let reply): introductions.receive(reply, from: member, now, &effects)
        case .roundReport(let report): rounds.receive(report, from: member, now, &effects)
        case .handoverDone(let done): transitions.receive(done, from: member, now, &effects)
        case .transitionReport(let report): transitions.receive(report, from: member, now, &effects)
        default: preconditionFailure("\(message.kind) is no message of control")
        }
    }

    private func receive(_ message: Message, from connection: ConnectionToken, _ now: Now, _ effects: inout Effects) {
        switch message {
        case .layoutRequest:
            let reply = LayoutReply(layout: layout.encoded(), round: view.rounds.current)
            effects.append(.answer(.layoutReply(reply), to: connection))
        case .layoutReply(let reply): layouts.learn(announced: reply.layout, &effects)
        case .joinRequest(let request): staging.receive(request, from: connection, now, &effects)
        default: break  // A client has no business with the other messages.
        }
    }

    private func connected(_ member: MemberNumber, nonce: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let peer = view.peers[member] else { return }
        if peer.nonce != nonce { view.rounds.forget(member) }
        detector.connected(member, nonce: nonce, now, &effects)
        introductions.greet(member, &effects)
        transitions.connected(member, now, &effects)
        properties.tellAll(to: member, &effects)
        staging.tellAll(to: member, &effects)
        relocation.tell(member, &effects)
    }

    private func adopt(_ newer: Layout, _ now: Now, _ effects: inout Effects) {
        let older = layout
        layouts.adopt(newer, &effects)
        detector.followLayout(now, &effects)
        view.rounds.forgetAll()
        properties.resetDroppedTypes(&effects)
        transitions.begin(after: older, now, &effects)
    }

    private func resume(_ wait: ControlWait, _ failure: StorageFailure?, _ now: Now, _ effects: inout Effects) {
        switch (wait, failure) {
        case (.change(let token), _): confirmChange(to: token, unless: failure, &effects)
        case (.settings(let id, let bucket, let member), _):
            changes.isDurable(id, bucket: bucket, askedBy: member, unless: failure, now, &effects)
        case (.layout(let newer), nil): if layouts.mayAdopt(newer, &effects) { events.append(.layoutIsDurable(newer)) }
        case (.layout, _): layouts.recordingFailed()
        case (.round(let round), nil): rounds.reached(round, now, &effects)
        case (.round, _): rounds.recordingFailed()
        case (.introduced(let member, let knownBefore), nil):
            introductions.answer(member, knownBefore: knownBefore, &effects)
        case (.vote(let answer, let member), nil): voter.tellVote(answer, to: member, now, &effects)
        case (.handedOver(let done), nil): transitions.isHandedOver(done, now, &effects)
        case (.introduced, _), (.vote, _), (.handedOver, _): break  // The other member asks again.
        case (.writtenOnce, _): preconditionFailure("the log writes a record the second time")
        }
    }

    // MARK: Admission

    /// The time of an input, corrected by what most members' clocks say.
    package func bounded(_ now: Now) -> Now { view.clocks.bounded(now, members: view.peers.count + 1) }

    /// Whether requests that wait for a confirmed clock should look again. Each progress is reported once.
    package func takeClockProgress() -> Bool { exchange(&view.clocks.hasProgressed, with: false) }

    /// The first step for every message of a peer (INV 19). A peer under an older layout is sent the newer one, and a peer under a
    /// newer layout is asked for it.
    /// - Returns: false if the message waits until this node has the newer layout (`takeEarlyMessages`).
    package func admit(_ message: borrowing Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects)
        -> Bool
    {
        let stamp = message.epochStamp
        detector.heard(from: member, isReply: stamp?.role == .reply, now)
        guard let (epoch, role) = stamp else { return true }
        if role == .report { transitions.hears(epoch, from: member, &effects) }
        guard epoch != layout.epoch, role != .report else { return true }
        if epoch > layout.epoch {
            layouts.ask(member, for: epoch, &effects)
            return role != .request || !layouts.hold(copy message, from: member, now)
        }
        if role == .request { counters.staleEpochs += 1 }
        if role == .request || role == .question, member != me { layouts.tellOnce(member, &effects) }
        return true
    }

    /// The messages that have waited for a newer layout, in the order of their arrival.
    package func takeEarlyMessages() -> [(message: Message, member: MemberNumber)] { layouts.takeEarlyMessages() }

    /// Replaces the layout by an equal one, so that simulated nodes share its large tables.
    package func share(_ other: Layout) { if other == layout { view.layout = other } }

    // MARK: Status

    /// The random id that all members of this cluster share; 0 until this node has learnt it.
    package var clusterID: UInt64 { rounds.clusterID }
    package var isPlacementUnconfirmed: Bool { layouts.isPlacementUnconfirmed }
    package var stagedChanges: [StagedChange] { staging.changes }

    /// How the other members are seen, in order of their numbers.
    package var standings: [Standing] { detector.standings }
    package var seesAllAlive: Bool { detector.seesAllAlive }
    package var membershipStatus: MembershipStatus { detector.status }

    package func peerStatus(at now: Instant) -> [PeerStatus] { detector.peerStatus(at: now) }

    /// What keeps the replica from serving, as far as introductions do.
    package var introductionObstacle: String? { introductions.obstacle }

    package func waiting(at now: Instant) -> [Waiting] {
        voter.waiting(at: now) + relocation.waiting(at: now) + droppedTypes.waiting(at: now)
    }

    package func checkInvariants() { detector.checkInvariants() }
}
