// What a node keeps when a request is over is bounded in bytes, and holds on to no socket's buffer.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@testable import CoterieNodeMachine

@Suite struct MemoryTests {
    private let large = String(repeating: "x", count: 1_000)
    private let cluster: TestCluster

    /// Each limit has room for nearly four of the large values.
    init() throws {
        var settings = ReplicationSettings()
        (settings.rememberedBytes, settings.maxLingeringBytes, settings.maxDiskBacklogBytes) = (4_000, 4_000, 4_000)
        // It would read large objects anew.
        settings.scrubInterval = .zero
        cluster = try TestCluster(settings: settings)
        cluster.socketBytes = 1 << 16
    }

    @Test func anAnswerWithoutRoomIsForgottenAndItsWriteStillCountsOnce() throws {
        func ask(_ number: UInt64) -> ClientReply? {
            let id = RequestID(origin: 7, sequence: number)
            let write = put("k\(number)", large) { $0.returnBody = number > 1 }
            let request = Request(id: id, epoch: Epoch(1), timeLeft: .seconds(5), request: write)
            cluster.feed(.connection(.request(request), from: ConnectionToken(rawValue: 1)), to: MemberNumber(1))
            cluster.settle()
            return cluster.connectionReplies[id]?.last
        }
        let (first, again) = ((1 ... 6).compactMap(ask), (1 ... 6).compactMap(ask))
        #expect(again.map(\.failure?.outcome) == [nil, .unknown, .unknown, nil, nil, nil])
        #expect(again[3...] == first[3...])
        for number in 1 ... 6 { #expect(cluster.held(1, "k\(number)")?.siblings.count == 1) }
    }

    @Test func readsWaitForSilentOwnersOnlyWhileTheirObjectsHaveRoom() {
        _ = cluster.call(1, put("k", large) { $0.w = .all })
        let machine = cluster[1].machine
        for _ in 0 ..< 2 {
            cluster.part(1)
            for _ in 0 ..< 20 { #expect(cluster.call(1, get("k") { $0.r = .one }).values == [large]) }
            #expect(machine.coordinator.lingeringReads == 4)
            cluster.onSend = nil
            cluster.pass(.seconds(15))
        }
    }

    @Test func messagesWaitForALayoutOnlyWhileTheyHaveRoom() {
        let store = Store(
            exchange: 1, epoch: Epoch(9), round: 1, group: cluster.layout.group(for: key("k"), n: 3), key: key("k"),
            object: ByteBuffer(string: large), event: nil, durable: false)
        for _ in 0 ..< 2 {
            var refusals = 0
            cluster.swallow { message, _, _ in
                if case .storeReply(let reply) = message, reply.status == .refused(.wrongEpoch) { refusals += 1 }
                return false
            }
            for _ in 0 ..< 20 { cluster.deliver(.store(store), from: 2, to: 1) }
            #expect(refusals == 20 - 4)
            cluster.pass(.seconds(7))
        }
    }

    @Test func theKeyOfAMergeIsKeptByItself() throws {
        for node in 1 ... 2 { _ = cluster.ask(node, put("k", large)) }
        cluster.settle()
        let merge = try #require(cluster[3].machine.rememberedMerges(of: key("k")).first)
        #expect(merge.key.bytes.storageCapacity < large.count)
    }

    /// It comes first, then an element alone, then as a whole with one that was missed.
    @Test func aLargeSetIsKeptByItself() throws {
        for (numbers, isMissed) in [(0 ..< 500, false), (500 ..< 501, false), (501 ..< 502, true)] {
            cluster.swallow { message, _, to in isMissed && message.isStore && to == 2 }
            let elements = numbers.map { ByteBuffer(string: "element \(1_000 + $0)") }
            _ = cluster.call(1, update("k", ReplicatedSet.self, SetOperation(adds: elements)))
            cluster.pass(.seconds(5))
            let key = key("k", type: "sets")
            let kept = try #require(
                cluster[2].machine.replica.store.knownObject(cluster.layout.group(for: key, n: 3), key))
            #expect(kept.siblings.count == numbers.upperBound)
            #expect(kept.siblings.count { $0.payload.storageCapacity >= cluster.socketBytes } == 0, "\(numbers)")
        }
    }
}
