// DtOp: an operation on a replicated type, with the words of Riak's types.

import CoteriePrimitives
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
    init?(_ body: ByteBuffer) throws(ProtobufError) {
        var (counter, set, map, hll, gset): (ByteBuffer?, ByteBuffer?, ByteBuffer?, ByteBuffer?, ByteBuffer?) =
            (nil, nil, nil, nil, nil)
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: try reader.merge(into: &counter)
            case 2: try reader.merge(into: &set)
            case 3: try reader.merge(into: &map)
            case 4: try reader.merge(into: &hll)
            case 5: try reader.merge(into: &gset)
            default: return false
            }
            return true
        }
        if let counter {
            self = .counter(try Self.increment(counter))
        } else if let set {
            self = .set(try Self.set(set))
        } else if let map {
            self = .map(try MapOperation(riak: map))
        } else if let hll {
            self = .hll(ElementList(try Self.elements(hll)))
        } else if let gset {
            self = .gset(ElementList(try Self.elements(gset)))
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

    /// CounterOp; without a number it is 1.
    static func increment(_ body: ByteBuffer) throws(ProtobufError) -> Int64 {
        var amount: Int64 = 1
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            guard reader.field == 1 else { return false }
            amount = try reader.zigzag()
            return true
        }
        return amount
    }

    /// SetOp.
    static func set(_ body: ByteBuffer) throws(ProtobufError) -> SetOperation {
        var (adds, removes): ([ByteBuffer], [ByteBuffer]) = ([], [])
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: adds.append(try reader.slice())
            case 2: removes.append(try reader.slice())
            default: return false
            }
            return true
        }
        return SetOperation(adds: adds, removes: removes)
    }

    /// HllOp and GSetOp.
    private static func elements(_ body: ByteBuffer) throws(ProtobufError) -> [ByteBuffer] {
        var elements: [ByteBuffer] = []
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            guard reader.field == 1 else { return false }
            elements.append(try reader.slice())
            return true
        }
        return elements
    }
}

extension MapOperation {
    /// MapOp: removals, then updates of fields, maps within maps among them.
    init(riak body: ByteBuffer, depth: Int = 1) throws(ProtobufError) {
        // Deeper ones are refused by the type as well; this keeps the reader's own recursion bounded.
        guard depth <= ReplicatedMap.maximumDepth else { throw .valueOutOfRange(field: 6) }
        var removed: [Field] = []
        var updates: [Update] = []
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: removed.append(try Field(riak: try reader.slice()))
            case 2: if let update = try Self.update(riak: try reader.slice(), depth) { updates.append(update) }
            default: return false
            }
            return true
        }
        self.init(removes: removed, updates: updates)
    }

    /// MapUpdate; nil where it has no operation.
    private static func update(riak body: ByteBuffer, _ depth: Int) throws(ProtobufError) -> Update? {
        var name: ByteBuffer?
        // By field number, which is one more than the number of the type that has the operation.
        var operations: [Int: ByteBuffer] = [:]
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            let number = reader.field
            switch number {
            case 1: try reader.merge(into: &name)
            case 2, 3, 6: try reader.merge(into: &operations[number])
            case 4: operations[number] = try reader.slice()
            case 5: operations[number] = try flag(&reader).canonicalBytes()
            default: return false
            }
            return true
        }
        guard let name else { throw .missingField(1) }
        let field = try Field(riak: name)
        guard let type = RiakFieldType(named: field.type), let operation = operations[Int(type.rawValue) + 1] else {
            if let foreign = operations.keys.min() { throw .valueOutOfRange(field: foreign) }
            return nil
        }
        switch type {
        case .counter:
            return Update(field, CounterOperation.add(try RiakOperation.increment(operation)).canonicalBytes())
        case .set: return Update(field, try RiakOperation.set(operation).canonicalBytes())
        case .register: return Update(field, operation.canonicalBytes())
        case .flag: return Update(field, operation)
        case .map: return Update(field, try MapOperation(riak: operation, depth: depth + 1).canonicalBytes())
        }
    }

    private static func flag(_ reader: inout ProtobufReader) throws(ProtobufError) -> Bool {
        switch try reader.varint() {
        case 1: return true
        case 2: return false
        default: throw .valueOutOfRange(field: reader.field)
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
    /// MapField.
    init(riak body: ByteBuffer) throws(ProtobufError) {
        var name = ByteBuffer()
        var type: String?
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: name = try reader.slice()
            case 2:
                guard let known = RiakFieldType(rawValue: try reader.varint()) else { throw .valueOutOfRange(field: 2) }
                type = known.name
            default: return false
            }
            return true
        }
        guard let type else { throw .missingField(2) }
        self.init(name, type: type)
    }
}
