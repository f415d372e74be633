// One request from its head to the end of its answer: the steps of its route, then whether the connection goes on.

import CoterieCausality
import CoterieGateway
import CoterieWire
import HTTPTypes
import NIOCore
import Tracing

/// Confined to its connection's event loop. A request runs to its end even if its client has gone.
final class CallRunner: @unchecked Sendable {
    private let connection: HTTPConnection
    let head: RequestHead
    private let routes: Routes
    private let call: Call
    /// Whose span the request belongs to; nil where nobody traces.
    private let trace: ServiceContext?

    /// A request that began ahead of its turn gives no answer until `takeTurn`.
    private var isAhead = false
    /// What such a request goes on with then, and the bytes that this holds.
    private var held: (next: () throws -> Step, bytes: Int)?

    init(_ head: RequestHead, routes: Routes, on connection: HTTPConnection) {
        self.connection = connection
        self.head = head
        self.routes = routes
        call = Call(
            method: head.method, target: head.target, headers: head.fields, host: head.host,
            hasInvalidUTF8: head.hasInvalidUTF8
        ) { [lacksLength = head.lacksLength] limit in
            if lacksLength { throw Problem.lengthMissing }
            return try await connection.body(within: limit)
        }
        trace = connection.service.tracer.map { tracer in
            var context = ServiceContext.topLevel
            tracer.extract(head.fields, into: &context, using: HeaderReader())
            return context
        }
    }

    /// - Parameter isAhead: earlier requests are not answered yet. Only a read of the node then begins.
    /// - Returns: whether the request is such a read, beside which the next one may begin.
    func begin(isAhead: Bool = false) -> Bool {
        self.isAhead = isAhead
        var isRead = false
        do {
            if let problem = head.problem { throw problem }
            let step = try routes.begin(call)
            if case .perform(let request, _) = step { isRead = !request.operation.isWrite }
            if isAhead, !isRead { held = ({ step }, 0) } else { take(step) }
        } catch {
            if isAhead { held = ({ throw error }, 0) } else { run { throw error } }
        }
        return isRead && head.isBareRead && head.keepsAlive
    }

    /// All earlier requests are answered.
    func takeTurn() {
        isAhead = false
        guard let (next, bytes) = held.take() else { return }
        connection.holdResults(-bytes)
        run(next)
    }

    private func take(_ reply: ClientReply, _ next: @escaping @Sendable (ClientReply) throws -> Step) {
        guard isAhead else { return run { try next(reply) } }
        let bytes = if case .object(let object) = reply.result { object.memory } else { 0 }
        held = ({ try next(reply) }, bytes)
        connection.holdResults(bytes)
    }

    private func run(_ next: () throws -> Step) {
        do {
            take(try next())
        } catch let problem as Problem {
            respond(routes.answer(call, with: problem))
        } catch is RequestBodyReader.CutOff {
            connection.refuseMalformed()
        } catch {
            respond(Answer(.internalServerError))
        }
    }

    private func take(_ step: consuming Step) {
        switch consume step {
        case .answer(let answer): respond(routes.answer(call, with: answer))
        case .body(let limit, let next):
            if head.lacksLength { return respond(routes.answer(call, with: Problem.lengthMissing)) }
            connection.collectBody(limit) { body in self.run { try next(body.get()) } }
        case .perform(let request, let next):
            traced {
                routes.data.perform(request, from: isAhead ? connection.flow : nil) { [self] reply in
                    if connection.eventLoop.inEventLoop { return take(reply, next) }
                    connection.eventLoop.execute { self.take(reply, next) }
                }
            }
        case .task(let work): inTask(work) { step in self.run(step.get) }
        }
    }

    /// The gateway finds the trace in the task-local context, which a new task inherits.
    private func traced(_ body: () -> Void) {
        if let trace { ServiceContext.withValue(trace, operation: body) } else { body() }
    }

    /// Calls back on the event loop.
    private func inTask<Value: Sendable>(
        _ work: @escaping @Sendable () async throws -> Value,
        then done: @escaping @Sendable (Result<Value, any Error>) -> Void
    ) {
        traced { connection.service.tasks.run(work, on: connection.eventLoop, then: done) }
    }

    // MARK: The answer

    private func respond(_ answer: consuming Answer) {
        // Without chunks only the end of the connection can end a body of unknown length.
        if !head.keepsAlive || (head.isHTTP10 && answer.more != nil) { answer.closesConnection = true }
        guard !answer.closesConnection, head.hasBody, !connection.isBodyAsked else { return send(answer) }
        // An unread body might last for ever. A client that waits for leave to send one does not get it.
        if head.isChunked || head.expectsContinue {
            answer.closesConnection = true
            return send(answer)
        }
        connection.collectBody(Self.mostDiscarded) { [answer] body in
            var answer = answer
            if case .failure = body { answer.closesConnection = true }
            self.send(answer)
        }
    }

    /// Of a body that nobody wants: to read more takes longer than to connect anew.
    private static let mostDiscarded = Call.BodyLimit(bytes: 64 << 10, what: "a body", name: "")

    private func send(_ answer: consuming Answer) {
        if answer.closesConnection || connection.service.tasks.isStopping {
            answer.headers[.connection] = "close"
        } else if head.isHTTP10 {
            answer.headers[.connection] = "keep-alive"
        }
        guard let more = answer.more else { return sendWhole(answer, length: answer.body.readableBytes) }
        guard head.method == .head else { return stream(answer, more) }
        inTask(answer.length) { [self, answer] length in
            guard let length = try? length.get() else { return connection.abandonAnswer() }
            sendWhole(answer, length: length)
        }
    }

    private func sendWhole(_ answer: Answer, length: Int) {
        let body = head.method == .head ? nil : answer.body
        ResponseEncoding.write(answer, framing: .length(length), body: body, to: connection.write)
        connection.endAnswer(closing: answer.closesConnection, bytes: length)
    }

    private func stream(_ answer: Answer, _ more: @escaping @Sendable (Answer.Write) async throws -> Void) {
        let isChunked = !head.isHTTP10
        ResponseEncoding.write(answer, framing: isChunked ? .chunks : .endOfConnection, body: nil, to: connection.write)
        connection.flush()
        inTask { [connection] in
            try await more { try await connection.send(isChunked ? ResponseEncoding.chunk($0) : $0) }
        } then: { [connection] result in
            guard case .success = result else { return connection.abandonAnswer() }
            if isChunked { connection.write(ResponseEncoding.lastChunk) }
            connection.endAnswer(closing: answer.closesConnection)
        }
    }
}

/// Headers, as tracers read them: `traceparent` and its kind.
private struct HeaderReader: Extractor {
    func extract(key: String, from headers: HTTPFields) -> String? { HTTPField.Name(key).flatMap { headers[$0] } }
}
