// Walks the trees of a replica that has settled. It reads the stored format by itself, so that it shares no mistake with the commands.
//
// What must hold:
//   - **Each tree is sound.** Its root names its key. All leaves are equally deep, no node is empty, and a link has its child's count and
//     first key. Keys ascend, and a list has none.
//   - **Each page belongs to exactly one tree that some key names.**

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// What is wrong with the pages of one partition.
struct PageAudit {
    private struct Fault: Error { let text: String }

    private(set) var violations: [Violation] = []
    private(set) var greatestHeight: UInt8 = 0
    private let partition: PartitionIndex
    /// The pages that no link has led to yet.
    private var unnamed: [ObjectKey: CausalObject] = [:]

    /// - Parameter objects: the partition's keys of the type redis, and their pages.
    init(_ objects: [(key: ObjectKey, object: CausalObject)], in partition: PartitionIndex) {
        self.partition = partition
        for (key, object) in objects where key.isPage && !object.siblings.isEmpty { unnamed[key] = object }
        for (key, object) in objects where !key.isPage {
            for (family, tree) in RedisUnion.trees(in: object) {
                do {
                    try walk(tree, of: key, isList: family == .list)
                } catch {
                    let text = (error as? Fault)?.text ?? "\(error)"
                    violations.append(
                        Violation(.pages, key: key, records: [], "tree \(String(tree, radix: 16)): \(text)"))
                }
            }
        }
        guard violations.isEmpty, let first = unnamed.keys.min() else { return }
        violations.append(Violation(.pages, key: first, records: [], "no key names this page, one of \(unnamed.count)"))
    }

    private mutating func walk(_ tree: UInt64, of key: ObjectKey, isList: Bool) throws {
        var reader = try take(page: 0, of: tree, key)
        guard try reader.lengthPrefixed("owner") == key.bytes else { throw Fault(text: "the root names another key") }
        let (nextPage, root) = (try reader.varint("next page"), try TreeNode(from: &reader))
        greatestHeight = max(greatestHeight, root.height)
        guard !root.items.isEmpty else { throw Fault(text: "the root is empty") }
        var level = Array(root.items)
        for height in (0 ..< root.height).reversed() {
            level = try level.flatMap { link in
                var reader = try take(page: link.page, of: tree, key)
                let node = try TreeNode(from: &reader)
                guard link.page < nextPage, node.height == height, node.count == link.count,
                    node.items.first?.key == link.key
                else { throw Fault(text: "page \(link.page) does not fit its link") }
                return node.items
            }
        }
        let isInOrder =
            isList
            ? level.allSatisfy { $0.key.readableBytes == 0 }
            : zip(level, level.dropFirst()).allSatisfy { $0.key.isOrderedBefore($1.key) }
        guard isInOrder else { throw Fault(text: "the elements are out of order") }
    }

    /// The page behind its version.
    private mutating func take(page: UInt64, of tree: UInt64, _ owner: ObjectKey) throws -> TypeReader {
        let key = ObjectKey(page: page, of: tree, in: partition, prefix: ObjectKey.pagePrefix(type: owner.type))
        guard let object = unnamed.removeValue(forKey: key) else {
            throw Fault(text: "page \(page) is lost, or named twice")
        }
        guard object.siblings.count == 1 else { throw Fault(text: "page \(page) has siblings") }
        var reader = TypeReader(object.siblings[0].payload, of: "a page")
        try reader.version(newest: 1)
        return reader
    }
}
