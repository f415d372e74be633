// Dropping a bucket type: its values go at all members and never return, and then its name is free (Rules, section 11).

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

private let names = (0 ..< 24).map { "k\($0)" }

extension TestCluster {
    /// A cluster with the bucket type `t`.
    fileprivate static func withType(
        _ kind: TypeKind = .siblings, n: Int = 3, nodes: Int = 3, seed: UInt64 = 1, without omitted: OmittedRule? = nil
    ) throws -> TestCluster {
        try TestCluster(
            nodes: nodes, seed: seed, settings: .fastRounds(without: omitted),
            types: ClusterDefinition.standardBucketTypes(replicas: 3) + [BucketType(name: "t", n: n, kind: kind)])
    }

    /// As the first node has it.
    fileprivate var present: Layout { self[1].machine.layout }
    fileprivate var isNameFree: Bool { present.bucketType(named: "t") == nil && present.droppedTypes.isEmpty }

    fileprivate func propose(_ next: Layout) {
        feed(.propose(newToken(), next), to: MemberNumber(1))
    }

    fileprivate func drop() throws {
        propose(try present.dropping(#require(present.bucketType(named: "t"))))
        settle()
    }

    fileprivate func create(_ kind: TypeKind = .siblings, n: Int = 3) throws {
        propose(try present.changing(bucketTypes: present.bucketTypes + [BucketType(name: "t", n: n, kind: kind)]))
        pass(.seconds(3))
    }

    fileprivate func fill(_ names: [String] = names) {
        for name in names { #expect(call(1, put(name, "old", type: "t")).isStored) }
    }

    /// The keys that have a value, or cannot be read at all owners.
    fileprivate func survivors(of names: [String] = names) -> [String] {
        names.filter { call(1, get($0, type: "t") { $0.r = .all }).object?.siblings.isEmpty != true }
    }

    /// How many records of the type all stores have, with tombstones, patches and ledgers; and how many hints.
    fileprivate var records: Int {
        let prefix = ObjectKey.typePrefix(ByteBuffer(string: "t")).readableBytesView
        return nodes.values.reduce(0) { sum, node in
            let keys = node.engine.groups.flatMap { node.engine.keys(in: $0, from: ByteBuffer(), limit: .max) }
            return sum + node.machine.hintsWaiting + keys.count { $0.readableBytesView.starts(with: prefix) }
        }
    }

    fileprivate var faults: [Note] {
        nodes.values.flatMap(\.notes).filter { if case .causalityFault = $0 { true } else { false } }
    }
}

@Suite struct DroppedTypeTests {
    @Test(arguments: [false, true]) func itIsRefusedAtOnceAndThenNothingIsLeftOfIt(readsAreSlow: Bool) throws {
        let cluster = try TestCluster.withType()
        cluster.fill()
        #expect(cluster.call(1, put("k0", "kept", type: "siblings")).isStored)
        for node in cluster.nodes.values { node.engine.readsAreSlow = readsAreSlow }
        try cluster.drop()
        for request in [get("k0", type: "t"), put("k0", "v", type: "t")] {
            #expect(cluster.call(2, request).failure?.code == .unknownBucketType)
        }
        #expect(throws: LayoutError.bucketTypeBeingDropped("t")) { try cluster.create() }
        cluster.pass(.seconds(60))
        #expect(cluster.isNameFree && cluster.records == 0)
        #expect((1 ... 3).allSatisfy { cluster.status($0).waiting.isEmpty })
        #expect(cluster.call(2, get("k0", type: "siblings")).values == ["kept"])
    }

    @Test(arguments: 1 ... 3) func aTypeOfTheSameNameBeginsWithoutKeysAndOverrides(n: Int) throws {
        let cluster = try TestCluster.withType()
        cluster.fill()
        let change = PropertiesChange(
            bucket: key("k0", type: "t").prefixes.bucket,
            patch: PropertiesPatch([.w], of: BucketProperties(w: .count(3))))
        cluster.feed(.setProperties(ReplyToken(rawValue: 900), change), to: MemberNumber(2))
        try cluster.drop()
        while !cluster.isNameFree, cluster.clock < 60_000_000_000 { cluster.step() }
        try cluster.create(.counter, n: n)
        #expect(cluster.survivors() == [])
        let added = cluster.call(3, update("k0", ReplicatedCounter.self, .add(1), bucketType: "t"))
        #expect(added.isStored && added.receipt.asked.quorum == n / 2 + 1)
        cluster.pass(.seconds(60))
        #expect(cluster.records == n)
    }

    @Test(arguments: [nil, OmittedRule.restOfDroppedTypes])
    func theNameWaitsForAMemberThatIsAway(omitted: OmittedRule?) throws {
        let cluster = try TestCluster.withType(n: 1, without: omitted)
        cluster.fill()
        cluster.kill(3)
        try cluster.drop()
        cluster.pass(.seconds(60))
        #expect(cluster.isNameFree == (omitted != nil))
        if !cluster.isNameFree {
            #expect(cluster.status(1).waiting.contains { $0.what == "the drop of t" })
            cluster.restart(3)
            cluster.pass(.seconds(60))
        }
        try cluster.create(n: 1)
        cluster.restart(3)
        cluster.pass(.seconds(5))
        #expect(cluster.survivors().isEmpty == (omitted == nil))
    }

    @Test(arguments: [nil, OmittedRule.roundsAwaitPurge]) func theNameWaitsForASlowMember(omitted: OmittedRule?) throws
    {
        let cluster = try TestCluster.withType(n: 1, without: omitted)
        let names = (0 ..< 600).map { "k\($0)" }
        cluster.fill(names)
        cluster.feed(
            .setBackgroundRate(BackgroundRate(operationsPerSecond: 2, bytesPerSecond: 1 << 20)), to: MemberNumber(3))
        try cluster.drop()
        for _ in 0 ..< 600 where !cluster.isNameFree { cluster.pass(.seconds(1)) }
        try cluster.create(n: 1)
        #expect(cluster.survivors(of: names).isEmpty == (omitted == nil))
    }

    @Test(arguments: [nil, OmittedRule.emptyingArrivals])
    func aHintThatArrivesAfterThePurgeBringsNoValue(omitted: OmittedRule?) throws {
        let cluster = try TestCluster.withType(n: 1, without: omitted)
        cluster.kill(3)
        cluster.pass(.seconds(20))
        cluster.fill()
        try #require(cluster[1].machine.hintsWaiting + cluster[2].machine.hintsWaiting > 0)
        try cluster.drop()
        cluster.swallow { message, _, _ in message.isStore }
        cluster.restart(3)
        cluster.pass(.seconds(30))
        #expect(!cluster.isNameFree, "hints hold up the rounds")
        cluster.onSend = nil
        cluster.pass(.seconds(120))
        try cluster.create(n: 1)
        #expect(cluster.survivors().isEmpty == (omitted == nil))
    }

    @Test(arguments: [false, true]) func aCopyFromBeforeTheDropBringsNothingBack(isCreatedAgain: Bool) throws {
        let cluster = try TestCluster.withType(nodes: 4)
        cluster.kill(4)
        cluster.pass(.seconds(20))
        cluster.fill()
        try #require(cluster[3].machine.hintsWaiting > 0)
        let copy = cluster[3].engine.backup()
        cluster.restart(4)
        try cluster.drop()
        cluster.pass(.seconds(90))
        try #require(cluster.isNameFree)
        if isCreatedAgain { try cluster.create() }
        cluster.restart(3, from: copy)
        cluster.pass(.seconds(120))
        #expect(cluster.records == 0)
    }

    @Test func slotsMoveOnWhileATypeIsDropped() throws {
        let cluster = try TestCluster.withType(nodes: 4)
        cluster.fill()
        var members = cluster.present.members
        members[3].standing = .leaving
        cluster.swallow { message, _, _ in message.isScanReply }
        cluster.propose(try Plan(of: cluster.present, members: members).next)
        cluster.pass(.seconds(2))
        try cluster.drop()
        cluster.onSend = nil
        for _ in 0 ..< 180 where !cluster.isNameFree {
            cluster.pass(.seconds(1))
            if cluster[4].notes.contains(where: { if case .dismissed = $0 { true } else { false } }) { cluster.kill(4) }
        }
        try cluster.create()
        #expect(cluster.present.members.count == 3 && cluster.survivors() == [] && cluster.faults == [])
    }

    /// Plain and ordered writes of small and large objects are under way while nodes crash and the type is dropped.
    @Test(arguments: 1 ... 24 as ClosedRange<UInt64>) func nothingSurvivesARandomSchedule(seed: UInt64) throws {
        let kind: TypeKind = seed.isMultiple(of: 2) ? .set : .siblings
        let cluster = try TestCluster.withType(kind, nodes: 5, seed: seed)
        var draws = SeededGenerator(seed: seed)
        func write(_ turn: Int) -> ClientRequest {
            let (name, text) = (names[draws.below(6)], "\(turn)" + String(repeating: "x", count: draws.below(8_000)))
            var request =
                kind == .set
                ? update(name, ReplicatedSet.self, .add(ByteBuffer(string: text)), bucketType: "t")
                : put(name, text, type: "t")
            if draws.chance(1, in: 3) {
                request.options.ordered = .all
                request.options.operationID = OperationID(client: 1, number: UInt64(turn))
            }
            return request
        }
        for turn in 1 ... 120 {
            let number = 1 + draws.below(5)
            cluster[number].engine.readsAreSlow = draws.chance(1, in: 3)
            if number > 1, draws.chance(1, in: 12) { cluster.kill(number) }
            if !cluster[number].isUp, draws.chance(1, in: 2) { cluster.restart(number) }
            _ = cluster.ask(number, write(turn))
            if turn > 60, let type = cluster.present.bucketType(named: "t") {
                cluster.propose(try cluster.present.dropping(type))
            }
            for _ in 0 ..< draws.below(30) { cluster.step() }
        }
        for number in 2 ... 5 where !cluster[number].isUp { cluster.restart(number) }
        cluster.pass(.seconds(15))
        if cluster.present.bucketType(named: "t") != nil { try cluster.drop() }
        for _ in 0 ..< 180 where !cluster.isNameFree { cluster.pass(.seconds(1)) }
        try cluster.create(kind)
        #expect(cluster.survivors() == [])
        cluster.pass(.seconds(60))
        #expect(cluster.records == 0 && cluster.faults == [])
        for node in cluster.nodes.values { node.machine.checkInvariants() }
    }
}
