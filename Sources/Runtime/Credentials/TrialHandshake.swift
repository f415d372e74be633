// A node's handshake with itself, in memory. Only the library that makes the real handshakes knows which certificates work in them.

import CoterieTransport
import NIOCore
import NIOEmbedded
import NIOSSL

extension NodeTLS.Contexts {
    /// Has the node dial itself as a peer, so that each end verifies the other.
    /// - Returns: nil if bytes get through; otherwise the errors of both ends.
    func errorsOfTrialHandshake() -> [any Error]? {
        let loop = EmbeddedEventLoop()
        let (dialler, acceptor) = (EmbeddedChannel(loop: loop), EmbeddedChannel(loop: loop))
        let outcome = Outcome()
        defer {
            for channel in [dialler, acceptor] { channel.close(promise: nil) }
            // TLS waits a while for the other end before it closes.
            loop.advanceTime(by: .hours(1))
        }
        do {
            try acceptor.pipeline.syncOperations.addHandlers(NIOSSLServerHandler(context: forPeers), outcome)
            try dialler.pipeline.syncOperations.addHandlers(
                NIOSSLClientHandler(context: dialling, serverHostname: nil), outcome)
            let nowhere = try SocketAddress(ipAddress: "0.0.0.0", port: 0)
            for channel in [acceptor, dialler] { channel.connect(to: nowhere, promise: nil) }
            dialler.writeAndFlush(ByteBuffer(integer: UInt8(0)), promise: nil)
            while try dialler.pass(to: acceptor) || acceptor.pass(to: dialler) {}
        } catch {
            outcome.errors.append(error)
        }
        return outcome.hasRead ? nil : outcome.errors
    }
}

/// The last handler of both ends.
private final class Outcome: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    var hasRead = false
    var errors: [any Error] = []

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { hasRead = true }
    func errorCaught(context: ChannelHandlerContext, error: any Error) { errors.append(error) }
}

extension EmbeddedChannel {
    /// - Returns: whether there was anything to pass on.
    fileprivate func pass(to other: EmbeddedChannel) throws -> Bool {
        guard let bytes = try readOutbound(as: ByteBuffer.self) else { return false }
        other.pipeline.fireChannelRead(bytes)
        other.pipeline.fireChannelReadComplete()
        return true
    }
}
