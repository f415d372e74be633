// The end of a connection whose client is still to get its answers.

import NIOCore

extension ChannelHandlerContext {
    /// Ends the connection when all that was written before has left it. Event loop only.
    public func closeBehindWrites() {
        let last = eventLoop.makePromise(of: Void.self)
        last.futureResult.assumeIsolated().whenComplete { _ in self.close(promise: nil) }
        writeAndFlush(NIOAny(ByteBuffer()), promise: last)
    }
}
