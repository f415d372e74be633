// The fields of a hash, or the members of a set or a sorted set, wherever they lie. A small collection lies in its key's object, where
// plain writes can merge. An ordered write that finds it large moves it into pages for good.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// One way of storing named elements. A set's values are empty, and a sorted set's are the eight bytes of a score.
protocol MemberStore {
    var count: Int { get }
    func values(of names: [ByteBuffer]) throws(RESPError) -> [ByteBuffer?]
    /// In an order that stays while nothing is written.
    func pairs(at positions: [Int]) throws(RESPError) -> [RedisPair]
    func all() throws(RESPError) -> [RedisPair]
    func scan(from cursor: UInt64, count: Int) throws(RESPError) -> (pairs: [RedisPair], next: UInt64)
    /// Each name is given once.
    mutating func put(_ pairs: [RedisPair], over known: [ByteBuffer?]) throws(RESPError)
    mutating func remove(_ pairs: [RedisPair]) throws(RESPError)

    // Of a sorted set, by score and then by member.
    /// As `count`.
    var ranks: Int { get }
    func rank(of member: RedisScore) throws(RESPError) -> Int
    func count(below score: Double) throws(RESPError) -> Int
    func count(before name: ByteBuffer) throws(RESPError) -> Int
    func scores(in ranks: Range<Int>) throws(RESPError) -> [RedisScore]
}

/// A collection of named elements; an empty one if its key is absent. It is valid until its command ends.
package final class Members: OpenCollection {
    private let key: ObjectKey
    private let family: RedisFamily
    private let records: Records
    private(set) var store: any MemberStore
    /// The key's object does not name the tree yet, or has elements beside it.
    private var mustNameTree = false

    /// An object holds so many elements, or bytes.
    package static let mostInline = (count: 256, bytes: 1 << 20)

    init(_ head: Head, _ family: RedisFamily, _ records: Records, _ rankings: Rankings?) throws(RESPError) {
        (key, self.family, self.records) = (head.key, family, records)
        let inline = InlineMembers(head.key, head.object, family, records, rankings)
        store = inline
        guard let pages = try head.pages(records) else { return }
        store = PagedMembers(pages, family, records)
        // A plain write has added them while the collection moved. It counts as later.
        let beside = try inline.all()
        if beside.isEmpty { return }
        try store.put(beside, over: store.values(of: beside.map(\.name)))
        mustNameTree = true
    }

    /// O(1) in pages.
    package var count: Int { store.count }

    /// Nil for a name that is not there. Of a set the values are empty.
    package func values(of names: [ByteBuffer]) throws(RESPError) -> [ByteBuffer?] { try store.values(of: names) }
    package func value(of name: ByteBuffer) throws(RESPError) -> ByteBuffer? { try store.values(of: [name])[0] }

    /// The length of a value. Unlike the value itself, it is right for a read that has asked for no values.
    package func length(of name: ByteBuffer) throws(RESPError) -> Int? {
        try value(of: name).map { records.terms.omitsValues ? RedisUnion.length(ofOmitted: $0) : $0.readableBytes }
    }

    /// In no order.
    package func all() throws(RESPError) -> [RedisPair] { try store.all() }

    /// For drawing: each position in `0 ..< count` has another element.
    package func pairs(at positions: [Int]) throws(RESPError) -> [RedisPair] { try store.pairs(at: positions) }

    /// About `count` elements. A walk from the cursor 0 to the cursor 0 finds each element that is there throughout.
    package func scan(from cursor: UInt64, count: Int) throws(RESPError) -> (pairs: [RedisPair], next: UInt64) {
        try store.scan(from: cursor, count: count)
    }

    /// Assigns values; of several for one name the last. Returns how many names are new.
    @discardableResult
    package func put(_ pairs: [RedisPair]) throws(RESPError) -> Int {
        var pairs = pairs.lastOfEach(\.name)
        for pair in pairs { try records.check(length: pair.name.readableBytes + pair.value.readableBytes) }
        try makeRoom(for: pairs)
        var known = try store.values(of: pairs.map(\.name))
        let added = known.count { $0 == nil }
        // Only a plain write must restate a member, in order to win over a concurrent removal. `HSET` always counts as a change.
        if records.isOrdered, family != .hash {
            let changed = pairs.indices.filter { pairs[$0].value != known[$0] }
            (pairs, known) = (changed.map { pairs[$0] }, changed.map { known[$0] })
        }
        if !pairs.isEmpty { try store.put(pairs, over: known) }
        return added
    }

    /// Assigns the `sum` of a field and an `amount`. A plain write adds the amount instead, so that concurrent ones all count.
    package func put(_ sum: ByteBuffer, in field: ByteBuffer, adding amount: RedisNumber) throws(RESPError) {
        try put(RedisPair(field, sum), or: .add(amount, to: .field(field), isWhole: false))
    }

    func put(_ pair: RedisPair, or increment: RedisOperation) throws(RESPError) {
        guard !records.isOrdered, var inline = store as? InlineMembers else {
            try put([pair])
            return
        }
        try records.check(length: pair.name.readableBytes + pair.value.readableBytes)
        try inline.perform(increment)
        store = inline
    }

    /// Returns how many of the names were there.
    @discardableResult
    package func remove(_ names: [ByteBuffer]) throws(RESPError) -> Int {
        let names = names.ascending()
        let found = zip(names, try store.values(of: names)).compactMap { name, value in
            value.map { RedisPair(name, $0) }
        }
        if found.isEmpty { return 0 }
        try makeRoom(for: [])
        try store.remove(found)
        return found.count
    }

    private func makeRoom(for pairs: [RedisPair]) throws(RESPError) {
        guard let inline = store as? InlineMembers else { return }
        let isTooMany = pairs.count > records.terms.maxEntries
        guard records.isOrdered else {
            if isTooMany { throw records.stop(.needsHolder) }
            return
        }
        let bytes = pairs.reduce(inline.object.payloadBytes) { $0 + $1.name.readableBytes + $1.value.readableBytes }
        let count = inline.object.siblings.count + pairs.count
        guard isTooMany || count > Self.mostInline.count || bytes > Self.mostInline.bytes else { return }
        let all = try inline.all()
        (store, mustNameTree) = (PagedMembers(TreePages(for: key, records), family, records), true)
        try store.put(all, over: all.map { _ in nil })
    }

    func save() throws(RESPError) {
        guard let pages = (store as? PagedMembers)?.tree.pages, pages.root.isChanged || mustNameTree else { return }
        let id = try pages.save()
        if pages.root.node.items.isEmpty {
            try records.perform(.release(tree: id), on: key)
        } else if mustNameTree {
            try records.perform(.tree(family, id: id), on: key)
        } else {
            try records.touch(key)
        }
    }
}

extension Records {
    func check(length: Int) throws(RESPError) {
        guard length <= terms.maxValueBytes else {
            throw RESPError("\(RedisUnion.Refusal.tooLong) (limits.maxValueBytes)")
        }
    }
}
