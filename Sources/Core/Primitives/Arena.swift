// A new ByteBuffer takes two allocations, and a request makes a dozen short-lived ones. An arena cuts them from a shared block.
//
// What must hold: **bytes that were handed out never change.** The arena writes only behind them, where no slice reaches, and begins a
// block anew only when no slice of it is left.

import NIOCore

/// Makes small buffers. Each retains its whole block, so whoever keeps one for long takes it `detached`.
public struct Arena: ~Copyable, Sendable {
    /// Empty until the first use. All of it is readable, so that any part can be sliced.
    @usableFromInline var block = ByteBuffer()
    @usableFromInline var used = 0

    private static let blockBytes = 16 << 10
    /// A longer buffer has memory of its own.
    @inlinable static var longest: Int { 4 << 10 }

    public init() {}

    /// What `body` writes, which is at most so many bytes. `body` must not use the arena.
    @inlinable @inline(__always)
    public mutating func next(atMost size: Int, _ body: (inout ByteWriter) -> Void) -> ByteBuffer {
        var own = size > Self.longest ? ByteBuffer(capacity: size) : nil
        if own == nil, size > block.writerIndex &- used { renew() }
        let room = own?.withVeryUnsafeBytes { $0 } ?? block.withVeryUnsafeBytes { $0[in: used ..< used + size] }
        var writer = ByteWriter(UnsafeMutableRawBufferPointer(mutating: room))
        body(&writer)
        own?.moveWriterIndex(to: writer.count)
        return own ?? cut(writer.count)
    }

    public mutating func copy(_ bytes: UnsafeRawBufferPointer) -> ByteBuffer {
        next(atMost: bytes.count) { $0.raw(bytes) }
    }

    @usableFromInline mutating func cut(_ count: Int) -> ByteBuffer {
        defer { used &+= count }
        return block.slice(used ..< used + count)
    }

    /// `clear` allocates unless the block is uniquely referenced.
    @usableFromInline mutating func renew() {
        block.clear(minimumCapacity: Self.blockBytes)
        block.moveWriterIndex(to: Self.blockBytes)
        used = 0
    }
}
