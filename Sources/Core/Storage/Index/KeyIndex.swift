// The index of the whole store: one `GroupIndex` per group.

import CoteriePrimitives
import NIOCore

/// The ordered indexes of all groups.
struct KeyIndex: Sendable {
    /// Not a tuple, which the runtime would copy by its metadata.
    private struct Indexed {
        var keys = GroupIndex()
        var digest = ContentDigest()
    }

    /// Of the groups that have ever held a key.
    private var indexes = GroupTable<Indexed>()
    /// Keys of all groups.
    private(set) var count = 0
    /// Of the keys of all groups and the records that they point at.
    private(set) var digest = ContentDigest()
    /// Of the accesses that are expected, and the first that no write has passed.
    private var descents: [Descent] = []
    private var nextDescent = 0

    init() {}

    /// What all indexes take in memory, without what the allocator adds: decisions depend on it. O(groups).
    var bytes: Int { indexes.values.reduce(indexes.placeBytes) { $0 + $1.keys.bytes } }

    /// All groups that hold a key, in order.
    var groups: [Group] { indexes.groups.filter { count(in: $0) > 0 }.sorted() }

    func count(in group: Group) -> Int {
        guard let place = indexes.place(of: group) else { return 0 }
        return indexes.values[place].keys.count
    }

    @inline(__always)
    func find(_ group: Group, _ key: UnsafeRawBufferPointer) -> Location? {
        guard let place = indexes.place(of: group) else { return nil }
        return indexes.values[place].keys.find(key)
    }

    /// Forgets the accesses that were expected.
    mutating func expectNothing() {
        descents.removeAll(keepingCapacity: true)
        nextDescent = 0
    }

    @inline(__always)
    mutating func expect(_ access: Access, recentRecord: Int?) {
        guard let place = indexes.place(of: access.group), indexes.values[place].keys.count > 0 else { return }
        descents.append(Descent(key: access.key, group: place, isWrite: access.isWrite, recentRecord: recentRecord))
    }

    /// Of `find` and `set`, for all that is expected. Nothing may have changed since `expectNothing`.
    /// - Parameter remembered: where the key of a recent record was.
    @inline(__always)
    mutating func prefetch(in keys: UnsafeRawBufferPointer, remembered: (Int) -> IndexPlace) {
        guard !descents.isEmpty else { return }
        // One by one: each is compiled for its level.
        prefetch(.branches, in: keys)
        for place in descents.indices {
            guard let record = descents[place].recentRecord else { continue }
            let known = remembered(record)
            if indexes.values[descents[place].group].keys.hasPage(of: known) { descents[place].go(to: known) }
        }
        prefetch(.heads, in: keys)
        prefetch(.reference, in: keys)
        prefetch(.slots, in: keys)
        prefetch(.cell, in: keys)
    }

    /// That of the next write which is expected in a group: writes mostly come as they were announced.
    @inline(__always)
    private mutating func takeDescent(in group: Int) -> Descent? {
        while nextDescent < descents.count {
            let descent = descents[nextDescent]
            nextDescent += 1
            if descent.isWrite, descent.group == group { return descent }
        }
        return nil
    }

    @inline(__always)
    private mutating func prefetch(_ level: Descent.Level, in keys: UnsafeRawBufferPointer) {
        for place in descents.indices {
            var descent = descents[place]
            indexes.values[descent.group].keys.prefetch(level, of: keys[in: descent.key], &descent)
            descents[place] = descent
        }
    }

    mutating func set(_ group: Group, _ key: UnsafeRawBufferPointer, _ location: Location) -> Replaced? {
        let place = makePlace(for: group)
        let descent = takeDescent(in: place)
        let old = indexes.values[place].keys.set(key, location, after: descent)
        if old == nil { count += 1 }
        change(place, key, from: old?.location, to: location)
        return old
    }

    mutating func remove(_ group: Group, _ key: UnsafeRawBufferPointer) -> Location? {
        guard let place = indexes.place(of: group) else { return nil }
        let old = indexes.values[place].keys.remove(key)
        if old != nil { count -= 1 }
        change(place, key, from: old, to: nil)
        return old
    }

    /// For tests: a key points at another record without the digests being told, as after a fault of the memory.
    mutating func misplace(_ group: Group, _ key: UnsafeRawBufferPointer, _ location: Location) {
        guard let place = indexes.place(of: group) else { return }
        _ = indexes.values[place].keys.set(key, location)
    }

    /// Appends a page that a checkpoint holds; false where it does not sort behind the group's other pages.
    mutating func append(_ page: Page, to group: Group) -> Bool {
        let place = makePlace(for: group)
        guard indexes.values[place].keys.append(page) else { return false }
        count += page.count
        let before = ContentDigest.seed(of: group)
        page.bytes.withUnsafeBytes { raw in
            let view = PageView(raw)
            let prefix = crc32(view.prefix, continuing: before)
            for index in 0 ..< view.count {
                let key = crc32(view.suffix(at: index), continuing: prefix)
                let term = ContentDigest.term(key: key, record: view.location(at: index).checksum)
                toggle(term, place)
            }
        }
        return true
    }

    func keys(in group: Group, from start: ByteBuffer, before end: ByteBuffer? = nil, limit: Int) -> [ByteBuffer] {
        guard let place = indexes.place(of: group) else { return [] }
        return indexes.values.withUnsafeBufferPointer { $0[place].keys.keys(from: start, before: end, limit: limit) }
    }

    /// O(keys of the group).
    func visitLocations(in group: Group, _ body: (Location) -> Void) {
        guard let place = indexes.place(of: group) else { return }
        indexes.values[place].keys.forEach(from: UnsafeRawBufferPointer(start: nil, count: 0)) { _, _, location in
            body(location)
            return true
        }
    }

    /// The groups that hold a key, in order, each with a snapshot of its index: a copy that later changes do not reach.
    var snapshot: [(group: Group, keys: GroupIndex)] {
        groups.compactMap { group in indexes[group].map { (group, $0.keys) } }
    }

    /// See `StorageEngine.audit`.
    mutating func audit(_ group: Group) -> Bool {
        guard let place = indexes.place(of: group) else { return true }
        let found = derivedDigest(place)
        guard found != indexes.values[place].digest else { return true }
        toggle(found.value ^ indexes.values[place].digest.value, place)
        return false
    }

    /// Of all keys of a group. O(keys of the group).
    private func derivedDigest(_ place: Int) -> ContentDigest {
        let before = ContentDigest.seed(of: indexes.groups[place])
        var found = ContentDigest()
        let start = UnsafeRawBufferPointer(start: nil, count: 0)
        indexes.values[place].keys.forEach(from: start) { prefix, suffix, location in
            let key = crc32(suffix, continuing: crc32(prefix, continuing: before))
            found.toggle(ContentDigest.term(key: key, record: location.checksum))
            return true
        }
        return found
    }

    /// Keeps the digests: a key's record has been replaced, has come or is gone.
    @inline(__always)
    private mutating func change(
        _ place: Int, _ key: UnsafeRawBufferPointer, from old: Location?, to new: Location?
    ) {
        guard old?.checksum != new?.checksum else { return }
        let key = crc32(key, continuing: ContentDigest.seed(of: indexes.groups[place]))
        var change: UInt64 = 0
        if let old { change ^= ContentDigest.term(key: key, record: old.checksum) }
        if let new { change ^= ContentDigest.term(key: key, record: new.checksum) }
        toggle(change, place)
    }

    /// Changes a group's digest, and with it that of the whole.
    @inline(__always)
    private mutating func toggle(_ term: UInt64, _ place: Int) {
        digest.toggle(term)
        indexes.values[place].digest.toggle(term)
    }

    /// Traps where an invariant does not hold. O(keys).
    func checkInvariants() {
        for (place, group) in indexes.groups.enumerated() {
            precondition(indexes.place(of: group) == place, "\(group) is not where the index looks for it")
            indexes.values[place].keys.checkInvariants()
            precondition(derivedDigest(place) == indexes.values[place].digest, "\(group) is not what its digest says")
        }
        precondition(indexes.values.reduce(0) { $0 + $1.keys.count } == count, "the index miscounts its keys")
        let all = indexes.values.reduce(into: ContentDigest()) { $0.toggle($1.digest.value) }
        precondition(all == digest, "the digest of the whole is not that of its groups")
    }

    @inline(__always)
    private mutating func makePlace(for group: Group) -> Int {
        indexes.place(of: group, adding: Indexed())
    }
}
