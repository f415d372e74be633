// Finds and writes the pages of large sets and maps (`PagedRecords`). A head and its changed pages are one batch.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import NIOCore

/// The sub-keys of paged objects in an engine.
struct PageStore {
    let engine: any StorageEngine
    /// A page is split when it has more.
    let pageBytes: Int

    /// Whether the object is stored in pages. Looks at the index alone.
    @inline(__always)
    func isPaged(_ group: Group, _ key: ByteBuffer) -> Bool {
        ObjectStore.patches(of: group, in: engine).map { number(from: PagedRecords.lastNumber, of: key, in: $0) != nil }
            ?? false
    }

    private func number(from least: UInt32, of key: ByteBuffer, in pages: Group) -> UInt32? {
        engine.keys(in: pages, from: PatchKey.key(key, least), limit: 1).first.flatMap {
            PatchKey.number(in: $0, of: key)
        }
    }

    /// The numbers of the pages that hold these hashes, ascending.
    func numbers(of hashes: HashRanges, _ group: Group, _ key: ByteBuffer) -> [UInt32] {
        guard let pages = PatchKey.group(of: group) else { return [] }
        var numbers: [UInt32] = []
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
        let removed = Set(replaced).subtracting(rewrite.pages.map(\.number)).sorted()
        try engine.apply(Batch([head] + changes(writing: rewrite.pages, removing: removed, group, key)))
    }

    /// The object stays the same, so the head is not written. False if nothing has changed; a disk that refuses keeps the empty pages.
    func write(_ join: PagedRecords.Join, _ group: Group, _ key: ByteBuffer) -> Bool {
        !join.removed.isEmpty
            && (try? engine.apply(Batch(changes(writing: join.pages, removing: join.removed, group, key)))) != nil
    }

    private func changes(
        writing written: [(number: UInt32, bytes: ByteBuffer)], removing removed: [UInt32], _ group: Group,
        _ key: ByteBuffer
    ) -> [Change] {
        guard let pages = PatchKey.group(of: group) else { preconditionFailure("a hint has no pages") }
        return written.map { Change(group: pages, key: PatchKey.key(key, $0.number), action: .put($0.bytes)) }
            + removed.map { Change(group: pages, key: PatchKey.key(key, $0), action: .remove) }
    }
}
