// What an index tells while slots change owners. A key that was there all the time is told once, whoever is asked and whatever
// happens between two pages. The rules behind it are left out one at a time: then keys must be missing.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

private let bucket = ObjectKey.bucketPrefix(type: ByteBuffer(string: "default"), bucket: ByteBuffer(string: "b"))

@Suite struct ListingTests {
    /// A member gives up all its slots and gets others, while the index is asked again and again, two entries a page.
    @Test func eachKeyIsToldOnceWhileSlotsMove() throws {
        let moving = try MovingIndex(seed: 1)
        try moving.run()
        #expect(moving.answered > 6)
        #expect(moving.wrong.isEmpty, "\(moving.wrong.first ?? "")")
    }

    /// Who takes a slot over has nothing of it yet.
    @Test(arguments: [nil, OmittedRule.readsFromOwners]) func aSuccessorIsNotAsked(without omitted: OmittedRule?) throws
    {
        let (handover, names) = try partitionWithKeys(without: omitted)
        handover.cluster.swallow { message, _, _ in message.isScanReply }
        try handover.begin()
        ask(handover, at: handover.successor)
        let told = try answer(handover.cluster)
        #expect(told == (omitted == nil ? names : []))
    }

    /// A walk waits for the disk; meanwhile its node is dropped from the partition and removes what it had.
    @Test(arguments: [nil, OmittedRule.listingsOfOwners]) func aWalkEndsWhereItsNodeIsNoOwnerAnyMore(
        without omitted: OmittedRule?
    ) throws {
        let (handover, names) = try partitionWithKeys(without: omitted)
        let (cluster, owner) = (handover.cluster, handover.owner)
        try handover.begin()
        cluster.pass(.seconds(3))
        let read = try beginWalk(of: handover)
        handover.finalise(at: handover.second)
        cluster.pass(.seconds(3))
        #expect(handover.status(owner).leftovers == 0)
        cluster[owner].disk.append(read)
        // Without the rule the walk goes on, and a second is over.
        let told = cutAnswer(handover) + (try answer(cluster))
        #expect((told == names) == (omitted == nil), "\(told)")
    }

    @Test func aKeyWhoseRecordIsLostIsToldByAnotherOwner() throws {
        let (handover, names) = try partitionWithKeys()
        handover.cluster[handover.owner].engine.corrupt = [key(names[3]).bytes]
        ask(handover, at: handover.owner)
        #expect(try answer(handover.cluster) == names)
    }

    /// The store turns out to have lost records while a walk waits for it: what it has is no answer any more.
    @Test func aWalkEndsWhereItsStoreIsQuarantined() throws {
        let (handover, names) = try partitionWithKeys()
        let (cluster, owner) = (handover.cluster, handover.owner)
        let read = try beginWalk(of: handover)
        cluster[owner].engine.lose(cluster.layout.group(for: key(names[1]), n: 3), key(names[1]).bytes)
        cluster.swallow { message, _, _ in message.isScanReply }
        _ = handover.read(handover.second, r: 3, names[1])
        cluster.settle()
        #expect(cluster[owner].notes.contains(.quarantined))
        cluster[owner].disk.append(read)
        #expect(try answer(cluster) == names)
    }

    /// Its connection stands, and what it says never arrives: it had too much to say.
    @Test func anOwnerThatDoesNotAnswerIsFollowedByAnother() throws {
        let (handover, names) = try partitionWithKeys()
        let cluster = handover.cluster
        cluster.swallow { message, from, _ in
            guard case .listedPage = message else { return false }
            return from == handover.owner
        }
        ask(handover, at: handover.successor)
        cluster.settle()
        #expect(cluster.listed[token] == nil)
        cluster.pass(.seconds(7))
        #expect(try answer(cluster) == names)
        // The next page does not wait for it again.
        cluster.listed[token] = nil
        ask(handover, at: handover.successor)
        cluster.settle()
        #expect(cluster.listed[token] != nil)
    }

    /// A slow disk: who asked hears what was found so far, and goes on from there.
    @Test func aPageEndsAfterASecondWhateverItHolds() throws {
        let (handover, names) = try partitionWithKeys()
        let read = try beginWalk(of: handover)
        handover.cluster.pass(.seconds(2))
        handover.cluster[handover.owner].disk.append(read)
        handover.cluster.settle()
        let first = ListedPage.Item(name: ByteBuffer(string: names[0]))
        #expect(handover.cluster.listed[token] == .items([first], next: key(names[1]).bytes))
        #expect(cutAnswer(handover) + (try answer(handover.cluster)) == names)
    }

    /// Other requests wait while a page is read.
    @Test func aPageEndsAfterFourMebibytesOfRecords() throws {
        let (handover, names) = try partitionWithKeys()
        let large = String(repeating: "x", count: 900_000)
        for name in names.prefix(5) { #expect(handover.write(handover.owner, large, w: 3, name).isStored) }
        ask(handover, at: handover.owner)
        #expect(cutAnswer(handover) == Array(names.prefix(5)))
        #expect(try answer(handover.cluster) == Array(names.dropFirst(5)))
    }

    /// Those beside it cannot be read here, which would end the listing.
    @Test func ofARangeOfKeysNoOtherRecordIsRead() throws {
        let (handover, names) = try partitionWithKeys()
        let cluster = handover.cluster
        for node in cluster.nodes.values { node.engine.corrupt = [key(names[0]).bytes, key(names[4]).bytes] }
        var page = page(handover)
        let range = IndexRange(
            index: IndexRange.keys, least: ByteBuffer(string: names[1]), greatest: ByteBuffer(string: names[3]))
        page.question = .terms(bucket: bucket, range)
        cluster.feed(.list(token, page), to: MemberNumber(UInt32(handover.owner)))
        #expect(try answer(cluster) == Array(names[1 ... 3]))
    }

    // MARK: Owners that are behind

    @Test(arguments: [true, false]) func anOwnerThatWasAwayLeavesItToOthers(atThatOwner: Bool) throws {
        let (handover, names) = try partitionWithKeys(ownerIsDown: true)
        var asked: [Int] = []
        // Nothing brings what it has missed, while the others come to take it for well.
        handover.cluster.swallow { message, _, to in
            if message.kind == .listPage { asked.append(to) }
            return message.isStore || message.isOfAntiEntropy
        }
        handover.cluster.restart(handover.owner)
        handover.cluster.pass(.seconds(2))
        ask(handover, at: atThatOwner ? handover.owner : handover.successor)
        #expect(try answer(handover.cluster) == names)
        #expect(asked == (atThatOwner ? [] : [handover.owner]) + [handover.second])
    }

    @Test(arguments: [true, false]) func itWaitsAMomentForOneOfThem(whoComes: Bool) throws {
        let (handover, names) = try partitionWithKeys(ownerIsDown: true)
        let cluster = handover.cluster
        cluster.restart(handover.owner, reaching: [])
        cluster.settle()
        ask(handover, at: handover.owner)
        cluster.pass(whoComes ? .milliseconds(100) : .milliseconds(1_500))
        if whoComes { cluster.connect(cluster[handover.owner].member, cluster[handover.third].member) }
        guard whoComes else { return #expect(cluster.listed[token] == .refused(.insufficientReplicas)) }
        #expect(try answer(cluster) == names)
    }

    @Test func whereAllWereAwayOneTellsAllTheSame() throws {
        let (handover, names) = try partitionWithKeys()
        for node in 1 ... 4 { handover.cluster.restart(node) }
        handover.cluster.settle()
        ask(handover, at: handover.successor)
        #expect(try answer(handover.cluster) == names)
    }

    @Test(arguments: [true, false]) func membersLearnALayoutOneAfterTheOther(askerFirst: Bool) throws {
        let (handover, names) = try partitionWithKeys()
        let (cluster, next) = (handover.cluster, handover.cluster.layout.goingOn())
        cluster.swallow { message, _, _ in message.kind == .layoutReply }
        for node in 1 ... 4 where (node == handover.successor) == askerFirst { cluster.decide(next, at: node) }
        cluster.settle()
        ask(handover, at: handover.successor)
        cluster.settle()
        for node in 1 ... 4 { cluster.decide(next, at: node) }
        #expect(try answer(cluster) == names)
    }

    // MARK: One partition

    private let token = ReplyToken(rawValue: 1 << 40)

    /// The keys of one partition, on all of its owners that are up.
    private func partitionWithKeys(without omitted: OmittedRule? = nil, ownerIsDown: Bool = false) throws -> (
        Handover, [String]
    ) {
        let handover = try Handover(without: omitted)
        if ownerIsDown { handover.cluster.kill(handover.owner) }
        let names = handover.names(among: 200)
            .sorted()
        try #require(names.count > 5)
        for name in names { #expect(handover.write(handover.second, "v", w: ownerIsDown ? 2 : 3, name).isStored) }
        return (handover, names)
    }

    private func ask(_ handover: Handover, at node: Int) {
        handover.cluster.feed(.list(token, page(handover)), to: handover.cluster[node].member)
    }

    private func page(_ handover: Handover, from start: ByteBuffer = ByteBuffer()) -> ListPage {
        ListPage(
            exchange: 0, epoch: Epoch(0), group: Group(partition: handover.partition, n: 3),
            question: .keys(bucket: bucket), start: start, maxItems: 100)
    }

    /// Asks the owner, and takes the read of its first record away from its disk.
    private func beginWalk(of handover: Handover) throws -> DiskWork {
        let owner = handover.cluster[handover.owner]
        (owner.engine.readsAreSlow, owner.diskHangs) = (true, true)
        handover.cluster.feed(.list(token, page(handover)), to: owner.member)
        handover.cluster.settle()
        (owner.engine.readsAreSlow, owner.diskHangs) = (false, false)
        let read = owner.disk.popLast()
        return try #require(read)
    }

    private func answer(_ cluster: TestCluster) throws -> [String] {
        cluster.settle()
        guard case .items(let items, next: nil) = try #require(cluster.listed[token]) else {
            Issue.record("\(String(describing: cluster.listed[token]))")
            return []
        }
        return items.map { String(buffer: $0.name) }
    }

    /// What came before a second was over; the next page is asked for.
    private func cutAnswer(_ handover: Handover) -> [String] {
        handover.cluster.settle()
        guard case .items(let items, let next?) = handover.cluster.listed[token] else { return [] }
        handover.cluster.feed(.list(token, page(handover, from: next)), to: MemberNumber(UInt32(handover.second)))
        return items.map { String(buffer: $0.name) }
    }
}

/// A cluster of four whose last member leaves all its slots, and comes back into others.
private final class MovingIndex {
    /// One question to the index after the other, through one node.
    private struct Question {
        let node: Int
        let token: ReplyToken
        var progress: ListingProgress
        var found: [String] = []
        var isAsked = false
    }

    private(set) var wrong: [String] = []
    private(set) var answered = 0
    private let cluster: TestCluster
    private let names = (0 ..< 24).map { "k\($0)" }.sorted()
    private var random: SeededGenerator
    private var questions: [Question] = []

    init(seed: UInt64) throws {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        settings.scanBatchBytes = 1
        random = SeededGenerator(seed: seed)
        cluster = try TestCluster(nodes: 4, seed: seed, settings: settings)
        cluster.decidesByHand = true
        for (number, name) in names.enumerated() {
            let content = Content(ByteBuffer(string: "x"), indexes: [NamedValue("age_int", "\(number)")])
            var options = RequestOptions()
            options.w = .all
            let put = ClientRequest(
                key: key(name), operation: .put(content, context: nil, condition: nil), options: options)
            #expect(cluster.call(1 + number % 4, put).isStored)
        }
        for node in [1, 4] { questions.append(newQuestion(node)) }
    }

    func run() throws {
        let layout = cluster.layout
        let last = MemberNumber(4)
        let leaving = layout.partitions.compactMap { partition -> SlotMove? in
            let slots = layout.slots(of: partition)
            guard let slot = slots.firstIndex(of: last),
                let other = cluster.numbers.first(where: { !slots.contains($0) })
            else { return nil }
            return SlotMove(partition: partition, slot: slot, to: other)
        }
        try change(leaving)
        try change(layout.partitions.map { SlotMove(partition: $0, slot: Int($0.rawValue) % 3, to: last) })
    }

    /// From one version to the one in which all moves are done, and until nothing is left of it.
    private func change(_ moves: [SlotMove]) throws {
        cluster.decide(try cluster.layout.beginning(moves, members: cluster.layout.members), at: 1 + random.below(4))
        goOn { $0.mayBeFinalised }
        cluster.decide(cluster.layout.finalising(), at: 1 + random.below(4))
        goOn { $0.mayBeFollowed && $0.leftovers == 0 }
        let before = answered
        goOn { _ in self.answered > before + 1 }
    }

    /// Until it holds at every node.
    private func goOn(until holds: (TransitionStatus) -> Bool) {
        for turn in 0 ..< 20_000 {
            for place in questions.indices { goOn(&questions[place]) }
            for _ in 0 ... random.below(6) { cluster.step() }
            // A question is always on its way: time passes only where it is let.
            guard turn % 8 == 0 else { continue }
            cluster.pass(.milliseconds(5))
            guard turn % 64 == 0 else { continue }
            let isOver = cluster.numbers.allSatisfy {
                cluster[Int($0.rawValue)].machine.layout.epoch == cluster.layout.epoch
                    && holds(cluster[Int($0.rawValue)].machine.transitionStatus(at: cluster.now.monotonic))
            }
            if isOver { return }
        }
        Issue.record("the handover never ends")
    }

    private func newQuestion(_ node: Int) -> Question {
        let range = IndexRange(
            index: ByteBuffer(string: "age_int"), least: ByteBuffer(string: "0"), greatest: ByteBuffer(string: "999"))
        let type = cluster.layout.bucketType(named: "default")!
        return Question(
            node: node, token: ReplyToken(rawValue: 1 << 40 + UInt64(node)),
            progress: ListingProgress(.terms(bucket: bucket, range), of: type, in: cluster.layout))
    }

    /// Takes the answer if there is one, and asks for the next page.
    private func goOn(_ question: inout Question) {
        if question.isAsked {
            guard let status = cluster.listed.removeValue(forKey: question.token) else { return }
            question.isAsked = false
            if case .refused(let code) = status { return wrong.append("n\(question.node) refused a page: \(code)") }
            let items = (try? question.progress.take(status)) ?? []
            question.found += items.map { String(buffer: $0.name) }
        }
        guard var page = question.progress.next else {
            answered += 1
            if question.found.sorted() != names {
                let missing = Set(names).subtracting(question.found).sorted()
                wrong.append("n\(question.node) told \(question.found.count) of \(names.count), without \(missing)")
            }
            question = newQuestion(question.node)
            return
        }
        page.maxItems = 2
        question.isAsked = true
        cluster.feed(.list(question.token, page), to: MemberNumber(UInt32(question.node)))
    }
}
