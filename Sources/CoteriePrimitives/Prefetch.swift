// Memory that is in no cache takes as long as some hundred instructions. What is asked for ahead comes while other work is done.

import CCoteriePrefetch

/// How much is asked for ahead.
public enum Prefetch {
    /// Keys that are looked for side by side: so many look-ups are about what a processor has under way.
    @inlinable public static var keysAtOnce: Int { 16 }
}

extension UnsafeRawBufferPointer {
    /// Has `count` bytes from `offset` on brought into the processor's caches, without waiting for them. Advice: it reads nothing, so they
    /// may also lie outside of the buffer. O(count / 64).
    ///
    /// A function of C might free anything, for all that the compiler knows: it would count every reference at hand before the call.
    @_effects(releasenone) @inline(never)
    public func prefetch(at offset: Int, count: Int = 1) {
        guard let start = baseAddress else { return }
        for place in stride(from: offset, to: offset &+ count, by: 64) { coterie_prefetch(start + place) }
    }
}

extension Array {
    /// Prefetches the array's count and its first `bytes` bytes, without looking at either.
    @inlinable @inline(__always)
    public func prefetch(bytes: Int) {
        // Elements follow a head of four words.
        UnsafeRawBufferPointer(start: unsafeBitCast(self, to: UnsafeRawPointer?.self), count: 0)
            .prefetch(at: 0, count: 32 + bytes)
    }
}
