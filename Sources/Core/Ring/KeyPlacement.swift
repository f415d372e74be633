// What decides a key's place on the ring: the key, its hash slot, or its bucket. Stored data depends on every number here.

import CoteriePrimitives
import NIOCore

/// Which keys of a bucket are certain to share a partition.
public enum KeyPlacement: Hashable, Sendable {
    /// None: each key is hashed by itself.
    case key
    /// Those of one hash slot of Redis Cluster.
    case slot
    /// All.
    case bucket
}

/// Where a key lies under one layout. A request finds that out once.
public struct KeyPlace: Hashable, Sendable {
    package let epoch: Epoch
    /// Its bucket type's place in `Layout.bucketTypes`.
    package let type: Int
    package let group: Group
}

extension Layout {
    /// Whether Redis' database 0 has the placement `slot`. Fixed at the cluster's creation.
    public var placesRedisBySlot: Bool { parts.content.placesRedisBySlot }

    /// The placement of the key's bucket. O(1).
    public func placement(of key: ObjectKey) -> KeyPlacement {
        key.bytes.withUnsafeReadableBytes { bytes in
            guard let number = redisParts(ofKey: bytes)?.number else { return .key }
            return number == 0 ? .slot : .bucket
        }
    }

    /// Whether one atomic command may use both keys. Keys that share a partition by chance are not together, so the answer is the
    /// same for any number of partitions. O(length of the keys).
    public func areTogether(_ a: ObjectKey, _ b: ObjectKey) -> Bool {
        guard a.prefixes.bucket == b.prefixes.bucket else { return false }
        return placement(of: a) == .key ? a == b : position(of: a) == position(of: b)
    }

    /// The partition of a hash slot, 0 ..< 16,384.
    public func partition(ofSlot slot: Int) -> PartitionIndex {
        precondition(slot >= 0 && slot < RedisDatabase.hashSlotCount, "\(slot) is no hash slot")
        return partition(forHash: Self.position(ofSlot: slot))
    }

    /// The hash slots of a partition.
    public func slotRange(of partition: PartitionIndex) -> Range<Int> {
        func first(_ index: Int) -> Int {
            (min(index, partitionCount) * RedisDatabase.hashSlotCount + partitionCount - 1) / partitionCount
        }
        return first(Int(partition.rawValue)) ..< first(Int(partition.rawValue) + 1)
    }

    /// The point of the ring whose arc holds a client's key. O(length of the key).
    public func position(of key: ObjectKey) -> UInt64 { key.bytes.withUnsafeReadableBytes { position(ofKey: $0) } }

    /// The partition of a key's bytes. O(length of the key), no allocation.
    @usableFromInline package func partition(ofKey key: UnsafeRawBufferPointer) -> PartitionIndex {
        guard let named = ObjectKey.partition(ofPage: key) else { return partition(forHash: position(ofKey: key)) }
        // A page of another cluster may name a partition that this one lacks.
        return PartitionIndex(named.rawValue % UInt16(partitionCount))
    }

    /// The group of a key's bytes, and the place of its type among `bucketTypes`; nil if the layout has no such type.
    package func place(ofKey key: UnsafeRawBufferPointer) -> KeyPlace? {
        guard let type = typeIndex(ofKey: key) else { return nil }
        let group = Group(partition: partition(ofKey: key), n: UInt8(truncatingIfNeeded: bucketTypes[type].n))
        return KeyPlace(epoch: epoch, type: type, group: group)
    }

    @inline(__always)
    private func position(ofKey key: UnsafeRawBufferPointer) -> UInt64 {
        guard let (number, name) = redisParts(ofKey: key) else { return stableHash(key, key: hashKey) }
        if number == 0 { return Self.position(ofSlot: RedisDatabase.hashSlot(of: name, isEscaped: true)) }
        // Steps of the golden ratio spread evenly. Equal steps could fall in with the period of the table of owners.
        return UInt64(number) &* 0x9e37_79b9_7f4a_7c15
    }

    private static func position(ofSlot slot: Int) -> UInt64 {
        UInt64(slot) << (64 - RedisDatabase.hashSlotCount.trailingZeroBitCount)
    }

    /// Nil for a key with the placement `key`.
    @inline(__always)
    private func redisParts(ofKey key: UnsafeRawBufferPointer) -> (number: Int, name: UnsafeRawBufferPointer)? {
        guard let found = RedisDatabase.parts(ofKey: key), parts.hasRedisType, found.number > 0 || placesRedisBySlot
        else { return nil }
        return found
    }

    /// Whether this is the first layout that an earlier release made of the definition that now gives `other`.
    package func isOlderTwin(of other: Layout) -> Bool {
        var content = parts.content
        content.placesRedisBySlot = true
        return epoch == Epoch(1) && !placesRedisBySlot && content == other.parts.content
    }
}
