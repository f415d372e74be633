// RpbBucketProps: a bucket's properties, by the names that HTTP has for them (`PropertiesJSON`).

import CoteriePrimitives
import CoterieAPI
import CoterieRing
import NIOCore

/// The fields of RpbBucketProps.
enum RiakProperties {
    private enum Kind {
        case number
        case flag
        case quorum
        case text
        case seconds
    }

    private static let fields: [(number: Int, name: String, kind: Kind)] = [
        (1, "n_val", .number), (2, "allow_mult", .flag), (3, "last_write_wins", .flag), (10, "old_vclock", .number),
        (11, "young_vclock", .number), (12, "big_vclock", .number), (13, "small_vclock", .number),
        (14, "pr", .quorum), (15, "r", .quorum), (16, "w", .quorum), (17, "pw", .quorum), (18, "dw", .quorum),
        (19, "rw", .quorum), (20, "basic_quorum", .flag), (21, "notfound_ok", .flag), (22, "backend", .text),
        (23, "search", .flag), (24, "repl", .flag), (25, "search_index", .text),
        (26, "datatype", .text), (27, "consistent", .flag), (28, "write_once", .flag), (29, "hll_precision", .number),
        (30, "ttl", .seconds),
        // Coterie's own fields begin at 100.
        (100, "ordered", .text),
    ]

    /// Hooks: there are none here, and none can be set. That there are none is said by the field behind each.
    private static let hooks = [4: "precommit", 6: "postcommit"]

    /// Functions: there is one of each, by the name that it has in Riak. Some clients take no properties without them.
    private static let functions = [8: "chash_keyfun", 9: "linkfun"]

    static func write(_ members: [String: JSONValue], into out: inout ByteBuffer) {
        for hook in hooks.keys.sorted() { out.writePresent(hook + 1, bool: true) }
        for (number, name) in functions.sorted(by: { $0.key < $1.key }) {
            guard case .object(let parts)? = RiakConventions.functions[name] else { continue }
            out.writeField(number) { function in
                for (part, place) in [("mod", 1), ("fun", 2)] {
                    if case .string(let text)? = parts[part] { function.writePresent(place, string: text) }
                }
            }
        }
        for field in fields {
            switch (field.kind, members[field.name]) {
            case (.number, .integer(let value)): out.writePresent(field.number, varint: UInt64(max(0, value)))
            case (.flag, .bool(let value)): out.writePresent(field.number, bool: value)
            case (.quorum, .integer(let value)): out.writePresent(field.number, varint: UInt64(max(0, value)))
            case (.quorum, .string(let text)):
                guard let quorum = Quorum(parsing: text) else { continue }
                out.writePresent(field.number, varint: UInt64(SymbolicQuorum.code(of: quorum)))
            case (.text, .string(let text)): out.writePresent(field.number, string: text)
            case (.seconds, .string(let text)):
                guard case .after(let span)? = TTL(parsing: text) else { continue }
                out.writePresent(field.number, varint: UInt64((span.milliseconds + 999) / 1_000))
            default: continue
            }
        }
    }

    static func read(_ body: ByteBuffer) throws(ProtobufError) -> [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        var functionMessages: [String: ByteBuffer] = [:]
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            if let name = hooks[reader.field] {
                members[name] = .array([.string(String(buffer: try reader.slice()))])
                return true
            }
            if let name = functions[reader.field] {
                try reader.merge(into: &functionMessages[name])
                return true
            }
            guard let field = fields.first(where: { $0.number == reader.field }) else { return false }
            switch field.kind {
            case .number, .seconds: members[field.name] = .integer(try reader.integer())
            case .flag: members[field.name] = .bool(try reader.bool())
            case .text: members[field.name] = .string(try reader.string())
            case .quorum:
                switch try Quorum(riak: reader.varint()) {
                case .count(let count): members[field.name] = .integer(count)
                case let quorum: members[field.name] = quorum.map { .string($0.description) } ?? .string("default")
                }
            }
            return true
        }
        for (name, message) in functionMessages.sorted(by: { $0.key < $1.key }) {
            members[name] = try function(message)
        }
        return members
    }

    /// RpbModFun, as HTTP has it.
    private static func function(_ body: ByteBuffer) throws(ProtobufError) -> JSONValue {
        var parts: [String: JSONValue] = [:]
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case 1: parts["mod"] = .string(try reader.string())
            case 2: parts["fun"] = .string(try reader.string())
            default: return false
            }
            return true
        }
        return .object(parts)
    }
}

/// RpbGetBucketReq, RpbSetBucketReq, RpbResetBucketReq, and their like for types.
struct BucketRequest: Sendable {
    var bucket = RiakBucket()
    var properties: [String: JSONValue]?

    init(_ body: ByteBuffer, type field: Int, hasBucket: Bool = true) throws(ProtobufError) {
        var message: ByteBuffer?
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            switch reader.field {
            case field: bucket.type = try reader.slice()
            case 1 where hasBucket: bucket.bucket = try reader.slice()
            case 2: try reader.merge(into: &message)
            default: return false
            }
            return true
        }
        if let message { properties = try RiakProperties.read(message) }
    }
}
