// What the door adds to a connection's pipeline beside the server's own handlers.

import CoterieAccess
import CoterieTransport
import NIOCore

/// Enters its connection into the registry, and leaves it at the end.
final class RegisteringHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny
    typealias InboundOut = NIOAny

    private let registry: ConnectionRegistry
    private let hold: ClientHold
    private let control: AccessControl

    init(_ registry: ConnectionRegistry, _ hold: ClientHold, _ control: AccessControl) {
        self.control = control
        self.registry = registry
        self.hold = hold
    }

    func handlerAdded(context: ChannelHandlerContext) {
        // Before the HTTP encoder, so that its bytes leave as they are.
        try? context.pipeline.syncOperations.addHandler(InterimAnswerHandler(), position: .first)
        var connectionGuard: ConnectionGuard?
        do {
            try WireDetailsHandler.add(to: context.pipeline.syncOperations)
            connectionGuard = try control.guardConnection(context.channel)
        } catch {
            context.close(promise: nil)
        }
        if !registry.add(context.channel, under: connectionGuard) {
            try? context.pipeline.syncOperations.addHandler(RefusingHandler(Self.refusal), position: .first)
        }
    }

    private static let refusal = {
        let text = "too many connections (http.maxConnections)\n"
        return ByteBuffer(
            string:
                "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\nContent-Type: text/plain\r\n"
                + "Content-Length: \(text.utf8.count)\r\n\r\n" + text)
    }()

    func handlerRemoved(context: ChannelHandlerContext) {
        registry.remove(context.channel)
        hold.end()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if !hold.holdsAnswers(in: context.channel) { context.close(promise: nil) }
        context.fireChannelWritabilityChanged()
    }
}

/// Writes `100 Continue` past the encoder, which knows final answers only. A client that sent `Expect: 100-continue`
/// waits for it before it sends its body.
final class InterimAnswerHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private var context: ChannelHandlerContext?

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    private func writeContinue() {
        guard let context else { return }
        context.writeAndFlush(NIOAny(ByteBuffer(string: "HTTP/1.1 100 Continue\r\n\r\n")), promise: nil)
    }

    /// Writes it on the connection's event loop, behind all answers that were given before.
    static func writeContinue(on channel: any Channel) {
        channel.eventLoop.execute {
            try? channel.pipeline.syncOperations.handler(type: InterimAnswerHandler.self).writeContinue()
        }
    }
}
