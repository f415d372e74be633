// What others see of a client's requests: swift-metrics' timers, swift-distributed-tracing's spans. Without a backend both
// cost next to nothing.

import CoterieTypes
import CoterieWire
import Metrics
import NIOCore
import Tracing

/// A request's trace, as tracers write headers.
private struct TraceWriter: Injector {
    func inject(_ value: String, forKey key: String, into trace: inout [NamedValue]) {
        trace.append(NamedValue(key, value))
    }
}

/// The timers and the tracer of one client.
struct Observation: Sendable {
    /// By operation, then by outcome.
    private let timers: [Kind: [Outcome: Timer]]
    private let tracer: (any Tracer)?

    private enum Kind: String, CaseIterable {
        case get, put, update, delete

        init(_ operation: CoterieWire.Operation) {
            self =
                switch operation {
                case .get: .get
                case .put: .put
                case .update: .update
                case .delete: .delete
                }
        }
    }

    private enum Outcome: String, CaseIterable {
        case ok
        case notApplied = "not_applied"
        case unknown
    }

    init(metrics: (any MetricsFactory)?, tracer: (any Tracer)?) {
        let factory = metrics ?? MetricsSystem.factory
        var timers: [Kind: [Outcome: Timer]] = [:]
        for kind in Kind.allCases {
            for outcome in Outcome.allCases {
                timers[kind, default: [:]][outcome] = Timer(
                    label: "coterie_client_request_duration",
                    dimensions: [("operation", kind.rawValue), ("outcome", outcome.rawValue)], factory: factory)
            }
        }
        self.timers = timers
        self.tracer = tracer
    }

    /// Times a request, and spans it. The node that carries it is told of the span.
    func of(
        _ request: ClientRequest, _ perform: (ClientRequest) async -> Result<ClientReply, CoterieError>
    ) async -> Result<ClientReply, CoterieError> {
        let kind = Kind(request.operation)
        let tracer = tracer ?? InstrumentationSystem.tracer
        let span = tracer.startSpan("coterie \(kind.rawValue)", ofKind: .client)
        var (request, trace) = (request, request.trace)
        tracer.inject(span.context, into: &trace, using: TraceWriter())
        // To change a request allocates, and mostly nobody traces.
        if trace != request.trace { request.trace = trace }
        if span.isRecording {
            span.attributes["db.system.name"] = "coterie"
            span.attributes["db.operation.name"] = kind.rawValue
            span.attributes["db.namespace"] = String(buffer: request.key.type)
            span.attributes["db.collection.name"] = String(buffer: request.key.bucket)
        }
        let start = NIODeadline.now()
        let result = await perform(request)
        let outcome: Outcome
        switch result {
        case .success(let reply):
            outcome = .ok
            if span.isRecording { span.attributes["coterie.replicas.met"] = reply.receipt.met }
        case .failure(let error):
            outcome = error.outcome == .unknown ? .unknown : .notApplied
            if span.isRecording {
                span.attributes["error.type"] = error.code.rawValue
                span.attributes["coterie.outcome"] = outcome.rawValue
                span.setStatus(SpanStatus(code: .error, message: error.message))
            }
        }
        timers[kind]?[outcome]?.recordNanoseconds((NIODeadline.now() - start).nanoseconds)
        span.end()
        return result
    }
}
