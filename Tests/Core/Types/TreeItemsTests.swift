import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@Suite struct TreeItemsTests {
    private func text(_ items: some Sequence<TreeItem>) -> [String] {
        items.map { "\(String(buffer: $0.key)) \(String(buffer: $0.value)) \($0.page) \($0.count)" }
    }

    private func encoded(_ node: TreeNode) -> ByteBuffer {
        var bytes = ByteBuffer()
        node.append(to: &bytes)
        return bytes
    }

    /// So many changes that the bytes of removed items are given up several times.
    @Test(arguments: [0, 1] as [UInt8]) func aNodeChangesLikeAnArray(height: UInt8) throws {
        var generator = SeededGenerator(seed: 1)
        var (node, model) = (TreeNode(height: height), [TreeItem]())
        for step in 1 ... 2_000 {
            var item = TreeItem(key: ByteBuffer(string: String(repeating: "k\(step)", count: generator.below(9))))
            if height == 0 {
                item.value = ByteBuffer(string: "v\(step)")
            } else {
                (item.page, item.count) = (UInt64(step), step)
            }
            let start = generator.below(model.count + 1)
            let range = start ..< min(model.count, start + generator.below(3))
            let items = Array(repeating: item, count: generator.below(3))
            node.items.replaceSubrange(range, with: items)
            model.replaceSubrange(range, with: items)
            if step.isMultiple(of: 700) { node = try TreeNode(decoding: encoded(node), as: "a node") }
            try #require(text(node.items) == text(model))
            #expect(node.count == model.reduce(0) { $0 + $1.count })
            #expect(node.bytes == model.reduce(0) { $0 + $1.bytes })
        }
    }

    @Test func theStoredFormIsFixed() throws {
        var link = TreeItem(key: ByteBuffer(string: "k"))
        (link.page, link.count) = (7, 300)
        let leaf = TreeItem(key: ByteBuffer(string: "a"), value: ByteBuffer(string: "bc"))
        #expect(encoded(TreeNode(items: [leaf])) == ByteBuffer(bytes: [0, 1, 1, 97, 2, 98, 99]))
        #expect(encoded(TreeNode(height: 1, items: [link])) == ByteBuffer(bytes: [1, 1, 1, 107, 7, 0xac, 2]))
        #expect(throws: TypeFault.self) {
            try TreeNode(decoding: ByteBuffer(bytes: [0, 1, 1, 97, 2, 98]), as: "a node")
        }
    }
}
