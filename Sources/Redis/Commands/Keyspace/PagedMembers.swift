// Elements that lie in a tree. They are ordered by a hash of their names, so a number can serve as a scan's cursor. A sorted set has each
// member a second time, behind all others and ordered by score.
//
//     by name:  key := 0, hash (4 bytes), name; value := the field's value, nothing, or the score
//     by score: key := 1, the score in an encoding that sorts as bytes (8), name; no value

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// A collection in pages. An element, a count, a rank or a page of a scan takes one page of each level.
struct PagedMembers: MemberStore {
    let tree: Tree
    private let isSorted: Bool

    private static let (nameStart, scoredNameStart) = (5, 9)

    init(_ pages: TreePages, _ family: RedisFamily, _ records: Records) {
        (tree, isSorted) = (Tree(pages: pages, mostBytes: records.terms.maxBytes), family == .sortedSet)
    }

    var count: Int { isSorted ? tree.count / 2 : tree.count }

    private static func key(hash: UInt32, _ name: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        ByteBuffer(atMost: nameStart + name.readableBytes) {
            $0.byte(0)
            $0.integer(hash)
            $0.raw(name)
        }
    }

    private static func key(_ name: ByteBuffer) -> ByteBuffer {
        key(hash: name.withUnsafeReadableBytes { UInt32(stableHash($0, key: HashKey(0, 0)) >> 32) }, name)
    }

    private static func key(_ score: RedisScore) -> ByteBuffer {
        let bits = score.score.bitPattern
        return ByteBuffer(atMost: scoredNameStart + score.member.readableBytes) {
            $0.byte(1)
            $0.integer(bits >> 63 == 0 ? bits | 1 << 63 : ~bits)
            $0.raw(score.member)
        }
    }

    private static func hash(of item: TreeItem) -> UInt32 { item.key.getInteger(at: item.key.readerIndex + 1) ?? 0 }

    private static func name(of item: TreeItem, from start: Int) -> ByteBuffer {
        item.key.getSlice(at: item.key.readerIndex + start, length: item.key.readableBytes - start) ?? ByteBuffer()
    }

    private static func pair(_ item: TreeItem) -> RedisPair { RedisPair(name(of: item, from: nameStart), item.value) }

    func values(of names: [ByteBuffer]) throws(RESPError) -> [ByteBuffer?] {
        let keys = names.map(Self.key)
        try tree.prefetch(keys)
        return try keys.map { (key) throws(RESPError) in try tree.search(key).value }
    }

    func pairs(at positions: [Int]) throws(RESPError) -> [RedisPair] {
        if positions.count > count / 16 {
            let all = try all()
            return positions.map { all[$0] }
        }
        var pairs: [RedisPair] = []
        for position in positions { pairs += try tree.items(in: position ..< position + 1).map(Self.pair) }
        return pairs
    }

    func all() throws(RESPError) -> [RedisPair] { try tree.items(in: 0 ..< count).map(Self.pair) }

    /// The cursor is the hash to go on with. Names with one hash are never parted.
    func scan(from cursor: UInt64, count wanted: Int) throws(RESPError) -> (pairs: [RedisPair], next: UInt64) {
        guard let hash = UInt32(exactly: cursor) else { return ([], 0) }
        let start = try tree.search(Self.key(hash: hash)).position
        guard wanted < count - start, let last = try tree.items(in: start + wanted - 1 ..< start + wanted).first,
            case let lastHash = Self.hash(of: last), lastHash < .max
        else { return (try tree.items(in: min(start, count) ..< count).map(Self.pair), 0) }
        let end = max(start, try tree.search(Self.key(hash: lastHash + 1)).position)
        return (try tree.items(in: start ..< end).map(Self.pair), end == count ? 0 : UInt64(lastHash) + 1)
    }

    func put(_ pairs: [RedisPair], over known: [ByteBuffer?]) throws(RESPError) {
        var items = pairs.map { TreeItem(key: Self.key($0.name), value: $0.value) }
        if isSorted {
            try remove(
                keys: zip(pairs, known).compactMap { pair, old in old.map { Self.key(RedisPair(pair.name, $0).scored) }
                })
            items += pairs.map { TreeItem(key: Self.key($0.scored)) }
        }
        let keys = items.map(\.key)
        guard tree.count > 0 else { return try tree.replace(0 ..< 0, with: keys.order().map { items[$0] }) }
        try tree.prefetch(keys)
        for item in items {
            let (position, old) = try tree.search(item.key)
            try tree.replace(position ..< position + (old == nil ? 0 : 1), with: [item])
        }
    }

    func remove(_ pairs: [RedisPair]) throws(RESPError) {
        try remove(keys: pairs.map { Self.key($0.name) } + (isSorted ? pairs.map { Self.key($0.scored) } : []))
    }

    private func remove(keys: [ByteBuffer]) throws(RESPError) {
        try tree.prefetch(keys)
        for key in keys {
            guard case (let position, _?) = try tree.search(key) else { throw TreePages.torn }
            try tree.replace(position ..< position + 1, with: [])
        }
    }

    // MARK: Order

    var ranks: Int { count }

    func rank(of member: RedisScore) throws(RESPError) -> Int {
        min(count, max(0, try tree.search(Self.key(member)).position - count))
    }

    func count(below score: Double) throws(RESPError) -> Int { try rank(of: RedisScore(ByteBuffer(), score)) }

    func count(before name: ByteBuffer) throws(RESPError) -> Int {
        guard count > 0, let first = try scores(in: 0 ..< 1).first else { return 0 }
        return try rank(of: RedisScore(name, first.score))
    }

    func scores(in ranks: Range<Int>) throws(RESPError) -> [RedisScore] {
        try tree.items(in: count + ranks.lowerBound ..< count + ranks.upperBound).map { item in
            let bits: UInt64 = item.key.getInteger(at: item.key.readerIndex + 1) ?? 0
            let score = Double(bitPattern: bits >> 63 == 1 ? bits & ~(1 << 63) : ~bits)
            return RedisScore(Self.name(of: item, from: Self.scoredNameStart), score)
        }
    }
}
