// The updates that take a replicated type from one value to another. Values and updates are in the JSON of `TypeJSON`.

import CoterieAPI
import CoterieRing
import NIOCore

enum TypedChange {
    /// The value of an `hll` is only an estimate, and the rights of a `bcounter` belong to the replicas of one cluster.
    static let kinds: Set<TypeKind> = [.counter, .set, .gset, .flag, .register, .max, .min, .map]

    /// None where the values have the same bytes. An update that adds to a counter does nothing else.
    /// - Parameter present: nil where the key or the field has no value. It does not exceed `wanted`.
    static func updates(from present: JSONValue?, to wanted: JSONValue, of kind: TypeKind) throws(RowFault)
        -> [JSONValue]
    {
        switch (kind, wanted) {
        case (.counter, .integer(let number)):
            let (difference, overflows) = number.subtractingReportingOverflow(present?.integer ?? 0)
            guard !overflows else { throw RowFault("the counter is further from \(number) than 64 bits hold") }
            return present == wanted ? [] : [.integer(difference)]
        case (.max, .integer), (.min, .integer): return present == wanted ? [] : [wanted]
        case (.flag, .bool(let isOn)):
            return present ?? .bool(false) == wanted ? [] : [.string(isOn ? "enable" : "disable")]
        case (.register, _):
            let bytes = try wanted.bytes("a register")
            return try present?.bytes("a register") == bytes ? [] : [.object(["assign": .init(bytes: bytes)])]
        case (.set, .array), (.gset, .array): return try changes(from: present ?? .array([]), to: wanted)
        case (.map, .object(let fields)): return try changes(from: present?.members ?? [:], to: fields)
        default:
            guard kinds.contains(kind) else { throw RowFault("a \(kind) cannot be rebuilt from its value") }
            throw RowFault("a \(kind) is \(form(of: kind)), not \(wanted.shown)")
        }
    }

    /// Whether a type that only grows has more than is wanted. Its key or field must then be removed first.
    static func exceeds(_ present: JSONValue, _ wanted: JSONValue, of kind: TypeKind) throws(RowFault) -> Bool {
        switch (kind, present, wanted) {
        case (.max, .integer(let old), .integer(let new)): old > new
        case (.min, .integer(let old), .integer(let new)): old < new
        case (.gset, _, _): try !Set(present.listOfBytes("a set")).isSubset(of: wanted.listOfBytes("a set"))
        default: false
        }
    }

    /// An update that leaves a key's value as it is, and so can carry a new deadline.
    static func keeping(_ value: JSONValue, of kind: TypeKind) throws(RowFault) -> [JSONValue] {
        switch kind {
        case .counter: [.integer(0)]
        case .set, .gset: [.object(["add_all": .array([])])]
        case .map: [.object(["update": .object([:])])]
        default: try updates(from: nil, to: value, of: kind)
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

    private static func changes(from present: JSONValue, to wanted: JSONValue) throws(RowFault) -> [JSONValue] {
        func updates(_ verb: String, _ elements: Set<ByteBuffer>) -> [JSONValue] {
            Array(elements).updateParts(\.readableBytes).map { .object([verb: .array($0.map(JSONValue.init(bytes:)))]) }
        }
        let (old, new) = (Set(try present.listOfBytes("a set")), Set(try wanted.listOfBytes("a set")))
        return updates("add_all", new.subtracting(old)) + updates("remove_all", old.subtracting(new))
    }

    /// An update may write only so many entries. So fields of one entry share updates, and each other field has its own.
    private static func changes(from present: [String: JSONValue], to wanted: [String: JSONValue]) throws(RowFault)
        -> [JSONValue]
    {
        // Names are compared by their bytes: strings are equal where Unicode calls them equivalent.
        var stale = Dictionary(uniqueKeysWithValues: present.map { (Array($0.key.utf8), $0) })
        var (additions, small, large): ([(String, JSONValue)], [(String, JSONValue)], [JSONValue]) = ([], [], [])
        for (name, value) in wanted {
            let kind = try kind(ofField: name)
            var kept = stale[Array(name.utf8)]?.value
            if let old = kept, try exceeds(old, value, of: kind) { kept = nil } else { stale[Array(name.utf8)] = nil }
            for update in try updates(from: kept, to: value, of: kind) {
                switch kind {
                case .set, .gset, .map: large.append(.object(["update": .object([name: update])]))
                case .counter: additions.append((name, update))
                default: small.append((name, update))
                }
            }
        }
        let removed = stale.values.map(\.key).updateParts(\.utf8.count)
        let shared = [additions, small].flatMap { $0.updateParts { $0.1.line.utf8.count } }
        return removed.map { .object(["remove": .array($0.map(JSONValue.string))]) }
            + shared.map { .object(["update": .object(Dictionary(uniqueKeysWithValues: $0))]) } + large
    }

    private static func kind(ofField name: String) throws(RowFault) -> TypeKind {
        let scalars = name.unicodeScalars
        guard let mark = scalars.lastIndex(of: "_") else {
            throw RowFault("the name of a map's field ends in its type, such as \(name)_register")
        }
        return TypeKind(rawValue: String(scalars[mark...].dropFirst().prefix { $0 != ";" }))
    }
}
