// DtOp: an operation on a replicated type, with the words of Riak's types.

import CoteriePrimitives
import CoterieProtobuf
import CoterieTypes
import NIOCore

/// An operation, before it is known whether the key's type has it.
enum RiakOperation: Sendable {
    case counter(Int64)
    case set(SetOperation)
    case map(MapOperation)
    case hll(ElementList)
    case gset(ElementList)

    /// Nil where the message has none of the operations that there are. Of several, the lowest field number counts.
    init?(_ proto: RpbOperation) throws(ProtobufError) {
        if proto.hasCounter {
            self = .counter(proto.counter.increment)
        } else if proto.hasSet {
            self = .set(SetOperation(riak: proto.set))
        } else if proto.hasMap {
            self = .map(try MapOperation(riak: proto.map))
        } else if proto.hasHll {
            self = .hll(ElementList([ByteBuffer](proto: proto.hll.adds)))
        } else if proto.hasGset {
            self = .gset(ElementList([ByteBuffer](proto: proto.gset.adds)))
        } else {
            return nil
        }
    }

    /// The name of the type that has it.
    var type: String {
        switch self {
        case .counter: ReplicatedCounter.name
        case .set: ReplicatedSet.name
        case .map: ReplicatedMap.name
        case .hll: DistinctCount.name
        case .gset: GrowOnlySet.name
        }
    }

    /// The type's own bytes.
    var encoded: ByteBuffer {
        switch self {
        case .counter(let amount): CounterOperation.add(amount).canonicalBytes()
        case .set(let operation): operation.canonicalBytes()
        case .map(let operation): operation.canonicalBytes()
        case .hll(let elements), .gset(let elements): elements.canonicalBytes()
        }
    }
}

extension SetOperation {
    fileprivate init(riak proto: RpbSetChange) {
        self.init(adds: [ByteBuffer](proto: proto.adds), removes: [ByteBuffer](proto: proto.removes))
    }
}

extension MapOperation {
    /// MapOp: removals, then updates of fields, maps within maps among them.
    fileprivate init(riak proto: RpbMapChange, depth: Int = 1) throws(ProtobufError) {
        // Deeper ones are refused by the type as well; this keeps the reader's own recursion bounded.
        guard depth <= ReplicatedMap.maximumDepth else { throw .valueOutOfRange(field: 6) }
        var updates: [Update] = []
        for bytes in proto.updates {
            if let update = try Self.update(riak: RpbFieldChange(nestedIn: bytes), depth) { updates.append(update) }
        }
        self.init(removes: try proto.removes.map(Field.init(riak:)), updates: updates)
    }

    /// MapUpdate; nil where it has no operation.
    private static func update(riak proto: RpbFieldChange, _ depth: Int) throws(ProtobufError) -> Update? {
        try require(proto.hasField, field: 1)
        guard !proto.hasFlag || (1 ... 2).contains(proto.flag) else { throw .valueOutOfRange(field: 5) }
        let field = try Field(riak: proto.field)
        switch RiakFieldType(rawValue: proto.field.type) {
        case .counter where proto.hasCounter:
            return Update(field, CounterOperation.add(proto.counter.increment).canonicalBytes())
        case .set where proto.hasSet: return Update(field, SetOperation(riak: proto.set).canonicalBytes())
        case .register where proto.hasRegister: return Update(field, ByteBuffer(proto: proto.register).canonicalBytes())
        case .flag where proto.hasFlag: return Update(field, (proto.flag == 1).canonicalBytes())
        case .map where proto.hasMap:
            return Update(field, try MapOperation(riak: proto.map, depth: depth + 1).canonicalBytes())
        default:
            // An operation of another type is an error. Operations are the fields 2 to 6.
            let present = [proto.hasCounter, proto.hasSet, proto.hasRegister, proto.hasFlag, proto.hasMap]
            if let foreign = present.firstIndex(of: true) { throw .valueOutOfRange(field: foreign + 2) }
            return nil
        }
    }
}

/// Riak's numbers for the types of a map's fields.
enum RiakFieldType: UInt64, CaseIterable {
    case counter = 1
    case set
    case register
    case flag
    case map

    /// The name of the type here.
    var name: String {
        switch self {
        case .counter: ReplicatedCounter.name
        case .set: ReplicatedSet.name
        case .register: ReplicatedRegister.name
        case .flag: ReplicatedFlag.name
        case .map: ReplicatedMap.name
        }
    }

    init?(named name: String) {
        guard let type = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = type
    }
}

extension Field {
    fileprivate init(riak proto: RpbField) throws(ProtobufError) {
        try require(proto.hasType, field: 2)
        guard let type = RiakFieldType(rawValue: proto.type) else { throw .valueOutOfRange(field: 2) }
        self.init(ByteBuffer(proto: proto.name), type: type.name)
    }
}
