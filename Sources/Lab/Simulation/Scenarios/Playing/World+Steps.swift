// The requests of a timeline: asked at a node's door or handed to a client process, recorded as the workload's are.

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
    /// Keys that only steps name take part in convergence too.
    func addScriptKeys() {
        for step in plan.timeline {
            guard case .request(let request) = step.action else { continue }
            let key = request.key.objectKey
            if !keys.contains(key) { keys.append(key) }
        }
        for expected in plan.expectations.keys where !keys.contains(expected.key.objectKey) {
            keys.append(expected.key.objectKey)
        }
    }

    /// Asks it in the name of its session.
    func ask(_ request: DirectedRequest, step: Int) {
        let process = process(of: request.session)
        let (asked, record): (ClientRequest, RecordID)
        do throws(StepRequests.MissingContext) {
            (asked, record) = try script.requests.call(
                request, fresh: { history.freshValue() },
                record: { history.call($0, by: process, at: Instant(nanoseconds: now)) })
        } catch {
            return giveUpScript(error.text)
        }
        script.busy.insert(request.session)
        switch request.door {
        case .client(let number):
            script.calls[step] = ScriptState.Call(record: record, session: request.session, client: number)
            note("ask", plan.machines + number, "\(request.session) \(record) \(asked.line)")
            handle(clients[number], .call(ScriptState.call(of: step), asked))
        case .member(let member):
            guard let node = node(member) else { preconditionFailure("the reader lets no step name \(member)") }
            script.calls[step] = ScriptState.Call(record: record, session: request.session, client: nil)
            note("ask", node.index, "\(request.session) \(record) at the door: \(asked.line)")
            guard node.state != .down else {
                return stepAnswered(step, .failure(Failure(.ownerLost, "connection refused")))
            }
            callDoor(of: node, as: .step(step, node: node.index)) { .client($0, asked) }
        }
    }

    private func process(of session: String) -> ProcessNumber {
        if let process = script.processes[session] { return process }
        let process = nextProcess()
        script.processes[session] = process
        return process
    }

    // MARK: Answers

    func stepCompleted(_ step: Int, _ completion: Completion) {
        switch completion {
        case .answered(let reply, by: _): stepAnswered(step, .reply(reply))
        case .unanswered(let unanswered):
            probes.reach(unanswered: unanswered.reason)
            stepAnswered(step, .failure(unanswered.failure))
        }
    }

    /// A client process died with its requests: for its sessions their outcome is not known.
    func loseSteps(of client: SimulatedClient) {
        for step in script.calls.keys.sorted() where script.calls[step]?.client == client.index - plan.machines {
            stepAnswered(step, nil)
        }
    }

    /// Nil: never, since who asked is gone.
    func stepAnswered(_ step: Int, _ answer: Answer?) {
        guard let call = script.calls.removeValue(forKey: step),
            case .request(let request) = plan.timeline[step].action
        else { preconditionFailure("step \(step) is answered a request that it does not wait for") }
        script.busy.remove(call.session)
        let at = Instant(nanoseconds: now)
        let (observed, unmet): (ObservedAnswer, UnmetExpectation?)
        switch answer {
        case .reply(let reply):
            if reply.result.failure.map({ request.ends(with: $0.code) }) ?? true {
                history.complete(call.record, with: reply, at: at)
            }
            (observed, unmet) = script.requests.complete(plan.timeline[step], with: reply)
        case .failure(let failure):
            if request.ends(with: failure.code) { history.complete(call.record, failure: failure, at: at) }
            (observed, unmet) = script.requests.complete(plan.timeline[step], failing: ObservedAnswer(failure))
        case nil: (observed, unmet) = script.requests.complete(plan.timeline[step], failing: ObservedAnswer(.unknown))
        }
        if trace.isOn { trace.add(now, "--", "answer", "\(call.record) \(observed.description)") }
        if let unmet { script.unmet.append(unmet) }
        wakeScript(at: now)
    }

    // MARK: The end

    /// What the scenario expected and did not find.
    var unmetExpectations: [UnmetExpectation] {
        let own = Set(script.processes.values)
        let unmet = plan.expectations.unmet(by: history, except: own, probes: probes) { key in
            guard let place = keys.firstIndex(of: key.objectKey), let object = convergence?.found[place] else {
                return nil
            }
            return script.requests.observe(object)
        }
        return (script.unmet + unmet).sorted { $0.place < $1.place }
    }
}
