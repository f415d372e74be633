// Too many voters are gone for ever, or have lost their votes with their stores, for the next version to be decided. One node then
// forces a version that nobody has decided, in a new era. A layout that was decided and that no survivor has learnt is lost.
//
// An operator starts a recovery and names the members that are gone. Where none is gone, and one voter has kept its vote and so
// vouches that this layout is no relic of a wiped cluster, the first voter without a vote starts it.
//
// What must hold: **the forced version follows every version that a survivor has learnt, or ever will.** Else a bucket type would
// vanish with its keys, or slots go back to owners that have deleted them. So every survivor is surveyed twice, and only the answer
// to that very question counts.
// 1. A survivor that knows of a newer version, or is about to, does not answer with this one.
// 2. An answer names the loss by which the survivor has no vote. Those that name the same loss twice were all without a vote at the
//    instant between the surveys. If too few others are left to decide or to give a vote back, that stays so: whoever answers drops
//    the promises that it had collected before.
// 3. Whoever answers gives up its own recovery. So of two nodes that survey each other, at most one forces a version.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// The survivors are being asked for their layouts and votes.
struct Recovery {
    /// The operator that waits; nil where this node has started it.
    let token: ReplyToken?
    let lost: [MemberNumber]
    /// All other members, but for those that are lost.
    let survivors: [MemberNumber]
    let deadline: Instant
    var question: LayoutRequest
    /// By member, this one too, its `LayoutChain.voteLoss`.
    var answers: [MemberNumber: UInt64] = [:]
    /// Those of the survey before.
    var earlierAnswers: [MemberNumber: UInt64]?

    var silent: [MemberNumber] { survivors.filter { answers[$0] == nil } }
    var voteless: [MemberNumber] { answers.filter { $0.value != 0 }.keys.sorted() }
}

extension NodeMachine {
    // MARK: Starting

    /// Nodes that are staged to join come in with it: they take the place of those that are lost. The answer comes when the version
    /// is durable here, or `proposalTimeout` has passed.
    func recover(without lost: [MemberNumber], for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        if let objection = objection(toGoingOnWithout: lost) {
            refuse(.door(token), objection, now, &effects)
            return
        }
        beginRecovery(without: lost, for: token, now, &effects)
    }

    private func objection(toGoingOnWithout lost: [MemberNumber]) -> Failure? {
        if lost.contains(me) {
            return Failure(.operationRefused, "\(name(of: me)) is named as lost, and answers: ask a node that stays")
        }
        if recovery?.token != nil { return Failure(.notInSync, "this node is recovering the layout already") }
        let away = witnesses.filter { !lost.contains($0) && (!isConnected($0) || transition.behind.contains($0)) }
        guard !away.isEmpty else { return nil }
        guard layout.canDecide(without: lost) else { return unheard(away) }
        let text =
            "\(names(of: away)) must answer first, or be named as lost; where a majority of the voters is left and has "
            + "its votes, stage that the others are lost instead, and commit that"
        return Failure(.operationRefused, text)
    }

    private func unheard(_ members: [MemberNumber]) -> Failure {
        let text =
            "\(names(of: members)) may know a newer layout: it must answer first, or be among those that are lost"
        return Failure(.notInSync, text)
    }

    /// Whether this node is the one to start a recovery without an operator. It gives members that it does not know yet some
    /// retries' time to tell it a newer layout.
    private func recoversByItself(at now: Instant) -> Bool {
        guard !isStopping, !settings.omitted.contains(.regainingVotes), let attempt = chain.attempt,
            attempt.purpose == .restore, now - attempt.since >= settings.retryInterval * 4
        else { return false }
        let voteless = includingOwnLoss(attempt.voteless.sorted())
        return voteless.first == me && voteless.count < layout.voters.count
            && !layout.canDecide(without: [], voteless: voteless) && witnesses.allSatisfy(isConnected)
    }

    /// These voters, and this node if it is a voter without a vote. Ascending.
    func includingOwnLoss(_ voteless: [MemberNumber]) -> [MemberNumber] {
        layout.voters.filter { $0 == me ? chain.voteLoss != 0 : voteless.contains($0) }
    }

    /// For the status: what ends the wait where the voters cannot decide; nil where they can.
    func recoveryAdvice(voteless: [MemberNumber]) -> String? {
        let away = witnesses.filter { !isConnected($0) }
        guard !layout.canDecide(without: away, voteless: voteless) else { return nil }
        guard away.isEmpty else {
            return "start \(names(of: away)), or for nodes that are gone for ever run: coterie cluster recover "
                + "\(names(of: away, separator: " ")) --accept-loss"
        }
        return voteless.count < layout.voters.count
            ? "the votes return by themselves when all members have answered"
            : "no voter has kept its vote; run: coterie cluster recover --accept-loss"
    }

    private func beginRecovery(
        without lost: [MemberNumber], for token: ReplyToken?, _ now: Now, _ effects: inout Effects
    ) {
        recovery = Recovery(
            token: token, lost: lost, survivors: witnesses.filter { !lost.contains($0) },
            deadline: now.monotonic + settings.proposalTimeout,
            question: LayoutRequest(epoch: layout.epoch, era: chain.drawEra()))
        survey(now, &effects)
    }

    // MARK: Surveys

    /// Puts a new question to all survivors, and answers it for this node.
    private func survey(_ now: Now, _ effects: inout Effects) {
        guard var recovery else { return }
        guard isNewest(recovery.question.epoch) else { return giveUpRecovery(Self.overtaken, now, &effects) }
        recovery.question.exchange = exchanges.nextExchange()
        chain.expect(era: recovery.question.era)
        recovery.answers = [me: chain.voteLoss]
        self.recovery = recovery
        tendRecovery(now, &effects)
    }

    /// At each tick of anti-entropy: starts a recovery that is due, and asks those that have not answered.
    func tendRecovery(_ now: Now, _ effects: inout Effects) {
        guard let recovery else {
            if recoversByItself(at: now.monotonic) { beginRecovery(without: [], for: nil, now, &effects) }
            return
        }
        let silent = recovery.silent
        if silent.isEmpty { return conclude(recovery, now, &effects) }
        if now.monotonic >= recovery.deadline { return giveUpRecovery(unheard(silent), now, &effects) }
        for member in silent { effects.append(.send(.layoutRequest(recovery.question), to: member)) }
    }

    /// Whether this node acts on that version, and knows of no later one.
    private func isNewest(_ epoch: Epoch) -> Bool {
        layout.epoch == epoch && max(learning, newestTold, dismissal?.layout.epoch ?? epoch) <= epoch
            && !chain.hasDecided
    }

    private static var overtaken: Failure { Failure(.notInSync, "this node has just heard of a newer layout") }

    /// A survivor's part. One that is behind, or has a version on its way to the disk, is asked again.
    func answerRecovery(_ question: LayoutRequest, of member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        noteEpoch(question.epoch, of: member, &effects)
        if isNewest(question.epoch) {
            giveUpRecovery(Failure(.notInSync, "\(name(of: member)) is recovering the layout too"), now, &effects)
            chain.expect(era: question.era)
        } else if layout.epoch <= question.epoch {
            return
        }
        let reply = LayoutReply(layout: layout.encoded(), exchange: question.exchange, voteLoss: chain.voteLoss)
        effects.append(.send(.layoutReply(reply), to: member))
    }

    /// A layout came, which may be a survivor's answer.
    func hearSurvivor(_ reply: LayoutReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let question = recovery?.question, reply.exchange == question.exchange, let theirs = read(reply.layout)
        else { return }
        guard theirs.epoch <= question.epoch else {
            let text = "\(name(of: member)) has layout \(theirs.epoch.rawValue), which this node must learn first"
            return giveUpRecovery(Failure(.notInSync, text), now, &effects)
        }
        recovery?.answers[member] = reply.voteLoss
        if let recovery, recovery.silent.isEmpty { conclude(recovery, now, &effects) }
    }

    /// All survivors have answered.
    private func conclude(_ recovery: Recovery, _ now: Now, _ effects: inout Effects) {
        let voteless = recovery.voteless
        let needsOperator = recovery.token == nil && layout.voters.allSatisfy(voteless.contains)
        guard !needsOperator, !layout.canDecide(without: recovery.lost, voteless: voteless) else {
            let text =
                "a majority of the voters is left and can vote: stage that the others are lost, and commit that; whoever "
                + "has never served cannot vote yet: if it waits for those that are lost, name it as lost too"
            return giveUpRecovery(Failure(.operationRefused, text), now, &effects)
        }
        if recovery.answers == recovery.earlierAnswers || settings.omitted.contains(.secondSurvey) {
            return force(recovery, now, &effects)
        }
        self.recovery?.earlierAnswers = recovery.answers
        survey(now, &effects)
    }

    // MARK: The end

    private func force(_ recovery: Recovery, _ now: Now, _ effects: inout Effects) {
        guard isNewest(recovery.question.epoch) else { return giveUpRecovery(Self.overtaken, now, &effects) }
        let joins = recovery.lost.isEmpty ? [] : staging.changes.filter { $0.joining != nil }
        let members = (try? layout.members(after: joins)) ?? layout.members
        let next: Layout
        do throws(LayoutError) {
            next = try layout.recovering(
                without: recovery.lost, joining: members.filter { layout.member($0.number) == nil },
                at: recovery.question.era)
        } catch {
            let text = "\(error); have nodes ask to join first, and they come in with this"
            return giveUpRecovery(Failure(.operationRefused, text), now, &effects)
        }
        learn(LayoutReply(layout: next.encoded()), from: me, now, &effects)
        guard learning == next.epoch else {
            return giveUpRecovery(Failure(.readOnly, "the layout could not be stored"), now, &effects)
        }
        self.recovery = nil
        effects.append(
            .note(.proposalEnded("too few voters could vote: layout \(next.epoch.rawValue) begins a new era")))
        guard let token = recovery.token else { return }
        awaitTwice(MetadataChange(name: MetadataName.layout, value: next.encoded()), then: .change(token))
    }

    /// Nothing has changed, and an operator hears why.
    func giveUpRecovery(_ failure: Failure, _ now: Now, _ effects: inout Effects) {
        if let token = recovery.take()?.token { refuse(.door(token), failure, now, &effects) }
    }
}
