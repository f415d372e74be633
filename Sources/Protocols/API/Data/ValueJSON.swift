// Values of replicated types as JSON: a counter is a number, a set a list, a map an object whose members name their types.

import CoterieCausality
import CoterieRedisTypes
import CoterieTypes
import NIOCore

extension TypeJSON {
    /// The value that a type has of an object, as JSON.
    ///
    /// - Parameter bytes: the type's own encoding of the value (`AnyReplicatedType.value`). One of a type that is not
    ///   built in is shown as `{"base64": "…"}`.
    public static func value(_ bytes: ByteBuffer, of type: String) throws(TypeFault) -> JSONValue {
        let what = "a value of the type \(type)"
        switch type {
        case ReplicatedCounter.name: return .integer(Int(try Int64(decoding: bytes, as: what)))
        case ReplicatedSet.name, GrowOnlySet.name:
            return .array(try [ByteBuffer](decoding: bytes, as: what).map { JSONValue(bytes: $0) })
        case DistinctCount.name: return .integer(Int(clamping: try UInt64(decoding: bytes, as: what)))
        case ReplicatedMaximum.name, ReplicatedMinimum.name:
            return try Int64?(decoding: bytes, as: what).map { .integer(Int($0)) } ?? .null
        case ReplicatedFlag.name: return .bool(try Bool(decoding: bytes, as: what))
        case ReplicatedRegister.name:
            return try ByteBuffer?(decoding: bytes, as: what).map { JSONValue(bytes: $0) } ?? .null
        case ReplicatedMap.name: return try map(MapValue(decoding: bytes, as: what))
        case RedisUnion.name: return RedisJSON.shown(try RedisValue(decoding: bytes, as: what))["value"] ?? .null
        case BoundedCounter.name:
            let value = try BoundedCounterValue(decoding: bytes, as: what)
            let rights = value.rights.map { ($0.replica.description, JSONValue.integer(Int($0.amount))) }
            return .object([
                "amount": .integer(Int(value.amount)), "rights": .object(Dictionary(uniqueKeysWithValues: rights)),
            ])
        default: return JSONValue(base64: bytes)
        }
    }

    private static func map(_ value: MapValue) throws(TypeFault) -> JSONValue {
        var members: [String: JSONValue] = [:]
        for entry in value.entries {
            let text = String(validating: entry.field.name.readableBytesView, as: UTF8.self)
            var name = "\(text ?? "")_\(entry.field.type)"
            // Swift's strings, and so the members, are equal where Unicode calls them equivalent.
            if text == nil || members[name] != nil { name = base64Name(of: entry.field) }
            members[name] = try self.value(entry.value, of: entry.field.type)
        }
        return .object(members)
    }
}
