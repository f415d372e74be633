// The result of a read of some pages. It has bytes of its own, which are never stored, so that it waits for the disk like any record.
//
//     excerpt := 0xfd, count, bounds of the hashes (4 bytes each), head, and for each page its number (4) and the page
//
// The count has four bytes, and so has the length before the head and each page.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import NIOCore

/// The records that hold the entries of some hashes.
struct Excerpt {
    /// No object begins so.
    private static let mark: UInt8 = 0xfd

    let hashes: HashRanges
    let records: PagedRecords

    static func encoded(_ hashes: HashRanges, head: ByteBuffer, pages: [(number: UInt32, bytes: ByteBuffer)])
        -> ByteBuffer
    {
        let size = pages.reduce(9 + 8 * hashes.ranges.count + head.readableBytes) { $0 + 8 + $1.bytes.readableBytes }
        return ByteBuffer(atMost: size) { out in
            out.byte(mark)
            out.integer(UInt32(2 * hashes.ranges.count))
            for range in hashes.ranges {
                out.integer(range.lowerBound)
                out.integer(range.upperBound)
            }
            out.integer(UInt32(head.readableBytes))
            out.raw(head)
            for page in pages {
                out.integer(page.number)
                out.integer(UInt32(page.bytes.readableBytes))
                out.raw(page.bytes)
            }
        }
    }

    /// Nil for any other bytes, after a look at the first.
    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard bytes.readInteger() == Self.mark, let count = bytes.readInteger(as: UInt32.self),
            count <= bytes.readableBytes / 4,
            let hashes = HashRanges(bounds: (0 ..< count).compactMap { _ in bytes.readInteger() }),
            let head = bytes.readLengthPrefixedSlice(as: UInt32.self).flatMap(StoredHead.init(decoding:))
        else { return nil }
        var pages: [(number: UInt32, bytes: ByteBuffer)] = []
        pages.reserveCapacity(hashes.ranges.count)
        while let number = bytes.readInteger(as: UInt32.self), let page = bytes.readLengthPrefixedSlice(as: UInt32.self)
        {
            pages.append((number, page))
        }
        (self.hashes, records) = (hashes, PagedRecords(head, pages))
    }

    /// The entries of the hashes, with a remainder unless they are all.
    func object(by order: any HashOrdered.Type) throws(RecordFault) -> CausalObject {
        let head = records.head
        let pages = try records.open(hashes)
        let entries = pages.entries(of: hashes, by: order)
        guard entries.count <= head.entries, entries.allSatisfy({ head.context.covers($0.dot) }) else {
            throw RecordFault(reason: "a page is newer than its head")
        }
        var object = CausalObject(seen: head.context).keeping(entries)
        guard entries.count < head.entries else {
            guard object.digest == head.digest else { throw RecordFault(reason: "a page is older than its head") }
            return object
        }
        object.remainder = Remainder(
            count: head.entries - entries.count, payloadBytes: head.payloadBytes - object.payloadBytes,
            digest: head.digest ^ object.digest, elements: head.elements, loaded: object.siblings, records: pages)
        return object
    }
}
