// The value of a Redis key as JSON: a string is a text, a set or a list an array, a hash or a sorted set an object.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

package enum RedisJSON {
    /// `value`, `redisType` and perhaps `expiresAtMs`. A HyperLogLog's value is its estimate.
    package static func shown(_ value: RedisValue) -> [String: JSONValue] {
        var members = exported(value)
        if case .sketch(let sketch) = value.content { members["value"] = .integer(Int(clamping: sketch.estimate)) }
        return members
    }

    /// The same with a HyperLogLog's registers, so that an import can restore the key.
    package static func exported(_ value: RedisValue) -> [String: JSONValue] {
        let (type, json): (String, JSONValue) =
            switch value.content {
            case .nothing: ("none", .null)
            case .string(let text): ("string", JSONValue(bytes: text))
            case .hash(let pairs): ("hash", table(pairs.map { ($0.name, JSONValue(bytes: $0.value)) }))
            case .set(let members): ("set", .array(members.map(JSONValue.init(bytes:))))
            case .list(let elements): ("list", .array(elements.map(JSONValue.init(bytes:))))
            case .sortedSet(let scores): ("zset", table(scores.map { ($0.member, .number($0.score)) }))
            case .sketch(let sketch): ("hyperloglog", JSONValue(base64: sketch.canonicalBytes()))
            }
        var members: [String: JSONValue] = ["redisType": .string(type), "value": json]
        members["expiresAtMs"] = value.until.map { .integer(Int($0.milliseconds)) }
        return members
    }

    /// An object; or a list of pairs, where a name is no text or Unicode calls two names equivalent.
    private static func table(_ pairs: [(name: ByteBuffer, value: JSONValue)]) -> JSONValue {
        var members = [String: JSONValue]()
        for (name, value) in pairs {
            guard case .string(let text) = JSONValue(bytes: name), members.updateValue(value, forKey: text) == nil
            else {
                return .array(pairs.map { .array([JSONValue(bytes: $0.name), $0.value]) })
            }
        }
        return .object(members)
    }
}
