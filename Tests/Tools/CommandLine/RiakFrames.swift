// A client of Riak's protocol buffers that knows nothing but frames.

import NIOCore
import NIOPosix

/// Sends frames, says that there are no more, and returns all that is answered.
func askRiak(_ port: Int, _ frames: [ByteBuffer]) async throws -> ByteBuffer {
    let connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        .connect(host: "127.0.0.1", port: port) { channel in
            channel.eventLoop.makeCompletedFuture {
                try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                    wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
            }
        }
    return try await connection.executeThenClose { inbound, outbound in
        try await outbound.write(contentsOf: frames)
        outbound.finish()
        return try await inbound.reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1) }
    }
}
