// Memory that is in no cache takes as long as some hundred instructions. What is asked for ahead comes while other work is done.

import CCoteriePrefetch
import NIOCore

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
    public func prefetch(at offset: Int, count: Int) {
        guard let start = baseAddress else { return }
        var place = 0
        while place < count {
            coterie_prefetch(start + (offset &+ place))
            place &+= 64
        }
    }

    /// The same of one byte.
    @_effects(releasenone) @inline(never)
    public func prefetch(at offset: Int) { coterie_prefetch(baseAddress?.advanced(by: offset)) }
}

extension ByteBuffer {
    /// Prefetches where small things are appended next. Stores do not wait for memory, but the next count of a reference waits for them.
    @_effects(releasenone) @inline(never)
    package func prefetchRoom() {
        guard writableBytes >= 512 else { return }
        withVeryUnsafeBytes { bytes in
            for line in 4 ..< 8 {
                coterie_prefetch_to_write(bytes.baseAddress?.advanced(by: writerIndex &+ 64 &* line))
            }
        }
    }
}

extension Array {
    /// Prefetches the array's count and its first `bytes` bytes, without looking at either.
    @inlinable @inline(__always)
    public func prefetch(bytes: Int) { memory.prefetch(at: 0, count: Self.headBytes + bytes) }

    /// The same of its count and the beginning of one element, which need not be there.
    @inlinable @inline(__always)
    package func prefetch(element: Int) {
        memory.prefetch(at: 0)
        memory.prefetch(at: Self.headBytes &+ element &* MemoryLayout<Element>.stride)
    }

    /// Elements follow a head of four words.
    @inlinable static var headBytes: Int { 32 }

    @inlinable @inline(__always)
    var memory: UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: unsafeBitCast(self, to: UnsafeRawPointer?.self), count: 0)
    }
}

/// Prefetches so many bytes of the object that a value refers to, without looking at it: of a class, an indirect case, or a struct that
/// begins with one. Of any other value it fetches something useless.
@inlinable @inline(__always)
package func prefetchObject<Value>(of value: borrowing Value, bytes: Int) {
    guard MemoryLayout<Value>.size >= MemoryLayout<UInt>.size else { return }
    // The highest bits may tell a case.
    let address = withUnsafeBytes(of: value) { $0.loadUnaligned(as: UInt.self) } & (.max >> 8)
    UnsafeRawBufferPointer(start: UnsafeRawPointer(bitPattern: address), count: 0).prefetch(at: 0, count: bytes)
}
