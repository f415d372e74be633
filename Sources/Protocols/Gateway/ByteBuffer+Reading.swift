// What the readers of Redis' and Riak's requests share.

import CoteriePrimitives
import NIOCore

extension ByteBuffer {
    /// Only the unread bytes count as held, so a few of them must not keep a long request in memory. A long backlog is copied only
    /// once as many bytes were read.
    @inlinable package mutating func releaseReadBytes() {
        if readerIndex > Swift.max(1 << 20, readableBytes) { self = detached }
    }
}
