// Spans of the requests that this node carries: one for each, from the moment it is given to the machine until it is answered.
// It is a child of the client's span where the door can say which that is: HTTP by its headers, the native protocol by
// `ClientRequest.trace`. What other nodes do for a request is told by its receipt.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore
import Tracing

/// The spans of one node. Confined to its event loop. Where nobody traces there is none, and a request pays for a look at nil.
final class RequestSpans: @unchecked Sendable {
    private let tracer: any Tracer
    private let node: String
    /// Of native clients, whose answers find their way by the request's id.
    private var open: [ConnectionID: [RequestID: any Span]] = [:]

    /// - Parameter tracer: nil where nobody traces.
    init?(_ tracer: (any Tracer)?, node: String) {
        guard let tracer else { return nil }
        self.tracer = tracer
        self.node = node
    }

    func begin(_ request: ClientRequest, in context: ServiceContext?) -> any Span {
        var context = context ?? .topLevel
        if !request.trace.isEmpty { tracer.extract(request.trace, into: &context, using: TraceReader()) }
        let operation = request.operation.name
        let span = tracer.startSpan("coterie \(operation)", context: context, ofKind: .server)
        if span.isRecording {
            span.attributes["db.system.name"] = "coterie"
            span.attributes["db.operation.name"] = operation
            span.attributes["db.namespace"] = String(buffer: request.key.type)
            span.attributes["db.collection.name"] = String(buffer: request.key.bucket)
            span.attributes["coterie.node"] = node
        }
        return span
    }

    func end(_ span: any Span, _ reply: ClientReply) {
        if span.isRecording {
            span.attributes["coterie.replicas.asked"] = reply.receipt.asked.quorum
            span.attributes["coterie.replicas.met"] = reply.receipt.met
            if let failure = reply.result.failure {
                span.attributes["error.type"] = "\(failure.code)"
                span.attributes["coterie.outcome"] = failure.outcome == .unknown ? "unknown" : "not_applied"
                span.setStatus(SpanStatus(code: .error, message: failure.message))
            }
        }
        span.end()
    }

    // MARK: Native clients

    func received(_ request: Request, from client: ConnectionID) {
        guard open[client]?[request.id] == nil else { return }
        open[client, default: [:]][request.id] = begin(request.request, in: nil)
    }

    func answered(_ response: Response, to client: ConnectionID) {
        guard let span = open[client]?.removeValue(forKey: response.id) else { return }
        end(span, response.reply)
    }

    /// Nobody waits for the answers any more.
    func disconnected(_ client: ConnectionID) {
        for span in open.removeValue(forKey: client)?.values.map({ $0 }) ?? [] {
            span.setStatus(SpanStatus(code: .error, message: "the client is gone"))
            span.end()
        }
    }
}

/// A request's trace, as tracers read headers.
private struct TraceReader: Extractor {
    func extract(key: String, from trace: [NamedValue]) -> String? { trace.first { $0.name == key }?.value }
}

extension NodeSettings {
    /// Who traces; nil where nobody does.
    var activeTracer: (any Tracer)? {
        let tracer = tracer ?? InstrumentationSystem.tracer
        return tracer is NoOpTracer ? nil : tracer
    }
}
