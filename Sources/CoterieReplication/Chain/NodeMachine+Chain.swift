// The node and the layout chain: what the chain wants is made durable, sent and learnt here, and proposals get their answer.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    // MARK: The own vote

    /// What the store remembers of its member's votes. One of before there was a chain has not voted.
    private var recordedVotes: Votes {
        guard let record = engine.metadata(MetadataName.votes) else {
            return Votes(version: layout.epoch, isWhole: true)
        }
        return (try? Votes(decoding: record)) ?? Votes(version: layout.epoch, isWhole: false)
    }

    /// This store is the member's from now on: it votes.
    func openVotes(_ now: Now, _ effects: inout Effects) {
        guard chain.votes == nil else { return }
        let votes = recordedVotes
        tellChain(now, &effects) { $0.open(votes, at: $1, wall: now.wall, &$2) }
    }

    /// The store has lost records, or is another than the member had: it does not know any more what it has voted for.
    /// Recorded together with the mark that it is refilled.
    func loseVotes(_ now: Now, _ effects: inout Effects) {
        let none = Votes(version: layout.epoch, isWhole: false)
        tellChain(now, &effects) { $0.open(none, at: $1, wall: now.wall, &$2) }
    }

    // MARK: Messages and time

    func receive(
        _ message: Message, ofChainFrom member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        // What cannot be served here is not accepted, lest a majority decide what nobody can learn.
        if case .accept(let accept) = message, !isSound(accept) { return }
        if case .prepare(let prepare) = message, prepare.epoch == chain.votes?.version, chain.voteLoss != 0 {
            let answer = Promised(epoch: prepare.epoch, ballot: prepare.ballot, outcome: .voteless)
            effects.append(.send(.promised(answer), to: member))
        }
        tellChain(now, &effects) { $0.receive(message, from: member, at: $1, &$2) }
    }

    private func isSound(_ accept: Accept) -> Bool {
        guard let proposed = read(accept.layout) else { return false }
        return proposed.epoch == accept.epoch && proposed.clusterName == layout.clusterName
            && types.objection(to: proposed) == nil
    }

    func chainIsDue(_ now: Now, _ effects: inout Effects) {
        chainTimer = nil
        tellChain(now, &effects) { $0.timePassed($1, &$2) }
    }

    /// A newer layout is durable here. Whom it leaves out hears it, as far as this node can reach it, and where this node has decided it
    /// all do; the others hear of it by any message.
    /// - Returns: whether it names this member. If not, the cluster goes on without it: the shell ends it, and its store says so
    ///   at the next start.
    func isNamed(in newer: Layout, _ effects: inout Effects) -> Bool {
        tell(newer.encoded(), to: peers.keys.filter { decidedHere == newer.epoch || newer.member($0) == nil }, &effects)
        if newer.member(me) != nil { return true }
        effects.append(.note(.dismissed(newer.epoch)))
        return false
    }

    /// Who cannot be reached hears it from others.
    func tell(_ layout: ByteBuffer, to members: [MemberNumber], _ effects: inout Effects) {
        for member in members where isConnected(member) {
            effects.append(.send(.layoutReply(LayoutReply(layout: layout)), to: member))
        }
    }

    /// The layout is another: so are the voters, and what was staged may have come about.
    func followWithChain(_ now: Now, _ effects: inout Effects) {
        reintroduce(&effects)
        isDeparting = layout.departed.contains(me)
        let (bytes, epoch, voters) = (layout.encoded(), layout.epoch, layout.voters)
        tellChain(now, &effects) { $0.adopted(bytes, epoch: epoch, voters: voters, at: $1, &$2) }
        endStaged(&effects)
    }

    /// Lets the chain do something, and does what it wants.
    private func tellChain(
        _ now: Now, _ effects: inout Effects, _ call: (inout LayoutChain, Instant, inout [ChainEffect]) -> Void
    ) {
        guard !hasStopped else { return }
        var wishes: [ChainEffect] = []
        call(&chain, now.monotonic, &wishes)
        for wish in wishes { perform(wish, now, &effects) }
        guard let due = chain.due, due != chainTimer else { return }
        chainTimer = due
        effects.append(.setTimer(.chain, at: due))
    }

    private func perform(_ wish: ChainEffect, _ now: Now, _ effects: inout Effects) {
        switch wish {
        case .send(let message, let member): effects.append(.send(message, to: member))
        case .vote(let record, let answer, let member):
            do throws(StorageFailure) {
                let change = MetadataChange(name: MetadataName.votes, value: record)
                try recordOnce(change)
                awaitTwice(change, then: .vote(answer, to: member))
            } catch {
                effects.append(.note(.writesRefused(error)))  // No answer: it is asked again.
            }
        case .remember(let record):
            do throws(StorageFailure) {
                try engine.apply(Batch(metadata: [MetadataChange(name: MetadataName.votes, value: record)]))
                barriers.await(.told, .durable)
            } catch {
                effects.append(.note(.writesRefused(error)))
            }
        case .tellLayout(let member): sendLayout(to: member, &effects)
        case .askForLayout(let member): askForLayout(of: member, nil, &effects)
        case .decided(let bytes): learn(LayoutReply(layout: bytes), from: me, now, &effects)
        case .ended(let outcome):
            effects.append(.note(.proposalEnded(text(of: outcome))))
            if let token = proposer { reply(outcome, to: token, &effects) }
            proposer = nil
        }
    }

    /// Writes what is not written yet, or on its way to the disk. Who gets no answer asks again: if each question were written,
    /// a slow disk would get more to do the longer it takes.
    func recordOnce(_ change: MetadataChange) throws(StorageFailure) {
        if engine.metadata(change.name) != change.value { try engine.apply(Batch(metadata: [change])) }
    }

    /// The vote cannot be forgotten unnoticed any more.
    func tellVote(_ answer: Message, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard member == me else { return effects.append(.send(answer, to: member)) }
        tellChain(now, &effects) { $0.receive(answer, from: me, at: $1, &$2) }
    }

    // MARK: Proposals

    /// Proposes the next version of the layout, for an operator: the answer comes when it is decided, lost, or
    /// `proposalTimeout` has passed.
    func propose(_ proposed: Layout, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        if let objection = objection(to: proposed) {
            refuse(.door(token), objection, now, &effects)
            return
        }
        proposer = token
        propose(proposed, now, &effects)
    }

    /// Why a layout cannot be proposed now.
    private func objection(to proposed: Layout) -> Failure? {
        guard proposed.epoch.rawValue == layout.epoch.rawValue + 1 else {
            return Failure(
                .operationRefused,
                "the layout has changed since this was planned: it is version \(layout.epoch.rawValue) now; plan again")
        }
        if let objection = types.objection(to: proposed) { return Failure(.badRequest, objection) }
        if chain.isProposing { return Failure(.operationRefused, "this node is proposing another version just now") }
        return obstacle(to: proposed).map { Failure(.notInSync, "the next version has to wait: \($0)") }
    }

    func propose(_ proposed: Layout, _ now: Now, _ effects: inout Effects) {
        let deadline = now.monotonic + settings.proposalTimeout
        tellChain(now, &effects) { $0.propose(proposed.encoded(), until: deadline, at: $1, &$2) }
    }

    private func reply(_ outcome: ProposalOutcome, to token: ReplyToken, _ effects: inout Effects) {
        let text = text(of: outcome)
        let result: ClientResult =
            switch outcome {
            case .decided: .stored(context: .init(), object: nil)
            case .lost: .failed(Failure(.operationRefused, text))
            case .notDecided: .failed(Failure(.insufficientReplicas, text))
            case .unknown: .failed(Failure(.timeout, text, outcome: .unknown))
            }
        effects.append(
            .reply(token, ClientReply(result: result, receipt: Receipt(coordinator: me, epoch: layout.epoch))))
    }

    // MARK: Status

    /// What is being decided, and who has not answered.
    func chainWaiting(at now: Instant) -> [Waiting] {
        guard let attempt = chain.attempt, now - attempt.since >= settings.retryInterval else { return [] }
        let version = attempt.version.rawValue
        let what = attempt.purpose == .restore ? "vote on layout \(version)" : "layout \(version)"
        let why: String
        switch attempt.phase {
        case .resting where attempt.voteless.isEmpty: why = "another node proposes it too, and goes first"
        case .decided: why = "it is decided, and not durable here yet"
        case .resting, .asking, .deciding:
            let silent = attempt.missing.filter { !attempt.voteless.contains($0) }.map { member in
                "\(name(of: member)) (\(member == me ? "this node's disk" : obstacle(member, at: now) ?? "no answer yet"))"
            }
            why =
                "\(attempt.needed) of \(attempt.voters.count) voters must answer"
                + describe(silent: silent, voteless: attempt.voteless.sorted())
        }
        return [Waiting(what: what, why: why, span: now - attempt.since)]
    }

    /// Who keeps the voters from deciding, and what ends that.
    /// - Parameter voteless: other voters that have said so.
    private func describe(silent: [String], voteless: [MemberNumber]) -> String {
        let voteless = includingOwnLoss(voteless)
        var parts = silent.isEmpty ? [] : ["silent: " + silent.joined(separator: ", ")]
        if !voteless.isEmpty {
            parts.append("votes lost with a wiped, damaged or restored store: \(names(of: voteless))")
        }
        if let advice = recoveryAdvice(voteless: voteless) { parts.append(advice) }
        return parts.map { "; " + $0 }.joined()
    }

    /// For people.
    func name(of member: MemberNumber) -> String { layout.member(member)?.name ?? "\(member)" }

    func names(of members: [MemberNumber], separator: String = ", ") -> String {
        members.map(name(of:)).joined(separator: separator)
    }

    /// For the log and the operator.
    private func text(of outcome: ProposalOutcome) -> String {
        switch outcome {
        case .decided: "the proposed layout is decided"
        case .lost: "another change was decided first: the layout is version \(layout.epoch.rawValue) now; plan again"
        case .notDecided(let silent, let voteless):
            "not decided, and withdrawn: no majority of the voters could vote"
                + describe(silent: silent.map(name(of:)), voteless: voteless)
        case .unknown: "the proposed layout may still be decided: look at the cluster's status"
        }
    }
}
