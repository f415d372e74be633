// The patches and pages of large objects have a group of their own, so that a walk over a group's keys meets only objects.
//
//     group := the object's, with the highest bit of n set (no key has so many replicas)
//     key   := object key, number (4 bytes, big-endian): patches are applied in this order
//
// Object keys are prefix-free, so each object's patches are one range.

import CoteriePrimitives
import CoterieStorage
import NIOCore

/// Names the record of a patch.
enum PatchKey {
    private static let mark: UInt8 = 0x80
    /// How many bytes longer a patch's key is than its object's key.
    static let overhead = 4

    /// The group of a group's patches; nil for a group of hints, which are never patched.
    @inline(__always)
    static func group(of objects: Group) -> Group? {
        objects.n == 0 ? nil : Group(partition: objects.partition, n: objects.n | mark)
    }

    static func isGroup(_ group: Group) -> Bool { group.n & mark != 0 }

    static func key(_ object: ByteBuffer, _ number: UInt32) -> ByteBuffer {
        ByteBuffer(atMost: object.readableBytes + overhead) { write(object, number, into: &$0) }
    }

    static func write(_ object: ByteBuffer, _ number: UInt32, into out: inout ByteWriter) {
        out.raw(object)
        out.integer(number)
    }

    /// The number in a patch's key; nil where the key is not one of this object's patches.
    static func number(in key: ByteBuffer, of object: ByteBuffer) -> UInt32? {
        let length = object.readableBytes
        guard key.readableBytes == length + overhead, key.getSlice(at: key.readerIndex, length: length) == object else {
            return nil
        }
        return key.getInteger(at: key.readerIndex + length)
    }

    /// The group and key of the object whose patch a log record holds; nil for all other records.
    static func object(of record: ReplayedRecord) -> (group: Group, key: ByteBuffer)? {
        let length = record.key.readableBytes - overhead
        guard isGroup(record.group), let key = record.key.getSlice(at: record.key.readerIndex, length: length) else {
            return nil
        }
        return (Group(partition: record.group.partition, n: record.group.n & ~mark), key)
    }
}
