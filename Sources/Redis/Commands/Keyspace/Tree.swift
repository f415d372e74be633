// A counted B-tree: each link says how many elements lie below it. So an element is found by its position as well as by its key, and
// either way a command reads one page of each level (Tatham, "Counted B-Trees", 2004).
//
// What must hold: all leaves are equally deep; no node but the root is empty; a link has its child's first key and count.

import CoteriePrimitives
import CoterieRedisTypes
import NIOCore

/// A sequence of items. If their keys ascend, they can be searched.
struct Tree {
    typealias Page = TreePages.Page

    let pages: TreePages
    /// What `items(in:)` may return at most.
    let mostBytes: Int

    /// Each write of an element restates a page of each level, so pages are small.
    static let pageBytes = 2_048

    var count: Int { pages.root.node.count }

    // MARK: Reading

    /// How many items have a lesser key, and the item with this key.
    func search(_ key: ByteBuffer) throws(RESPError) -> (position: Int, value: ByteBuffer?) {
        var (page, position) = (pages.root, 0)
        while page.node.height > 0 {
            let place = Self.link(to: key, in: page)
            position += page.node.items.elements(before: place)
            page = try pages.child(place, of: page)
        }
        let items = page.node.items
        let place = items.indices.partitionPoint { items.key(at: $0).isOrderedBefore(key) }
        return (position + place, place < items.count && items.key(at: place) == key ? items[place].value : nil)
    }

    private static func link(to key: ByteBuffer, in page: Page) -> Int {
        let items = page.node.items
        return max(0, items.indices.partitionPoint { !key.isOrderedBefore(items.key(at: $0)) } - 1)
    }

    /// Reads the pages of these keys level by level. A command is run again after each wait for the disk, so it must wait seldom.
    func prefetch(_ keys: [ByteBuffer]) throws(RESPError) {
        guard keys.count > 1 else { return }
        var level = keys.map { _ in pages.root }
        while level[0].node.height > 0 {
            let places = zip(keys, level).map(Self.link)
            try pages.load(Set(zip(level, places).map { $0.node.items[$1].page }).sorted())
            for number in level.indices { level[number] = try pages.child(places[number], of: level[number]) }
        }
    }

    func items(in range: Range<Int>) throws(RESPError) -> [TreeItem] {
        if range.isEmpty { return [] }
        var level = [(page: pages.root, start: 0)]
        while level[0].page.node.height > 0 {
            var links: [(parent: Page, place: Int, start: Int)] = []
            for (page, offset) in level {
                let items = page.node.items
                var (place, start) = items.link(at: range.lowerBound - offset)
                start += offset
                while place < items.count, start < range.upperBound {
                    let end = start + items.elements(at: place)
                    if range.overlaps(start ..< end) { links.append((page, place, start)) }
                    (place, start) = (place + 1, end)
                }
            }
            guard !links.isEmpty else { throw TreePages.torn }
            guard links.count <= mostBytes / (Self.pageBytes / 4) else { throw Self.tooLong }
            try pages.load(links.map { $0.parent.node.items[$0.place].page })
            level = try links.map { (link) throws(RESPError) in
                (try pages.child(link.place, of: link.parent), link.start)
            }
        }
        var found: [TreeItem] = []
        for (page, start) in level {
            let wanted = (range.lowerBound - start ..< range.upperBound - start).clamped(to: page.node.items.indices)
            found += page.node.items[wanted]
        }
        guard found.reduce(0, { $0 + $1.bytes }) <= mostBytes else { throw Self.tooLong }
        return found
    }

    private static let tooLong = RESPError(
        "ERR the command needs too much of a collection at once (limits.maxFrameBytes): ask for a part, or scan it",
        isFatal: true)

    // MARK: Changing

    /// The one way to change a tree. If keys ascend, they must do so afterwards.
    func replace(_ range: Range<Int>, with items: [TreeItem]) throws(RESPError) {
        if range.isEmpty, items.isEmpty { return }
        let root = pages.root
        try replace(range, with: items, in: root)
        while case let parts = Self.cut(root.node), parts.count > 1 {
            root.node = TreeNode(height: root.node.height + 1, items: parts.map { Self.link(to: pages.add($0)) })
        }
        while root.node.height > 0, root.node.items.count == 1 {
            let only = try pages.child(0, of: root)
            root.node = only.node
            pages.free(only.number)
        }
        if root.node.items.isEmpty { root.node = TreeNode() }
    }

    /// Leaves the page's own size to its parent.
    private func replace(_ range: Range<Int>, with items: [TreeItem], in page: Page) throws(RESPError) {
        page.isChanged = true
        guard page.node.height > 0 else { return page.node.items.replaceSubrange(range, with: items) }
        let (first, start) = page.node.items.link(at: range.lowerBound)
        let (last, lastStart) = range.isEmpty ? (first, start) : page.node.items.link(at: range.upperBound - 1)
        var children = [try pages.child(first, of: page)]
        let end = min(range.upperBound - start, page.node.items.elements(at: first))
        if last > first {
            try free(first + 1 ..< last, of: page)
            children.append(try pages.child(last, of: page))
            try replace(0 ..< range.upperBound - lastStart, with: [], in: children[1])
        }
        try replace(range.lowerBound - start ..< end, with: items, in: children[0])
        try relink(first ..< last + 1, of: page, to: children)
    }

    /// Replaces links by those of these children, after joining small ones with a neighbour and cutting large ones.
    private func relink(_ places: Range<Int>, of parent: Page, to changed: [Page]) throws(RESPError) {
        var (places, children) = (places, changed)
        if case 1 ..< Self.pageBytes / 4 = children.reduce(0, { $0 + $1.node.bytes }) {
            if places.upperBound < parent.node.items.count {
                children.append(try pages.child(places.upperBound, of: parent))
                places = places.lowerBound ..< places.upperBound + 1
            } else if places.lowerBound > 0 {
                children.insert(try pages.child(places.lowerBound - 1, of: parent), at: 0)
                places = places.lowerBound - 1 ..< places.upperBound
            }
        }
        var joined = children[0].node
        for child in children.dropFirst() { joined.items += child.node.items }
        var (links, kept) = ([TreeItem](), 0)
        for part in Self.cut(joined) {
            guard links.count < children.count else {
                links.append(Self.link(to: pages.add(part)))
                continue
            }
            let child = children[links.count]
            // A large neighbour often comes out as it was.
            let isSame = child.node.items.count == part.items.count && kept == links.count
            if isSame { kept += 1 } else { child.isChanged = true }
            child.node = part
            links.append(Self.link(to: child))
        }
        for child in children.dropFirst(links.count) { pages.free(child.number) }
        parent.node.items.replaceSubrange(places, with: links)
    }

    private func free(_ places: Range<Int>, of parent: Page) throws(RESPError) {
        if parent.node.height > 1 { try pages.load(parent.node.items[places].map(\.page)) }
        for place in places {
            if parent.node.height > 1 {
                let child = try pages.child(place, of: parent)
                try free(child.node.items.indices, of: child)
            }
            pages.free(parent.node.items[place].page)
        }
    }

    private static func link(to page: Page) -> TreeItem {
        var link = TreeItem(key: page.node.items.key(at: 0))
        (link.page, link.count) = (page.number, page.node.count)
        return link
    }

    /// Parts of about one size that fit a page, as far as single items do; none of an empty node. Above the leaves a part has two items
    /// at least, so that the tree stays flat however long its keys are.
    private static func cut(_ node: TreeNode) -> [TreeNode] {
        let (bytes, least) = (node.bytes, node.height == 0 ? 1 : 2)
        guard bytes > pageBytes else { return node.items.isEmpty ? [] : [node] }
        let wanted = bytes / (bytes / (pageBytes * 3 / 4) + 1)
        var parts: [[TreeItem]] = [[]]
        var filled = 0
        for (place, item) in node.items.enumerated() {
            let canEnd = parts[parts.count - 1].count >= least && node.items.count - place >= least
            if canEnd, filled + item.bytes / 2 > wanted || filled + item.bytes > pageBytes {
                parts.append([])
                filled = 0
            }
            parts[parts.count - 1].append(item)
            filled += item.bytes
        }
        return parts.map { TreeNode(height: node.height, items: $0) }
    }
}
