// What a workload tells the engine, and what it hears back. Both are the same for all protocols.

import CoterieCausality
import CoterieClient
import CoterieClientMachine
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

/// Decides which requests are made, and checks their answers. The engine calls it on its event loop.
///
/// A session has one request in flight. Sessions are numbered from 0, so that a workload can keep their state in an array.
package protocol LoadWorkload: AnyObject {
    /// Begins a turn.
    func next(in session: Int, due: Instant) -> LoadStep
    func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep
}

/// What a session does next.
package enum LoadStep {
    case send(LoadRequest)
    /// Ends the turn. In a closed loop, the session's next turn begins after this time.
    case pause(TimeSpan)
    /// Ends the turn. After each delay, a further turn begins with this request, in a session of its own.
    case later([TimeSpan], (_ session: Int) -> LoadRequest)
    /// There are no more requests. Ends one session of a closed loop, and the arrivals of an open loop.
    case end

    /// Ends the turn.
    package static var done: LoadStep { .pause(.zero) }
}

package struct LoadRequest: Sendable {
    package enum Body: Sendable {
        /// The native client takes any request. The other protocols take a get, a put or a delete, and send no context or condition.
        case object(ClientRequest)
        /// One or more requests as they go over the wire. The answer stands for all their replies.
        case rendered(ByteBuffer, replies: Int, writes: Bool)
    }

    package var body: Body
    /// The number of the connection or native client that must carry the request; nil: any.
    package var route: Int?
    /// False: the request counts in no `LoadRecord`.
    package var isMeasured = true

    package init(_ body: consuming Body, route: Int? = nil) {
        self.body = body
        self.route = route
    }

    package static func get(_ key: consuming ObjectKey, _ options: RequestOptions = RequestOptions()) -> Self {
        Self(.object(ClientRequest(key: key, operation: .get, options: options)))
    }

    package static func put(
        _ key: consuming ObjectKey, _ value: consuming ByteBuffer, context: VersionVector? = nil,
        _ options: RequestOptions = RequestOptions()
    ) -> Self {
        let put = Operation.put(Content(value), context: context, condition: nil)
        return Self(.object(ClientRequest(key: key, operation: put, options: options)))
    }

    package static func delete(_ key: ObjectKey, _ options: RequestOptions = RequestOptions()) -> Self {
        Self(.object(ClientRequest(key: key, operation: .delete(context: nil, condition: nil), options: options)))
    }

    /// A command in Redis' protocol.
    package static func redis(_ words: [String], writes: Bool = true) -> Self {
        let text = "*\(words.count)\r\n" + words.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined()
        return Self(.rendered(ByteBuffer(string: text), replies: 1, writes: writes))
    }

    var isRead: Bool {
        switch body {
        case .object(let request): !request.operation.isWrite
        case .rendered(_, _, let writes): !writes
        }
    }
}

package struct LoadReply: Sendable {
    package var failure: LoadFailure?
    /// How many values were found. Nil if the reply is not one that carries values.
    package var found: Int?
    /// The whole reply, through the native client.
    package var native: ClientReply?
    /// Through the other clients: a value or a number of the reply, and its causal context as the protocol writes it.
    package var value: ByteBuffer?
    var wireContext: ByteBuffer?
    /// The client was restarted, so that nobody learns the outcome.
    package var isAbandoned = false

    package init(failure: LoadFailure? = nil, found: Int? = nil) {
        self.failure = failure
        self.found = found
    }

    /// Only the native client tells it.
    package var context: VersionVector? {
        switch native?.result {
        case .object(let object): object.context
        case .stored(let context, _): context
        case .failed, nil: nil
        }
    }

    /// The values that were read. Only the native client tells all siblings.
    package var values: [ByteBuffer] {
        guard case .object(let object) = native?.result else { return value.map { [$0] } ?? [] }
        return object.siblings.map { (try? Content(decoding: $0.payload).value) ?? $0.payload }
    }
}

extension LoadReply {
    package init(_ reply: consuming ClientReply) {
        self.init()
        switch reply.result {
        case .object(let object): found = object.siblings.count
        case .stored: break
        case .failed(let refusal): failure = LoadFailure(refusal)
        }
        native = reply
    }

    package init(_ error: CoterieError) {
        let outcome: Failure.Outcome = error.outcome == .unknown ? .unknown : .notApplied
        self.init(failure: LoadFailure(error.code.rawValue, error.message, outcome: outcome))
        guard let code = error.errorCode, let receipt = error.receipt else { return }
        native = ClientReply(result: .failed(Failure(code, error.message, outcome: outcome)), receipt: receipt)
    }
}

/// A request that has not succeeded, in the words of its protocol.
package struct LoadFailure: Error, Equatable, CustomStringConvertible {
    package let code: String
    package let message: String
    package let outcome: Failure.Outcome

    package init(_ code: String, _ message: String, outcome: Failure.Outcome = .notApplied) {
        (self.code, self.message, self.outcome) = (code, message, outcome)
    }

    init(_ failure: Failure) { self.init(failure.code.description, failure.message, outcome: failure.outcome) }

    package var description: String { "\(code): \(message)" }
    package var isUnmetCondition: Bool { code == ErrorCode.preconditionFailed.description }
}

extension ErrorCode {
    init?(named name: String) {
        guard let code = Self.allCases.first(where: { $0.description == name }) else { return nil }
        self = code
    }
}

extension CoterieError {
    /// The code of a node's or the client's failure, if the protocol has one.
    package var errorCode: ErrorCode? { ErrorCode(named: code.rawValue) }
}

extension Array {
    /// Stores a session's state. The array grows as far as needed.
    package mutating func set(_ element: Element, ofSession session: Int) {
        while count <= session { append(element) }
        self[session] = element
    }
}
