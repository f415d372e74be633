// Finds and writes the pages of large sets and maps (`PagedRecords`). A head and its changed pages are one batch.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import NIOCore

/// The sub-keys of paged objects in an engine.
final class PageStore {
    private let engine: any StorageEngine
    /// A page is split when it has more.
    let pageBytes: Int
    private var soughtKeys = Arena()

    init(engine: any StorageEngine, pageBytes: Int) { (self.engine, self.pageBytes) = (engine, pageBytes) }

    /// The key of a page or a patch, for a look-up that seldom keeps it.
    func sought(_ key: ByteBuffer, _ number: UInt32) -> ByteBuffer {
        soughtKeys.next(atMost: key.readableBytes + PatchKey.overhead) { PatchKey.write(key, number, into: &$0) }
    }

    /// Whether the object is stored in pages. Looks at the index alone.
    @inline(__always)
    func isPaged(_ group: Group, _ key: ByteBuffer) -> Bool {
        ObjectStore.patches(of: group, in: engine).map { number(from: PagedRecords.lastNumber, of: key, in: $0) != nil }
            ?? false
    }

    func hasSubKeys(_ key: ByteBuffer, in pages: Group) -> Bool { number(from: 1, of: key, in: pages) != nil }

    private func number(from least: UInt32, of key: ByteBuffer, in pages: Group) -> UInt32? {
        engine.keys(in: pages, from: sought(key, least), limit: 1).first.flatMap {
            PatchKey.number(in: $0, of: key)
        }
    }

    /// The numbers of the pages that hold these hashes, ascending.
    func numbers(of hashes: HashRanges, _ group: Group, _ key: ByteBuffer) -> [UInt32] {
        guard let pages = PatchKey.group(of: group) else { return [] }
        var numbers: [UInt32] = []
        numbers.reserveCapacity(hashes.ranges.count)
        for range in hashes.ranges {
            while numbers.last ?? 0 < range.upperBound,
                let next = number(from: max(numbers.last ?? 0, range.lowerBound) + 1, of: key, in: pages)
            {
                numbers.append(next)
            }
        }
        return numbers
    }

    /// - Parameter replaced: the numbers of sub-keys that go, unless they are written.
    func write(
        _ rewrite: PagedRecords.Rewrite, replacing replaced: [UInt32] = [], note: ByteBuffer, _ group: Group,
        _ key: ByteBuffer
    ) throws(StorageFailure) {
        let head = Change(group: group, key: key, action: .put(rewrite.head.encoded()), note: note)
        let removed = replaced.isEmpty ? [] : Set(replaced).subtracting(rewrite.pages.map(\.number)).sorted()
        try engine.apply(Batch(changes(of: head, writing: rewrite.pages, removing: removed, group, key)))
    }

    /// The object stays the same, so the head is not written. False if nothing has changed; a disk that refuses keeps the empty pages.
    func write(_ join: PagedRecords.Join, _ group: Group, _ key: ByteBuffer) -> Bool {
        !join.removed.isEmpty
            && (try? engine.apply(Batch(changes(writing: join.pages, removing: join.removed, group, key)))) != nil
    }

    private func changes(
        of head: Change? = nil, writing written: [(number: UInt32, bytes: ByteBuffer)], removing removed: [UInt32],
        _ group: Group,
        _ key: ByteBuffer
    ) -> [Change] {
        guard let pages = PatchKey.group(of: group) else { preconditionFailure("a hint has no pages") }
        var changes: [Change] = []
        changes.reserveCapacity(1 + written.count + removed.count)
        if let head { changes.append(head) }
        for (number, bytes) in written {
            changes.append(Change(group: pages, key: PatchKey.key(key, number), action: .put(bytes)))
        }
        for number in removed { changes.append(Change(group: pages, key: PatchKey.key(key, number), action: .remove)) }
        return changes
    }
}
