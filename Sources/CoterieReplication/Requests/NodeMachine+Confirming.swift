// Most keys are the same at all owners. Where this node is one of them, has the record at hand, and needs one other owner's word,
// a read is one line in a question that leaves at the end of the tick: it has no message, no timer and no machine of its own.
//
// What must hold: the answer rests on the same quorum as that of any other read, under one layout; and whatever else comes of the
// question (the other owner has something else, refuses, is late or goes away, or the layout changes) makes the read a request like
// any other, which goes on from what is known.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Whose word is enough for a read; nil where it is to go the usual way.
    func confirmer(
        of request: ClientRequest, _ plan: RequestPlan, _ timeout: TimeSpan, _ now: Now
    ) -> MemberNumber? {
        let asked = plan.options.asked
        guard !request.operation.isWrite, asked.most <= 2, asked.n >= 2, request.options.floor == nil,
            objectionToReading == nil, settings.hedgeAfter > .zero, allowsHedge(timeout),
            now.monotonic >= confirmations.restsUntil,
            confirmations.lingering.hasRoom(settings), plan.owners.contains(me)
        else { return nil }
        return confirmer(plan.owners, timeout, now)
    }

    /// What this owner has of the key, where that is at hand and would be the answer.
    func objectToConfirm(
        _ key: ObjectKey, _ plan: RequestPlan, _ now: Now, _ effects: inout Effects
    ) -> CausalObject? {
        switch load(plan.group, key, &effects) {
        case .object(let object):
            confirmations.foundInMemory()
            return plan.rule.hidden(in: object) == 0 ? object : nil
        case .absent where plan.options.notfoundOK:
            confirmations.foundInMemory()
            return CausalObject()
        case .absent, .corrupt: return nil
        case .pending:
            confirmations.foundOnDisk(at: now.monotonic)
            return nil
        }
    }

    /// Has another owner confirm what was read here.
    func confirm(_ read: Confirmations.Read, by owner: MemberNumber, _ now: Now, _ effects: inout Effects) {
        counters.gets += 1
        hedging.earn()
        if read.plan.options.asked.most < 2 {
            answer(read, Responders([me]), now, &effects)
            ask(owner, read.forRepair(within: settings.repairTimeout))
        } else {
            ask(owner, read)
        }
        guard read.object.isEmpty else { return }
        // Nobody waits for the others; if one of them has the key, all are to have it.
        for other in read.plan.owners where other != owner && isWell(other) {
            ask(other, read.forRepair(within: settings.repairTimeout))
        }
    }

    /// Of the promptest owners who is asked in this tick anyway, or whose turn it is. Nil where all are away or silent; or one is away, and fallbacks are
    /// to be asked at once.
    private func confirmer(_ owners: [MemberNumber], _ timeout: TimeSpan, _ now: Now) -> MemberNumber? {
        var asked: MemberNumber?
        var someAreAway = false
        var best = Peer.Promptness.silent
        let first = confirmations.open.isEmpty ? hedging.next(of: owners.count) : 0
        for place in owners.indices {
            let owner = owners[(first + place) % owners.count]
            guard owner != me else { continue }
            guard let peer = peers[owner], peer.isConnected, peer.isAlive else {
                someAreAway = true
                continue
            }
            let promptness = peer.promptness(at: now.monotonic)
            if promptness < best || promptness == best && confirmations.open.contains(where: { $0.owner == owner }) {
                (asked, best) = (owner, promptness)
            }
        }
        guard let asked, best != .silent else { return nil }
        return !someAreAway || timeout > settings.hintAfter + settings.hintInterval && isResponsive(asked, now)
            ? asked : nil
    }

    private func ask(_ owner: MemberNumber, _ read: Confirmations.Read) {
        confirmations.count(read)
        let key = Confirm.Key(
            partition: read.plan.group.partition, key: read.request.key,
            digest: engine.digest(of: read.object, read.plan.group, read.request.key.bytes),
            abridgement: engine.isLarge(read.object)
                ? read.request.options.projection.map { .projection($0) } ?? .delta(beyond: read.object.context) : nil)
        if let place = confirmations.open.lastIndex(where: { $0.owner == owner && !$0.isFull }) {
            confirmations.open[place].add(read, as: key)
        } else {
            var question = Confirmations.Question(to: owner, round: rounds.current, losses: losses)
            question.add(read, as: key)
            confirmations.open.append(question)
        }
    }

    /// The tick has ended: its questions leave.
    func sendQuestions(_ now: Now, _ effects: inout Effects) {
        while var question = confirmations.open.popLast() {
            question.sent = now.monotonic
            let (owner, keys, deadline) = (question.owner, question.keys, question.deadline)
            question.keys = []
            question.due = whenToHedge(after: longForRead, before: question.earliest, now) ?? now.monotonic
            let exchange = confirmations.sent.insert(question)
            confirmations.late.insert(exchange, at: question.due)
            let confirm = Confirm(
                exchange: exchange, epoch: layout.epoch, keys: keys, timeLeft: deadline - now.monotonic)
            effects.append(.send(.confirm(confirm), to: owner))
        }
    }

    /// Before a write of a large object leaves. Behind it the other owner would have something else than was read here.
    func sendQuestions(about key: ObjectKey, _ now: Now, _ effects: inout Effects) {
        if confirmations.open.contains(where: { $0.keys.contains { $0.key == key } }) { sendQuestions(now, &effects) }
    }

    /// The other owner's word.
    func receive(_ confirmed: Confirmed, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        noteEpoch(confirmed.epoch, of: member, &effects)
        guard confirmations.sent[confirmed.exchange]?.owner == member,
            var question = confirmations.sent.remove(confirmed.exchange)
        else { return }
        messageTimes.note(.read, by: member, after: now.monotonic - question.sent)
        for exception in confirmed.exceptions where question.entries.indices.contains(Int(exception.place)) {
            let slot = becomeRequest(&question, Int(exception.place), now)
            question.entries[Int(exception.place)] = .settled
            guard let slot else { continue }
            // It is made anew under the newer layout, which was asked for.
            if confirmed.epoch > layout.epoch, exception.status == .refused(.wrongEpoch) { continue }
            if let status = exception.status {
                readAnswered(slot, by: member, ReplicaAnswer(status), round: confirmed.round, now, &effects)
            } else {
                fetchAgain(slot, from: member, now, &effects)
            }
        }
        let responders = Responders([me, member])
        for entry in question.entries {
            switch entry {
            case .read(let read): settle(read, responders, now, &effects)
            case .request(let slot, let isAbsent):
                readAnswered(slot, by: member, isAbsent ? .absent : .same, round: confirmed.round, now, &effects)
            case .settled: break
            }
        }
    }

    private func settle(
        _ read: Confirmations.Read, _ responders: Responders, _ now: Now, _ effects: inout Effects
    ) {
        confirmations.forget(read)
        guard read.target != .none else { return }
        counters.confirmedReads += 1
        answer(read, responders, now, &effects)
    }

    /// Those of one question, who have all answered alike.
    private struct Responders {
        let found: [Responder]
        let notFound: [Responder]

        init(_ members: [MemberNumber]) {
            found = members.map { Responder(member: $0, role: .primary, answer: .value) }
            notFound = members.map { Responder(member: $0, role: .primary, answer: .notFound) }
        }
    }

    private func answer(
        _ read: Confirmations.Read, _ responders: Responders, _ now: Now, _ effects: inout Effects
    ) {
        let duration = now.monotonic - read.started
        latencies.record(duration, of: .get)
        background.foreground.record(duration, isWrite: false)
        let met = responders.found.count
        let receipt = Receipt(
            coordinator: me, epoch: layout.epoch, asked: read.plan.options.asked, met: met, metPrimary: met,
            responders: read.object.isEmpty ? responders.notFound : responders.found, duration: duration,
            round: rounds.current)
        let object = wanted(of: read.plan.rule.shown(read.object), by: read.request, read.plan.rule)
        deliver(ClientReply(result: .object(object), receipt: receipt), to: read.target, &effects)
    }
}

// Reads that become requests like others.
extension NodeMachine {
    /// One of a question's reads goes on by itself: this node's answer is there, and the other owner was asked. Nil where it has
    /// gone on before and is over.
    private func becomeRequest(_ question: inout Confirmations.Question, _ place: Int, _ now: Now) -> UInt64? {
        switch question.entries[place] {
        case .settled: return nil
        case .request(let slot, _): return slot
        case .read(let read):
            let slot = begin(read, of: question)
            if read.target != .none { hedging.waiting.insert(slot, at: max(question.due, now.monotonic)) }
            question.entries[place] = .request(slot, isAbsent: read.object.isEmpty)
            return slot
        }
    }

    private func begin(_ read: Confirmations.Read, of question: Confirmations.Question) -> UInt64 {
        confirmations.forget(read)
        let plan = read.plan
        let isAnswered = read.target == .none
        let coordination = Coordination(
            target: read.target, request: read.request, plan: plan, started: read.started, deadline: read.deadline)
        coordination.asked = question.sent
        coordination.lookAt = isAnswered ? nil : whenToLook(coordination)
        let slot = reserve(for: coordination)
        let machine = readMachine(plan, plan.options, read.request.options.projection)
        _ = ownAnswered(
            read.object.isEmpty ? .absent : .object(read.object), round: question.round, machine, coordination)
        machine.lossesBefore = question.losses
        for owner in plan.owners where owner != me && owner != question.owner {
            if !isWell(owner) { miss(owner, machine, coordination) }
            _ = machine.leaveOut(owner)
        }
        if isAnswered {
            coordination.isAnswered = true
            machine.decide()
            _ = linger(coordination, machine)
        }
        coordination.phase = .reading(machine, .answer)
        requests.put(coordination, at: slot)
        return slot
    }

    /// What was asked of a member, or of everybody, is not answered: its reads go on by themselves.
    func endQuestions(to member: MemberNumber? = nil, _ now: Now) {
        for question in confirmations.open where member == nil || question.owner == member { end(question, now) }
        confirmations.open.removeAll { member == nil || $0.owner == member }
        for exchange in confirmations.sent.ids {
            guard member == nil || confirmations.sent[exchange]?.owner == member else { continue }
            if let question = confirmations.sent.remove(exchange) { end(question, now) }
        }
    }

    private func end(_ question: Confirmations.Question, _ now: Now) {
        var question = question
        goOn(&question, now)
        // Those that are left were answered.
        for case .read(let read) in question.entries { confirmations.forget(read) }
    }

    /// Whoever waits for an answer of the question does so by itself from now on. Returns their numbers.
    @discardableResult
    private func goOn(_ question: inout Confirmations.Question, _ now: Now) -> [UInt64] {
        question.entries.indices.compactMap { place in
            if case .read(let read) = question.entries[place], read.target == .none { return nil }
            return becomeRequest(&question, place, now)
        }
    }

    /// Reads whose question has waited too long are hedged like others; unless this node is behind, when they are cheapest together.
    func hedgeLateQuestions(_ now: Now) {
        while let exchange = confirmations.late.popDue(at: now.monotonic) {
            guard var question = confirmations.sent.take(exchange) else { continue }
            if isOwnDelay(since: question.sent, now),
                let later = whenToHedge(after: longForRead, before: question.earliest, now)
            {
                question.due = later
                confirmations.late.insert(exchange, at: later)
            } else {
                goOn(&question, now)
            }
            confirmations.sent.put(question, at: exchange)
        }
    }

    /// At each tick of anti-entropy: a question whose last read is over by now is not answered any more.
    func forgetOldQuestions(_ now: Now) {
        for exchange in confirmations.sent.ids {
            guard let deadline = confirmations.sent[exchange]?.deadline, deadline < now.monotonic else { continue }
            if let question = confirmations.sent.remove(exchange) { end(question, now) }
        }
    }

    /// A question did not leave.
    func unsent(_ confirm: Confirm, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard var question = confirmations.sent.remove(confirm.exchange) else { return }
        let slots = goOn(&question, now)
        end(question, now)
        for slot in slots { readAnswered(slot, by: member, .failed(.insufficientReplicas), now, &effects) }
    }
}
