// The nodes of one tree while a command uses them: read when they are first needed, and written together when the command ends.
//
//     root page (number 0) := version (1), the key that owns the tree (with its length), the next page's number varint, node
//     any other page := version (1), node
//
// An owner that has missed writes may hold pages of different times. So each node is checked against its link, and a mismatch is an
// error and never a trap. That error is not the command's answer unless a majority holds the same pages.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// The pages of one tree.
final class TreePages {
    /// A node that can be changed in place.
    final class Page {
        let number: UInt64
        var node: TreeNode
        var isChanged: Bool

        init(_ number: UInt64, _ node: TreeNode, isChanged: Bool) {
            (self.number, self.node, self.isChanged) = (number, node, isChanged)
        }
    }

    /// Nil until the tree is first written to pages.
    private(set) var id: UInt64?
    let root: Page
    var owner: ObjectKey { didSet { root.isChanged = true } }
    private let records: Records
    private var nextPage: UInt64 = 1
    private var known: [UInt64: Page] = [:]
    private var freed: [UInt64] = []
    /// Pages from this number on were never stored.
    private var firstNew: UInt64 = 1

    static let torn = RESPError("ERR a page of this collection is lost; DEL removes the rest", isFatal: true)

    /// A tree that has no pages yet.
    init(_ node: TreeNode = TreeNode(), for owner: ObjectKey, _ records: Records) {
        (self.owner, self.records, root) = (owner, records, Page(0, node, isChanged: false))
    }

    /// Nil if the key has no such tree.
    init?(_ id: UInt64, of owner: ObjectKey, _ records: Records) throws(RESPError) {
        guard let bytes = try records.read(page: 0, in: id) else { return nil }
        var reader = TypeReader(bytes, of: "a root page")
        let (name, next, node) = try records.decoding { () throws(TypeFault) in
            try reader.version(newest: 1)
            return (try reader.lengthPrefixed("owner"), try reader.varint("next page"), try TreeNode(from: &reader))
        }
        guard name == owner.bytes else { return nil }
        (self.id, self.owner, self.records, root) = (id, owner, records, Page(0, node, isChanged: false))
        (nextPage, firstNew) = (next, next)
    }

    /// Has the pages read side by side.
    func load(_ numbers: some Sequence<UInt64>) throws(RESPError) {
        guard let id else { return }
        try records.load(numbers.filter { known[$0] == nil }.map { records.key(ofPage: $0, in: id) })
    }

    func child(_ place: Int, of parent: Page) throws(RESPError) -> Page {
        let (number, count) = (parent.node.items[place].page, parent.node.items.elements(at: place))
        if let page = known[number] {
            guard page.node.height == parent.node.height - 1 else { throw Self.torn }
            return page
        }
        guard let node = try node(number), node.height == parent.node.height - 1, node.count == count, count > 0 else {
            throw Self.torn
        }
        let page = Page(number, node, isChanged: false)
        known[number] = page
        return page
    }

    /// As it is stored.
    func node(_ number: UInt64) throws(RESPError) -> TreeNode? {
        guard let id, let bytes = try records.read(page: number, in: id) else { return nil }
        var reader = TypeReader(bytes, of: "a page")
        return try records.decoding { () throws(TypeFault) in
            try reader.version(newest: 1)
            return try TreeNode(from: &reader)
        }
    }

    /// Numbers are never used twice, so a page's tombstone meets no later write.
    func add(_ node: TreeNode) -> Page {
        let page = Page(nextPage, node, isChanged: true)
        (known[nextPage], nextPage, root.isChanged) = (page, nextPage + 1, true)
        return page
    }

    func free(_ number: UInt64) {
        known[number] = nil
        if number < firstNew { freed.append(number) }
    }

    /// Writes what has changed, and returns the tree's id. An empty tree loses its root too.
    @discardableResult
    func save() throws(RESPError) -> UInt64 {
        let id = id ?? records.nextTreeID
        self.id = id
        try records.load(freed.map { records.key(ofPage: $0, in: id) })
        for number in exchange(&freed, with: []) { try records.write(nil, toPage: number, in: id) }
        for (number, page) in known.filter(\.value.isChanged).sorted(by: { $0.key < $1.key }) {
            var bytes = ByteBuffer(integer: 1 as UInt8)
            page.node.append(to: &bytes)
            try records.write(bytes, toPage: number, in: id)
            page.isChanged = false
        }
        var bytes = ByteBuffer(integer: 1 as UInt8)
        bytes.writeLengthPrefixed(owner.bytes)
        bytes.writeVarint(nextPage)
        root.node.append(to: &bytes)
        try records.write(root.node.items.isEmpty ? nil : bytes, toPage: 0, in: id)
        (root.isChanged, firstNew) = (false, nextPage)
        return id
    }

    /// Removes up to `count` pages of a tree that nobody uses any more. The root keeps the links that are left, of whatever height.
    func demolish(atMost count: Int) throws(RESPError) {
        var links = root.node.height == 0 ? [] : Array(root.node.items)
        let doomed = links.suffix(count).map(\.page)
        links.removeLast(doomed.count)
        try load(doomed)
        for number in doomed {
            if let node = try node(number), node.height > 0 { links += node.items }
            free(number)
        }
        for place in links.indices { links[place].key = ByteBuffer() }
        root.node = TreeNode(height: 1, items: links)
        try save()
    }
}
