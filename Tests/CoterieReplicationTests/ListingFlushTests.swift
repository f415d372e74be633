// A listing shows a write that was acknowledged before it began, also at the owner that the write did not need.

import CoteriePrimitives
import CoterieReplication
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

    @Test(arguments: [true, false]) func aWriteThatWaitsForTheNextMessageIsListed(isFlushed: Bool) throws {
        let cluster = try TestCluster()
        // As the transport does with what is in no hurry: the write leaves ahead of the next message.
        var waiting: Message?
        cluster.swallow { [unowned cluster] message, from, to in
            guard (from, to) == (1, 3) else { return false }
            if message.isStore {
                waiting = message
                return true
            }
            if isFlushed, let store = waiting.take() {
                cluster.feed(.peer(store, from: MemberNumber(1)), to: MemberNumber(3))
            }
            return false
        }
        #expect(cluster.call(1, put("k", "v")).isStored)
        cluster.feed(.list(token, page(cluster)), to: MemberNumber(3))
        cluster.settle()
        #expect(names(cluster) == (isFlushed ? ["k"] : []))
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
