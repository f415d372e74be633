// Where the listing of a stored index goes on within a group. Any owner can continue from it, whether it has entries yet or not.
//
//     position := bucket prefix, term, key, [scanned key]        each of the three behind its length (4 bytes)

import CoteriePrimitives
import NIOCore

/// No entry that is still to be listed lies before this term and key.
package struct IndexPosition: Equatable, Sendable {
    /// As `TermOrder.stored` gives it.
    package var term: ByteBuffer
    package var key: ByteBuffer
    /// Set once an owner has begun to scan the bucket's objects instead: the key at which the scan goes on. Items then come in the
    /// order of their keys, and `term` and `key` stay as they are.
    package var scanned: ByteBuffer?

    package init(term: ByteBuffer = ByteBuffer(), key: ByteBuffer = ByteBuffer(), scanned: ByteBuffer? = nil) {
        (self.term, self.key, self.scanned) = (term, key, scanned)
    }

    /// No bytes are the beginning. Nil if the bytes are no position in this bucket.
    package init?(decoding bytes: ByteBuffer, in bucket: ByteBuffer) {
        self.init()
        guard bytes.readableBytes > 0 else { return }
        var bytes = bytes
        guard bytes.readSlice(length: bucket.readableBytes) == bucket,
            let term = bytes.readLengthPrefixedSlice(as: UInt32.self),
            let key = bytes.readLengthPrefixedSlice(as: UInt32.self)
        else { return nil }
        self.init(term: term, key: key, scanned: bytes.readLengthPrefixedSlice(as: UInt32.self))
        guard bytes.readableBytes == 0 else { return nil }
    }

    package func encoded(in bucket: ByteBuffer) -> ByteBuffer {
        let parts = [term, key] + (scanned.map { [$0] } ?? [])
        return ByteBuffer(atMost: parts.reduce(bucket.readableBytes) { $0 + 4 + $1.readableBytes }) { out in
            out.raw(bucket)
            for part in parts {
                out.integer(UInt32(part.readableBytes))
                out.raw(part)
            }
        }
    }

    /// Whether the entry of this stored term and key is still to be listed.
    package func admits(term other: ByteBuffer, key otherKey: ByteBuffer) -> Bool {
        other == term ? !otherKey.isOrderedBefore(key) : term.isOrderedBefore(other)
    }
}

extension ListPage {
    /// The start of a page that goes on right behind an item, and that tells of nothing but that item and this page's own start.
    /// - Parameter next: where the owner that listed the item would go on.
    package func start(behind item: ListedPage.Item, before next: ByteBuffer) -> ByteBuffer {
        let name = item.name.next
        switch question {
        case .buckets(let type): return ObjectKey(type: type, bucket: name, key: ByteBuffer()).bytes
        case .terms(let bucket, let range) where range.isStored:
            var position = IndexPosition(decoding: start, in: bucket) ?? IndexPosition()
            if IndexPosition(decoding: next, in: bucket)?.scanned != nil {
                position.scanned = name
            } else {
                position = IndexPosition(term: range.order.stored(item.term ?? ByteBuffer()), key: name)
            }
            return position.encoded(in: bucket)
        case .keys(let bucket), .count(let bucket), .terms(let bucket, _): return ObjectKey(in: bucket, key: name).bytes
        }
    }
}
