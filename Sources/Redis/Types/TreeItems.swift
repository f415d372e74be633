// A command decodes a page of each level, and looks at a few of its hundred items. So an item gets buffers of its own only when it is
// asked for.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The items of one `TreeNode`, as places in one buffer.
package struct TreeItems: RandomAccessCollection, RangeReplaceableCollection, Sendable {
    private struct Slot {
        let key: Range<Int>
        var value = 0 ..< 0
        var page: UInt64 = 0
        var count = 1
    }

    /// The stored page, and behind it the keys and values that were added.
    private var storage = ByteBuffer()
    private var slots: [Slot] = []
    /// Bytes of `storage` whose items were removed.
    private var unused = 0

    package init() {}

    package var startIndex: Int { 0 }
    package var endIndex: Int { slots.count }

    package subscript(place: Int) -> TreeItem {
        var item = TreeItem(key: key(at: place), value: slice(slots[place].value))
        (item.page, item.count) = (slots[place].page, slots[place].count)
        return item
    }

    package func key(at place: Int) -> ByteBuffer { slice(slots[place].key) }

    /// How many elements the item stands for.
    package func elements(at place: Int) -> Int { slots[place].count }
    package func elements(before end: Int) -> Int { slots[..<end].reduce(0) { $0 + $1.count } }

    /// The link below which a position lies, and the position of its first element. The end belongs to the last link.
    package func link(at position: Int) -> (place: Int, start: Int) {
        var (place, start) = (0, 0)
        while place < slots.count - 1, start + slots[place].count <= position {
            (place, start) = (place + 1, start + slots[place].count)
        }
        return (place, start)
    }

    /// The sum of `TreeItem.bytes`.
    var bytes: Int { slots.reduce(0) { $0 + TreeItem.bytes(key: $1.key.count, value: $1.value.count, page: $1.page) } }

    private func slice(_ range: Range<Int>) -> ByteBuffer {
        storage.getSlice(at: range.lowerBound, length: range.count) ?? ByteBuffer()
    }

    package mutating func replaceSubrange(_ range: Range<Int>, with items: some Collection<TreeItem>) {
        unused += slots[range].reduce(0) { $0 + $1.key.count + $1.value.count }
        let added = items.map { Slot(key: keep($0.key), value: keep($0.value), page: $0.page, count: $0.count) }
        slots.replaceSubrange(range, with: added)
        // One command may change a node any number of times.
        if unused > 4_096, 2 * unused > storage.readableBytes { self = TreeItems(Array(self)) }
    }

    package mutating func append(contentsOf items: some Sequence<TreeItem>) {
        replaceSubrange(endIndex ..< endIndex, with: Array(items))
    }

    private mutating func keep(_ bytes: ByteBuffer) -> Range<Int> {
        let start = storage.writerIndex
        if bytes.readableBytes > 0 { storage.writeImmutableBuffer(bytes) }
        return start ..< storage.writerIndex
    }

    // MARK: The stored form (see TreeNode.swift)

    init(from reader: inout TypeReader, areLinks: Bool) throws(TypeFault) {
        let count = try reader.count("items")
        var ahead = reader
        storage = ahead.rest()
        let end = storage.readableBytes
        func place(of field: String) throws(TypeFault) -> Range<Int> {
            let length = try reader.skipLengthPrefixed(field)
            return end - reader.remaining - length ..< end - reader.remaining
        }
        slots.reserveCapacity(count + 1)
        for _ in 0 ..< count {
            var slot = Slot(key: try place(of: "key"))
            if areLinks {
                let (page, count) = (try reader.varint("page"), try reader.varint("count"))
                guard page > 0, count < 1 << 40 else {
                    throw reader.fault("a link to page \(page) of \(count) elements")
                }
                (slot.page, slot.count) = (page, Int(count))
            } else {
                slot.value = try place(of: "value")
            }
            slots.append(slot)
        }
    }

    func append(to out: inout ByteBuffer, areLinks: Bool) {
        storage.withUnsafeReadableBytes { storage in
            out.write(atMost: 10 + bytes + 24 * slots.count) { out in
                out.varint(UInt64(slots.count))
                for slot in slots {
                    out.varint(UInt64(slot.key.count))
                    out.raw(storage[in: slot.key])
                    if areLinks {
                        out.varint(slot.page)
                        out.varint(UInt64(slot.count))
                    } else {
                        out.varint(UInt64(slot.value.count))
                        out.raw(storage[in: slot.value])
                    }
                }
            }
        }
    }
}
