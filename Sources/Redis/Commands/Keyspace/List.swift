// A list is a tree without keys. While it fits one node, that node lies in the key's object.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// The elements of a list; an empty one if its key is absent. It is valid until its command ends.
package final class List: OpenCollection {
    private let key: ObjectKey
    private let records: Records
    private let tree: Tree

    init(_ head: Head, _ records: Records) throws(RESPError) {
        let node = try records.decoding { () throws(TypeFault) in
            try head.state?.list.map { (bytes) throws(TypeFault) in try TreeNode(decoding: bytes, as: "a list") }
        }
        let pages = try head.pages(records) ?? TreePages(node ?? TreeNode(), for: head.key, records)
        (key, self.records, tree) = (head.key, records, Tree(pages: pages, mostBytes: records.terms.maxBytes))
    }

    package var count: Int { tree.count }

    /// - Parameter range: within `0 ..< count`.
    package func elements(in range: Range<Int>) throws(RESPError) -> [ByteBuffer] {
        try tree.items(in: range).map(\.value)
    }

    /// The one way to change a list. It costs the pages of the range, and one of each level above.
    package func replace(_ range: Range<Int>, with elements: [ByteBuffer]) throws(RESPError) {
        guard records.isOrdered else { throw records.stop(.needsHolder) }
        for element in elements { try records.check(length: element.readableBytes) }
        try tree.replace(range, with: elements.map { TreeItem(value: $0) })
    }

    func save() throws(RESPError) {
        let pages = tree.pages
        guard pages.root.isChanged else { return }
        guard pages.id != nil || pages.root.node.height > 0 else {
            if count == 0 { return try records.perform(.remove, on: key) }
            return try records.perform(.list(pages.root.node.canonicalBytes()), on: key)
        }
        let isNew = pages.id == nil
        let id = try pages.save()
        if count == 0 {
            try records.perform(.release(tree: id), on: key)
        } else if isNew {
            try records.perform(.tree(.list, id: id), on: key)
        } else {
            try records.touch(key)
        }
    }
}
