// Large collections: an addition moves and stores the element and not the set, and whoever lacks what it builds on gets the
// whole (INV 12).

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

private func add(_ numbers: Range<Int>, _ change: (inout RequestOptions) -> Void = { _ in }) -> ClientRequest {
    update("k", ReplicatedSet.self, SetOperation(adds: numbers.map(element)), change)
}

private func remove(_ number: Int, context: VersionVector? = nil) -> ClientRequest {
    update("k", ReplicatedSet.self, .remove(element(number)), context: context) { $0.w = .all }
}

/// A field of a map lies in one page, so a map with a large field is stored as a base and patches.
private func addToField(_ numbers: Range<Int>) -> ClientRequest {
    update("k", ReplicatedMap.self, .update("s", ReplicatedSet.self, SetOperation(adds: numbers.map(element)))) {
        $0.w = .all
    }
}

extension TestCluster {
    /// The live entries of the map, as a quorum has them.
    fileprivate func entriesOfMap(through node: Int) -> Int? {
        call(node, get("k", type: "maps")).object?.siblings.count
    }

    /// What all engines have taken, in bytes.
    fileprivate var stored: Int { numbers.reduce(0) { $0 + nodes[$1]!.engine.appliedBytes } }

    /// How many patches and pages a node keeps.
    fileprivate func patches(_ number: Int) -> Int {
        let engine = self[number].engine
        return engine.groups.filter { $0.n > 100 }.reduce(0) { $0 + engine.count(in: $1) }
    }

    fileprivate func expectEqualReplicas(_ count: Int, type: String = "sets", _ comment: Comment? = nil) {
        let objects = (1 ... 3).map { held($0, "k", type: type) }
        #expect(objects.allSatisfy { $0 == objects[0] }, comment)
        #expect(objects[0]?.siblings.count == count, comment)
    }
}

@Suite struct LargeObjectTests {
    private let everywhere: (inout RequestOptions) -> Void = { $0.w = .all }

    @Test func anAdditionMovesTheElementAndStoresItsPage() throws {
        var costs: [(sent: Int, stored: Int)] = []
        for size in [500, 5_000] {
            let cluster = try TestCluster()
            for start in stride(from: 0, to: size, by: 500) {
                #expect(cluster.call(1, add(start ..< start + 500, everywhere)).isStored)
            }
            // The first one after a batch may find the whole worth writing.
            #expect(cluster.call(1, add(size ..< size + 1, everywhere)).isStored)
            var sent = 0
            cluster.onSend = { message, _, _ in
                if case .store(let store) = message { sent += store.object.readableBytes }
                return true
            }
            let before = cluster.stored
            #expect(cluster.call(1, add(size + 1 ..< size + 2, everywhere)).isStored)
            costs.append((sent, cluster.stored - before))
            cluster.expectEqualReplicas(size + 2)
        }
        #expect(costs.allSatisfy { $0.sent < 2 * 100 && $0.stored < 3 * 2_500 }, "\(costs)")
    }

    /// Patches are joined, and in the end the whole is written anew: reading one takes few records, and writing costs a few
    /// times the element.
    @Test func patchesStayFewAndCostLittle() throws {
        var settings = ReplicationSettings()
        settings.largeObjectBytes = 1_000
        let cluster = try TestCluster(settings: settings)
        #expect(cluster.call(1, addToField(0 ..< 500)).isStored)
        let before = cluster.stored
        var most = 0
        for number in 500 ..< 2_000 {
            #expect(cluster.call(1 + number % 3, addToField(number ..< number + 1)).isStored)
            most = max(most, cluster.patches(1))
        }
        #expect(most > 15 && most < 64, "\(most)")
        let each = (cluster.stored - before) / 1_500 / 3
        #expect(each < 1_000, "\(each) bytes at each replica for each element")
        cluster.expectEqualReplicas(2_000, type: "maps")
    }

    @Test(arguments: [false, true]) func aRestartedReplicaHasAllOfItAndGoesOn(readsAreSlow: Bool) throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        for number in 500 ..< 540 { #expect(cluster.call(1, add(number ..< number + 1, everywhere)).isStored) }
        #expect(cluster.patches(2) > 0)
        for node in 1 ... 3 {
            cluster.restart(node)
            cluster.pass(.seconds(2))
            cluster[node].engine.readsAreSlow = readsAreSlow
        }
        let found = cluster.call(2, get("k", type: "sets") { $0.r = .all }).value(ReplicatedSet.self)
        #expect(found == (0 ..< 540).map(element))
        let pulls = (1 ... 3).map { cluster[$0].machine.counters.offersTaken }
        #expect(pulls == [0, 0, 0], "what a patch's record says of events was forgotten")
        #expect(cluster.call(2, add(540 ..< 541, everywhere)).isStored)
        #expect(cluster.call(3, remove(7)).isStored)
        cluster.expectEqualReplicas(540)
    }

    @Test func aWriteDoesNotOvertakeTheQuestionOfAnEarlierRead() throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        let asked = cluster.ask(1, [get("k", type: "sets"), add(500 ..< 501), get("k", type: "sets")])
        cluster.settle()
        #expect(asked.map { cluster.reply($0)?.object?.siblings.count } == [500, nil, 501])
        #expect(cluster[1].machine.counters.confirmedReads == 2)
        #expect(cluster.reply(asked[0])?.object?.siblings.isPaged == true)
    }

    @Test(arguments: [Quorum.quorum, .all]) func whoConfirmsAReadLooksAtItsRecordsAndAtTheDigest(r: Quorum) throws {
        let cluster = try TestCluster()
        for numbers in [0 ..< 500, 500 ..< 501] { #expect(cluster.call(1, add(numbers, everywhere)).isStored) }
        func read() -> Int? { cluster.call(1, get("k", type: "sets") { $0.r = r }).object?.siblings.count }
        #expect(read() == 501 && cluster[1].machine.counters.confirmedReads == 1)
        cluster.part(1)
        #expect(cluster.call(2, add(501 ..< 502)).isStored)
        cluster.onSend = nil
        #expect(read() == 502)
        cluster.settle()
        for node in 2 ... 3 { cluster[node].engine.corrupt = [key("k", type: "sets").bytes] }
        #expect(read() == nil)
    }

    /// Only n2 reaches both others, and each of those lacks what the other has added.
    @Test func nobodyWaitsForWhatCannotBeOnItsWay() throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        cluster.disconnect(MemberNumber(1), MemberNumber(3))
        for node in [1, 3, 2] {
            let write = cluster.ask(node, add(500 + node ..< 501 + node))
            cluster.settle()
            #expect(cluster.reply(write)?.isStored == true, "n\(node)")
        }
    }

    @Test func aDeletedSetLeavesNoPages() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        #expect(cluster.call(1, add(500 ..< 501, everywhere)).isStored)
        #expect(cluster.patches(3) > 1)
        #expect(cluster.call(1, delete("k", type: "sets") { $0.w = .all }).isStored)
        #expect((1 ... 3).map(cluster.patches) == [0, 0, 0])
        cluster.pass(.seconds(30))
        #expect((1 ... 3).allSatisfy { cluster.held($0, "k", type: "sets") == nil })
    }

    @Test func aPatchThatCannotBeReadIsALostReplicaAndNeverAnOlderState() throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, addToField(0 ..< 900)).isStored)
        #expect(cluster.call(1, addToField(900 ..< 901)).isStored)
        let engine = cluster[3].engine
        let patches = try #require(engine.groups.first { $0.n > 100 })
        let key = try #require(engine.keys(in: patches, from: ByteBuffer(), limit: 1).first)
        cluster.restart(3)
        cluster[3].engine.corrupt.insert(key)
        #expect(cluster.entriesOfMap(through: 3) == 901)
        cluster.pass(.seconds(2))
        cluster.expectEqualReplicas(901, type: "maps")
    }

    /// Rot may take a record so that nobody knows whose it was. What is left must not look as if its elements had been deleted.
    @Test func aPatchThatIsMissingAmongOthersIsSeen() throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, addToField(0 ..< 900)).isStored)
        for number in 900 ..< 903 { #expect(cluster.call(1, addToField(number ..< number + 1)).isStored) }
        cluster.restart(3)
        let engine = cluster[3].engine
        let patches = try #require(engine.groups.first { $0.n > 100 })
        let keys = engine.keys(in: patches, from: ByteBuffer(), limit: 10)
        #expect(keys.count == 3)
        try engine.apply(Batch([Change(group: patches, key: keys[1], action: .remove)]))
        #expect(cluster.entriesOfMap(through: 3) == 903)
        cluster.pass(.seconds(2))
        cluster.expectEqualReplicas(903, type: "maps")
    }

    @Test(arguments: [false, true]) func whatIsKnownInMemoryHidesNoLostPatch(isMissing: Bool) throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, addToField(0 ..< 900)).isStored)
        for number in 900 ..< 903 { #expect(cluster.call(1, addToField(number ..< number + 1)).isStored) }
        let engine = cluster[3].engine
        let patches = try #require(engine.groups.first { $0.n > 100 })
        let key = engine.keys(in: patches, from: ByteBuffer(), limit: 3)[1]
        if isMissing { engine.lose(patches, key) } else { engine.corrupt.insert(key) }
        _ = cluster.call(1, get("k", type: "maps") { $0.r = .all })
        #expect(cluster[3].machine.counters.faults > 0)
    }

    // MARK: The scrub

    /// Two owners differ, as they do while a write is on its way. That costs a read of both, which for a large object would be dear,
    /// unless the object has changed since: then the next pass compares it again, and reads it once it rests.
    @Test(arguments: [false, true]) func whatIsBeingWrittenIsComparedAgainLater(isBeingWritten: Bool) throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        let owners = cluster.owners("k", type: "sets")
        let (finder, stale) = (owners[0], owners[1])
        var reads = 0
        cluster.swallow { message, from, to in
            switch message {
            case .store: return to == stale
            case .compare: return from != finder
            case .fetch: reads += 1
            default: break
            }
            return message.isOfAntiEntropy
        }
        #expect(cluster.call(finder, add(500 ..< 501)).isStored)
        for _ in 0 ..< 100_000 where cluster[finder].machine.counters.differingKeys == 0 { cluster.step() }
        #expect(cluster[finder].machine.counters.differingKeys == 1)
        reads = 0
        if isBeingWritten { #expect(cluster.call(finder, add(501 ..< 502)).isStored) }
        cluster.pass(cluster.settings.scrubInterval)
        #expect(reads == (isBeingWritten ? 0 : 2))
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster.pass(.seconds(60))
        #expect(cluster.held(stale, "k", type: "sets")?.siblings.count == (isBeingWritten ? 502 : 501))
    }

    // MARK: The base

    @Test func whoLacksTheBaseGetsTheWhole() throws {
        // Without the scrub, which would bring it too.
        let cluster = try TestCluster(settings: .fastRounds())
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        cluster.onSend = { message, _, to in
            if case .store = message, to == MemberNumber(3) { return false }
            return true
        }
        #expect(cluster.call(1, add(500 ..< 501)).isStored)
        // Node 3 knows nothing of element 500, on which this builds, and hears nothing of it by anti-entropy.
        cluster.onSend = { message, _, _ in
            if case .offer = message { return false }
            return true
        }
        #expect(cluster.call(1, add(501 ..< 502, everywhere)).isStored)
        cluster.expectEqualReplicas(502)
        let (lacking, sent) = (cluster[3].machine.counters.eventsLacking, cluster[1].machine.counters.wholesSent)
        #expect(lacking == 1 && sent == 1, "\(lacking) lacking, \(sent) sent")
    }

    /// All owners have written the set off, and their clocks go on vouching for its events: one that comes late shows no new loss.
    @Test func anEventThatWasWrittenOffIsAskedForAsAWhole() throws {
        let cluster = try TestCluster(settings: .fastRounds())
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        var sent: Store?
        cluster.swallow { message, _, _ in
            if case .store(let store) = message { sent = store }
            return false
        }
        #expect(cluster.call(1, add(500 ..< 501, everywhere)).isStored)
        var late = try #require(sent)
        try #require(late.digest != nil)
        cluster.pass(.seconds(5))
        for node in 1 ... 3 {
            cluster[node].engine.corrupt = [late.key.bytes]
            cluster.restart(node)
        }
        cluster.settle()
        for node in 1 ... 3 {
            #expect(cluster.call(node, get("k", type: "sets") { $0.r = .all }).failure != nil)
            try #require(cluster[node].machine.lostRecords == [late.key])
            try #require(try cluster.writeOff(late.key, at: node).isStored)
        }

        late.round = cluster.reclaim(1).round
        cluster.deliver(.store(late), from: 2, to: 1)
        #expect(cluster[1].machine.counters.eventsLacking == 1)
        #expect(!cluster[1].notes.contains(.quarantined))
    }

    /// The rule left out: an acknowledged element is covered and not there, at a replica that says it is in sync.
    @Test func withoutTheRuleAnElementIsCoveredAndNotThere() throws {
        var settings = ReplicationSettings()
        settings.omitted = .base
        let cluster = try TestCluster(settings: settings)
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        cluster.onSend = { message, _, to in
            if case .store = message, to == MemberNumber(3) { return false }
            return true
        }
        #expect(cluster.call(1, add(500 ..< 501)).isStored)
        cluster.onSend = nil
        #expect(cluster.call(1, add(501 ..< 502, everywhere)).isStored)
        let held = try #require(cluster.held(3, "k", type: "sets"))
        #expect(held.context == cluster.held(1, "k", type: "sets")?.context && held.siblings.count == 501)
    }

    /// Two owners add one after the other, and the third hears of the second first: it waits, and nothing is sent whole.
    @Test func anEventThatComesTooEarlyWaitsForItsBase() throws {
        let cluster = try TestCluster()
        #expect(cluster.call(1, add(0 ..< 500, everywhere)).isStored)
        var late: [Message] = []
        cluster.onSend = { message, from, to in
            guard case .store = message, from == MemberNumber(1), to == MemberNumber(3) else { return true }
            late.append(message)
            return false
        }
        #expect(cluster.call(1, add(500 ..< 501)).isStored)
        cluster.onSend = nil
        let token = cluster.ask(2, add(501 ..< 502, everywhere))
        cluster.settle()
        #expect(cluster.reply(token) == nil)
        for message in late { cluster.feed(.peer(message, from: MemberNumber(1)), to: MemberNumber(3)) }
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
        cluster.expectEqualReplicas(502)
        #expect((1 ... 3).allSatisfy { cluster[$0].machine.counters.wholesSent == 0 })
    }

    /// Many elements come and go through all nodes at once, while messages are lost; with small limits all that is there for
    /// large objects is used.
    @Test(arguments: 1 ... 12 as ClosedRange<UInt64>) func replicasBecomeEqual(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var settings = ReplicationSettings()
        settings.largeObjectBytes = 60
        settings.knownObjectBytes = [0, 2_000, 1 << 20][random.below(3)]
        let cluster = try TestCluster(seed: seed, settings: settings)
        var losses = SeededGenerator(seed: seed ^ 77)
        cluster.onSend = { message, _, _ in
            if case .store = message { return !losses.chance(1, in: 10) }
            return true
        }
        var tokens: [UInt64] = []
        for number in 0 ..< 150 {
            let node = 1 + random.below(3)
            if random.chance(1, in: 4) {
                tokens.append(
                    cluster.ask(node, update("k", ReplicatedSet.self, .remove(element(random.below(number + 1))))))
            } else {
                tokens.append(cluster.ask(node, add(number ..< number + 1)))
            }
            for _ in 0 ..< random.below(12) { cluster.step() }
            if random.chance(1, in: 60) { cluster.restart(1 + random.below(3)) }
        }
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        let held = (1 ... 3).map { cluster.held($0, "k", type: "sets") }
        #expect(held[0] == held[1] && held[1] == held[2], "seed \(seed)")
        let read = cluster.call(1, get("k", type: "sets") { $0.r = .all }).object
        #expect(read == held[0], "seed \(seed)")
    }
}
