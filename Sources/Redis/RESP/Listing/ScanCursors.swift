// A `SCAN` stops at a key, and a key does not fit into a number. So a cursor has the partition in its low bits, and above them a hash of
// the key. The event loop that gave the cursor out remembers the key, and other loops and nodes ask for it by a broadcast.
//
// What must hold: **a scan misses no key that is there throughout.** If nobody remembers a cursor's key, the scan takes the cursor's
// partition from its beginning. Keys are then returned twice, which Redis allows.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The positions of the cursors that one event loop has given out lately. Confined to that loop.
final class ScanCursors {
    private var positions = RecentValues<ByteBuffer, ByteBuffer>(limit: 4 << 20)

    private static let partitionBits = LayoutLimits.partitions.upperBound.trailingZeroBitCount
    /// JavaScript's clients keep a cursor in a double.
    private static let hashBits = 53 - partitionBits

    static func partition(of cursor: UInt64) -> Int { Int(cursor % (1 << partitionBits)) }

    /// What the cursor's position is remembered by; nil if the cursor stands at the beginning of its partition.
    static func name(of cursor: UInt64, in database: Database) -> ByteBuffer? {
        guard cursor >> partitionBits != 0 else { return nil }
        return ByteBuffer(integer: UInt128(database.number) << 64 | UInt128(cursor))
    }

    func position(named name: ByteBuffer) -> ByteBuffer? { positions.find(name) }

    /// The cursor that goes on with the next page; 0 if there is none.
    func cursor(for pages: KeyPages, in database: Database, hashKey: HashKey) -> UInt64 {
        guard pages.next != nil else { return 0 }
        guard let position = pages.position else { return UInt64(pages.partition) }
        let hash = position.withUnsafeReadableBytes { stableHash($0, key: hashKey) } >> (64 - Self.hashBits)
        let cursor = max(hash, 1) << Self.partitionBits | UInt64(pages.partition)
        if let name = Self.name(of: cursor, in: database) {
            positions.store(position.detached, bytes: position.readableBytes, for: name)
        }
        return cursor
    }
}
