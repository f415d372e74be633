// A node of a counted B-tree, as a page or a short list stores it.
//
//     node := height (1 byte; 0: a leaf), count varint, items
//     item of a leaf := key, value (each with its length)
//     item above := the child's first key (with its length), the child's page varint, the items of the child's leaves varint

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
    package var bytes: Int { Self.bytes(key: key.readableBytes, value: value.readableBytes, page: page) }

    static func bytes(key: Int, value: Int, page: UInt64) -> Int { key + value + (page == 0 ? 2 : 8) }
}

package struct TreeNode: Canonical, Sendable {
    package var height: UInt8
    package var items: TreeItems

    package init(height: UInt8 = 0, items: [TreeItem] = []) { (self.height, self.items) = (height, TreeItems(items)) }

    /// The elements in its leaves.
    package var count: Int { height > 0 ? items.elements(before: items.count) : items.count }
    package var bytes: Int { items.bytes }

    package func append(to out: inout ByteBuffer) {
        out.writeInteger(height)
        items.append(to: &out, areLinks: height > 0)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        height = try reader.byte("height")
        items = try TreeItems(from: &reader, areLinks: height > 0)
    }
}
