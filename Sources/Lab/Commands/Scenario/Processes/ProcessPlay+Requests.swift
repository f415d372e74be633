// The requests of a timeline: asked through the public client, at a node's own door or at a client process, and recorded
// as the workload's are.

import CoterieClient
import CoterieHistory
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieSimulation
import CoterieWire
import Synchronization

extension ProcessPlay {
    /// Asks it in the name of its session. False where it refers to a step that was not answered as it had to be.
    func ask(_ request: DirectedRequest, _ step: Step) async throws -> Bool {
        if let earlier = state.withLock({ $0.underWay[request.session] }) { await earlier.value }
        try Task.checkCancellation()
        let process = process(of: request.session)
        let call: (request: ClientRequest, record: RecordID)
        do {
            call = try state.withLock { state in
                try state.requests.call(
                    request, fresh: { recorder.freshValue() },
                    record: { recorder.call($0, by: process) })
            }
        } catch let missing as StepRequests.MissingContext {
            miss(missing.text, at: step.place)
            return false
        }
        let task = Task { await self.perform(request, call.request, step, call.record) }
        state.withLock { $0.underWay[request.session] = task }
        if request.waits {
            await withTaskCancellationHandler {
                await task.value
            } onCancel: {
                task.cancel()
            }
        }
        return true
    }

    private func process(of session: String) -> ProcessNumber {
        if let process = state.withLock({ $0.processes[session] }) { return process }
        let process = recorder.newProcess()
        state.withLock { $0.processes[session] = process }
        return process
    }

    private func perform(_ request: DirectedRequest, _ asked: ClientRequest, _ step: Step, _ record: RecordID) async {
        let (observed, unmet): (ObservedAnswer, UnmetExpectation?)
        do throws(CoterieError) {
            let (client, index, life) = door(request.door)
            let reply = try await client.perform(asked)
            if let index, clients.life(of: index) != life {
                (observed, unmet) = state.withLock { $0.requests.complete(step, failing: ObservedAnswer(.unknown)) }
            } else {
                recorder.complete(record, with: LoadReply(reply))
                (observed, unmet) = state.withLock { $0.requests.complete(step, with: reply) }
            }
        } catch {
            if request.ends(with: error.errorCode) { recorder.complete(record, with: LoadReply(error)) }
            let failed = ObservedAnswer(error.outcome == .unknown ? .unknown : .refused, code: error.errorCode)
            (observed, unmet) = state.withLock { $0.requests.complete(step, failing: failed) }
        }
        note("\(record) \(observed.description)")
        if let unmet { miss(unmet.text, at: unmet.place) }
    }

    private func door(_ name: ProcessName) -> (CoterieClient, index: Int?, life: Int) {
        switch name {
        case .client(let index):
            let (client, life) = clients.client(index)
            return (client, index, life)
        case .member(let number):
            let place = layout.members.firstIndex { $0.number == number } ?? 0
            return (clients.door(place), nil, 0)
        }
    }
}
