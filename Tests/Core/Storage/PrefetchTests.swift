// Prefetching is told of keys that nobody has checked, and takes short cuts through pages: it must stay within them.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct PrefetchTests {
    @Test(arguments: [0, 4_000, 1 << 20]) func anyKeyMayBeAnnounced(recentBytes: Int) throws {
        let disk = SimulatedDisk(seed: 1)
        var settings = LogEngine.Settings.still
        settings.recentBytes = recentBytes
        let engine = try LogEngine.open(disk: disk, settings: settings)
        let stored = (0 ..< 600).map { "a long common prefix/\($0)" }
        // Before all, behind all, between two, and shorter than what a page's keys share.
        let absent = ["", "a", "a long common prefix/", "a long common prefix/3x", "a long common prefix/~", "z"]
        var keys = ByteBuffer()
        let places = (stored + absent).map { key in
            keys.writeString(key)
            return keys.writerIndex - key.utf8.count ..< keys.writerIndex
        }
        let accesses = [group(0), group(1), group(4_000, n: 200)].flatMap { group in
            places.flatMap { key in [true, false].map { Access(group, key, isWrite: $0) } }
        }
        keys.withUnsafeReadableBytes { engine.prefetch(accesses, in: $0) }
        try engine.commit(stored.map { put($0, "of \($0)") }, on: disk)
        let operations = disk.operations
        keys.withUnsafeReadableBytes { engine.prefetch(accesses, in: $0) }
        #expect(disk.operations == operations && engine.nextWork() == nil)
        #expect(stored.allSatisfy { engine.text($0) == "of \($0)" } && absent.allSatisfy { engine.text($0) == nil })
        try engine.commit(stored.map { remove($0) }, on: disk)
        keys.withUnsafeReadableBytes { engine.prefetch(accesses, in: $0) }
    }

    /// Others come first, and pages are split, joined and emptied before an announced write comes.
    /// Recent records then remember places that are another key's, or none.
    @Test(arguments: 1 ... 5 as ClosedRange<UInt64>, [0, 20_000, 1 << 20])
    func aWriteChangesItsOwnKeyWhateverWasAnnounced(seed: UInt64, recentBytes: Int) throws {
        var settings = LogEngine.Settings.still
        settings.recentBytes = recentBytes
        let engine = try LogEngine.open(disk: SimulatedDisk(seed: 1), settings: settings)
        var random = SeededGenerator(seed: seed)
        var model: [String: String] = [:]
        let names = (0 ..< 30).map { "\(10 + $0)" + String(repeating: "x", count: 998) }
        let keys = bytes(names.joined())
        for round in 0 ..< 200 {
            let announced = (0 ..< 8).map { _ in random.below(names.count) }
            let accesses = announced.map { Access(group(0), 1_000 * $0 ..< 1_000 * ($0 + 1), isWrite: true) }
            keys.withUnsafeReadableBytes { engine.prefetch(accesses, in: $0) }
            for name in names where round % 50 == 49 || random.chance(1, in: 10) {
                try engine.apply(Batch([remove(name)]))
                model[name] = nil
            }
            for number in announced {
                let name = names[random.chance(1, in: 4) ? random.below(names.count) : number]
                try engine.apply(Batch([put(name, "\(round)")]))
                model[name] = "\(round)"
            }
            // Past the recent records, which would hide a wrong index.
            let indexed = names.map { engine.reread(group(0), bytes($0)) }
            try #require(indexed == names.map { model[$0].map { .found(bytes($0)) } ?? .absent })
            try #require(names.map { engine.text($0) } == names.map { model[$0] })
        }
        engine.checkInvariants()
    }

    /// A wrong guess would only be slow, and nothing else would tell.
    @Test(arguments: [["bucket"], ["carts of the shop", "orders of the shop", "sessions"]])
    func aDescentEndsAtTheKeysPage(buckets: [String]) throws {
        var index = GroupIndex()
        var generator = SeededGenerator(seed: 1)
        let keys = (0 ..< 4_000).map {
            bytes("\(buckets[$0 % buckets.count])/\(generator.next())" + String(repeating: "x", count: 200))
        }
        let location = Location(segment: 1, offset: 2, length: 3, checksum: 4)
        for key in keys { _ = key.withUnsafeReadableBytes { index.set($0, location) } }
        #expect(index.branches.count > 1)
        var found = 0
        for key in keys {
            var descent = Descent(key: 0 ..< 0, group: 0, isWrite: true)
            for level in [Descent.Level.branches, .heads, .reference, .slots, .cell] {
                key.withUnsafeReadableBytes { index.prefetch(level, of: $0, &descent) }
            }
            try #require(key.withUnsafeReadableBytes { index.place(of: $0)! } == (descent.branch, descent.page))
            if key.withUnsafeReadableBytes({ index.has($0, at: descent) }) { found += 1 }
        }
        #expect(found > keys.count * 9 / 10, "but for keys that share their head, it ends at the key itself")
    }

    /// As above, a wrong place would only be slow.
    @Test func aRecordThatHasReplacedAnotherRemembersItsKeysPlace() throws {
        let engine = try LogEngine.open(disk: SimulatedDisk(seed: 1), settings: .still)
        let names = (0 ..< 3_000).map { "\($0)" + String(repeating: "x", count: 200) }
        // The second fits the room of the first, the third does not.
        for value in ["first", "again", String(repeating: "longer", count: 9)] {
            for name in names { try engine.apply(Batch([put(name, value)])) }
            let index = engine.index.snapshot[0].keys
            for name in names {
                try bytes(name).withUnsafeReadableBytes { key in
                    let record = engine.queue.recent.prefetchRecord(of: key, in: group(0))
                    let place = engine.queue.recent.place(ofRecordAt: try #require(record))
                    var descent = Descent(key: 0 ..< 0, group: 0, isWrite: true)
                    descent.go(to: place)
                    try #require(index.hasPage(of: place) == (value != "first"))
                    try #require(index.has(key, at: descent) == (value != "first"))
                }
            }
        }
    }
}
