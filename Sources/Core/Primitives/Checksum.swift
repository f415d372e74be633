// CRC-32 as in zlib, gzip and PNG (polynomial 0xEDB88320): on every frame and every stored record.

import CCoterieChecksum
import NIOCore

/// The CRC-32 of `bytes`, continuing from `seed` (the CRC of what came before; 0 at the start).
@inlinable public func crc32(_ bytes: UnsafeRawBufferPointer, continuing seed: UInt32 = 0) -> UInt32 {
    // zlib takes a null pointer as "begin anew" and would forget the seed.
    guard let start = bytes.bindMemory(to: UInt8.self).baseAddress else { return seed }
    return coterie_crc32(seed, start, bytes.count)
}

/// The same of two little-endian numbers and the bytes behind them. To sum them up where they have just been stored would wait for
/// that memory.
@inlinable package func crc32(_ low: UInt64, _ high: UInt64, _ bytes: UnsafeRawBufferPointer, continuing seed: UInt32)
    -> UInt32
{
    coterie_crc32_behind(seed, low, high, bytes.bindMemory(to: UInt8.self).baseAddress, bytes.count)
}

extension ByteBuffer {
    /// The CRC-32 of the readable bytes.
    public func crc32() -> UInt32 {
        withUnsafeReadableBytes { CoteriePrimitives.crc32($0) }
    }
}
