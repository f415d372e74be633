// Turns the steps of a timeline into requests, and their answers into what a scenario can expect. Both stages use it.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// What the steps have written, and what the named ones were answered.
public struct StepRequests: Sendable {
    private struct Answer {
        let observed: ObservedAnswer
        /// What a later write may bring.
        var context: VersionVector?
        /// What a later read may demand.
        var floor: VersionVector?
    }

    /// A step refers to one that was answered without a context.
    public struct MissingContext: Error {
        public let text: String
    }

    /// By the names of their steps.
    private var answers: [String: Answer] = [:]
    /// The names that steps gave to their values.
    private var values: [ValueID: String] = [:]
    /// Steps with one id send one request, and are one operation of the history.
    private var identified: [Int: (request: ClientRequest, record: RecordID)] = [:]

    public init() {}

    public func isAnswered(_ name: String) -> Bool { answers[name] != nil }

    // MARK: Requests

    /// - Parameters:
    ///   - fresh: gives a value that nobody has written.
    ///   - record: enters a new operation into the history.
    public mutating func call(_ step: DirectedRequest, fresh: () -> ValueID, record: (ClientRequest) -> RecordID)
        throws(MissingContext) -> (request: ClientRequest, record: RecordID)
    {
        if let id = step.id, let first = identified[id] {
            return (
                ClientRequest(key: first.request.key, operation: first.request.operation, options: options(step)),
                first.record
            )
        }
        let context = try vector(\.context, of: step.context, for: "context")
        var request = ClientRequest(
            key: step.key.objectKey, operation: operation(step, context, fresh), options: options(step))
        request.options.floor = try vector(\.floor, of: step.floor, for: "floor")
        let call = (request, record(request))
        if let id = step.id { identified[id] = call }
        return call
    }

    private func vector(_ part: KeyPath<Answer, VersionVector?>, of name: String?, for parameter: String)
        throws(MissingContext) -> VersionVector?
    {
        guard let name else { return nil }
        guard let vector = answers[name]?[keyPath: part] else {
            let answer = answers[name]?.observed.description ?? "nothing yet"
            throw MissingContext(text: "\(parameter): \(name) was answered \(answer), without a context")
        }
        return vector
    }

    private func options(_ step: DirectedRequest) -> RequestOptions {
        var options = RequestOptions()
        let quorums = step.quorums
        (options.r, options.w, options.pr, options.pw, options.dw) = (
            quorums.r, quorums.w, quorums.pr, quorums.pw, quorums.dw
        )
        (options.notfoundOK, options.basicQuorum, options.sloppy) = (
            quorums.notfoundOK, quorums.basicQuorum, quorums.sloppy
        )
        (options.timeout, options.ordered) = (step.timeout, step.ordered)
        options.operationID = step.id.map { OperationID(client: 1, number: UInt64($0)) }
        return options
    }

    private mutating func operation(_ step: DirectedRequest, _ context: VersionVector?, _ fresh: () -> ValueID)
        -> CoterieWire.Operation
    {
        let condition: Condition? =
            switch step.condition {
            case nil: nil
            case .absent?: .absent
            case .present?: .present
            case .unchanged?: .unmodified(context ?? VersionVector())
            }
        switch step.verb {
        case .get: return .get
        case .delete: return .delete(context: context, condition: condition)
        case .put(let name):
            let value = fresh()
            values[value] = name
            return .put(Content(value.payload(bytes: step.bytes)), context: context, condition: condition)
        }
    }

    // MARK: Answers

    /// Takes a step's answer, and tells which expectation it does not meet.
    public mutating func complete(_ step: Step, with reply: ClientReply) -> (ObservedAnswer, UnmetExpectation?) {
        let receipt = reply.receipt
        switch reply.result {
        case .object(let object):
            var observed = observe(object)
            (observed.met, observed.position) = (receipt.met, receipt.position)
            return complete(step, Answer(observed: observed, context: object.context, floor: object.context))
        case .stored(let context, _):
            let observed = ObservedAnswer(.ok, met: receipt.met, position: receipt.position)
            return complete(step, Answer(observed: observed, context: context, floor: receipt.floor(context)))
        case .failed(let failure): return complete(step, failing: ObservedAnswer(failure))
        }
    }

    /// The same for a request that failed, or whose client died.
    public mutating func complete(_ step: Step, failing observed: ObservedAnswer) -> (ObservedAnswer, UnmetExpectation?)
    {
        complete(step, Answer(observed: observed))
    }

    private mutating func complete(_ step: Step, _ answer: Answer) -> (ObservedAnswer, UnmetExpectation?) {
        if let name = step.name { answers[name] = answer }
        guard case .request(let request) = step.action, let expected = request.expected else {
            return (answer.observed, nil)
        }
        let problem = expected.problem(with: answer.observed) { answers[$0]?.observed.position }
        return (answer.observed, problem.map { UnmetExpectation($0, at: expected.place) })
    }

    /// The values of an object, by the names that steps gave them.
    public func observe(_ object: CausalObject) -> ObservedAnswer { observe(object.siblings.map(SeenValue.init)) }

    public func observe(_ siblings: [SeenValue]) -> ObservedAnswer {
        let names = siblings.map { $0.value.flatMap { values[$0] } ?? "?" }
        return ObservedAnswer(names.isEmpty ? .notFound : .ok, values: names)
    }
}

extension ObservedAnswer {
    init(_ failure: Failure) { self.init(failure.outcome == .unknown ? .unknown : .refused, code: failure.code) }
}

extension DirectedRequest {
    /// Whether its operation of the history ends with a failure. One with an id stays open for its retries, unless its condition failed.
    public func ends(with code: ErrorCode?) -> Bool { id == nil || code == .preconditionFailed }
}
