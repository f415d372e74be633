// Little-endian access to raw bytes: what index pages and records are built of.

import CoteriePrimitives

extension UnsafeRawBufferPointer {
    /// The little-endian integer at `offset`; traps outside of the bytes.
    @inline(__always)
    func load<T: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: T.Type) -> T {
        T(littleEndian: loadUnaligned(fromByteOffset: offset, as: T.self))
    }

    /// `count` bytes from `offset`; traps outside of the bytes.
    @inline(__always)
    func part(_ offset: Int, _ count: Int) -> UnsafeRawBufferPointer {
        self[in: offset ..< offset + count]
    }
}

extension UnsafeMutableRawBufferPointer {
    /// The little-endian integer at `offset`; traps outside of the bytes.
    @inline(__always)
    func load<T: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: T.Type) -> T {
        T(littleEndian: loadUnaligned(fromByteOffset: offset, as: T.self))
    }

    /// Writes `value` in little-endian order; traps outside of the bytes.
    @inline(__always)
    func store<T: FixedWidthInteger & BitwiseCopyable>(_ value: T, at offset: Int) {
        storeBytes(of: value.littleEndian, toByteOffset: offset, as: T.self)
    }

    /// Copies `bytes` to `offset`; traps outside of the bytes.
    @inline(__always)
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        guard bytes.count > 0 else { return }
        UnsafeMutableRawBufferPointer(rebasing: self[offset ..< offset + bytes.count]).copyMemory(from: bytes)
    }

    /// Moves `count` bytes within the buffer; the places may overlap.
    @inline(__always)
    func move(_ count: Int, from: Int, to: Int) {
        guard count > 0, let base = baseAddress else { return }
        precondition(from >= 0 && to >= 0 && from + count <= self.count && to + count <= self.count)
        (base + to).copyMemory(from: base + from, byteCount: count)
    }
}
