// What is asked of a collection of a thousand entries. Allocations tell whether those are decoded that do not matter.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

extension Part {
    static let collections = [
        collection("map of 1,000: update", ReplicatedMap.self, of: field) {
            use(try perform(field(7), ReplicatedMap.self, on: $0))
        },
        collection("map of 1,000: all", ReplicatedMap.self, of: field) { use(try ReplicatedMap.value(of: $0)) },
        collection("counter of 1,000: add", ReplicatedCounter.self, of: { .add(Int64($0)) }) {
            use(try perform(.add(1), ReplicatedCounter.self, on: $0))
        },
        collection("sorted set of 1,000: add", RedisUnion.self, of: score) {
            use(try perform(score(7), RedisUnion.self, on: $0))
        },
        // As where the object is not kept in memory.
        collection("sorted set of 1,000: add, no pages", RedisUnion.self, of: score, isPaged: false) {
            use(try perform(score(7), RedisUnion.self, on: $0))
        },
        collection("sorted set of 1,000: count", RedisUnion.self, of: score) {
            use(RedisNames(of: .sortedSet, in: $0))
        },
        collection("sorted set of 1,000: best 10", RedisUnion.self, of: score) {
            use(try bestTen(of: $0))
        },
        collection("sorted set of 1,000 sums: best 10", RedisUnion.self, of: sum) { use(try bestTen(of: $0)) },
        collection("hash of 1,000: all", RedisUnion.self, of: pair) {
            use(try RedisTable(of: .hash, in: $0).ascending())
        },
        collection("hash of 1,000: delta", RedisUnion.self, of: pair) {
            var own = $0
            use(try own.merge(delta: $0.delta(beyond: $0.context, digest: 1)))
        },
    ]

    private static func field(_ number: Int) -> MapOperation {
        number.isMultiple(of: 2)
            ? .update("field \(number)", ReplicatedCounter.self, .add(1))
            : .update("field \(number)", ReplicatedRegister.self, ByteBuffer(string: "value"))
    }

    private static func score(_ number: Int) -> RedisOperation {
        .scores([RedisScore(ByteBuffer(string: "member \(number)"), Double(number * 7_919 % 1_000))])
    }

    private static func sum(_ number: Int) -> RedisOperation {
        .add(
            RedisNumber(Int64(number * 7_919 % 1_000)), to: .score(ByteBuffer(string: "member \(number)")),
            isWhole: false)
    }

    private static func pair(_ number: Int) -> RedisOperation {
        .fields([RedisPair(ByteBuffer(string: "field \(number * 7_919 % 1_000)"), ByteBuffer(string: "value"))])
    }

    private static func bestTen(of object: CausalObject) throws -> [RedisScore] {
        try RedisRanking(object).page(offset: 0, limit: 10, isReversed: true)
    }

    private static func collection<T: ReplicatedType>(
        _ name: String, _ type: T.Type, of entry: @escaping @Sendable (Int) -> T.Operation, isPaged: Bool = true,
        _ body: @escaping @Sendable (CausalObject) throws -> Void
    ) -> Part {
        Part(name: name, operations: 20) {
            var object = CausalObject()
            for number in 0 ..< 1_000 {
                let payload = try perform(entry(number), T.self, on: CausalObject()).siblings[0].payload
                object.write(dot: Dot(dot.replica, UInt64(number + 1)), payload: payload, observed: VersionVector())
            }
            if isPaged { object.page(by: T.self) }
            return { for _ in 0 ..< 20 { try body(object) } }
        }
    }

    /// As a node does: by the type's name.
    private static func perform<T: ReplicatedType>(
        _ operation: T.Operation, _: T.Type, on object: CausalObject
    ) throws -> CausalObject {
        let type = try TypeRegistry.standard[T.name]
        let occasion = Occasion(minter: dot.replica, now: WallTime(milliseconds: 1))
        let first = Dot(dot.replica, object.context[dot.replica] + 1)
        var after = object
        if let event = try type.event(of: operation.canonicalBytes(), on: object, first: first, occasion) {
            after.perform(event)
        }
        type.settle(&after, since: object)
        return after
    }
}
