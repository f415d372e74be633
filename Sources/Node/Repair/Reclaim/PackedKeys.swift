// The two containers of the expiry queue. The queue has an entry for every key with a TTL, so neither container allocates for a key.
//
//     stacked key := key, its length 4 bytes, partition 2 bytes, n 1 byte

import CoterieNodeBase
import CoteriePrimitives
import NIOCore

/// Keys, last in, first out.
struct KeyStack {
    private var bytes = ByteBuffer()
    private(set) var count = 0

    private static let trailerBytes = 7

    mutating func push(_ kept: KeptKey) {
        let key = kept.key.bytes
        bytes.writeImmutableBuffer(key)
        bytes.writeMultipleIntegers(UInt32(key.readableBytes), kept.group.partition.rawValue, kept.group.n)
        count += 1
    }

    mutating func pop() -> KeptKey? {
        let end = bytes.writerIndex - Self.trailerBytes
        guard count > 0, var trailer = bytes.getSlice(at: end, length: Self.trailerBytes),
            let (length, partition, n) = trailer.readMultipleIntegers(as: (UInt32, UInt16, UInt8).self),
            let key = bytes.viewBytes(at: end - Int(length), length: Int(length))
        else { return nil }
        bytes.moveWriterIndex(to: end - Int(length))
        count -= 1
        return KeptKey(
            group: Group(partition: PartitionIndex(partition), n: n), key: ObjectKey(stored: ByteBuffer(bytes: key)))
    }
}

/// A second for each key. Only a 64-bit hash of the key is kept. Of two keys with the same hash, one is left to the scrub.
struct SecondsByKey {
    /// A single table would stop the node while it grows.
    private var tables = [[UInt64: Int64]](repeating: [:], count: 64)
    private(set) var count = 0

    private func place(of kept: KeptKey) -> (table: Int, hash: UInt64) {
        let hash = kept.key.hash(with: HashKey(0x6578_7069_7279, UInt64(kept.group.n)))
        return (Int(hash >> 58), hash)
    }

    subscript(kept: KeptKey) -> Int64? {
        let (table, hash) = place(of: kept)
        return tables[table][hash]
    }

    /// Returns the key's earlier second.
    mutating func update(_ kept: KeptKey, to second: Int64) -> Int64? {
        let (table, hash) = place(of: kept)
        let earlier = tables[table].updateValue(second, forKey: hash)
        if earlier == nil { count += 1 }
        return earlier
    }

    @discardableResult
    mutating func remove(_ kept: KeptKey) -> Int64? {
        let (table, hash) = place(of: kept)
        let second = tables[table].removeValue(forKey: hash)
        if second != nil { count -= 1 }
        return second
    }
}
