// The values of replicated types as DtValue and MapEntry have them.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// Riak's types: their order gives the numbers of DtFetchResp's type and of the fields that hold values.
enum RiakType: Int, CaseIterable, Sendable {
    case counter = 1
    case set
    case map
    case hll
    case gset

    /// The name of the type here.
    var name: String {
        switch self {
        case .counter: ReplicatedCounter.name
        case .set: ReplicatedSet.name
        case .map: ReplicatedMap.name
        case .hll: DistinctCount.name
        case .gset: GrowOnlySet.name
        }
    }

    init?(named name: String) {
        guard let type = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = type
    }

    /// Appends the value; `field` is the counter's, the others follow it.
    func write(_ object: CausalObject, field: Int, into out: inout ByteBuffer) throws(TypeFault) {
        let number = field + rawValue - 1
        switch self {
        case .counter: out.writePresent(number, zigzag: try ReplicatedCounter.value(of: object))
        case .set: for element in try ReplicatedSet.value(of: object) { out.writeField(number, bytes: element) }
        case .gset: for element in try GrowOnlySet.value(of: object) { out.writeField(number, bytes: element) }
        case .hll: out.writePresent(number, varint: try DistinctCount.value(of: object))
        case .map:
            for entry in try ReplicatedMap.value(of: object).entries { try out.writeEntry(entry, field: number) }
        }
    }
}

extension ByteBuffer {
    /// Appends a MapEntry; nothing for a field of a type that Riak's maps do not have.
    fileprivate mutating func writeEntry(_ entry: MapValue.Entry, field: Int) throws(TypeFault) {
        guard let type = RiakFieldType.number(of: entry.field.type) else { return }
        var part = ByteBuffer()
        part.writeField(1) {
            $0.writeField(1, bytes: entry.field.name)
            $0.writePresent(2, varint: type)
        }
        let what = "the value of a field"
        switch entry.field.type {
        case ReplicatedCounter.name: part.writePresent(2, zigzag: try Int64(decoding: entry.value, as: what))
        case ReplicatedSet.name:
            for element in try [ByteBuffer](decoding: entry.value, as: what) { part.writeField(3, bytes: element) }
        case ReplicatedRegister.name:
            part.writeField(4, bytes: try ByteBuffer?(decoding: entry.value, as: what) ?? ByteBuffer())
        case ReplicatedFlag.name: part.writePresent(5, bool: try Bool(decoding: entry.value, as: what))
        default:
            for entry in try MapValue(decoding: entry.value, as: what).entries { try part.writeEntry(entry, field: 6) }
        }
        writeField(field, bytes: part)
    }
}
