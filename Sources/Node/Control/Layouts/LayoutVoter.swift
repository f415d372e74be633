// Runs the layout chain in a node: makes votes durable, sends the chain's messages, and answers operators' proposals.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// Owns the `LayoutChain`, and publishes this member's votes.
final class LayoutVoter: NodePart {
    let view: ClusterView
    private let log: ControlLog
    private let layouts: LayoutKeeper
    private(set) var chain: LayoutChain
    private var timer: Instant?
    /// The operator whose proposal is under way.
    private var proposer: ReplyToken?

    init(_ view: ClusterView, _ log: ControlLog, _ layouts: LayoutKeeper) {
        self.view = view
        self.log = log
        self.layouts = layouts
        chain = LayoutChain(
            me: view.node.me, nonce: view.node.nonce, patience: view.node.settings.retryInterval,
            newest: view.layout.epoch, voters: view.layout.voters)
    }

    // MARK: The own vote

    /// The store is known to be this member's, so it votes from now on. A store without a record has never voted.
    func open(_ now: Now, _ effects: inout Effects) {
        guard chain.votes == nil else { return }
        let record = log.store.metadata(MetadataName.votes)
        let votes = record.flatMap { try? Votes(decoding: $0) } ?? Votes(version: layout.epoch, isWhole: record == nil)
        run(now, &effects) { $0.open(votes, at: $1, wall: now.wall, &$2) }
    }

    /// The store no longer knows what the member has voted for. The replica records that with the mark of its rebuild.
    func loseVotes(_ now: Now, _ effects: inout Effects) {
        let none = Votes(version: layout.epoch, isWhole: false)
        run(now, &effects) { $0.open(none, at: $1, wall: now.wall, &$2) }
    }

    /// See `LayoutChain.drawEra`.
    func drawEra() -> Epoch { chain.drawEra() }

    /// See `LayoutChain.expect(era:)`.
    func expect(era: Epoch) { chain.expect(era: era) }

    // MARK: Messages and time

    func receive(_ message: Message, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        // A majority must not decide a layout that nobody can serve.
        if case .accept(let accept) = message, !isSound(accept) { return }
        if case .prepare(let prepare) = message, prepare.epoch == chain.votes?.version, chain.voteLoss != 0 {
            let answer = Promised(epoch: prepare.epoch, ballot: prepare.ballot, outcome: .voteless)
            effects.append(.send(.promised(answer), to: member))
        }
        run(now, &effects) { $0.receive(message, from: member, at: $1, &$2) }
    }

    private func isSound(_ accept: Accept) -> Bool {
        guard let proposed = layouts.decode(accept.layout) else { return false }
        return proposed.epoch == accept.epoch && proposed.clusterName == layout.clusterName
            && view.node.types.objection(to: proposed) == nil
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        timer = nil
        run(now, &effects) { $0.timePassed($1, &$2) }
    }

    func followLayout(_ now: Now, _ effects: inout Effects) {
        let (bytes, epoch, voters) = (layout.encoded(), layout.epoch, layout.voters)
        run(now, &effects) { $0.adopted(bytes, epoch: epoch, voters: voters, at: $1, &$2) }
    }

    /// The vote is durable twice.
    func tellVote(_ answer: Message, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard member == me else { return effects.append(.send(answer, to: member)) }
        run(now, &effects) { [me] in $0.receive(answer, from: me, at: $1, &$2) }
    }

    /// Lets the chain take a step, and carries out what the chain wants.
    private func run(
        _ now: Now, _ effects: inout Effects, _ step: (inout LayoutChain, Instant, inout [ChainEffect]) -> Void
    ) {
        guard !view.hasStopped else { return }
        var wishes: [ChainEffect] = []
        step(&chain, now.monotonic, &wishes)
        view.votes = chain.votes
        for wish in wishes { perform(wish, &effects) }
        guard let due = chain.due, due != timer else { return }
        timer = due
        effects.append(.setTimer(.chain, at: due))
    }

    private func perform(_ wish: ChainEffect, _ effects: inout Effects) {
        switch wish {
        case .send(let message, let member): effects.append(.send(message, to: member))
        case .vote(let record, let answer, let member):
            let change = MetadataChange(name: MetadataName.votes, value: record)
            if log.recordUnlessPresent(change, &effects) { log.whenDurableTwice(change, .vote(answer, to: member)) }
        case .remember(let record):
            if log.store.record([MetadataChange(name: MetadataName.votes, value: record)], &effects) {
                log.store.whenDurable(nil)
            }
        case .tellLayout(let member): layouts.tellOnce(member, &effects)
        case .askForLayout(let member): layouts.ask(member, for: nil, &effects)
        case .decided(let bytes): layouts.learn(bytes, from: me, &effects)
        case .ended(let outcome):
            effects.append(.note(.proposalEnded(text(of: outcome))))
            if let token = proposer.take() { reply(result(of: outcome), to: token, &effects) }
        }
    }

    // MARK: Proposals

    /// Proposes the next version for an operator. The answer comes when the version is decided or lost, or after `proposalTimeout`.
    func propose(_ proposed: Layout, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        if let objection = objection(to: proposed) { return refuse(token, objection, &effects) }
        proposer = token
        propose(proposed, now, &effects)
    }

    func propose(_ proposed: Layout, _ now: Now, _ effects: inout Effects) {
        let deadline = now.monotonic + settings.proposalTimeout
        run(now, &effects) { $0.propose(proposed.encoded(), until: deadline, at: $1, &$2) }
    }

    private func objection(to proposed: Layout) -> Failure? {
        guard proposed.epoch.rawValue == layout.epoch.rawValue + 1 else {
            return Failure(
                .operationRefused,
                "the layout has changed since this was planned: it is version \(layout.epoch.rawValue) now; plan again")
        }
        if let objection = view.node.types.objection(to: proposed) { return Failure(.badRequest, objection) }
        if chain.isProposing { return Failure(.operationRefused, "this node is proposing another version just now") }
        return fence(before: proposed).map { Failure(.notInSync, "the next version has to wait: \($0)") }
    }

    /// Why `next` may not follow yet: a fence of the present version that `next` does not take over (Rules, section 7, rule 6).
    func fence(before next: Layout) -> String? {
        let fenced = layout.dropped.first {
            !view.transition.stands($0, in: layout, at: me) && !next.dropped.contains($0)
        }
        return fenced.map {
            "\(view.name(of: $0.member)), or somebody else, has yet to learn layout \(layout.epoch.rawValue), which took slots from it"
        }
    }

    private func result(of outcome: ProposalOutcome) -> ClientResult {
        switch outcome {
        case .decided: .stored(context: .init(), object: nil)
        case .lost: .failed(Failure(.operationRefused, text(of: outcome)))
        case .notDecided: .failed(Failure(.insufficientReplicas, text(of: outcome)))
        case .unknown: .failed(Failure(.timeout, text(of: outcome), outcome: .unknown))
        }
    }

    private func text(of outcome: ProposalOutcome) -> String {
        switch outcome {
        case .decided: "the proposed layout is decided"
        case .lost: "another change was decided first: the layout is version \(layout.epoch.rawValue) now; plan again"
        case .notDecided(let silent, let voteless):
            "not decided, and withdrawn: no majority of the voters could vote"
                + describe(silent: silent.map(view.name(of:)), voteless: voteless)
        case .unknown: "the proposed layout may still be decided: look at the cluster's status"
        }
    }

    // MARK: Status

    /// What is being decided, and who has not answered.
    func waiting(at now: Instant) -> [Waiting] {
        guard let attempt = chain.attempt, now - attempt.since >= settings.retryInterval else { return [] }
        let version = attempt.version.rawValue
        let what = attempt.purpose == .restore ? "vote on layout \(version)" : "layout \(version)"
        let why: String
        switch attempt.phase {
        case .resting where attempt.voteless.isEmpty: why = "another node proposes it too, and goes first"
        case .decided: why = "it is decided, and not durable here yet"
        case .resting, .asking, .deciding:
            let silent = attempt.silent.map { member in
                "\(view.name(of: member)) (\(member == me ? "this node's disk" : view.obstacle(member) ?? "no answer yet"))"
            }
            why =
                "\(attempt.needed) of \(attempt.voters.count) voters must answer"
                + describe(silent: silent, voteless: attempt.voteless.sorted())
        }
        return [Waiting(what, why: why, since: attempt.since, at: now)]
    }

    /// These voters, and this node if it is a voter without a vote. Ascending.
    func includingOwnLoss(_ voteless: [MemberNumber]) -> [MemberNumber] {
        layout.voters.filter { $0 == me ? chain.voteLoss != 0 : voteless.contains($0) }
    }

    /// Who keeps the voters from deciding, and what ends that.
    private func describe(silent: [String], voteless others: [MemberNumber]) -> String {
        let voteless = includingOwnLoss(others)
        var parts = silent.isEmpty ? [] : ["silent: " + silent.joined(separator: ", ")]
        if !voteless.isEmpty {
            parts.append("votes lost with a wiped, damaged or restored store: \(view.names(of: voteless))")
        }
        if let advice = advice(voteless: voteless) { parts.append(advice) }
        return parts.map { "; " + $0 }.joined()
    }

    /// Nil if the voters can decide.
    private func advice(voteless: [MemberNumber]) -> String? {
        let away = view.witnesses.filter { !view.isConnected($0) }
        guard !layout.canDecide(without: away, voteless: voteless) else { return nil }
        guard away.isEmpty else {
            return "start \(view.names(of: away)), or for nodes that are gone for ever run: coterie cluster recover "
                + "\(view.names(of: away, separator: " ")) --accept-loss"
        }
        return voteless.count < layout.voters.count
            ? "the votes return by themselves when all members have answered"
            : "no voter has kept its vote; run: coterie cluster recover --accept-loss"
    }
}
