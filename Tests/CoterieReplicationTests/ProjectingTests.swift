// Requests about few entries of a large collection: little travels, the answer is that of the whole, and no part is ever stored.

import CoterieCausality
import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

/// A hash at three of five nodes, which nothing but reads repair.
private final class LargeHash {
    static let size = 300
    let cluster: TestCluster
    let owners: [Int]
    let strangers: [Int]
    /// Of answers between nodes.
    var bytes = 0
    /// Who is sent no writes.
    var deaf: Int?

    init(knownBytes: Int = 1 << 20, lackingAt place: Int? = nil) throws {
        var settings = ReplicationSettings()
        settings.exchangeInterval = .seconds(3_600)
        settings.knownObjectBytes = knownBytes
        cluster = try TestCluster(nodes: 5, settings: settings, types: [BucketType(name: "redis", n: 3, kind: .redis)])
        owners = cluster.owners("k", type: "redis")
        strangers = Set(1 ... 5).subtracting(owners).sorted()
        cluster.onSend = { [unowned self] message, _, to in
            switch message {
            case .fetchReply, .confirmed, .response:
                var frame = ByteBuffer()
                message.encode(into: &frame)
                bytes += frame.readableBytes
            case .store: return Int(to.rawValue) != deaf
            case .adverts: return false
            default: break
            }
            return true
        }
        write(.fields((0 ..< Self.size).map { RedisPair(name($0), ByteBuffer(string: "old")) }), missedBy: place)
    }

    func write(_ operation: RedisOperation, missedBy place: Int? = nil) {
        deaf = place.map { owners[$0] }
        #expect(cluster.call(owners[0], update("k", RedisUnion.self, operation, bucketType: "redis")).isStored)
        cluster.pass(.milliseconds(50))
        deaf = nil
    }

    func read(_ field: Int, at node: Int, r: Quorum = .quorum) throws -> String? {
        bytes = 0
        let request = get("k", type: "redis") { ($0.projection, $0.r) = (Projection(onto: [name(field)]), r) }
        defer { cluster.settle() }
        return try text(field, in: #require(cluster.call(node, request).object))
    }

    var replicas: [CausalObject] { owners.map { cluster.held($0, "k", type: "redis") ?? CausalObject() } }
    var areEqual: Bool { Set(replicas).count == 1 }
}

private func name(_ field: Int) -> ByteBuffer { ByteBuffer(string: "field \(1_000 + field)") }
private func renew(_ field: Int) -> RedisOperation { .fields([RedisPair(name(field), ByteBuffer(string: "new"))]) }

private func text(_ field: Int, in object: CausalObject) throws -> String? {
    try RedisState(object).text(of: .field(name(field))).map { String(buffer: $0) }
}

@Suite struct ProjectingTests {
    /// Also where an owner has not got another field yet.
    @Test(arguments: [Quorum.one, .quorum, .all]) func littleTravelsForARead(r: Quorum) throws {
        let hash = try LargeHash()
        hash.write(renew(9), missedBy: 1)
        for node in 1 ... 5 {
            #expect(try hash.read(7, at: node, r: r) == "old" && hash.bytes < 500, "n\(node): \(hash.bytes)")
            #expect(try hash.read(999, at: node, r: r) == nil && hash.bytes < 500, "n\(node): \(hash.bytes)")
        }
        #expect(hash.replicas.map(\.siblings.count) == [300, 300, 300])
    }

    @Test func norFromTheDisk() throws {
        let hash = try LargeHash(knownBytes: 0)
        for owner in hash.owners { hash.cluster[owner].engine.readsAreSlow = true }
        for node in 1 ... 5 { #expect(try hash.read(7, at: node) == "old" && hash.bytes < 500, "\(hash.bytes)") }
    }

    /// A fallback that is asked itself has the whole at hand, beside the projections of the others.
    @Test func norFromAFallback() throws {
        let hash = try LargeHash()
        hash.cluster.kill(hash.owners[2])
        hash.write(renew(7))
        #expect(hash.strangers.contains { !hash.cluster.status($0).hints.isEmpty })
        for node in hash.strangers { #expect(try hash.read(7, at: node) == "new" && hash.bytes < 500, "\(hash.bytes)") }
    }

    @Test func norForTheAnswerToAWrite() throws {
        let hash = try LargeHash()
        var request = update("k", RedisUnion.self, renew(7), bucketType: "redis")
        request.options.returnBody = true
        request.options.projection = Projection(onto: [name(7)])
        guard case .stored(_, let object?) = hash.cluster.call(hash.strangers[0], request).result else {
            Issue.record("no object has come")
            return
        }
        #expect(try text(7, in: object) == "new" && hash.bytes < 500)
    }

    @Test(arguments: 1 ... 5, [false, true]) func aDifferenceInWhatIsAskedForIsRepaired(node: Int, isRemoval: Bool)
        throws
    {
        let hash = try LargeHash()
        hash.write(isRemoval ? .take(ElementList(name(7)), from: .hash) : renew(7), missedBy: 1)
        for r in [Quorum.quorum, .all] { #expect(try hash.read(7, at: node, r: r) == (isRemoval ? nil : "new")) }
        #expect(hash.areEqual && hash.replicas[1].siblings.count == (isRemoval ? 299 : 300))
    }

    @Test func alsoWhereItIsFoundBehindTheAnswer() throws {
        let hash = try LargeHash()
        hash.write(renew(7), missedBy: 1)
        #expect(try hash.read(7, at: hash.owners[1], r: .one) == "old")
        #expect(hash.areEqual && hash.replicas[1].siblings.count == 300)
    }

    @Test(arguments: 1 ... 5) func whoLacksTheKeyGetsAllOfIt(node: Int) throws {
        let hash = try LargeHash(lackingAt: 1)
        #expect(try hash.read(7, at: node, r: .all) == "old")
        #expect(hash.areEqual && hash.replicas[1].siblings.count == 300)
    }

    @Test func rotIsFound() throws {
        let hash = try LargeHash()
        #expect(try hash.read(7, at: hash.strangers[0], r: .all) == "old")
        let rotten = hash.cluster[hash.owners[1]]
        rotten.engine.corrupt.insert(key("k", type: "redis").bytes)
        for _ in hash.owners { #expect(try hash.read(7, at: hash.strangers[0]) == "old") }
        #expect(rotten.notes.contains { if case .recordCorrupt = $0 { true } else { false } })
        #expect(hash.areEqual)
    }

    /// What is read before a write is stored.
    @Test func anOwnerThatIsBehindTakesInTheWhole() throws {
        let hash = try LargeHash()
        hash.write(renew(9), missedBy: 1)
        let removal = RedisOperation.take(ElementList(name(7)), from: .hash)
        var request = ClientRequest(
            key: key("k", type: "redis"),
            operation: .update(removal.canonicalBytes(), context: hash.replicas[0].context, id: nil))
        request.options.projection = Projection(onto: [name(7)])
        #expect(hash.cluster.call(hash.owners[1], request).isStored)
        #expect(try hash.replicas[1].siblings.count == 299 && text(9, in: hash.replicas[1]) == "new")
    }

    @Test func aProjectionThatWasNotAskedForCountsForNothing() throws {
        let hash = try LargeHash()
        let (cluster, node) = (hash.cluster, hash.strangers[0])
        var asked: (fetch: Fetch, from: MemberNumber, to: MemberNumber)?
        cluster.onSend = { message, from, to in
            guard asked == nil, case .fetch(let fetch) = message else { return true }
            asked = (fetch, from, to)
            return false
        }
        let token = cluster.ask(node, get("k", type: "redis"))
        cluster.settle()
        var (fetch, from, to) = try #require(asked)
        fetch.projection = Projection(onto: [])
        cluster.feed(.peer(.fetch(fetch), from: from), to: to)
        cluster.settle()
        #expect(cluster.reply(token)?.object?.siblings.count == 300)
        #expect(cluster.reply(token)?.receipt.responders.first { $0.member == to }?.answer == .failed)
    }
}
