// Redis' numbered databases as buckets, and the hash slots of Redis Cluster.

import CoteriePrimitives
import NIOCore

/// Where the keys of Redis' clients are stored.
package enum RedisDatabase {
    package static let count = 16
    package static let typeName = "redis"
    /// As in Redis Cluster.
    package static let hashSlotCount = 16_384

    /// `redis` for database 0, `redis.1` to `redis.15` for the others.
    package static func bucketName(_ number: Int) -> String { number == 0 ? "redis" : "redis.\(number)" }

    /// What `CLUSTER KEYSLOT` answers: the CRC16 of the name, or of its `{tag}`. O(length), no allocation.
    package static func hashSlot(of name: ByteBuffer) -> Int {
        name.withUnsafeReadableBytes { hashSlot(of: $0, isEscaped: false) }
    }

    /// The same of the name in a database's key, where it lies.
    package static func hashSlot(ofKey key: borrowing ObjectKey) -> Int {
        key.bytes.withUnsafeReadableBytes { parts(ofKey: $0).map { hashSlot(of: $0.name, isEscaped: true) } ?? 0 }
    }

    /// - Parameter isEscaped: the name is as an `ObjectKey` holds it, with one more byte behind each zero.
    static func hashSlot(of name: UnsafeRawBufferPointer, isEscaped: Bool) -> Int {
        let open = name.place(of: UInt8(ascii: "{"), from: 0)
        let close = name.place(of: UInt8(ascii: "}"), from: open)
        return crcSlot(of: close < name.count && close > open + 1 ? name[in: open + 1 ..< close] : name, isEscaped)
    }

    /// CRC-16/XMODEM.
    @inline(__always)
    private static func crcSlot(of bytes: UnsafeRawBufferPointer, _ isEscaped: Bool) -> Int {
        crcTable.withUnsafeBufferPointer { table in
            var (crc, place) = (0 as UInt16, 0)
            while place < bytes.count {
                let byte = bytes[place]
                crc = crc << 8 ^ table[Int(crc >> 8 ^ UInt16(byte))]
                place &+= isEscaped && byte == 0 ? 2 : 1
            }
            return Int(crc) % hashSlotCount
        }
    }

    private static let crcTable = (0 ..< 256 as Range<UInt16>).map { byte in
        let top = byte ^ byte >> 4
        return top << 12 ^ top << 5 ^ top
    }

    /// Of the bytes of an `ObjectKey`, the database and the escaped name; nil for a key of any other bucket. O(1).
    @inline(__always)
    static func parts(ofKey key: UnsafeRawBufferPointer) -> (number: Int, name: UnsafeRawBufferPointer)? {
        // "redis", a terminator and "redis" as two words: nearly all other keys fail the first comparison.
        guard key.count >= 16, key.loadUnaligned(as: UInt64.self).bigEndian == 0x7265_6469_7300_0172,
            key.loadUnaligned(fromByteOffset: 8, as: UInt32.self).bigEndian == 0x6564_6973
        else { return nil }
        var (number, place) = (0, 12)
        if key[place] == UInt8(ascii: ".") {
            place += 1
            while place < 15, key[place] &- UInt8(ascii: "0") < 10 {
                number = number * 10 + Int(key[place] - UInt8(ascii: "0"))
                place += 1
            }
            guard number > 0, number < count, key[13] != UInt8(ascii: "0") else { return nil }
        }
        guard place + 4 <= key.count, key[place] == 0, key[place + 1] == 1 else { return nil }
        return (number, UnsafeRawBufferPointer(rebasing: key[place + 2 ..< key.count - 2]))
    }
}
