// A listing shows a write that was acknowledged before it began, also at the owner that the write did not need, or it fails.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@Suite struct ListingFlushTests {
    private let token = ReplyToken(rawValue: 1 << 40)

    private func page(_ cluster: TestCluster) -> ListPage {
        let bucket = ObjectKey.bucketPrefix(type: key("k").type, bucket: key("k").bucket)
        return ListPage(
            exchange: 0, epoch: Epoch(0), group: cluster.layout.group(for: key("k"), n: 3),
            question: .keys(bucket: bucket), maxItems: 10)
    }

    private func names(_ cluster: TestCluster) -> [String]? {
        guard case .items(let items, _)? = cluster.listed.removeValue(forKey: token) else { return nil }
        return items.map { String(buffer: $0.name) }
    }

    /// Three nodes that have no reason to think that they lag.
    private func calmCluster(without omitted: OmittedRule? = nil) throws -> TestCluster {
        var settings = ReplicationSettings()
        (settings.scrubInterval, settings.omitted) = (.zero, omitted)
        let cluster = try TestCluster(settings: settings)
        cluster.pass(settings.exchangeInterval * 5)
        return cluster
    }

    private func list(_ cluster: TestCluster, at node: Int, r: UInt8 = 0, for time: TimeSpan = .zero) {
        var page = page(cluster)
        page.r = r
        cluster.feed(.list(token, page), to: cluster[node].member)
        cluster.settle()
        if time > .zero { cluster.pass(time) }
    }

    @Test(arguments: [false, true]) func anOwnerThatIsCutOffAnswersOnlyForOneReplica(hasRestarted: Bool) throws {
        let cluster = try calmCluster()
        for other in 1 ... 2 { cluster.disconnect(cluster[other].member, cluster[3].member) }
        #expect(cluster.call(1, put("k", "v")).isStored)
        if hasRestarted { cluster.restart(3, reaching: []) }
        list(cluster, at: 3, for: .seconds(2))
        #expect(cluster.listed.removeValue(forKey: token) == .refused(.insufficientReplicas))
        list(cluster, at: 3, r: 1, for: .seconds(2))
        #expect(names(cluster) == [])
        list(cluster, at: 1)
        #expect(names(cluster) == ["k"])
        list(cluster, at: 1, r: 3, for: .seconds(2))
        #expect(cluster.listed[token] == .refused(.insufficientReplicas))
    }

    @Test(arguments: [nil, OmittedRule.currentListings])
    func anOwnerThatHasMissedAWriteUnawaresPassesThePageOn(without omitted: OmittedRule?) throws {
        let cluster = try calmCluster(without: omitted)
        cluster.swallow { message, _, to in to == 3 && (message.isStore || message.isOfAntiEntropy) }
        #expect(cluster.call(1, put("k", "v")).isStored)
        list(cluster, at: 3, for: .seconds(1))
        #expect(names(cluster) == (omitted == nil ? ["k"] : []))
    }

    @Test func afterRestartsOfAllTheOwnerThatHasTheWriteAnswers() throws {
        let cluster = try calmCluster()
        cluster.kill(3)
        #expect(cluster.call(1, put("k", "v")).isStored)
        cluster.swallow { message, _, to in to == 3 && (message.isStore || message.isOfAntiEntropy) }
        cluster.kill(1)
        for node in 2 ... 3 { cluster.restart(node) }
        cluster.settle()
        list(cluster, at: 3, for: .seconds(4))
        #expect(names(cluster) == ["k"])
    }

    /// The holder has answered and died, and nobody else has heard that the batch is chosen.
    @Test func anOrderedWriteThatNoSurvivorHasAppliedIsListed() throws {
        let cluster = try calmCluster()
        let owners = cluster.owners("k")
        cluster.swallow { [unowned cluster] _, from, _ in from == owners[0] && cluster.held(from, "k") != nil }
        var request = put("k", "v")
        request.options.ordered = .all
        #expect(cluster.call(owners[0], request).isStored)
        try #require(owners.dropFirst().allSatisfy { cluster.held($0, "k") == nil })
        cluster.swallow { message, _, _ in message.kind == .ordering }
        cluster.kill(owners[0])
        list(cluster, at: owners[1])
        #expect(cluster.listed[token] == nil)
        cluster.swallow { _, _, _ in false }
        cluster.pass(.seconds(4))
        #expect(names(cluster) == ["k"])
    }

    /// Under steady writes, some write is always on its way.
    @Test func aWriteThatNoMajorityHasIsNotWaitedFor() throws {
        let cluster = try calmCluster()
        cluster.swallow { message, _, _ in message.isStore }
        _ = cluster.ask(1, put("k", "v"))
        cluster.settle()
        list(cluster, at: 3)
        #expect(names(cluster) == [])
    }

    @Test func aWriteThatWaitsForTheNextMessageIsListed() throws {
        let cluster = try TestCluster()
        // As the transport does with what is in no hurry: the write leaves ahead of the next message.
        var waiting: Message?
        cluster.swallow { [unowned cluster] message, from, to in
            guard (from, to) == (1, 3) else { return false }
            if message.isStore {
                waiting = message
                return true
            }
            if let store = waiting.take() {
                cluster.feed(.peer(store, from: MemberNumber(1)), to: MemberNumber(3))
            }
            return false
        }
        #expect(cluster.call(1, put("k", "v")).isStored)
        cluster.feed(.list(token, page(cluster)), to: MemberNumber(3))
        cluster.settle()
        #expect(names(cluster) == ["k"])
    }

    @Test func laterPagesOfAListingAskNobody() throws {
        let cluster = try TestCluster()
        var queries = 0
        cluster.swallow { message, _, _ in
            if message.kind == .contextQuery { queries += 1 }
            return false
        }
        for isContinued in [false, true, true, false] {
            var page = page(cluster)
            page.isContinued = isContinued
            cluster.feed(.list(token, page), to: MemberNumber(3))
            cluster.settle()
            #expect(names(cluster) == [])
        }
        #expect(queries == 4, "two listings, two other owners")
    }

    @Test func aSilentOwnerHoldsUpOneListingOnly() throws {
        let cluster = try TestCluster()
        #expect(cluster.call(3, put("k", "v")).isStored)
        cluster.settle()
        cluster.swallow { _, from, to in (from, to) == (1, 3) }
        cluster.feed(.list(token, page(cluster)), to: MemberNumber(3))
        cluster.pass(cluster.settings.exchangeInterval * 2)
        #expect(names(cluster) == ["k"])
        cluster.feed(.list(token, page(cluster)), to: MemberNumber(3))
        cluster.settle()
        #expect(names(cluster) == ["k"])
    }
}
