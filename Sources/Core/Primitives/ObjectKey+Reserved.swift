// The keys that the store keeps for itself within a bucket type: ledgers, and the pages of large collections. Each kind has a bucket whose
// name is no UTF-8, and keys of one length in hexadecimal digits, so that a key is recognised by its end.

import NIOCore

extension ObjectKey {
    private static let ledgerBucket: [UInt8] = [0xff] + "coterie-reserved".utf8
    private static let ledgerDigits = 8
    private static let pageBucket: [UInt8] = [0xff] + "coterie-pages".utf8
    private static let pageDigits = 30

    /// A candidate for the ledger of some partition.
    package init(reservedIn type: ByteBuffer, number: UInt32) {
        self.init(
            type: type, bucket: ByteBuffer(bytes: Self.ledgerBucket),
            key: ByteBuffer(atMost: Self.ledgerDigits) { $0.hexadecimal(UInt64(number), digits: Self.ledgerDigits) })
    }

    /// What the keys of a bucket type's pages begin with.
    package static func pagePrefix(type: ByteBuffer) -> ByteBuffer {
        bucketPrefix(type: type, bucket: ByteBuffer(bytes: pageBucket))
    }

    /// A page of a tree. It lies in the partition that it names. Pages are numbered below 2⁴⁰.
    package init(page: UInt64, of tree: UInt64, in partition: PartitionIndex, prefix: ByteBuffer) {
        let name = ByteBuffer(atMost: Self.pageDigits) {
            $0.hexadecimal(UInt64(partition.rawValue), digits: 4)
            $0.hexadecimal(tree, digits: 16)
            $0.hexadecimal(page, digits: 10)
        }
        self.init(in: prefix, key: name)
    }

    /// Whether the store keeps the key for itself: clients can neither use nor list it. O(1).
    package var isReserved: Bool {
        bytes.withUnsafeReadableBytes {
            Self.ends($0, in: Self.ledgerBucket, Self.ledgerDigits)
                || Self.ends($0, in: Self.pageBucket, Self.pageDigits)
        }
    }

    package var isPage: Bool { bytes.withUnsafeReadableBytes { Self.partition(ofPage: $0) != nil } }

    /// The partition that the bytes of a page's key name; nil of any other key. O(1).
    @usableFromInline package static func partition(ofPage key: UnsafeRawBufferPointer) -> PartitionIndex? {
        guard ends(key, in: pageBucket, pageDigits) else { return nil }
        let digits = key.suffix(pageDigits + 2).prefix(4)
        return PartitionIndex(digits.reduce(0) { $0 << 4 | UInt16($1 & 15 + $1 >> 6 * 9) & 15 })
    }

    @inline(__always)
    private static func ends(_ key: UnsafeRawBufferPointer, in bucket: @autoclosure () -> [UInt8], _ digits: Int)
        -> Bool
    {
        let end = key.count - 2 - digits - 2
        guard end > 0, key[end] == 0, key[end + 1] == 1 else { return false }
        let (bucket, start) = (bucket(), end - bucket().count)
        return start >= 2 && key[start - 2] == 0 && key[start - 1] == 1 && key[start ..< end].elementsEqual(bucket)
    }
}

extension ByteWriter {
    fileprivate mutating func hexadecimal(_ number: UInt64, digits: Int) {
        for place in (0 ..< digits).reversed() {
            let digit = UInt8(number >> (4 * place) & 15)
            byte(digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") - 10 + digit)
        }
    }
}
