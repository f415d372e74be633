// A large collection on a cluster that has fallbacks, and what travels for it.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

/// A hash at three of five nodes, which nothing but reads repair.
final class LargeHash {
    static let size = 300
    let cluster: TestCluster
    let owners: [Int]
    let strangers: [Int]
    /// Of answers between nodes.
    var bytes = 0
    /// Who is sent no writes.
    var deaf: Int?

    init(
        knownBytes: Int = 1 << 20, lastReadBytes: Int = 1 << 20, lackingAt place: Int? = nil,
        tick: TimeSpan = .seconds(3_600)
    ) throws {
        var settings = ReplicationSettings()
        settings.exchangeInterval = tick
        settings.knownObjectBytes = knownBytes
        settings.lastReadBytes = lastReadBytes
        cluster = try TestCluster(nodes: 5, settings: settings, types: [.plainRedis()])
        owners = cluster.owners("k", type: "redis")
        strangers = Set(1 ... 5).subtracting(owners).sorted()
        cluster.onSend = { [unowned self] message, _, to in
            switch message {
            case .fetchReply, .response:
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

    func name(_ field: Int) -> ByteBuffer { ByteBuffer(string: "field \(1_000 + field)") }
    func renew(_ field: Int) -> RedisOperation { .fields([RedisPair(name(field), ByteBuffer(string: "new"))]) }

    func text(_ field: Int, in object: CausalObject) throws -> String? {
        try RedisState(object).text(of: .field(name(field))).map { String(buffer: $0) }
    }
}
