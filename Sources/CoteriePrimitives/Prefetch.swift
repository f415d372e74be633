// Memory that is in no cache takes as long as some hundred instructions. What is asked for ahead comes while other work is done.

import CCoteriePrefetch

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

    /// The same for the first `count` bytes of the object, such as an array's storage, to which the word at `offset` refers. To take the
    /// reference in hand would count it, and wait for just these bytes. Where the word is no reference nothing comes of it.
    @inlinable @inline(__always)
    public func prefetchObject(referredToAt offset: Int, count: Int = 1) {
        UnsafeRawBufferPointer(start: load(fromByteOffset: offset, as: UnsafeRawPointer?.self), count: 0)
            .prefetch(at: 0, count: count)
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
