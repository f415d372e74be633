// Large requests: they are handed back before anything is loaded, moved or written, and reads that need no value move none.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

/// Five nodes with a value of 200,000 bytes under "k", in each of three bucket types.
private final class LargeValue {
    static let text = String(repeating: "v", count: 200_000)
    let cluster: TestCluster
    /// Of all messages between nodes.
    var bytes = 0

    init(allowance: Int = 64 << 10) throws {
        var settings = ReplicationSettings()
        settings.allowanceBytes = allowance
        settings.exchangeInterval = .seconds(3_600)
        let types = [
            BucketType(name: "default", n: 3, kind: .siblings), BucketType(name: "lww", n: 3, kind: .lww),
            BucketType(name: "redis", n: 3, kind: .redis),
        ]
        cluster = try TestCluster(nodes: 5, settings: settings, types: types)
        for type in ["default", "lww"] {
            #expect(cluster.call(1, put("k", Self.text, type: type) { $0.w = .all }).isStored)
        }
        #expect(cluster.call(1, write(.assign(ByteBuffer(string: Self.text)))).isStored)
        cluster.pass(.milliseconds(50))
        cluster.onSend = { [unowned self] message, _, _ in
            var frame = ByteBuffer()
            message.encode(into: &frame)
            bytes += frame.readableBytes
            return true
        }
    }

    func write(_ operation: RedisOperation) -> ClientRequest {
        update("k", RedisUnion.self, operation, bucketType: "redis") { $0.w = .all }
    }

    /// Asks, and expects the request back with nothing done.
    func deferred(_ request: ClientRequest, at node: Int) throws -> (token: UInt64, request: DeferredRequest) {
        (cluster.deferred, bytes) = ([], 0)
        let token = cluster.ask(node, request)
        cluster.settle()
        #expect(cluster.reply(token) == nil && cluster.deferred?.count == 1 && bytes < 2_000, "\(bytes) bytes")
        #expect(cluster[node].machine.underWay == 0)
        let deferred = try #require(cluster.deferred?.last)
        cluster.deferred = []
        return (token, deferred)
    }

    func admit(_ request: DeferredRequest, at node: Int, after waited: TimeSpan = .zero) {
        cluster.feed(request.admitted(after: waited), to: MemberNumber(UInt32(node)))
        cluster.settle()
    }

    var lengths: [Int?] {
        cluster.owners("k", type: "redis").map { owner in
            cluster.held(owner, "k", type: "redis").flatMap { try? RedisState($0).text(of: .string)?.readableBytes }
        }
    }
}

@Suite struct DeferringTests {
    @Test(arguments: 1 ... 5) func aReadOfALargeValueWaitsForRoom(node: Int) throws {
        let value = try LargeValue()
        let (token, deferred) = try value.deferred(get("k"), at: node)
        #expect((200_000 ..< 201_000).contains(deferred.bytes))
        value.admit(deferred, at: node)
        #expect(value.cluster.reply(token)?.values == [LargeValue.text])
        #expect(value.cluster[node].machine.counters.gets == 1)
    }

    @Test(arguments: 1 ... 5) func aSmallWriteOfALargeValueWaitsAndIsAppliedOnce(node: Int) throws {
        let value = try LargeValue()
        let (token, deferred) = try value.deferred(value.write(.append(ByteBuffer(string: "!"))), at: node)
        #expect(value.lengths == [200_000, 200_000, 200_000])
        value.admit(deferred, at: node)
        #expect(value.cluster.reply(token)?.isStored == true)
        #expect(value.lengths == [200_001, 200_001, 200_001])
    }

    /// The coordinator sends the write again under another id, so a late copy of the first must stay refused.
    @Test func aCopyOfADeferredWriteIsNotAppliedWhenTheValueHasShrunk() throws {
        let value = try LargeValue()
        let owners = value.cluster.owners("k", type: "redis")
        let stranger = try #require((1 ... 5).first { !owners.contains($0) })
        var copy: (message: Message, to: Int)?
        value.cluster.onSend = { message, _, to in
            if case .request = message { copy = copy ?? (message, Int(to.rawValue)) }
            return true
        }
        let (_, deferred) = try value.deferred(value.write(.append(ByteBuffer(string: "!"))), at: stranger)
        value.cluster.deferred = nil
        #expect(value.cluster.call(owners[0], value.write(.assign(ByteBuffer(string: "a")))).isStored)
        value.admit(deferred, at: stranger)
        let late = try #require(copy)
        value.cluster.deliver(late.message, from: stranger, to: late.to)
        value.cluster.settle()
        #expect(value.lengths == [2, 2, 2])
    }

    @Test(arguments: 1 ... 5) func aLargeWriteWhoseTimeRunsOutWhileItWaitsIsNotApplied(node: Int) throws {
        let value = try LargeValue()
        let (token, deferred) = try value.deferred(put("new", LargeValue.text), at: node)
        value.admit(deferred, at: node, after: deferred.timeLeft)
        let failure = value.cluster.reply(token)?.failure
        #expect(failure?.code == .timeout && failure?.outcome == .notApplied)
        #expect(value.cluster.copies("new") == 0)
    }

    @Test func theAllowanceShrinksAsRequestsPileUp() throws {
        let value = try LargeValue(allowance: 1 << 20)
        let stranger = value.cluster.stranger(to: "k")
        value.cluster.deferred = []
        let tokens = value.cluster.ask(stranger, Array(repeating: get("k"), count: 100))
        value.cluster.settle()
        let answered = tokens.count { value.cluster.reply($0) != nil }
        #expect((1 ... 5).contains(answered) && value.cluster.deferred?.count == 100 - answered)
    }

    @Test(arguments: ["default", "lww"]) func aReadOfTheHeadMovesNoValue(type: String) throws {
        let value = try LargeValue()
        for node in 1 ... 5 {
            value.bytes = 0
            #expect(value.cluster.call(node, get("k", type: type) { $0.head = true }).values == [""])
            value.cluster.settle()
            #expect(value.bytes < 2_000, "n\(node): \(value.bytes)")
            #expect(value.cluster.call(node, get("k", type: type)).values == [LargeValue.text])
        }
    }

    @Test(arguments: [nil, WallTime(milliseconds: 1 << 50)]) func theOutlineOfAStringMovesNoValue(until: WallTime?)
        throws
    {
        let value = try LargeValue()
        if let until { #expect(value.cluster.call(1, value.write(.setLifetime(until))).isStored) }
        for node in 1 ... 5 {
            value.bytes = 0
            let request = get("k", type: "redis") { ($0.head, $0.projection) = (true, Projection(onto: [])) }
            let state = try RedisState(#require(value.cluster.call(node, request).object))
            value.cluster.settle()
            #expect(state.until == until && state.text(of: .string).map(RedisUnion.length(ofOmitted:)) == 200_000)
            #expect(value.bytes < 2_000, "n\(node): \(value.bytes)")
        }
        #expect(value.lengths == [200_000, 200_000, 200_000])
    }

    @Test func aTimeLimitShortensTheTimeout() throws {
        let cluster = try TestCluster(nodes: 3)
        cluster.part(1)
        let token = cluster.ask(1, put("k", "v") { $0.timeLimit = .milliseconds(300) })
        cluster.pass(.milliseconds(299))
        #expect(cluster.reply(token) == nil)
        cluster.pass(.milliseconds(2))
        #expect(cluster.reply(token)?.failure?.code == .timeout)
    }
}
