// Reads of all of a large object in which owners differ: little travels, the answer is the merge, and the difference is repaired.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct DeltaReadTests {
    private func readAll(_ hash: LargeHash, at node: Int? = nil, r: Quorum = .quorum) -> CausalObject? {
        hash.bytes = 0
        defer { hash.cluster.settle() }
        return hash.cluster.call(node ?? hash.owners[1], get("k", type: "redis") { $0.r = r }).object
    }

    /// The reader's own replica is behind, or another one.
    @Test(arguments: [(Quorum.quorum, 1), (.all, 1), (.all, 2)]) func littleTravels(r: Quorum, behind: Int) throws {
        let hash = try LargeHash()
        hash.write(hash.renew(9), missedBy: behind)
        hash.write(.take(ElementList(hash.name(7)), from: .hash), missedBy: behind)
        let latest = hash.replicas[0]
        #expect(readAll(hash, r: r) == latest && hash.bytes < 1_000, "\(hash.bytes)")
        #expect(hash.replicas == [latest, latest, latest])
        let counters = hash.cluster[hash.owners[1]].machine.counters
        #expect(counters.deltaReads == 1 && counters.readRepairs == 1)
    }

    @Test func aNodeThatIsNoOwnerBuildsOnItsLastRead() throws {
        let hash = try LargeHash()
        let node = hash.strangers[0]
        #expect(readAll(hash, at: node) == hash.replicas[0] && hash.bytes > 10_000)
        for operation in [hash.renew(9), .take(ElementList(hash.name(7)), from: .hash)] {
            hash.write(operation)
            #expect(readAll(hash, at: node) == hash.replicas[0] && hash.bytes < 1_000, "\(hash.bytes)")
            #expect(readAll(hash, at: node) == hash.replicas[0] && hash.bytes < 100, "\(hash.bytes)")
        }
    }

    @Test func notBeyondItsLimit() throws {
        let hash = try LargeHash(lastReadBytes: 100_000)
        for _ in 0 ..< 2 { #expect(readAll(hash, at: hash.strangers[0]) == hash.replicas[0] && hash.bytes > 10_000) }
    }

    /// Only the one owner answers that has missed a write; a read that fails does not repair it either.
    @Test(arguments: [Quorum.one, .quorum]) func itsLastReadIsNoReplica(r: Quorum) throws {
        let hash = try LargeHash()
        let node = hash.strangers[0]
        _ = readAll(hash, at: node)
        hash.write(hash.renew(9), missedBy: 1)
        let (newer, older) = (hash.replicas[0], hash.replicas[1])
        #expect(readAll(hash, at: node, r: .all) == newer)
        for place in [0, 2] { hash.cluster.kill(hash.owners[place]) }
        #expect(readAll(hash, at: node, r: r) == (r == .one ? older : nil))
        #expect(hash.cluster.held(hash.owners[1], "k", type: "redis") == older)
    }

    /// Whether owners answer the others with deltas or with the whole.
    @Test(arguments: [1 << 20, 0]) func onlyItsFirstReadInATickRepairs(knownBytes: Int) throws {
        let hash = try LargeHash(knownBytes: knownBytes, tick: .seconds(10))
        _ = readAll(hash, at: hash.strangers[0])
        hash.write(hash.renew(9), missedBy: 1)
        #expect(readAll(hash, at: hash.strangers[0], r: .all) == hash.replicas[0] && !hash.areEqual)
        hash.cluster.pass(.seconds(10))
        #expect(readAll(hash, at: hash.strangers[0], r: .all) == hash.replicas[0] && hash.areEqual)
    }

    @Test func whatAlwaysDiffersIsRepairedOnceInATick() throws {
        let hash = try LargeHash(tick: .seconds(10))
        for turn in 0 ..< 4 {
            if turn == 3 { hash.cluster.pass(.seconds(10)) }
            hash.write(hash.renew(turn), missedBy: 1)
            #expect(readAll(hash) == hash.replicas[0])
            #expect(hash.areEqual == turn.isMultiple(of: 3), "\(turn)")
            // Without a repair the third owner is not asked.
            #expect((hash.bytes > 2 * LargeHash.size) == hash.areEqual, "\(turn): \(hash.bytes)")
        }
    }
}
