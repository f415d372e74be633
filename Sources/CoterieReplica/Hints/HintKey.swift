// Where a hint lies in the store: in a group of its partition that has no replicas (n = 0), under a key that begins with
// the owner for whom it is kept. So one owner's hints are one range of each partition, in the order of their keys.
//
//     key := target (4 bytes, big-endian), object key, round (8 bytes), bytes of the value (4 bytes)
//     value := 1 (1 byte), encoded object
//            | 2 (1 byte), epoch (8 bytes), encoded object
//
// Object keys are prefix-free, so what stands behind one leaves the order as it is. Round and size stand in the key
// because keys are in memory: how many hints wait for whom, how large they are, and how old, is known at once after a
// restart, and no value is read for it. There is one hint for a target and an object key; more only where rot has taken
// the record that removed an older one. All of those are read, and each is delivered by itself.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The name of one hint within its partition.
package struct HintKey: Hashable {
    /// The owner for whom it is kept.
    package let target: MemberNumber
    package let key: ObjectKey
    /// The oldest round in which any of its content left a store.
    package let round: UInt64
    /// Bytes of its value; a few more where another hint had that name.
    package let bytes: UInt32

    /// What a hint's key has beyond its object's.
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

    /// Takes a key as the store has it; nil where it is none.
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
    /// `epoch`: the oldest under which any of it was kept. Hints of the first layout do without.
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
    /// The oldest under which any of it was kept.
    package var epoch: Epoch
}

/// A hint, wherever it lies.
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
