// The writes that give an absent key the value of a saved object.
//
// A restore writes values, not objects. An object's dots belong to the members and partitions of its own cluster, and in another one
// they would collide with other keys' dots.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// An operation of a replicated type, as its bytes.
struct RecreatingStep: Hashable {
    let operation: ByteBuffer
    /// How many elements or fields it writes.
    var entries = 1
    /// Whether it would count twice if it were performed twice.
    var needsID = false

    /// Well below a node's default limits for one update.
    static let most = (entries: 500, bytes: 1 << 20)
}

enum Recreation {
    static func knows(_ type: String) -> Bool { TypeRegistry.standard.names.contains(type) }

    /// The values of a key of the type `siblings` or `lww`, as a reader gets them.
    static func contents(of object: CausalObject, _ kind: TypeKind) throws -> [Content] {
        let shown = kind == .lww ? LastWriterWins.latest(in: object).map { [$0] } ?? [] : Array(object.siblings)
        return try shown.map {
            var content = try Content(decoding: $0.payload)
            content.written = nil
            return content
        }
    }

    /// Of any type with operations but `redis`, whose keys `RemoteKey` writes.
    static func steps(for object: CausalObject, _ kind: TypeKind) throws(TypeFault) -> [RecreatingStep] {
        switch kind {
        case .bcounter: try steps(fromStock: nil, to: BoundedCounter.value(of: object).amount)
        case .map: try steps(for: MapOf<SketchFields>.value(of: object))
        default: try steps(for: SketchFields.type(kind.rawValue).value(of: object), of: kind)
        }
    }

    /// A bounded counter cannot be deleted, so an existing one is brought to the amount. One that is sold out is not absent.
    static func steps(fromStock old: Int64?, to new: Int64) -> [RecreatingStep] {
        let change = new - (old ?? 0)
        let operations: [BoundedCounterOperation] =
            change > 0 ? [.add(change)] : change < 0 ? [.take(-change)] : old == nil ? [.add(1), .take(1)] : []
        return operations.map { RecreatingStep(operation: $0.canonicalBytes(), needsID: true) }
    }

    /// - Parameter value: encoded, of a type that a map's field may have.
    private static func steps(for value: ByteBuffer, of kind: TypeKind) throws(TypeFault) -> [RecreatingStep] {
        func decoded<T: Canonical>(_ type: T.Type) throws(TypeFault) -> T {
            try T(decoding: value, as: "a value of the type \(kind)")
        }
        func one(_ operation: (some Canonical)?) -> [RecreatingStep] {
            operation.map { [RecreatingStep(operation: $0.canonicalBytes())] } ?? []
        }
        switch kind {
        case .counter:
            return [
                RecreatingStep(operation: CounterOperation.add(try decoded(Int64.self)).canonicalBytes(), needsID: true)
            ]
        case .set: return steps(try decoded([ByteBuffer].self), \.readableBytes) { SetOperation(adds: $0) }
        case .gset: return steps(try decoded([ByteBuffer].self), \.readableBytes) { ElementList($0) }
        case .register: return one(try decoded(ByteBuffer?.self))
        case .flag: return one(try decoded(Bool.self))
        case .max, .min: return one(try decoded(Int64?.self))
        case .hll: return one(DistinctAddition(ElementList(), sketch: try decoded(DistinctSketch.self)))
        case .map: return try steps(for: try decoded(MapValue.self))
        default: throw .refused("a value of the type \(kind) cannot be restored")
        }
    }

    /// An operation updates each field at most once, so a large field's later steps go into later operations.
    private static func steps(for map: MapValue) throws(TypeFault) -> [RecreatingStep] {
        var rounds: [[(field: Field, step: RecreatingStep)]] = []
        for entry in map.entries {
            for (round, step) in try steps(for: entry.value, of: TypeKind(rawValue: entry.field.type)).enumerated() {
                if round == rounds.count { rounds.append([]) }
                rounds[round].append((entry.field, step))
            }
        }
        return rounds.flatMap { round in
            round.runs(within: RecreatingStep.most) {
                ($0.step.entries, $0.step.operation.readableBytes + $0.field.name.readableBytes)
            }
        }.map { part in
            RecreatingStep(
                operation: MapOperation(updates: part.map { MapOperation.Update($0.field, $0.step.operation) })
                    .canonicalBytes(),
                entries: part.reduce(0) { $0 + $1.step.entries }, needsID: part.contains { $0.step.needsID })
        }
    }

    private static func steps<Element>(
        _ elements: [Element], _ bytes: (Element) -> Int, _ operation: ([Element]) -> some Canonical
    ) -> [RecreatingStep] {
        elements.runs(within: RecreatingStep.most) { (1, bytes($0)) }.map {
            RecreatingStep(operation: operation($0).canonicalBytes(), entries: $0.count)
        }
    }
}

/// The types of a map's fields, where the value of an `hll` is its sketch: an estimate would not tell which elements were counted.
private enum SketchFields: FieldTypes {
    static let types = ReplicatedFields.types.map { $0.name == Sketch.name ? AnyReplicatedType(Sketch.self) : $0 }

    static func type(_ name: String) throws(TypeFault) -> AnyReplicatedType {
        guard let type = types.first(where: { $0.name == name }) else { throw .unknownType(name, known: names) }
        return type
    }

    private enum Sketch: ReplicatedType {
        static let name = DistinctCount.name

        static func apply(_ addition: DistinctAddition, to object: CausalObject, _ occasion: Occasion) throws(TypeFault)
            -> TypeChange
        {
            try DistinctCount.apply(addition, to: object, occasion)
        }

        static func value(of object: CausalObject) throws(TypeFault) -> DistinctSketch {
            try DistinctCount.sketch(of: object)
        }
        static func isThere(_ object: CausalObject) -> Bool { DistinctCount.isThere(object) }
    }
}
