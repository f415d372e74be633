// The HTTP port of a node that has no layout yet. It answers health checks, so that a supervisor can tell a node that waits from one
// that is dead. Nothing here needs a login, because nothing is told but that the node waits.

import CoterieAccess
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore
import NIOHTTP1

/// Answers `/live` with 200, and everything else with 503. Any thread.
package final class WaitingListener: Sendable {
    private let listener = ClientListener(maxConnections: 64, refusal: ByteBuffer())

    package init() {}

    /// - Parameter reason: why the node is not ready.
    /// - Returns: the port.
    @discardableResult
    package func listen(at bind: Endpoint, reason: String, control: AccessControl, on loop: any EventLoop)
        async throws(ListenError) -> Int
    {
        try await listener.listen(host: bind.host, port: bind.port, on: loop, limits: Limits()) { _ in
            { channel in
                try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                _ = try control.guardConnection(channel)
                return WaitingHandler(reason: reason)
            }
        }
    }

    /// Returns when the port is free.
    package func stop() async { await listener.stop(within: .milliseconds(100)) }
}

/// Answers one request, and closes the connection.
private final class WaitingHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let reason: String
    private var deadline: Scheduled<Void>?

    /// Silent connections would use up the few that there may be.
    private static let timeout = TimeAmount.seconds(10)

    init(reason: String) { self.reason = reason }

    func handlerAdded(context: ChannelHandlerContext) {
        deadline = context.eventLoop.assumeIsolated().scheduleTask(in: Self.timeout) { context.close(promise: nil) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { deadline.take()?.cancel() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let request) = unwrapInboundIn(data) else { return }
        let isLive = request.uri.prefix { $0 != "?" } == "/live" && (request.method == .GET || request.method == .HEAD)
        let body = ByteBuffer(string: isLive ? "live\n" : "not ready: \(reason)\n")
        var head = HTTPResponseHead(version: .http1_1, status: isLive ? .ok : .serviceUnavailable)
        head.headers = [
            "Content-Type": "text/plain", "Content-Length": "\(body.readableBytes)", "Connection": "close",
        ]
        if !isLive { head.headers.add(name: "X-Coterie-Error", value: NodeStatus.notAMemberCode) }
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        if request.method != .HEAD { context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil) }
        context.writeAndFlush(wrapOutboundOut(.end(nil))).assumeIsolated().whenComplete { _ in
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
