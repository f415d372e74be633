// A write whose bytes are lent is taken only where its request would have joined an open batch. That it then comes to the same is shown by
// all other tests, and by simulations: their doors lend.

import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct LentWriteTests {
    private let assignment = RedisOperation.assign(ByteBuffer(string: "v"))

    /// Within one tick of the first node, behind a request.
    private func areTaken(
        _ writes: [(ObjectKey, RedisOperation)], behind first: ClientRequest?, in cluster: TestCluster
    ) -> [Bool] {
        let machine = cluster[1].machine
        var effects = Effects()
        if let first { machine.handle(.client(ReplyToken(rawValue: 1), first), at: cluster.now, into: &effects) }
        return writes.map { key, operation in
            let before = machine.underWay
            let isTaken = key.bytes.withUnsafeReadableBytes { key in
                operation.canonicalBytes().withUnsafeReadableBytes {
                    machine.update(lent: key, by: $0, for: ReplyToken(rawValue: 2), at: cluster.now)
                }
            }
            #expect(machine.underWay == before + (isTaken ? 1 : 0))
            return isTaken
        }
    }

    private func set(_ name: String, _ change: (inout RequestOptions) -> Void = { _ in }) -> ClientRequest {
        update(name, RedisUnion.self, assignment, bucketType: "redis", change)
    }

    private func settled(nodes: Int = 3) throws -> TestCluster {
        let cluster = try TestCluster(nodes: nodes)
        cluster.pass(.seconds(5))
        return cluster
    }

    @Test func itNeedsAnOpenBatchWithoutOptions() throws {
        for (first, isTaken) in [
            (set("a"), true), (nil, false), (set("a") { $0.w = .all }, false), (put("a", "v"), false),
        ] {
            #expect(areTaken([(set("b").key, assignment)], behind: first, in: try settled()) == [isTaken])
        }
    }

    @Test func whatIsNoShortAssignmentInItsBucketIsNotTaken() throws {
        let writes: [(ObjectKey, RedisOperation)] = [
            (set("b").key, .append(ByteBuffer(string: "v"))),
            (set("b").key, .assign(ByteBuffer(repeating: 1, count: 9_000))),
            (set(String(repeating: "b", count: Limits().maxKeyBytes + 1)).key, assignment),
            (ObjectKey(type: "redis", bucket: "another", key: "b"), assignment),
            (key("b"), assignment),
            (set("b").key, assignment),
        ]
        #expect(areTaken(writes, behind: set("a"), in: try settled()) == [false, false, false, false, false, true])
    }

    @Test func norOneOfOtherOwners() throws {
        let cluster = try settled(nodes: 5)
        let names = (0 ..< 60).map { "k\($0)" }
        let owners = names.map { Set(cluster.owners($0, type: "redis")) }
        let first = try #require(owners.firstIndex { $0.contains(1) })
        let taken = areTaken(names.map { (set($0).key, assignment) }, behind: set(names[first]), in: cluster)
        #expect(taken == owners.map { $0 == owners[first] })
    }

    @Test func norOneForWhichTheBatchHasNoRoom() throws {
        let long = RedisOperation.assign(ByteBuffer(repeating: 1, count: 8_000))
        let taken = areTaken((0 ..< 7).map { (set("k\($0)").key, long) }, behind: set("a"), in: try settled())
        #expect(taken == [true, true, true, true, true, false, false])
    }
}
