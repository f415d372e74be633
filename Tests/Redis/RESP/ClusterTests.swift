// What cluster clients are told. The fake node has five members; the others answer as a test says.

import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieWire
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import CoterieRESP

@Suite struct ClusterTests {
    private let node = ScriptedGateway()

    private func connect(isFresh: Bool = false) throws -> Conversation {
        let client = try Conversation(node)
        client.client.statistics.clusterPort.store(6001, ordering: .relaxed)
        client.client.statistics.isListening.store(true, ordering: .relaxed)
        client.channel.embeddedEventLoop.advanceTime(
            to: client.client.statistics.startedAt + .seconds(isFresh ? 0 : 10))
        return client
    }

    private func start(_ members: UInt32...) {
        for member in members {
            node.receiveBroadcasts { broadcast in
                guard broadcast.topic == ServerTopic.whoListens.rawValue else { return nil }
                return ClusterMap.Offer(member: MemberNumber(member), port: 6000 + Int(member)).bytes
            }
        }
    }

    @Test func eachSlotGoesToItsFirstOwnerThatListens() throws {
        start(3, 4)
        var (next, lastPort) = (0, 0)
        for range in try connect().value(of: "CLUSTER", "SLOTS").items.map(\.items) {
            let (end, port) = (try #require(Int(range[1].plainText)), try #require(Int(range[2].items[1].plainText)))
            #expect(range.count == 3 && range[0] == .count(next) && port != lastPort)
            for slot in [next, end] {
                let list = node.layout.preferenceList(for: Group(partition: node.layout.partition(ofSlot: slot), n: 3))
                #expect(
                    list.primaries.map { 6000 + Int($0.rawValue) }.first(where: [6001, 6003, 6004].contains) == port)
            }
            (next, lastPort) = (end + 1, port)
        }
        #expect(next == 16_384)
    }

    @Test func aNodeThatIsAloneServesAllInEachForm() throws {
        let client = try connect()
        let id = try client.value(of: "CLUSTER", "MYID").plainText
        #expect(id.count == 40)
        #expect(
            try client.value(of: "CLUSTER", "NODES")
                == .string("\(id) 127.0.0.1:6001@7101 myself,master - 0 0 1 connected 0-16383\n"))
        #expect(
            try client.value(of: "CLUSTER", "SHARDS").items.map { $0.items[1] } == [
                .array([.count(0), .count(16_383)])
            ])
        #expect(try client.value(of: "CLUSTER", "INFO").plainText.hasPrefix("cluster_state:ok\r\n"))
        #expect(try client.value(of: "CLUSTER", "KEYSLOT", "x{foo}y") == .integer(12_182))
    }

    @Test func atTheNamedAddressANodeAnswersForItsOwnSlots() throws {
        start(2, 3)
        let (plain, own) = (try connect(), try connect())
        own.client.isClusterClient = true
        #expect(try own.value(of: "INFO", "server").plainText.contains("redis_mode:cluster\r\n"))
        let names = (0 ..< 60).map { "k\($0)" }
        _ = try plain.say(names.map { "SET \($0) v\r\n" }.joined())
        let ranges = try plain.value(of: "CLUSTER", "SLOTS").items.map(\.items).filter {
            $0[2].items[1] == .count(6001)
        }
        let expected = names.filter { name in
            let slot = RedisDatabase.hashSlot(of: ByteBuffer(string: name))
            return ranges.contains { Int($0[0].plainText) ?? 0 <= slot && slot <= Int($0[1].plainText) ?? 0 }
        }.sorted()
        try #require(expected.count > 5 && expected.count < 40)

        #expect(try own.value(of: "DBSIZE") == .count(expected.count))
        #expect(try own.value(of: "KEYS", "*").items.map(\.plainText).sorted() == expected)
        #expect(try expected.contains(own.value(of: "RANDOMKEY").plainText))
        var (cursor, scanned) = ("0", [String]())
        repeat {
            let page = try own.value(of: "SCAN", cursor, "COUNT", "1").items
            (cursor, scanned) = (page[0].plainText, scanned + page[1].items.map(\.plainText))
        } while cursor != "0"
        #expect(scanned.sorted() == expected)
        try own.value(of: "INFO")
        #expect(try own.value(of: "INFO").plainText.contains("db0:keys=\(expected.count),"))
        #expect(try own.value(of: "FLUSHALL") == .ok)
        #expect(try plain.value(of: "DBSIZE") == .count(names.count - expected.count))
    }

    @Test func atTheNamedAddressANodeTellsItsOwnSubscribers() throws {
        let (plain, own, elsewhere) = (try connect(), try connect(), try connect())
        (own.client.isClusterClient, elsewhere.client.loop.member) = (true, MemberNumber(2))
        let here = try Conversation(node, beside: plain)
        _ = try elsewhere.say("SUBSCRIBE a b\r\n") + here.say("SUBSCRIBE a\r\n")
        #expect(try own.say("PUBSUB NUMSUB a\r\nPUBSUB CHANNELS\r\n") == frame("a", 1) + frame("a"))
        #expect(try plain.say("PUBSUB NUMSUB a\r\n") == frame("a", 2))
    }

    @Test func aNodeThatStopsIsNotOffered() throws {
        start(2)
        let client = try connect()
        client.client.statistics.isListening.store(false, ordering: .relaxed)
        #expect(try client.value(of: "CLUSTER", "SLOTS").items.map { $0.items[2].items[1] } == [.count(6002)])
    }

    @Test func aFreshNodeWaitsForTheOthers() throws {
        let client = try connect(isFresh: true)
        #expect(try client.say("CLUSTER INFO\r\n") == "")
        start(2, 3, 4, 5)
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(100))
        #expect(try client.heard().contains("cluster_known_nodes:5"))
    }

    @Test func aWildcardIsNotOffered() throws {
        let (peer, http) = (Endpoint(host: "0.0.0.0", port: 1), Endpoint(host: "::", port: 2))
        let layout = try node.layout.relocating([MemberNumber(1): Member.Addresses(peer: peer, http: http)])
        let map = ClusterMap(layout, offers: [.init(member: MemberNumber(1), port: 3)], ownHost: "192.0.2.7")
        #expect(map.nodes.map(\.host) == ["192.0.2.7"])
    }

    @Test func withoutSlotsThereIsNoCluster() throws {
        let selecting = try connect()
        #expect(try selecting.value(of: "INFO", "cluster").plainText.contains("cluster_enabled:1"))
        #expect(try selecting.say("READONLY\r\nSELECT 1\r\n") == "+OK\r\n+OK\r\n")
        let older = try Conversation(ScriptedGateway(FakeNode(placesRedisBySlot: false)))
        for client in [selecting, older, try Conversation { $0.offersCluster = false }] {
            #expect(try client.say("CLUSTER SLOTS\r\n") == "-ERR This instance has cluster support disabled\r\n")
            #expect(try client.value(of: "INFO", "cluster").plainText.contains("cluster_enabled:0"))
        }
    }
}
