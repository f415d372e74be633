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
        guard let type = RiakFieldType(named: entry.field.type) else { return }
        /// The value is `parts` fields, with so many bytes of their own.
        func append(parts: Int = 1, bytes: Int = 0, _ value: (inout ByteWriter) -> Void) {
            write(atMost: 20 * (4 + parts) + entry.field.name.readableBytes + bytes) {
                $0.present(field) {
                    $0.present(1) {
                        $0.present(1, bytes: entry.field.name)
                        $0.present(2, varint: type.rawValue)
                    }
                    value(&$0)
                }
            }
        }
        let what = "the value of a field"
        switch type {
        case .counter:
            let sum = try Int64(decoding: entry.value, as: what)
            append { $0.present(2, zigzag: sum) }
        case .set:
            let elements = try [ByteBuffer](decoding: entry.value, as: what)
            append(parts: elements.count, bytes: entry.value.readableBytes) {
                for element in elements { $0.present(3, bytes: element) }
            }
        case .register:
            let value = try ByteBuffer?(decoding: entry.value, as: what) ?? ByteBuffer()
            append(bytes: value.readableBytes) { $0.present(4, bytes: value) }
        case .flag:
            let isOn = try Bool(decoding: entry.value, as: what)
            append { $0.present(5, varint: isOn ? 1 : 0) }
        case .map:
            var inner = ByteBuffer()
            for entry in try MapValue(decoding: entry.value, as: what).entries { try inner.writeEntry(entry, field: 6) }
            append(bytes: inner.readableBytes) { $0.raw(inner) }
        }
    }
}
