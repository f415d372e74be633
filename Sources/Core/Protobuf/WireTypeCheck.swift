// swift-protobuf keeps a field of the wrong wire type as an unknown field. A condition or a quorum would then be ignored
// without an error, so such a message is refused.

import CoteriePrimitives
import NIOCore
import SwiftProtobuf

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Looks for the schema's own field numbers among the unknown fields of a message and of the messages in it.
struct WireTypeCheck: Visitor {
    private let schema: any SwiftProtobuf.Message.Type

    static func run<M: SwiftProtobuf.Message>(on message: M) throws {
        var check = WireTypeCheck(schema: M.self)
        try message.traverse(visitor: &check)
    }

    func visitSingularMessageField<M: SwiftProtobuf.Message>(value: M, fieldNumber: Int) throws {
        try Self.run(on: value)
    }

    func visitUnknown(bytes: Data) throws {
        var reader = ProtobufReader(ByteBuffer(proto: bytes))
        // No schema has a number above 63. Each number is looked up once, however often it comes.
        var seen: UInt64 = 0
        while try reader.next() {
            if reader.field < 64, seen & 1 << reader.field == 0 {
                seen |= 1 << reader.field
                if try schemaHas(reader.field) { throw ProtobufError.wrongWireType(field: reader.field) }
            }
            try reader.skip()
        }
    }

    /// Generated types do not list their fields. A number is theirs if they accept it with one of the wire types.
    private func schemaHas(_ field: Int) throws -> Bool {
        var probe = ByteBuffer()
        probe.writePresent(field, varint: 0)
        probe.writePresent(field, fixed64: 0)
        probe.writePresent(field, string: "")
        let message = try schema.init(serializedBytes: Array(buffer: probe), partial: true)
        return message.unknownFields.data.count < probe.readableBytes
    }

    // Scalars that were decoded had the right wire type, and no schema has a map.
    func visitSingularDoubleField(value: Double, fieldNumber: Int) {}
    func visitSingularInt64Field(value: Int64, fieldNumber: Int) {}
    func visitSingularUInt64Field(value: UInt64, fieldNumber: Int) {}
    func visitSingularBoolField(value: Bool, fieldNumber: Int) {}
    func visitSingularStringField(value: String, fieldNumber: Int) {}
    func visitSingularBytesField(value: Data, fieldNumber: Int) {}
    func visitSingularEnumField<E: Enum>(value: E, fieldNumber: Int) {}
    func visitMapField<K, V: MapValueType>(
        fieldType: _ProtobufMap<K, V>.Type, value: _ProtobufMap<K, V>.BaseType, fieldNumber: Int
    ) {}
    func visitMapField<K, V>(
        fieldType: _ProtobufEnumMap<K, V>.Type, value: _ProtobufEnumMap<K, V>.BaseType, fieldNumber: Int
    ) where V.RawValue == Int {}
    func visitMapField<K, V>(
        fieldType: _ProtobufMessageMap<K, V>.Type, value: _ProtobufMessageMap<K, V>.BaseType, fieldNumber: Int
    ) {}
}
