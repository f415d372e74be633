// The updates that take a replicated type from one value to another. Values and updates are in the JSON of `TypeJSON`.

import CoterieHTTP
import CoterieRing
import NIOCore

enum TypedChange {
    /// The value of an `hll` is only an estimate, and the rights of a `bcounter` belong to the replicas of one cluster.
    static let kinds: Set<TypeKind> = [.counter, .set, .gset, .flag, .register, .max, .min, .map]

    /// None where the values are equal, and where a type that only grows has all of `wanted`.
    /// - Parameter present: nil where the key or the field has no value.
    static func updates(from present: JSONValue?, to wanted: JSONValue, of kind: TypeKind) throws(RowFault)
        -> [JSONValue]
    {
        guard present != wanted else { return [] }
        switch (kind, wanted) {
        case (.counter, .integer(let number)):
            let (difference, overflows) = number.subtractingReportingOverflow(present?.integer ?? 0)
            guard !overflows else { throw RowFault("the counter is further from \(number) than 64 bits hold") }
            return [.integer(difference)]
        case (.max, .integer(let number)): return present?.integer.map { $0 >= number } == true ? [] : [wanted]
        case (.min, .integer(let number)): return present?.integer.map { $0 <= number } == true ? [] : [wanted]
        case (.flag, .bool(let isOn)): return present == nil && !isOn ? [] : [.string(isOn ? "enable" : "disable")]
        case (.register, _): return [.object(["assign": .init(bytes: try wanted.bytes("a register"))])]
        case (.set, .array), (.gset, .array): return try changes(from: present ?? .array([]), to: wanted, of: kind)
        case (.map, .object(let fields)): return try changes(from: present?.members ?? [:], to: fields)
        default:
            guard kinds.contains(kind) else { throw RowFault("a \(kind) cannot be rebuilt from its value") }
            throw RowFault("a \(kind) is \(form(of: kind)), not \(wanted.shown)")
        }
    }

    private static func form(of kind: TypeKind) -> String {
        switch kind {
        case .flag: "true or false"
        case .set, .gset: "a list"
        case .map: "an object"
        default: "a whole number"
        }
    }

    private static func changes(from present: JSONValue, to wanted: JSONValue, of kind: TypeKind) throws(RowFault)
        -> [JSONValue]
    {
        func updates(_ verb: String, _ elements: Set<ByteBuffer>) -> [JSONValue] {
            Array(elements).updateParts(\.readableBytes).map { .object([verb: .array($0.map(JSONValue.init(bytes:)))]) }
        }
        let (old, new) = (Set(try present.listOfBytes("a set")), Set(try wanted.listOfBytes("a set")))
        return updates("add_all", new.subtracting(old))
            + (kind == .set ? updates("remove_all", old.subtracting(new)) : [])
    }

    /// An update may write only so many entries. So fields of one entry share updates, and each other field has its own.
    private static func changes(from present: [String: JSONValue], to wanted: [String: JSONValue]) throws(RowFault)
        -> [JSONValue]
    {
        var (small, large): ([(String, JSONValue)], [JSONValue]) = ([], [])
        for (name, value) in wanted {
            let kind = try kind(ofField: name)
            for update in try updates(from: present[name], to: value, of: kind) {
                if [.set, .gset, .map].contains(kind) {
                    large.append(.object(["update": .object([name: update])]))
                } else {
                    small.append((name, update))
                }
            }
        }
        let removed = present.keys.filter { wanted[$0] == nil }.updateParts(\.utf8.count)
        let shared = small.updateParts { $0.1.line.utf8.count }.map { Dictionary(uniqueKeysWithValues: $0) }
        return removed.map { .object(["remove": .array($0.map(JSONValue.string))]) }
            + shared.map { .object(["update": .object($0)]) } + large
    }

    private static func kind(ofField name: String) throws(RowFault) -> TypeKind {
        guard let mark = name.lastIndex(of: "_") else {
            throw RowFault("the name of a map's field ends in its type, such as \(name)_register")
        }
        return TypeKind(rawValue: String(name[mark...].dropFirst().prefix { $0 != ";" }))
    }
}
