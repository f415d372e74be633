// Where a hint is stored: in its partition's group with n = 0, under a key that begins with the target. So one target's hints are one range
// in each partition, in key order.
//
//     key := target (4 bytes, big-endian), object key, round (8 bytes), bytes of the value (4 bytes)
//     value := 1 (1 byte), encoded object
//            | 2 (1 byte), epoch (8 bytes), encoded object
//
// Object keys are prefix-free, so the suffix does not change the order. Round and size are part of the key because keys are in memory:
// after a restart, the number, size and age of each target's hints are known without reading a value.
//
// A target has one hint for each object key. It has more only if rot has taken the record that removed an older hint. All of those are
// read, and each is delivered separately.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The name of one hint within its partition.
package struct HintKey: Hashable {
    /// The owner for whom the hint is kept.
    package let target: MemberNumber
    package let key: ObjectKey
    /// The oldest round in which any of the hint's content left a store.
    package let round: UInt64
    /// The size of the hint's value, raised slightly if another hint had the same name.
    package let bytes: UInt32

    /// How many bytes longer a hint's key is than its object's key.
    static let overhead = 16

    /// Where a partition's hints are.
    package static func group(_ partition: PartitionIndex) -> Group { Group(partition: partition, n: 0) }

    /// What every hint for a target begins with.
    package static func prefix(_ target: MemberNumber) -> ByteBuffer { ByteBuffer(integer: target.rawValue) }

    /// What the hint for a target and an object's key begins with.
    package static func prefix(_ target: MemberNumber, _ key: ObjectKey) -> ByteBuffer {
        var out = ByteBuffer(capacity: key.bytes.readableBytes + overhead)
        out.writeInteger(target.rawValue)
        out.writeImmutableBuffer(key.bytes)
        return out
    }

    package init(target: MemberNumber, key: ObjectKey, round: UInt64, bytes: Int) {
        self.target = target
        self.key = key
        self.round = round
        self.bytes = UInt32(clamping: bytes)
    }

    /// Decodes a stored key; nil if it is no hint's key.
    package init?(encoded: ByteBuffer) {
        var bytes = encoded
        guard let target: UInt32 = bytes.readInteger(), bytes.readableBytes > 12,
            let name = bytes.readSlice(length: bytes.readableBytes - 12), let key = ObjectKey(encoded: name),
            let round: UInt64 = bytes.readInteger(), let size: UInt32 = bytes.readInteger()
        else { return nil }
        self.target = MemberNumber(target)
        self.key = key
        self.round = round
        self.bytes = size
    }

    package var encoded: ByteBuffer {
        var out = Self.prefix(target, key)
        out.writeInteger(round)
        out.writeInteger(bytes)
        return out
    }

    /// The least key that sorts behind this hint's.
    package var successor: ByteBuffer { encoded.next }
}

/// The value of a hint's record.
enum HintValue {
    /// `epoch`: the oldest epoch under which any of the content was kept. Hints of the first layout omit it.
    static func encode(_ object: ByteBuffer, keptAt epoch: Epoch) -> ByteBuffer {
        var out = ByteBuffer(capacity: object.readableBytes + 9)
        if epoch.rawValue <= 1 {
            out.writeInteger(UInt8(1))
        } else {
            out.writeInteger(UInt8(2))
            out.writeInteger(epoch.rawValue)
        }
        out.writeImmutableBuffer(object)
        return out
    }

    /// The encoded object, and the epoch; nil where the bytes are no hint's.
    static func content(of value: ByteBuffer) -> (object: ByteBuffer, epoch: Epoch)? {
        var value = value
        switch value.readInteger(as: UInt8.self) {
        case 1: return (value, Epoch(1))
        case 2: return value.readInteger(as: UInt64.self).map { (value, Epoch($0)) }
        default: return nil
        }
    }
}

/// What one or more hints hold.
package struct HeldHint {
    package var object: CausalObject
    /// The oldest epoch under which any of the content was kept.
    package var epoch: Epoch
}

/// A hint's partition and name.
package struct HintPlace: Hashable {
    package let partition: PartitionIndex
    package let name: HintKey

    package init(partition: PartitionIndex, name: HintKey) { (self.partition, self.name) = (partition, name) }
}

extension HintPlace: Comparable {
    package static func < (a: Self, b: Self) -> Bool {
        a.partition != b.partition ? a.partition < b.partition : a.name.encoded.isOrderedBefore(b.name.encoded)
    }
}
