// DtOp: an operation on a replicated type, with the words of Riak's types.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// An operation, before it is known whether the key's type has it.
enum RiakOperation: Sendable {
    case counter(Int64)
    case set(SetOperation)
    case map(RiakMapOperation)
    case hll(ElementList)
    case gset(ElementList)

    /// Nil where the message has none of the operations that there are.
    init?(_ body: ByteBuffer) throws(ProtobufError) {
        var found: RiakOperation?
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: found = .counter(try Self.increment(try reader.slice()))
            case 2: found = .set(try Self.set(try reader.slice()))
            case 3: found = .map(try RiakMapOperation(try reader.slice()))
            case 4: found = .hll(ElementList(try Self.elements(try reader.slice())))
            case 5: found = .gset(ElementList(try Self.elements(try reader.slice())))
            default: return false
            }
            return true
        }
        guard let found else { return nil }
        self = found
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
        case .map(let operation): operation.operation.canonicalBytes()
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

/// MapOp: removals, then updates of fields, maps within maps among them.
struct RiakMapOperation: Sendable {
    let operation: MapOperation
    /// Whether anything in it takes away: that acts on what was seen.
    let removes: Bool

    init(_ body: ByteBuffer, depth: Int = 1) throws(ProtobufError) {
        // Deeper ones are refused by the type as well; this keeps the reader's own recursion bounded.
        guard depth <= ReplicatedMap.maximumDepth else { throw .valueOutOfRange(field: 6) }
        var removed: [Field] = []
        var updates: [MapOperation.Update] = []
        var removes = false
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: removed.append(try Field(riak: try reader.slice()))
            case 2:
                let (update, takesAway) = try Self.update(try reader.slice(), depth)
                if let update { updates.append(update) }
                removes = removes || takesAway
            default: return false
            }
            return true
        }
        operation = MapOperation(removes: removed, updates: updates)
        self.removes = removes || !removed.isEmpty
    }

    /// MapUpdate.
    private static func update(
        _ body: ByteBuffer, _ depth: Int
    ) throws(ProtobufError) -> (MapOperation.Update?, removes: Bool) {
        var field: Field?
        var operation: ByteBuffer?
        /// The number of the operation's field, less one, is that of the type that has it.
        var kind = 0
        var removes = false
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: field = try Field(riak: try reader.slice())
            case 2:
                operation = CounterOperation.add(try RiakOperation.increment(try reader.slice())).canonicalBytes()
            case 3:
                let set = try RiakOperation.set(try reader.slice())
                removes = !set.removes.isEmpty
                operation = set.canonicalBytes()
            case 4: operation = try reader.slice().canonicalBytes()
            case 5:
                let isOn = try flag(&reader)
                removes = !isOn
                operation = isOn.canonicalBytes()
            case 6:
                let map = try RiakMapOperation(try reader.slice(), depth: depth + 1)
                removes = map.removes
                operation = map.operation.canonicalBytes()
            default: return false
            }
            if reader.field > 1 { kind = reader.field - 1 }
            return true
        }
        guard let field else { throw .missingField(1) }
        if operation != nil, RiakFieldType(rawValue: UInt64(kind))?.name != field.type {
            throw .valueOutOfRange(field: kind + 1)
        }
        return (operation.map { MapOperation.Update(field, $0) }, removes)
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
