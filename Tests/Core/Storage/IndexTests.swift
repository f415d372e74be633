import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct IndexTests {
    private func location(_ number: Int) -> Location {
        Location(
            segment: UInt32(number), offset: UInt32(number * 3), length: UInt32(number * 7),
            checksum: UInt32(truncatingIfNeeded: number &* 11))
    }

    private func sorted(_ model: [[UInt8]: Location]) -> [(key: [UInt8], location: Location)] {
        model.map { ($0.key, $0.value) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    private func key(_ generator: inout SeededGenerator, domain: Int, longest: Int) -> [UInt8] {
        let number = generator.below(domain)
        var bytes = Array("type\u{0}bucket\u{0}".utf8) + Array(String(number * 7919 % domain).utf8)
        if number % 13 == 0 {
            bytes += [UInt8](repeating: UInt8(number % 251), count: 1 + (number * 31) % longest)
        }
        return bytes
    }

    /// It decides when a checkpoint is due: by an array's capacity, which is the allocator's choice, one seed would have two runs.
    @Test func itsSizeDependsOnWhatItHoldsAlone() {
        func bytes(_ partitions: [UInt16]) -> Int {
            var index = KeyIndex()
            for partition in partitions {
                let group = Group(partition: PartitionIndex(partition), n: 3)
                _ = [UInt8(1)].withUnsafeBytes { index.set(group, $0, location(1)) }
            }
            return index.bytes
        }
        #expect(bytes(Array(0 ..< 100)) == bytes((0 ..< 100).reversed()))
    }

    @Test(arguments: [(UInt64(1), 300, 40), (2, 5_000, 40), (3, 400, 16_000), (4, 40, 4_000)])
    func randomChangesGiveTheSameAsASortedDictionary(seed: UInt64, domain: Int, longest: Int) {
        var generator = SeededGenerator(seed: seed)
        var index = GroupIndex()
        var model: [[UInt8]: Location] = [:]
        for step in 0 ..< 12_000 {
            let bytes = key(&generator, domain: domain, longest: longest)
            let removes = generator.chance(step / 3_000 % 2 == 0 ? 1 : 7, in: 10)
            let old = bytes.withUnsafeBytes { raw in
                removes ? index.remove(raw) : index.set(raw, location(step))?.location
            }
            #expect(old == model[bytes], "seed \(seed), step \(step)")
            model[bytes] = removes ? nil : location(step)
            if step % 997 == 0 { index.checkInvariants() }
        }
        index.checkInvariants()
        var walked: [(key: [UInt8], location: Location)] = []
        index.forEach(from: UnsafeRawBufferPointer(start: nil, count: 0)) { prefix, suffix, location in
            walked.append((Array(prefix) + Array(suffix), location))
            return true
        }
        let expected = sorted(model)
        #expect(walked.map(\.key) == expected.map(\.key), "seed \(seed)")
        #expect(walked.map(\.location) == expected.map(\.location), "seed \(seed)")
        for (key, location) in model { #expect(key.withUnsafeBytes { index.find($0) } == location) }
    }

    /// As a partition goes that has moved away: each key is the first of its page, and what all begin with grows.
    @Test func keysAreRemovedFromTheFirstOn() {
        var index = GroupIndex()
        let keys = (10_000 ..< 10_700).map { Array("bucket/\($0)".utf8) }
        for (number, key) in keys.enumerated() { _ = key.withUnsafeBytes { index.set($0, location(number)) } }
        #expect(index.pages > 2)
        for (number, key) in keys.enumerated() {
            #expect(key.withUnsafeBytes { index.remove($0) } == location(number))
            index.checkInvariants()
        }
    }

    /// Long keys make many branches. Those with a common middle have equal heads, and with a long one equal tails.
    @Test(arguments: ["", "/what many keys have in common/"] + [61, 70].map { String(repeating: "m", count: $0) })
    func branchesComeAndGo(middle: String) throws {
        var generator = SeededGenerator(seed: 6)
        var index = GroupIndex()
        let keys = (0 ..< 1_200).map { Array("b/\($0 % 3)\(middle)\($0)".utf8) + repeatElement(0, count: 1_500) }
        var order = Array(keys.indices)
        generator.shuffle(&order)
        for number in order {
            #expect(keys[number].withUnsafeBytes { index.set($0, location(number)) } == nil)
            try #require(index.heads == Heads(of: index.branches))
        }
        #expect(index.branches.count > 3)
        index.checkInvariants()
        for number in order {
            #expect(keys[number].withUnsafeBytes { index.remove($0) } == location(number))
            try #require(index.heads == Heads(of: index.branches))
        }
        #expect(index.branches.isEmpty)
    }

    /// Heads and tails are filled up with zeros, which a key may have too.
    @Test func aRunIsFoundWhereKeysEndWithinHeadsAndTails() throws {
        var generator = SeededGenerator(seed: 7)
        func key() -> [UInt8] { (0 ..< generator.below(80)).map { _ in generator.chance(1, in: 40) ? 1 : 0 } }
        for _ in 0 ..< 100 {
            let firsts = Set((0 ..< 20).map { _ in key() }).sorted { $0.lexicographicallyPrecedes($1) }
            let pages = firsts.map { first in
                var page = Page()
                first.withUnsafeBytes { page.insert($0, location(1), at: 0) }
                return page
            }
            let heads = Heads(of: pages)
            for key in firsts + (0 ..< 20).map({ _ in key() }) {
                let expected = firsts.lastIndex { !key.lexicographicallyPrecedes($0) } ?? 0
                try #require(key.withUnsafeBytes { heads.place(for: $0, in: pages) } == expected)
            }
        }
    }

    @Test func scansBeginWhereTheyAreToldAndEndAtTheLimit() {
        var generator = SeededGenerator(seed: 5)
        var index = GroupIndex()
        var model: [[UInt8]: Location] = [:]
        for step in 0 ..< 3_000 {
            let bytes = key(&generator, domain: 2_000, longest: 100)
            model[bytes] = location(step)
            _ = bytes.withUnsafeBytes { index.set($0, location(step)) }
        }
        let all = sorted(model).map(\.key)
        for _ in 0 ..< 300 {
            var start = generator.pick(all) ?? []
            if generator.chance(1, in: 2) { start.append(UInt8(generator.below(256))) }
            let limit = generator.below(50)
            let expected = all.filter { !$0.lexicographicallyPrecedes(start) }.prefix(limit)
            let found = index.keys(from: ByteBuffer(bytes: start), limit: limit).map { Array($0.readableBytesView) }
            #expect(found == Array(expected))
            guard let last = expected.last else { continue }
            for end in [last, last + [0], Array(last.dropLast()), start] {
                let before = index.keys(from: ByteBuffer(bytes: start), before: ByteBuffer(bytes: end), limit: limit)
                #expect(
                    before.map { Array($0.readableBytesView) } == expected.filter { $0.lexicographicallyPrecedes(end) })
            }
        }
    }

    @Test func ascendingKeysFillTheirPages() {
        var index = GroupIndex()
        for number in 0 ..< 50_000 {
            let digits = String(number)
            let key = Array((String(repeating: "0", count: 20 - digits.count) + digits).utf8)
            _ = key.withUnsafeBytes { index.set($0, location(1)) }
        }
        index.checkInvariants()
        let beyond = Double(index.bytes) / 50_000 - 20
        #expect(beyond < 22, "\(beyond) bytes a key beyond the key")
    }

    @Test func scatteredKeysStayWithinFortyBytesBeyondTheKey() {
        var generator = SeededGenerator(seed: 9)
        var index = GroupIndex()
        for _ in 0 ..< 50_000 {
            let digits = String(generator.next())
            let key = Array((String(repeating: "0", count: 20 - digits.count) + digits).utf8)
            _ = key.withUnsafeBytes { index.set($0, location(1)) }
        }
        index.checkInvariants()
        let beyond = Double(index.bytes) / Double(index.count) - 20
        #expect(beyond < 40, "\(beyond) bytes a key beyond the key")
    }

    @Test func aSnapshotDoesNotSeeLaterChanges() {
        var index = KeyIndex()
        let key = Array("a".utf8)
        let group = group(1)
        _ = key.withUnsafeBytes { index.set(group, $0, location(1)) }
        let snapshot = index.snapshot
        _ = key.withUnsafeBytes { index.set(group, $0, location(2)) }
        #expect(key.withUnsafeBytes { snapshot[0].keys.find($0) } == location(1))
        #expect(key.withUnsafeBytes { index.find(group, $0) } == location(2))
    }

    @Test func aDamagedPageIsRefusedWhereverABitFlips() {
        var page = Page()
        for number in 0 ..< 30 {
            let key = Array("key-\(number + 10)".utf8)
            key.withUnsafeBytes { page.insert($0, location(number), at: number) }
        }
        #expect(page.structureFault == nil)
        for place in page.bytes.indices {
            for bit in 0 ..< 8 {
                var damaged = page.bytes
                damaged[place] ^= 1 << bit
                // Refused, or a page whose places hold together: it never traps.
                if let taken = Page(stored: damaged) { _ = taken.search(UnsafeRawBufferPointer(start: nil, count: 0)) }
            }
        }
    }
}
