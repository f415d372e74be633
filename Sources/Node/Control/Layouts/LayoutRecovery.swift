// Too many voters are gone for ever, or have lost their votes with their stores, for the next version to be decided. One node then
// forces a version that nobody has decided, in a new era. A layout that was decided and that no survivor has learnt is lost.
//
// An operator starts a recovery and names the members that are gone. If none is gone, the first voter without a vote starts it,
// provided that one voter has kept its vote. That voter vouches that the layout is no relic of a wiped cluster.
//
// What must hold: **the forced version follows every version that a survivor has learnt, or ever will.** Otherwise a bucket type
// would vanish with its keys, or slots would go back to owners that have deleted them. So every survivor is surveyed twice, and
// only the answer to that very question counts.
// 1. A survivor that knows of a newer version, or is about to, does not answer with this one.
// 2. An answer names the loss by which the survivor has no vote. Survivors that name the same loss twice were all without a vote at
//    one instant between the surveys. If too few others are left to decide or to give a vote back, that stays so: a survivor that
//    answers drops the promises that it had collected.
// 3. A survivor that answers gives up its own recovery. So of two nodes that survey each other, at most one forces a version.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// Forces a layout when no majority of the voters is left.
final class LayoutRecovery: NodePart {
    /// The survivors are being asked for their layouts and votes.
    private struct Survey {
        /// The operator that waits; nil if this node has started the recovery.
        let token: ReplyToken?
        let lost: [MemberNumber]
        let survivors: [MemberNumber]
        let deadline: Instant
        var question: LayoutRequest
        /// The `LayoutChain.voteLoss` of each member that has answered, this one included.
        var answers: [MemberNumber: UInt64] = [:]
        var earlierAnswers: [MemberNumber: UInt64]?

        var silent: [MemberNumber] { survivors.filter { answers[$0] == nil } }
        var voteless: [MemberNumber] { answers.filter { $0.value != 0 }.keys.sorted() }
    }

    let view: ClusterView
    private let log: ControlLog
    private let layouts: LayoutKeeper
    private let voter: LayoutVoter
    private let staging: Staging
    private var survey: Survey?

    private static let overtaken = Failure(.notInSync, "this node has just heard of a newer layout")

    init(_ view: ClusterView, _ log: ControlLog, _ layouts: LayoutKeeper, _ voter: LayoutVoter, _ staging: Staging) {
        self.view = view
        self.log = log
        self.layouts = layouts
        self.voter = voter
        self.staging = staging
    }

    // MARK: Starting

    /// Nodes that are staged to join take the place of the lost ones. The answer comes when the version is durable here, or after
    /// `proposalTimeout`.
    func recover(without lost: [MemberNumber], for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        if let objection = objection(toGoingOnWithout: lost) { return refuse(token, objection, &effects) }
        begin(without: lost, for: token, now, &effects)
    }

    private func objection(toGoingOnWithout lost: [MemberNumber]) -> Failure? {
        if lost.contains(me) {
            return Failure(
                .operationRefused, "\(view.name(of: me)) is named as lost, and answers: ask a node that stays")
        }
        if survey?.token != nil { return Failure(.notInSync, "this node is recovering the layout already") }
        let away = view.witnesses.filter {
            !lost.contains($0) && (!view.isConnected($0) || view.transition.behind.contains($0))
        }
        guard !away.isEmpty else { return nil }
        guard layout.canDecide(without: lost) else { return unheard(away) }
        let text =
            "\(view.names(of: away)) must answer first, or be named as lost; where a majority of the voters is left and has "
            + "its votes, stage that the others are lost instead, and commit that"
        return Failure(.operationRefused, text)
    }

    private func unheard(_ members: [MemberNumber]) -> Failure {
        Failure(
            .notInSync,
            "\(view.names(of: members)) may know a newer layout: it must answer first, or be among those that are lost")
    }

    /// Whether this node starts a recovery without an operator. Members that it does not know yet get four retries' time to tell it
    /// a newer layout.
    private func startsByItself(at now: Instant) -> Bool {
        guard !view.isStopping, !omits(.regainingVotes), let attempt = voter.chain.attempt,
            attempt.purpose == .restore, now - attempt.since >= settings.retryInterval * 4
        else { return false }
        let voteless = voter.includingOwnLoss(attempt.voteless.sorted())
        return voteless.first == me && voteless.count < layout.voters.count
            && !layout.canDecide(without: [], voteless: voteless) && view.witnesses.allSatisfy(view.isConnected)
    }

    private func begin(without lost: [MemberNumber], for token: ReplyToken?, _ now: Now, _ effects: inout Effects) {
        let question = LayoutRequest(epoch: layout.epoch, era: voter.drawEra())
        survey = Survey(
            token: token, lost: lost, survivors: view.witnesses.filter { !lost.contains($0) },
            deadline: now.monotonic + settings.proposalTimeout, question: question)
        askAnew(now, &effects)
    }

    // MARK: Surveys

    /// Puts a new question to all survivors, and answers it for this node.
    private func askAnew(_ now: Now, _ effects: inout Effects) {
        guard var survey else { return }
        layouts.retryRecording(&effects)
        guard isNewest(survey.question.epoch) else { return giveUp(Self.overtaken, &effects) }
        survey.question.exchange = view.node.nextCorrelationID()
        voter.expect(era: survey.question.era)
        survey.answers = [me: voter.chain.voteLoss]
        self.survey = survey
        tick(now, &effects)
    }

    /// Starts a recovery that is due, and asks the survivors that have not answered.
    func tick(_ now: Now, _ effects: inout Effects) {
        guard let survey else {
            if startsByItself(at: now.monotonic) { begin(without: [], for: nil, now, &effects) }
            return
        }
        let silent = survey.silent
        if silent.isEmpty { return conclude(survey, now, &effects) }
        if now.monotonic >= survey.deadline { return giveUp(unheard(silent), &effects) }
        for member in silent { effects.append(.send(.layoutRequest(survey.question), to: member)) }
    }

    /// Whether this node acts on that version, and knows of no later one.
    private func isNewest(_ epoch: Epoch) -> Bool {
        layout.epoch == epoch && layouts.newestKnown <= epoch && !voter.chain.hasDecided
    }

    /// A survivor's part. One that is behind, or has a version on its way to the disk, stays silent and is asked again.
    func answer(_ question: LayoutRequest, of member: MemberNumber, _ effects: inout Effects) {
        layouts.ask(member, for: question.epoch, &effects)
        layouts.retryRecording(&effects)
        if isNewest(question.epoch) {
            giveUp(Failure(.notInSync, "\(view.name(of: member)) is recovering the layout too"), &effects)
            voter.expect(era: question.era)
        } else if layout.epoch <= question.epoch {
            return
        }
        let reply = LayoutReply(layout: layout.encoded(), exchange: question.exchange, voteLoss: voter.chain.voteLoss)
        effects.append(.send(.layoutReply(reply), to: member))
    }

    /// A layout has come, which may be a survivor's answer.
    func receive(_ reply: LayoutReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let question = survey?.question, reply.exchange == question.exchange,
            let theirs = layouts.decode(reply.layout)
        else { return }
        guard theirs.epoch <= question.epoch else {
            let text = "\(view.name(of: member)) has layout \(theirs.epoch.rawValue), which this node must learn first"
            return giveUp(Failure(.notInSync, text), &effects)
        }
        survey?.answers[member] = reply.voteLoss
        if let survey, survey.silent.isEmpty { conclude(survey, now, &effects) }
    }

    /// All survivors have answered.
    private func conclude(_ survey: Survey, _ now: Now, _ effects: inout Effects) {
        let voteless = survey.voteless
        let needsOperator = survey.token == nil && layout.voters.allSatisfy(voteless.contains)
        guard !needsOperator, !layout.canDecide(without: survey.lost, voteless: voteless) else {
            let text =
                "a majority of the voters is left and can vote: stage that the others are lost, and commit that; whoever "
                + "has never served cannot vote yet: if it waits for those that are lost, name it as lost too"
            return giveUp(Failure(.operationRefused, text), &effects)
        }
        if survey.answers == survey.earlierAnswers || omits(.secondSurvey) { return force(survey, &effects) }
        self.survey?.earlierAnswers = survey.answers
        askAnew(now, &effects)
    }

    // MARK: The end

    private func force(_ survey: Survey, _ effects: inout Effects) {
        guard isNewest(survey.question.epoch) else { return giveUp(Self.overtaken, &effects) }
        let joins = survey.lost.isEmpty ? [] : staging.changes.filter { $0.joining != nil }
        let members = (try? layout.members(after: joins)) ?? layout.members
        let next: Layout
        do throws(LayoutError) {
            next = try layout.recovering(
                without: survey.lost, joining: members.filter { layout.member($0.number) == nil },
                at: survey.question.era)
        } catch {
            let text = "\(error); have nodes ask to join first, and they come in with this"
            return giveUp(Failure(.operationRefused, text), &effects)
        }
        layouts.learn(next.encoded(), from: me, &effects)
        guard layouts.learning == next.epoch else {
            return giveUp(Failure(.readOnly, "the layout could not be stored", outcome: .unknown), &effects)
        }
        self.survey = nil
        effects.append(
            .note(.proposalEnded("too few voters could vote: layout \(next.epoch.rawValue) begins a new era")))
        guard let token = survey.token else { return }
        log.whenDurableTwice(MetadataChange(name: MetadataName.layout, value: next.encoded()), .change(token))
    }

    /// Ends a recovery that has changed nothing, and tells its operator why.
    func giveUp(_ failure: Failure, _ effects: inout Effects) {
        if let token = survey.take()?.token { refuse(token, failure, &effects) }
    }
}
