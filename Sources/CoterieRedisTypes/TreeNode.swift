// A node of a counted B-tree, as a page or a short list stores it.
//
//     node := height (1 byte; 0: a leaf), count varint, items
//     item of a leaf := key, value (each with its length)
//     item above := the child's first key (with its length), the child's page varint, the items of the child's leaves varint

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// An element, or a link to a child.
package struct TreeItem: Sendable {
    package var key: ByteBuffer
    package var value: ByteBuffer
    package var page: UInt64 = 0
    /// How many elements it stands for.
    package var count = 1

    package init(key: ByteBuffer = ByteBuffer(), value: ByteBuffer = ByteBuffer()) {
        (self.key, self.value) = (key, value)
    }

    /// About its encoded length.
    package var bytes: Int { key.readableBytes + value.readableBytes + (page == 0 ? 2 : 8) }
}

package struct TreeNode: Canonical, Sendable {
    package var height: UInt8
    package var items: [TreeItem]

    package init(height: UInt8 = 0, items: [TreeItem] = []) { (self.height, self.items) = (height, items) }

    /// The elements in its leaves.
    package var count: Int {
        guard height > 0 else { return items.count }
        var count = 0
        for place in items.indices { count += items[place].count }
        return count
    }

    package var bytes: Int {
        var bytes = 0
        for place in items.indices { bytes += items[place].bytes }
        return bytes
    }

    package func append(to out: inout ByteBuffer) {
        out.write(atMost: 11 + bytes + 24 * items.count) { out in
            out.byte(height)
            out.varint(UInt64(items.count))
            for place in items.indices {
                out.varint(UInt64(items[place].key.readableBytes))
                out.raw(items[place].key)
                if height == 0 {
                    out.varint(UInt64(items[place].value.readableBytes))
                    out.raw(items[place].value)
                } else {
                    out.varint(items[place].page)
                    out.varint(UInt64(items[place].count))
                }
            }
        }
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(height: try reader.byte("height"))
        let count = try reader.count("items")
        items.reserveCapacity(count + 1)
        for _ in 0 ..< count {
            var item = TreeItem(key: try reader.lengthPrefixed("key"))
            if height == 0 {
                item.value = try reader.lengthPrefixed("value")
            } else {
                let (page, count) = (try reader.varint("page"), try reader.varint("count"))
                guard page > 0, count < 1 << 40 else {
                    throw reader.fault("a link to page \(page) of \(count) elements")
                }
                (item.page, item.count) = (page, Int(count))
            }
            items.append(item)
        }
    }
}
