// A key of the type redis as fields.

import CoterieAPI
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum RedisRecord {
    /// The fields beside `value`.
    static let details = ["redisType", ContentRecord.expiry]

    static func value(of record: Record) throws(RowFault) -> RedisValue {
        let content = try content(try record.required("value"), type: try record.text("redisType") ?? "string")
        return RedisValue(content, until: try record.deadline)
    }

    private static func content(_ value: JSONValue, type: String) throws(RowFault) -> RedisValue.Content {
        switch type {
        case "string": return .string(try value.bytes("the value of a string"))
        case "hash":
            return .hash(
                of: try pairs(value, "a hash").map { (name, value) throws(RowFault) in
                    RedisPair(name, try value.bytes("a field's value"))
                })
        case "set":
            let members = try value.unquoted("a set").listOfBytes("a set")
            guard !members.isEmpty else { throw RowFault("a set cannot be empty") }
            return .set(of: members)
        case "list":
            let elements = try value.unquoted("a list").listOfBytes("a list")
            guard !elements.isEmpty else { throw RowFault("a list cannot be empty") }
            return .list(elements)
        case "zset":
            return .sortedSet(
                of: try pairs(value, "a zset").map { (name, value) throws(RowFault) in
                    RedisScore(name, try score(value))
                })
        case "hyperloglog":
            let bytes = try value.bytes("a hyperloglog")
            guard let sketch = try? DistinctSketch(decoding: bytes, as: "a sketch") else {
                throw RowFault("the value is no hyperloglog that coterie export has written")
            }
            return .sketch(sketch)
        default: throw RowFault("redisType is string, list, hash, set, zset or hyperloglog, not \"\(type)\"")
        }
    }

    /// JSON has no infinite numbers: those are the texts `inf` and `-inf`.
    private static func score(_ value: JSONValue) throws(RowFault) -> Double {
        if case .number(let number) = value { return number }
        guard let number = value.integer.map(Double.init) ?? value.string.flatMap(Double.init), !number.isNaN else {
            throw RowFault("a score is a number, not \(value.shown)")
        }
        return number
    }

    /// An object, or a list of pairs.
    private static func pairs(_ value: JSONValue, _ what: String) throws(RowFault) -> [(ByteBuffer, JSONValue)] {
        let table = try value.unquoted(what)
        if let members = table.members, !members.isEmpty { return members.map { (ByteBuffer(string: $0), $1) } }
        let pairs = (table.elements ?? []).map { $0.elements ?? [] }
        guard !pairs.isEmpty, pairs.allSatisfy({ $0.count == 2 }) else {
            throw RowFault("\(what) is an object or a list of pairs, and is not empty")
        }
        return try pairs.map { (pair) throws(RowFault) in (try pair[0].bytes("a name in \(what)"), pair[1]) }
    }
}
