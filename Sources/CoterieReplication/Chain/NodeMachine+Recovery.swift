// A majority of the voters is gone for ever: one node goes on without them, under a version that nobody has decided. Layouts that
// they had decided and nobody else has learnt are lost with them, and so is what only they had acknowledged.
//
// What must hold: **the forced version follows every version that a survivor had learnt when the operator asked.** Else a bucket type
// would vanish with its keys, or slots go back to owners that have deleted them. That a member was once heard under this node's
// version says nothing of now. So each survivor is asked, and only the answer to that very question counts.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// An operator waits while the survivors are asked for their layouts.
struct Recovery {
    let token: ReplyToken
    let question: LayoutRequest
    /// What follows, if nobody has a newer version than the question names.
    let next: Layout
    let deadline: Instant
    /// Survivors that have not answered.
    var silent: [MemberNumber]
}

extension NodeMachine {
    /// Nodes that are staged to join come in with it: they take the place of those that are lost. The answer comes when the version
    /// is durable here, or `proposalTimeout` has passed.
    func recover(without lost: [MemberNumber], for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        let survivors = otherMembers.filter { layout.member($0)?.standing != .lost && !lost.contains($0) }
        if let objection = objection(toGoingOnWithout: lost, survivors) {
            refuse(.door(token), objection, now, &effects)
            return
        }
        do throws(LayoutError) {
            let members = (try? layout.members(after: staging.changes.filter { $0.joining != nil })) ?? layout.members
            let joining = members.filter { layout.member($0.number) == nil }
            recovery = Recovery(
                token: token, question: LayoutRequest(epoch: layout.epoch, exchange: exchanges.nextExchange()),
                next: try layout.recovering(without: lost, joining: joining, by: me),
                deadline: now.monotonic + settings.proposalTimeout, silent: survivors)
            tendRecovery(now, &effects)
        } catch {
            let text = "\(error); have nodes ask to join first, and they come in with this"
            refuse(.door(token), Failure(.operationRefused, text), now, &effects)
        }
    }

    private func objection(toGoingOnWithout lost: [MemberNumber], _ survivors: [MemberNumber]) -> Failure? {
        guard !lost.contains(me), !layout.canDecide(without: lost) else {
            let text =
                "a majority of the voters is left: stage that the others are lost, and commit that; whoever has never "
                + "served cannot vote yet: if it waits for those that are lost, name it as lost too"
            return Failure(.operationRefused, text)
        }
        if recovery != nil { return Failure(.notInSync, "this node is recovering the layout already") }
        let away = survivors.filter { !isConnected($0) || transition.behind.contains($0) }
        return away.isEmpty ? nil : unheard(away)
    }

    private func unheard(_ members: [MemberNumber]) -> Failure {
        let names = members.map(name(of:)).joined(separator: ", ")
        let text =
            "\(names) may know a newer layout: it must answer first, or be among those that are lost; one that runs, "
            + "and was away when this node joined, finds it when it is started with --join and this node's address"
        return Failure(.notInSync, text)
    }

    /// At first, and at each tick of anti-entropy: asks those that have not answered.
    func tendRecovery(_ now: Now, _ effects: inout Effects) {
        guard let recovery else { return }
        if recovery.silent.isEmpty { return force(recovery, now, &effects) }
        if now.monotonic >= recovery.deadline { return giveUpRecovery(unheard(recovery.silent), now, &effects) }
        for member in recovery.silent { effects.append(.send(.layoutRequest(recovery.question), to: member)) }
    }

    /// A survivor's part. One with a version on its way to the disk is asked again.
    func answerRecovery(_ question: LayoutRequest, of member: MemberNumber, _ effects: inout Effects) {
        guard learning <= layout.epoch else { return }
        let reply = LayoutReply(layout: layout.encoded(), exchange: question.exchange)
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
        recovery?.silent.removeAll { $0 == member }
        if let recovery, recovery.silent.isEmpty { force(recovery, now, &effects) }
    }

    private func force(_ recovery: Recovery, _ now: Now, _ effects: inout Effects) {
        guard max(layout.epoch, learning) == recovery.question.epoch else {
            return giveUpRecovery(Failure(.notInSync, "this node has just heard of a newer layout"), now, &effects)
        }
        let next = recovery.next.encoded()
        learn(LayoutReply(layout: next), from: me, now, &effects)
        guard learning == recovery.next.epoch else {
            return giveUpRecovery(Failure(.readOnly, "the layout could not be stored"), now, &effects)
        }
        self.recovery = nil
        awaitTwice(MetadataChange(name: MetadataName.layout, value: next), then: .change(recovery.token))
    }

    /// Nothing has changed, and the operator hears why.
    func giveUpRecovery(_ failure: Failure, _ now: Now, _ effects: inout Effects) {
        if let recovery = recovery.take() { refuse(.door(recovery.token), failure, now, &effects) }
    }
}
