// The first keys of a row of pages, or of branches, shortened to numbers and side by side: the right one is found without touching
// the others, which are seldom in the processor's caches. The pages are the truth; the heads are derived from them.

import CoteriePrimitives

/// Keys in order: a page, or a branch of pages.
protocol KeyRun {
    var firstPage: Page { get }
}

extension Page: KeyRun {
    var firstPage: Page { self }
}

/// Of consecutive runs of keys. An empty page counts as having the empty key, until it is filled or removed.
struct Heads: Equatable, Sendable {
    /// What all first keys begin with.
    private var prefix: [UInt8] = []
    /// Of each first key, the eight bytes behind the prefix as a number, zeros behind a shorter one.
    private var heads: [UInt64] = []
    /// Of both arrays, to be known before they are fetched.
    private var prefixLength: Int32 = 0
    private var count: Int32 = 0

    init() {}

    /// O(runs).
    init(of runs: [some KeyRun]) {
        prefix = Self.sharedPrefix(of: runs)
        prefixLength = Int32(prefix.count)
        heads = runs.map(head)
        count = Int32(runs.count)
    }

    /// The last run whose first key is not behind `key`; the first run for a key before all. O(log runs).
    @inline(__always)
    func place(for key: UnsafeRawBufferPointer, in runs: [some KeyRun]) -> Int {
        guard count > 1 else { return 0 }
        let prefixOrder = prefix.withUnsafeBytes { prefix in
            compareBytes(key.part(0, min(prefix.count, key.count)), prefix)
        }
        guard prefixOrder == 0 else { return prefixOrder < 0 ? 0 : heads.count &- 1 }
        let head = Self.head(of: key, behind: prefix.count)
        let last = lastPlace(upTo: head)
        guard heads[last] == head else { return last }
        return (0 ..< last &+ 1).lastPlace { heads[$0] == head && runs[$0].firstPage.compareKey(at: 0, with: key) > 0 }
    }

    /// `place` of most keys that are there, by the heads alone. O(log runs).
    @inline(__always)
    func likelyPlace(for key: UnsafeRawBufferPointer) -> Int {
        count > 1 ? lastPlace(upTo: Self.head(of: key, behind: Int(prefixLength))) : 0
    }

    /// Of `place`.
    @inline(__always)
    func prefetch() {
        guard count > 1 else { return }
        heads.prefetch(bytes: 8 &* Int(count))
        prefix.prefetch(bytes: Int(prefixLength))
    }

    @inline(__always)
    private func lastPlace(upTo head: UInt64) -> Int {
        heads.withUnsafeBufferPointer { heads in heads.indices.lastPlace { heads[$0] > head } }
    }

    /// The runs at `old` have been replaced by `count` others, or have other first keys. The rest is not looked at unless the prefix
    /// changes: a partition that has moved away is removed from its first key on.
    mutating func replace(_ old: Range<Int>, by count: Int, in runs: [some KeyRun]) {
        if Self.sharedPrefix(of: runs) == prefix {
            heads.replaceSubrange(old, with: runs[old.lowerBound ..< old.lowerBound + count].map(head))
            self.count = Int32(runs.count)
        } else {
            self = Heads(of: runs)
        }
    }

    private static func sharedPrefix(of runs: [some KeyRun]) -> [UInt8] {
        guard let first = runs.first?.firstPage, let last = runs.last?.firstPage, first.count > 0 else { return [] }
        var key = first.key(at: 0)
        key.removeSubrange(last.bytes.withUnsafeBytes { PageView($0).firstKeyShares(key) }...)
        return key
    }

    private func head(of run: some KeyRun) -> UInt64 {
        run.firstPage.bytes.withUnsafeBytes { PageView($0).firstKeyHead(behind: prefix.count) }
    }

    @inline(__always)
    private static func head(of key: UnsafeRawBufferPointer, behind prefix: Int) -> UInt64 {
        let rest = max(0, key.count &- prefix)
        if rest >= 8 { return UInt64(bigEndian: key.loadUnaligned(fromByteOffset: prefix, as: UInt64.self)) }
        var head: UInt64 = 0
        for index in 0 ..< rest { head |= UInt64(key[prefix + index]) << UInt64(56 - 8 * index) }
        return head
    }
}

extension PageView {
    /// How many bytes of `other` the first key begins with.
    fileprivate func firstKeyShares(_ other: [UInt8]) -> Int {
        guard count > 0 else { return 0 }
        return other.withUnsafeBytes { other in
            let shared = commonPrefix(prefix, other)
            guard shared == prefixLength else { return shared }
            return shared + commonPrefix(suffix(at: 0), other.part(shared, other.count - shared))
        }
    }

    /// The eight bytes of the first key behind `skipped` as a number, zeros behind a shorter one.
    fileprivate func firstKeyHead(behind skipped: Int) -> UInt64 {
        guard count > 0 else { return 0 }
        let suffix = suffix(at: 0)
        var head: UInt64 = 0
        for place in 0 ..< 8 {
            let index = skipped + place
            var byte: UInt8 = 0
            if index < prefixLength {
                byte = prefix[index]
            } else if index - prefixLength < suffix.count {
                byte = suffix[index - prefixLength]
            }
            head = head << 8 | UInt64(byte)
        }
        return head
    }
}
