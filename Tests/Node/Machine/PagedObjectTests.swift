// Large sets and maps lie in pages: a request for one element, a count or a page reads a few records, cached or not.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

private func element(_ number: Int) -> ByteBuffer { ByteBuffer(string: "element \(1_000_000 + number)") }

private func add(_ numbers: Range<Int>, w: Quorum = .all) -> ClientRequest {
    update("k", ReplicatedSet.self, SetOperation(adds: numbers.map(element))) { $0.w = w }
}

private func remove(_ numbers: Range<Int>) -> ClientRequest {
    update("k", ReplicatedSet.self, SetOperation(removes: numbers.map(element))) { $0.w = .all }
}

private func read(_ part: CollectionPart, type: String = "sets", r: Quorum = .all) -> ClientRequest {
    get("k", type: type) { ($0.r, $0.projection) = (r, Projection(of: part)) }
}

private func only(_ number: Int) -> CollectionPart { .entries(HashRanges(names: [element(number)])) }

extension TestCluster {
    /// A set of so many elements that no node keeps in memory, unless `isCached`.
    fileprivate static func withSet(of size: Int, nodes: Int = 3, isCached: Bool = false) throws -> TestCluster {
        var settings = ReplicationSettings()
        if !isCached { settings.knownObjectBytes = 0 }
        let cluster = try TestCluster(nodes: nodes, settings: settings)
        for start in stride(from: 0, to: size, by: 500) {
            #expect(cluster.call(1, add(start ..< start + 500)).isStored)
        }
        return cluster
    }

    fileprivate var readBytes: Int { numbers.reduce(0) { $0 + nodes[$1]!.engine.readBytes } }

    fileprivate func count(through node: Int = 1, r: Quorum = .all) -> Int? {
        call(node, read(.count, r: r)).object.map(ReplicatedSet.count(inAnswer:))
    }

    fileprivate func elements(_ part: CollectionPart, through node: Int = 1, r: Quorum = .all) -> [ByteBuffer]? {
        call(node, read(part, r: r)).object.flatMap {
            try? ReplicatedSet.value(of: ReplicatedSet.projection(of: $0, onto: part))
        }
    }

    fileprivate func pages(_ node: Int) -> (group: Group, keys: [ByteBuffer])? {
        let engine = self[node].engine
        return engine.groups.first { $0.n > 100 }.map { ($0, engine.keys(in: $0, from: ByteBuffer(), limit: .max)) }
    }

    /// Whether all owners hold one object, with so many entries.
    fileprivate func holds(_ entries: Int) -> Bool {
        let objects = owners("k", type: "sets").map { held($0, "k", type: "sets") }
        return objects.allSatisfy { $0 == objects[0] } && objects[0]?.siblings.count == entries
    }
}

@Suite struct PagedObjectTests {
    @Test(arguments: [1_000, 10_000], [false, true]) func aRequestReadsAFewPages(size: Int, readsAreSlow: Bool) throws {
        let cluster = try TestCluster.withSet(of: size)
        for node in 1 ... 3 { cluster[node].engine.readsAreSlow = readsAreSlow }
        func check(pages: Int = 1, _ what: String, _ isRight: () -> Bool) {
            let before = cluster.readBytes
            let result = isRight()
            #expect(result, "\(what)")
            #expect(cluster.readBytes - before < 3 * pages * 2_500, "\(what)")
        }
        check("add") { cluster.call(1, add(size ..< size + 1)).isStored }
        check("add again") { cluster.call(2, add(5 ..< 6)).isStored }
        check("remove") { cluster.call(3, remove(7 ..< 8)).isStored }
        check("present") { cluster.elements(only(size)) == [element(size)] }
        check("absent") { cluster.elements(only(7)) == [] }
        check("count") { cluster.count() == size }
        let page = try #require(HashRanges(page: 2, of: size / 50))
        check(pages: 3, "page") { (20 ... 90).contains(cluster.elements(.entries(page))?.count ?? 0) }
        #expect(cluster.holds(size))
    }

    @Test(arguments: [false, true]) func aSetStaysInMemoryOnlyWhileItIsReadWhole(isRead: Bool) throws {
        let cluster = try TestCluster.withSet(of: 1_000, isCached: true)
        for number in 0 ..< 100 {
            #expect(cluster.call(1 + number % 3, add(1_000 + number ..< 1_001 + number)).isStored)
            if number % 4 == 0 { #expect(cluster.call(1, remove(number ..< number + 1)).isStored) }
            if isRead, number % 20 == 0 {
                #expect(cluster.call(1, get("k", type: "sets") { $0.r = .all }).object != nil)
            }
        }
        // An update of a cached set reads no record.
        let before = cluster.readBytes
        #expect(cluster.call(1, add(5 ..< 6)).isStored)
        #expect((cluster.readBytes == before) == isRead)
        #expect(cluster.count() == 1_075 && cluster.holds(1_075))
    }

    @Test func thePagesOfASetMakeTheWhole() throws {
        let cluster = try TestCluster.withSet(of: 1_000)
        let pages = (1 ... 7).flatMap { cluster.elements(.entries(HashRanges(page: $0, of: 7)!)) ?? [] }
        #expect(pages.count == 1_000 && Set(pages) == Set((0 ..< 1_000).map(element)))
    }

    @Test func ownersThatDifferAreMerged() throws {
        let cluster = try TestCluster.withSet(of: 500)
        cluster.swallow { message, _, _ in if case .store = message { true } else { message.isOfAntiEntropy } }
        #expect(cluster.call(1, add(500 ..< 501, w: .one)).isStored)
        #expect(cluster.count(through: 2) == 501)
        #expect(
            cluster.call(2, update("k", ReplicatedSet.self, .remove(element(3), element(4))) { $0.w = .one }).isStored)
        #expect(cluster.count(through: 3) == 499)
        #expect(cluster.elements(only(3), through: 1) == [] && cluster.elements(only(500), through: 3)?.count == 1)
    }

    @Test(arguments: [false, true]) func anOwnerThatLacksTheBaseGetsTheWhole(readsAreSlow: Bool) throws {
        let cluster = try TestCluster.withSet(of: 500)
        cluster.swallow { message, _, to in if case .store = message { to == 3 } else { message.isOfAntiEntropy } }
        #expect(cluster.call(1, add(500 ..< 501, w: .quorum)).isStored)
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster[1].engine.readsAreSlow = readsAreSlow
        let write = cluster.ask(1, add(501 ..< 502))
        cluster.pass(.seconds(5))
        #expect(cluster.reply(write)?.isStored == true && cluster.holds(502))
    }

    @Test(arguments: [false, true]) func aHintHoldsTheWhole(readsAreSlow: Bool) throws {
        let cluster = try TestCluster.withSet(of: 500, nodes: 4)
        let owners = cluster.owners("k", type: "sets")
        var hinted: [Int] = []
        cluster.swallow { message, _, to in
            guard case .store(let store) = message else { return false }
            if store.hintFor != nil { hinted.append((try? CausalObject(decoding: store.object))?.siblings.count ?? 0) }
            return to == owners[2]
        }
        cluster[owners[0]].engine.readsAreSlow = readsAreSlow
        let write = cluster.ask(owners[0], add(500 ..< 501))
        cluster.pass(.seconds(9))
        #expect(cluster.reply(write)?.isStored == true && hinted.first == 501)
    }

    @Test(arguments: [false, true]) func aLostPageIsALostReplica(isMissing: Bool) throws {
        let cluster = try TestCluster.withSet(of: 500)
        let (group, keys) = try #require(cluster.pages(3))
        if isMissing { cluster[3].engine.lose(group, keys[1]) } else { cluster[3].engine.corrupt.insert(keys[1]) }
        let found = (1 ... 20).flatMap {
            cluster.elements(.entries(HashRanges(page: $0, of: 20)!), through: 3, r: .quorum) ?? []
        }
        #expect(found.count == 500 && cluster[3].machine.counters.faults > 0)
        cluster.pass(.seconds(5))
        #expect(cluster.holds(500))
    }

    @Test func aSetThatIsEmptiedLeavesNoPages() throws {
        let cluster = try TestCluster.withSet(of: 500)
        for start in stride(from: 0, to: 500, by: 100) {
            #expect(cluster.call(1, remove(start ..< start + 100)).isStored && cluster.count() == 400 - start)
        }
        #expect(cluster.holds(0) && (1 ... 3).allSatisfy { cluster.pages($0) == nil })
    }

    /// Beside the pages with entries, only the first and the last one stay.
    @Test(arguments: [(5, false, false), (5, true, false), (495, true, false), (5, false, true), (495, false, true)])
    func emptiedPagesGoWithTheirLastEntry(atOnce: Int, readsAreSlow: Bool, isCached: Bool) throws {
        let cluster = try TestCluster.withSet(of: 500, isCached: isCached)
        for node in 1 ... 3 { cluster[node].engine.readsAreSlow = readsAreSlow }
        try #require(cluster.pages(1)?.keys.count ?? 0 > 8)
        let hashed = (0 ..< 500).map { (hash: element($0).withUnsafeReadableBytes(HashRanges.hash), number: $0) }
        let gone = hashed.sorted { $0.hash < $1.hash }.map { element($0.number) }[3 ..< 498]
        for start in stride(from: gone.startIndex, to: gone.endIndex, by: atOnce) {
            let operation = SetOperation(removes: Array(gone[start ..< start + atOnce]))
            #expect(cluster.call(1, update("k", ReplicatedSet.self, operation) { $0.w = .all }).isStored)
        }
        cluster.settle()
        for node in 1 ... 3 { #expect(cluster.pages(node)?.keys.count ?? 0 <= 3) }
        #expect(cluster.count() == 5 && cluster.call(2, add(500 ..< 600)).isStored && cluster.count() == 105)
        for node in 1 ... 3 { cluster[node].engine.readsAreSlow = false }
        #expect(cluster.holds(105) && (1 ... 3).allSatisfy { cluster[$0].machine.counters.faults == 0 })
    }

    /// Commit 6e9d7128 stored a large set in one record.
    @Test func aSetInOneRecordMovesIntoPagesWhenItIsWritten() throws {
        let cluster = try TestCluster.withSet(of: 500)
        let (name, whole) = (key("k", type: "sets"), try #require(cluster.held(1, "k", type: "sets")).encoded())
        for node in 1 ... 3 {
            let (group, keys) = try #require(cluster.pages(node))
            let base = Change(group: cluster.layout.group(for: name, n: 3), key: name.bytes, action: .put(whole))
            try cluster[node].engine.apply(Batch([base] + keys.map { Change(group: group, key: $0, action: .remove) }))
        }
        #expect(cluster.count() == 500 && cluster.elements(only(9)) == [element(9)] && cluster.pages(1) == nil)
        #expect(cluster.call(1, add(500 ..< 501)).isStored)
        #expect(cluster.holds(501) && (1 ... 3).allSatisfy { cluster.pages($0) != nil })
    }

    /// Fields of several types come and go through all nodes, cached or not. The stored count and pages follow the value.
    @Test(arguments: 1 ... 6 as ClosedRange<UInt64>) func aMapsPartsAgreeWithItsValue(seed: UInt64) throws {
        var (random, settings) = (SeededGenerator(seed: seed), ReplicationSettings.fastRounds())
        (settings.largeObjectBytes, settings.foldedEntries) = (200, 4)
        settings.knownObjectBytes = seed.isMultiple(of: 3) ? 1 << 20 : 0
        let cluster = try TestCluster(seed: seed, settings: settings)
        for step in 1 ... 240 {
            let name = "f\(random.below(25))"
            let operations: [MapOperation] = [
                .update(name, ReplicatedCounter.self, .add(1)),
                .update(name, ReplicatedFlag.self, random.chance(1, in: 2)),
                .update(name, ReplicatedRegister.self, element(step)), .remove(name, ReplicatedCounter.self),
                .update(name, ReplicatedMap.self, .update("s", ReplicatedSet.self, .add(element(random.below(3))))),
                .remove(name, ReplicatedMap.self),
            ]
            _ = cluster.ask(1 + random.below(3), update("k", ReplicatedMap.self, operations[random.below(6)]))
            for _ in 0 ..< random.below(12) { cluster.step() }
            guard step.isMultiple(of: 40) else { continue }
            cluster.pass(.seconds(5))
            let whole = try #require(cluster.call(1, get("k", type: "maps") { $0.r = .all }).value(ReplicatedMap.self))
            let counted = try #require(cluster.call(2, read(.count, type: "maps")).object)
            #expect(ReplicatedMap.count(inAnswer: counted) == whole.entries.count)
            let paged = try (1 ... 3).flatMap { page in
                let part = CollectionPart.entries(HashRanges(page: page, of: 3)!)
                let answer = try #require(cluster.call(page, read(part, type: "maps")).object)
                return try ReplicatedMap.value(of: ReplicatedMap.projection(of: answer, onto: part)).entries
            }
            #expect(Set(paged) == Set(whole.entries))
        }
        #expect(cluster.pages(1) != nil)
    }

    /// Stored pages depend on these.
    @Test func hashRangesAreChecked() {
        #expect(HashRanges(page: "1/1") == .all && HashRanges(page: "2/4")?.bounds == [1 << 28, 1 << 29])
        #expect(
            ["0/4", "5/4", "1", "1/", "1/0", "1/2/3", "1/1000001", "-1/-1"].allSatisfy { HashRanges(page: $0) == nil })
        #expect([[1], [2, 2], [1, 3, 2, 4], [0, 1 << 30 + 1]].allSatisfy { HashRanges(bounds: $0) == nil })
        #expect(HashRanges(names: [ByteBuffer(string: "a")]).bounds == [450_143_979, 450_143_980])
    }
}
