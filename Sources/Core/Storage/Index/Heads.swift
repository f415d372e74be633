// The first keys of a row of pages, or of branches, shortened to numbers and side by side: the right one is found without touching
// the others, which are seldom in the processor's caches. The pages are the truth; the heads are derived from them.
//
// Where a group has keys of several buckets, what all begin with is short, and the heads of one bucket's runs are equal: they are its name.
// Those are told apart by their tails, which lie side by side too.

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
    /// Of each first key, the bytes behind its head, zeros behind a shorter one.
    private var tails: [UInt8] = []
    static let tailLength = 56
    /// Of prefix and heads, to be known before they are fetched.
    private var prefixLength: Int32 = 0
    private(set) var count: Int32 = 0

    init() {}

    /// O(runs).
    init(of runs: [some KeyRun]) {
        prefix = Self.sharedPrefix(of: runs)
        prefixLength = Int32(prefix.count)
        derive(0 ..< 0, from: runs[...])
    }

    /// The last run whose first key is not behind `key`; the first run for a key before all. O(log runs).
    @inline(__always)
    func place(for key: UnsafeRawBufferPointer, in runs: [some KeyRun]) -> Int {
        guard count > 1 else { return 0 }
        let prefixOrder = prefix.withUnsafeBytes { prefix in
            compareBytes(key.part(0, min(prefix.count, key.count)), prefix)
        }
        guard prefixOrder == 0 else { return prefixOrder < 0 ? 0 : heads.count &- 1 }
        return lastPlace(for: key) { runs[$0].firstPage.compareKey(at: 0, with: key) > 0 }
    }

    /// `place` of most keys that are there, without a look at the runs. O(log runs).
    @inline(__always)
    func likelyPlace(for key: UnsafeRawBufferPointer) -> Int { count > 1 ? lastPlace(for: key) { _ in false } : 0 }

    /// Of `place`.
    @inline(__always)
    func prefetch() {
        guard count > 1 else { return }
        heads.prefetch(bytes: 8 &* Int(count))
        prefix.prefetch(bytes: Int(prefixLength))
    }

    /// Of a key that has the prefix. `isBehind` is asked of runs whose head and tail are the key's.
    @inline(__always)
    private func lastPlace(for key: UnsafeRawBufferPointer, isBehind: (Int) -> Bool) -> Int {
        let head = Self.head(of: key, behind: Int(prefixLength))
        let last = heads.withUnsafeBufferPointer { heads in heads.indices.lastPlace { heads[$0] > head } }
        guard heads[last] == head else { return last }
        let start = min(Int(prefixLength) &+ 8, key.count)
        let tail = key.part(start, min(Self.tailLength, key.count &- start))
        return (0 ..< last &+ 1).lastPlace { place in
            guard heads[place] == head else { return false }
            let order = tails.withUnsafeBytes { compareBytes($0.part(place &* Self.tailLength, tail.count), tail) }
            return order == 0 ? isBehind(place) : order > 0
        }
    }

    /// The runs at `old` have been replaced by `count` others, or have other first keys. The rest is not looked at unless the prefix
    /// changes: a partition that has moved away is removed from its first key on.
    mutating func replace(_ old: Range<Int>, by count: Int, in runs: [some KeyRun]) {
        if Self.sharedPrefix(of: runs) == prefix {
            derive(old, from: runs[old.lowerBound ..< old.lowerBound + count])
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

    /// Puts heads and tails of the runs in the place of those at `old`.
    private mutating func derive(_ old: Range<Int>, from runs: ArraySlice<some KeyRun>) {
        let (skipped, length) = (prefix.count, Self.tailLength)
        heads.replaceSubrange(old, with: repeatElement(0, count: runs.count))
        tails.replaceSubrange(
            old.lowerBound * length ..< old.upperBound * length, with: repeatElement(0, count: runs.count * length))
        count = Int32(heads.count)
        for (place, run) in zip(old.lowerBound..., runs) {
            run.firstPage.bytes.withUnsafeBytes { page in
                var head: UInt64 = 0
                withUnsafeMutableBytes(of: &head) { PageView(page).copyFirstKey(behind: skipped, to: $0) }
                heads[place] = UInt64(bigEndian: head)
                tails.withUnsafeMutableBytes { tails in
                    let tail = UnsafeMutableRawBufferPointer(rebasing: tails[place * length ..< (place + 1) * length])
                    PageView(page).copyFirstKey(behind: skipped + 8, to: tail)
                }
            }
        }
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

    /// Copies the first key's bytes behind `skipped`, as many as there are and fit.
    fileprivate func copyFirstKey(behind skipped: Int, to target: UnsafeMutableRawBufferPointer) {
        guard count > 0 else { return }
        let (prefix, suffix) = (prefix, suffix(at: 0))
        for index in stride(from: skipped, to: min(skipped + target.count, prefix.count + suffix.count), by: 1) {
            target[index - skipped] = index < prefix.count ? prefix[index] : suffix[index - prefix.count]
        }
    }
}
