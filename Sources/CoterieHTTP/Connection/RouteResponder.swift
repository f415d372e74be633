// Between the server and the routes: a request's head and body become a `Call`, its `Answer` a response.

import CoterieAccess
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import HTTPTypes
import Hummingbird
import HummingbirdCore
import NIOCore
import Tracing

/// What the server tells of a request's connection.
struct DoorContext: InitializableFromSource {
    let channel: any Channel

    init(source: ApplicationRequestContextSource) { channel = source.channel }
}

/// Headers, as tracers read them: `traceparent` and its kind.
private struct HeaderReader: Extractor {
    func extract(key: String, from headers: HTTPFields) -> String? { HTTPField.Name(key).flatMap { headers[$0] } }
}

/// Answers the server's requests by the routes.
struct RouteResponder: HTTPResponder {
    let routes: Routes
    let control: AccessControl
    let settings: HTTPListener.Settings
    let registry: ConnectionRegistry
    let budget: ByteBudget
    /// Nil where nobody traces.
    let tracer: (any Tracer)?

    func respond(to request: Request, context: DoorContext) async throws -> Response {
        guard let tracer else { return try await answer(request, context) }
        var span = ServiceContext.current ?? .topLevel
        tracer.extract(request.headers, into: &span, using: HeaderReader())
        return try await ServiceContext.withValue(span) { try await answer(request, context) }
    }

    private func answer(_ request: Request, _ context: DoorContext) async throws -> Response {
        let head = RequestHead(request.head)
        let reader = RequestBodyReader(
            request, expectsContinue: head.expectsContinue, channel: context.channel, timeout: settings.bodyTimeout,
            budget: budget)
        var call = Call(method: request.method, target: request.head.path ?? "")
        call.headers = request.headers
        call.host = request.head.authority
        call.hasInvalidUTF8 = head.details.contains(.invalidUTF8)
        call.problem = head.problem
        call.body = { try await reader.collect($0) }
        var routes = routes
        routes.session = AccessSession(
            control, speaking: "http", address: context.channel.remoteAddress.map { "\($0.endpoint)" } ?? "",
            connection: registry.connectionGuard(of: context.channel))
        var answer = try await routes.answer(call)
        // Without chunks only the end of the connection can end a body of unknown length.
        if !head.keepsAlive || (head.isHTTP10 && answer.more != nil) { answer.closesConnection = true }
        if !answer.closesConnection, await !reader.discardUnread() { answer.closesConnection = true }
        if answer.closesConnection || registry.isStopping {
            answer.headers[.connection] = "close"
        } else if head.isHTTP10 {
            answer.headers[.connection] = "keep-alive"
        }
        if let more = answer.more, request.method != .head {
            let closes = answer.closesConnection
            let body = ResponseBody { writer in
                nonisolated(unsafe) var pieces = writer
                try await more { piece in try await pieces.write(piece) }
                try await pieces.finish(nil)
                if closes { end(context.channel) }
            }
            return Response(status: answer.status, headers: answer.headers, body: body)
        }
        var body = ResponseBody(byteBuffer: answer.body)
        answer.headers[.contentLength] = String(try await answer.length())
        if request.method == .head { body = ResponseBody() }
        if answer.closesConnection {
            body = ending(context.channel, behind: request.method == .head ? nil : answer.body)
        }
        return Response(status: answer.status, headers: answer.headers, body: body)
    }

    /// A body behind which the connection ends: at once in the direction of the client, which sees that nothing more
    /// comes; a while later altogether, for as long as what the client still sends must be taken and thrown away, so
    /// that it gets to read the answer.
    private func ending(_ channel: any Channel, behind body: ByteBuffer?) -> ResponseBody {
        ResponseBody(contentLength: body?.readableBytes) { writer in
            if let body { try await writer.write(body) }
            try await writer.finish(nil)
            end(channel)
        }
    }

    private func end(_ channel: any Channel) {
        let linger = TimeAmount.nanoseconds(settings.lingerTimeout.nanoseconds)
        channel.close(mode: .output, promise: nil)
        _ = channel.eventLoop.scheduleTask(in: linger) { channel.close(promise: nil) }
    }
}
