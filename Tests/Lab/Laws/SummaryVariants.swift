// Types that differ from a maximum or a Redis key in one respect.

import CoterieCausality
import CoterieLaws
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// A type that is its `Base` unless it says otherwise.
protocol Variant: Lawful, OutageFolding where Operation == Base.Operation, Value == Base.Value {
    associatedtype Base: Lawful & OutageFolding
}

extension Variant {
    static func apply(
        _ operation: Base.Operation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange { try Base.apply(operation, to: object, occasion) }

    static func value(of object: CausalObject) throws(TypeFault) -> Base.Value { try Base.value(of: object) }
    static func settle(_ object: inout CausalObject) -> Int { Base.settle(&object) }
    static func label(of payload: UnsafeRawBufferPointer) -> Label { Base.label(of: payload) }
    static var allowsDelete: Bool { Base.allowsDelete }
    static var folds: Bool { true }
    static var bookkeepingKinds: UInt8 { Base.bookkeepingKinds }
    static func exclusion(in entry: Sibling) -> Exclusion? { Base.exclusion(in: entry) }
    static func isBookkeeping(_ entry: Sibling) -> Bool { Base.isBookkeeping(entry) }

    static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        Base.seesFolds(observed, of: object)
    }

    static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        try Base.fold(object, occasion)
    }

    static func fold(_ object: CausalObject, during outage: Outage) throws(TypeFault) -> TypeChange? {
        try Base.fold(object, during: outage)
    }

    static func randomOperation(using random: inout SeededGenerator, among replicas: [ReplicaID]) -> Base.Operation {
        Base.randomOperation(using: &random, among: replicas)
    }

    static func expected(after past: Past<Base.Operation>) throws -> Base.Value? { try Base.expected(after: past) }
}

/// A Redis key that is mostly a HyperLogLog. Among all commands, too few are `PFADD` for a fold.
enum RedisSketch: Variant {
    typealias Base = RedisUnion
    typealias Operation = RedisOperation
    typealias Value = RedisValue
    static let name = "redis-sketch"

    static func randomOperation(using random: inout SeededGenerator, among replicas: [ReplicaID]) -> RedisOperation {
        if random.chance(1, in: 12) { return random.chance(1, in: 6) ? .addMembers(ElementList()) : .remove }
        var sketch = DistinctSketch()
        for _ in 0 ..< 1 + random.below(2) { sketch.insert(ByteBuffer(string: "e\(random.below(12))")) }
        return .count(sketch)
    }
}

/// Replaces all offers by the best of them.
enum RestatesOffers: Variant {
    typealias Base = ReplicatedMaximum
    typealias Operation = Int64
    typealias Value = Int64?
    static let name = "restates"

    static func apply(_ number: Int64, to object: CausalObject, _ occasion: Occasion) throws(TypeFault) -> TypeChange {
        let best = max(number, try value(of: object) ?? number)
        return TypeChange(drops: object.liveDots, payloads: try Base.apply(best, to: CausalObject(), occasion).payloads)
    }
}

/// Deletes at an owner that a fold has not waited for.
enum IgnoresExclusions: Variant {
    typealias Base = DistinctCount
    typealias Operation = DistinctAddition
    typealias Value = UInt64
    static let name = "ignores-exclusions"

    static func exclusion(in entry: Sibling) -> Exclusion? { nil }
}
