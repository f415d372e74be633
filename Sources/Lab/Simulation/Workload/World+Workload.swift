// The workload: which session asks what, and what it makes of the answer. Everything is recorded: a request before it
// is handed over, its answer when it is there.

import CoterieCausality
import CoterieClientMachine
import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension World {
    func makeSessions() {
        addScriptKeys()
        for client in clients.indices {
            for _ in 0 ..< plan.workload.sessionsPerClient {
                let isDoor = workloadDraws.chance(plan.workload.doorSessions, in: 1000)
                sessions.append(
                    Session(client: isDoor ? nil : client, process: nextProcess(), keys: keys.count))
            }
        }
        for index in sessions.indices where sessions[index].client == nil { think(index) }
    }

    func nextProcess() -> ProcessNumber {
        processNumbers += 1
        return ProcessNumber(processNumbers)
    }

    func startSessions(of client: SimulatedClient) {
        for index in sessions.indices where sessions[index].client == client.index - plan.machines { think(index) }
    }

    /// Their process is gone: their requests are never answered, and they remember nothing.
    func loseSessions(of client: SimulatedClient) {
        for index in sessions.indices where sessions[index].client == client.index - plan.machines {
            sessions[index].call = nil
            sessions[index].memory.forget()
            sessions[index].process = nextProcess()
        }
        loseSteps(of: client)
    }

    func think(_ index: Int, atLeast least: Int64 = 1_000) {
        let most = Int(plan.workload.thinkTime.nanoseconds)
        let pause = least + (most > 0 ? Int64(workloadDraws.below(most)) : 0)
        let life = sessions[index].client.map { Int(clients[$0].life) } ?? 0
        queue.push(.session, life, detail: UInt64(index), at: now + pause)
    }

    /// Whether every request has its answer and none is left to make.
    var workloadIsDone: Bool { operationsLeft <= 0 && sessions.allSatisfy { $0.call == nil } }

    /// A workload that has a duration makes no request after it.
    func endWorkloadInTime() {
        guard let duration = plan.workload.duration, now >= stageBegan + duration.nanoseconds else { return }
        operationsLeft = 0
    }

    // MARK: Asking

    func nextRequest(of index: Int, life: UInt32) {
        let current = sessions[index].client.map { clients[$0].life } ?? 0
        guard sessions[index].call == nil, life == current else { return }
        guard stage == .bootstrap || stage == .safety, operationsLeft > 0 else { return }
        if stage == .bootstrap, !plan.workload.fromTheStart { return think(index, atLeast: 5_000_000) }
        if commands != nil { return askCommand(session: index) }
        if transactions != nil { return askTransaction(session: index) }
        let (request, key, next) = drawRequest(for: index)
        // Few are in such a hurry that they ask before the key's type was created.
        if isOfTypeToCome(key), !workloadDraws.chance(1, in: 20) { return think(index, atLeast: 5_000_000) }
        operationsLeft -= 1
        ask(request, key: key, next, session: index)
        askAside(request, key: key)
    }

    /// A part of the key is read, or another entry of it is written. That is not recorded: the laws tell if it does harm.
    private func askAside(_ request: ClientRequest, key: Int) {
        let node = members[statistics.operations % members.count]
        guard node.state != .down else { return }
        var aside = ClientRequest(key: request.key, operation: .get, options: request.options)
        if request.operation.isWrite, let operation = plan.workload.embedding?.neighbouringOperation(&workloadDraws) {
            aside.operation = .update(operation, context: nil, id: nil)
        } else if requests.kinds[key] == .redis {
            aside.options.projection = Projection(onto: request.operation.isWrite ? [] : [ByteBuffer(string: "a")])
        } else if plan.seed.isMultiple(of: 4), requests.kinds[key] == .set || requests.kinds[key] == .map {
            // Only in some runs, because the repairs that follow hide what a lagging owner does.
            let page = HashRanges(page: 1 + statistics.operations % 3, of: 3).map(CollectionPart.entries)
            aside.options.projection = (request.operation.isWrite ? .count : page).flatMap(Projection.init(of:))
        } else {
            return
        }
        callDoor(of: node, as: .aside(node: node.index)) { .client($0, aside) }
    }

    private func ask(_ request: ClientRequest, key: Int, _ next: Session.Next, session index: Int) {
        let embedding = plan.workload.embedding
        let record = history.call(
            request, by: sessions[index].process, replacesHeld: embedding == .string, at: Instant(nanoseconds: now))
        statistics.operations += 1
        send(embedding?.translated(request) ?? request, key: key, record, next, session: index)
    }

    /// Hands a recorded request to the session's client, or to some node.
    func send(_ request: ClientRequest, key: Int, _ record: RecordID, _ next: Session.Next, session index: Int) {
        sessions[index].calls += 1
        let number = sessions[index].calls
        sessions[index].call = Session.Call(
            number: number, record: record, key: key, isWrite: request.operation.isWrite, next: next)
        if let client = sessions[index].client {
            note("ask", clients[client].index, "\(sessions[index].process) \(record) \(request.line)")
            handle(clients[client], .call(CallID(UInt64(index) << 40 | number), request))
        } else {
            askDoor(request, session: index, call: number, record: record)
        }
    }

    private func askDoor(_ request: ClientRequest, session index: Int, call: UInt64, record: RecordID) {
        let node = members[workloadDraws.below(min(members.count, plan.workload.doors))]
        note("ask", node.index, "\(sessions[index].process) \(record) at the door: \(request.line)")
        guard node.state != .down else {
            answered(index, call: call, .failure(Failure(.ownerLost, "connection refused")))
            return
        }
        callDoor(of: node, as: .session(index, call: call, node: node.index)) { .client($0, request) }
    }

    /// Hands a node what is answered under a token; the answer goes to the caller.
    func callDoor(of node: SimulatedNode, as caller: DoorCaller, _ input: (ReplyToken) -> Input) {
        let token = nextToken()
        doorCalls[token] = caller
        feed(node, input(token))
        settle(node)
    }

    // MARK: Answers

    /// What came of a request, for the session.
    enum Answer {
        case reply(ClientReply)
        case failure(Failure)

        var line: String {
            switch self {
            case .reply(let reply): reply.result.line
            case .failure(let failure): "\(failure.outcome) \(failure)"
            }
        }
    }

    func completed(_ id: CallID, _ completion: Completion, by client: SimulatedClient) {
        if let step = ScriptState.step(of: id) { return stepCompleted(step, completion) }
        let index = Int(id.rawValue >> 40)
        let call = id.rawValue & (1 << 40 - 1)
        switch completion {
        case .answered(let reply, by: _): answered(index, call: call, .reply(reply))
        case .unanswered(let unanswered):
            probes.reach(unanswered: unanswered.reason)
            answered(index, call: call, .failure(unanswered.failure))
        }
    }

    func doorAnswered(_ token: ReplyToken, _ reply: ClientReply) {
        guard let caller = doorCalls.removeValue(forKey: token) else {
            preconditionFailure("door request \(token.rawValue) is answered twice, or was never asked")
        }
        switch caller {
        case .session(let index, let call, _): answered(index, call: call, .reply(reply))
        case .convergence(let key, _): converged(key, reply)
        case .closing(let key, _): closingAnswered(key, .reply(reply))
        case .closingTransaction: closingTransactionAnswered(.reply(reply))
        case .layout: note("proposed", caller.node, reply.result.line)
        case .writeOff: note("writeOff", caller.node, reply.result.line)
        case .aside:
            note("aside", caller.node, reply.result.line)
            asideReplies?[token] = reply
        case .step(let step, _): stepAnswered(step, .reply(reply))
        }
    }

    /// The node is gone with the doors' requests.
    func failDoorCalls(of node: SimulatedNode) {
        listings.forget(node.index)
        for token in doorCalls.keys.sorted(by: { $0.rawValue < $1.rawValue }) {
            guard let caller = doorCalls[token], caller.node == node.index else { continue }
            doorCalls[token] = nil
            let gone = Answer.failure(Failure(.ownerLost, "the node is gone", outcome: .unknown))
            switch caller {
            case .session(let index, let call, _): answered(index, call: call, gone)
            case .convergence(let key, _): convergence?.asked.remove(key)
            case .closing(let key, _): closingAnswered(key, gone)
            case .closingTransaction: closingTransactionAnswered(gone)
            case .layout, .writeOff, .aside: break
            case .step(let step, _): stepAnswered(step, gone)
            }
        }
    }

    private func answered(_ index: Int, call number: UInt64, _ answer: Answer) {
        guard let call = sessions[index].call, call.number == number else {
            preconditionFailure("session \(index) is answered request \(number), which it does not wait for")
        }
        sessions[index].call = nil
        note("answer", plan.machines + (sessions[index].client ?? 0), "\(call.record) \(answer.line)")
        if case .command(let attempts) = call.next { return commandAnswered(answer, call, attempts, session: index) }
        if case .transaction(let transaction) = call.next {
            return transactionAnswered(answer, call.record, transaction, session: index)
        }
        complete(call.record, with: answer)
        if case .reply(let reply) = answer { learn(reply, call, index) }
        if workloadDraws.chance(plan.workload.forgetting, in: 1000) { sessions[index].memory.forget() }
        if case .put(let key) = call.next, case .reply(let reply) = answer, case .object = reply.result {
            operationsLeft -= 1
            return ask(drawPut(over: key, for: index), key: key, .nothing, session: index)
        }
        think(index)
    }

    /// Records an operation's answer, and counts it.
    func complete(_ record: RecordID, with answer: Answer) {
        let at = Instant(nanoseconds: now)
        switch answer {
        case .reply(let reply):
            history.complete(record, with: reply, at: at, shown: plan.workload.embedding?.shown)
            if reply.receipt.isOrdered { probes.reach(.orderedCommand) }
            guard let failure = reply.result.failure else { return statistics.succeeded += 1 }
            count(failure)
            probes.reach(failure: failure.code)
        case .failure(let failure):
            history.complete(record, failure: failure, at: at)
            count(failure)
        }
    }

    private func count(_ failure: Failure) {
        if failure.outcome == .unknown { statistics.unknown += 1 } else { statistics.failed += 1 }
    }

    /// What the session knows of the key from now on.
    private func learn(_ reply: ClientReply, _ call: Session.Call, _ index: Int) {
        sessions[index].memory.learn(reply, of: call.key, requests.kinds[call.key])
        if plan.workload.reusesWriteContexts, case .stored(let context, _) = reply.result {
            sessions[index].memory.contexts[call.key] = context
        }
        guard case .object(let object) = reply.result else { return }
        if object.siblings.count > 1 { probes.reach(.siblings) }
        if plan.workload.embedding?.isProjected != true { watchSums(in: object, of: keys[call.key]) }
        if object.isTombstone { probes.reach(.markerRead) }
    }
}
