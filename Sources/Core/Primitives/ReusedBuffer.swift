// A new ByteBuffer takes two allocations. Many are done with before the next one is made: those can have the same memory.
//
// What must hold: bytes that were handed out never change. That is ByteBuffer's copy on write.

import NIOCore

/// Makes small buffers one after the other, each in the memory of the last where nobody holds that any more.
public struct ReusedBuffer: Sendable {
    @usableFromInline var last = ByteBuffer()

    /// Longer ones are not kept.
    @inlinable static var longest: Int { 4 << 10 }

    public init() {}

    /// What `body` writes, which is at most so many bytes. It holds no more memory than a new buffer would.
    @inlinable @inline(__always)
    public mutating func next(atMost size: Int, _ body: (inout ByteWriter) -> Void) -> ByteBuffer {
        if size <= last.capacity, last.capacity < 2 * size { last.clear() } else { last = ByteBuffer(capacity: size) }
        last.write(atMost: size, body)
        return size <= Self.longest ? last : exchange(&last, with: ByteBuffer())
    }
}
