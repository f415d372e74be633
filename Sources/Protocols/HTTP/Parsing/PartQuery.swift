// The query parameters that read a part of a set or a map: `element`, `field`, `count` and `page`.

import CoterieCausality
import CoteriePrimitives
import CoterieAPI
import CoterieTypes
import CoterieWire
import NIOCore

/// What a read asks of a set or a map, if not the whole.
struct PartQuery {
    private enum Wanted {
        case elements([ByteBuffer])
        case fields([Field])
        case page(HashRanges)
        case count
    }

    private let wanted: Wanted
    private let type: AnyReplicatedType
    private let order: any HashOrdered.Type

    /// Nil if the query asks for the whole.
    init?(_ query: Query, of type: AnyReplicatedType) throws(Problem) {
        let counts = try RequestParameters.boolean(query, "count") ?? false
        let given = ["element", "field", "page"].filter { query[$0] != nil } + (counts ? ["count"] : [])
        guard let name = given.first else { return nil }
        guard given.count == 1 else {
            throw .bad("a read takes one of element, field, page and count, not \(given.joined(separator: " and "))")
        }
        let isSet = [ReplicatedSet.name, GrowOnlySet.name].contains(type.name)
        guard let order = type.hashOrdered, name != "element" || isSet,
            name != "field" || type.name == ReplicatedMap.name
        else {
            throw .bad(
                "a \(type.name) is not read by \(name): sets take element, maps take field, and both take page and count"
            )
        }
        let values = query.pairs.filter { $0.name == name }.map(\.value)
        switch name {
        case "element": wanted = .elements(values.map { ByteBuffer(bytes: $0) })
        case "field": wanted = .fields(try Self.fields(values.map { String(decoding: $0, as: UTF8.self) }))
        case "page": wanted = .page(try Self.page(query[name] ?? ""))
        default: wanted = .count
        }
        (self.type, self.order) = (type, order)
    }

    private static func fields(_ names: [String]) throws(Problem) -> [Field] {
        var fields: [Field] = []
        for name in names {
            do { fields.append(try TypeJSON.field(inQuery: name)) } catch {
                throw .bad(error.description)
            }
        }
        return fields
    }

    private static func page(_ text: String) throws(Problem) -> HashRanges {
        guard let hashes = HashRanges(page: text) else {
            throw .bad("page must be \(HashRanges.pageForm), not \"\(printable(text))\"")
        }
        return hashes
    }

    var part: CollectionPart {
        switch wanted {
        case .elements(let elements): .entries(HashRanges(names: elements))
        case .fields(let fields): .entries(HashRanges(names: fields.map(\.name)))
        case .page(let hashes): .entries(hashes)
        case .count: .count
        }
    }

    /// The count, if that is what was asked for.
    func count(in answer: CausalObject) -> Int? { part == .count ? order.count(inAnswer: answer) : nil }

    /// The encoded value of the part. An answer may bring more than was asked for.
    func value(in answer: CausalObject) throws(TypeFault) -> ByteBuffer {
        let object = order.projection(of: answer, onto: part)
        switch wanted {
        case .elements(let elements):
            return try ReplicatedSet.value(of: object).filter(Set(elements).contains).canonicalBytes()
        case .fields(let fields): return try ReplicatedMap.value(of: object, fields: fields).canonicalBytes()
        case .page, .count: return try type.value(of: object)
        }
    }
}
