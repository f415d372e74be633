// A map of fields that are replicated types themselves, maps among them.
//
// It is flat: each live dot is one payload of one field's type, with the path of fields that leads there. A nested map is
// a longer path. The type of a field sees of the object what its path leads to, and everything that holds for it alone
// holds within a map. To remove a field is to drop the live dots whose paths begin with it that were observed: what was
// written to it concurrently stays, and nothing else of it (INV 9). A field is there while anything below it is live.

import CoterieCausality
import NIOCore

/// The types that a map's fields may have, beside maps.
public protocol FieldTypes: Sendable {
    static var types: [AnyReplicatedType] { get }
    /// The name of the map's own type, and of its fields that are maps; "map" unless said otherwise. A map of other fields
    /// that is registered beside the built-in one has a name of its own.
    static var mapName: String { get }
}

extension FieldTypes {
    public static var mapName: String { "map" }

    static func type(named name: String) throws(TypeFault) -> AnyReplicatedType {
        let types = types
        var name = name
        guard let place = name.withUTF8({ types.place(named: .init($0)) }) else { throw unknown(name) }
        return types[place]
    }

    /// Of all types that a field may have, ascending.
    package static var names: [String] { (types.map(\.name) + [mapName]).sorted() }

    static func unknown(_ name: String) -> TypeFault { .unknownType(name, known: names) }
}

/// The built-in types that are of use within a map.
public enum ReplicatedFields: FieldTypes {
    public static let types = [
        AnyReplicatedType(ReplicatedCounter.self), AnyReplicatedType(ReplicatedSet.self),
        AnyReplicatedType(GrowOnlySet.self), AnyReplicatedType(ReplicatedRegister.self),
        AnyReplicatedType(ReplicatedFlag.self), AnyReplicatedType(ReplicatedMaximum.self),
        AnyReplicatedType(ReplicatedMinimum.self), AnyReplicatedType(DistinctCount.self),
    ]
}

/// The map with the built-in types.
public typealias ReplicatedMap = MapOf<ReplicatedFields>

/// A map whose fields have the types of `Fields`, or are maps of the same kind.
public enum MapOf<Fields: FieldTypes>: ReplicatedType, SettlingInParts {
    public static var name: String { Fields.mapName }

    /// How many fields a path may have.
    public static var maximumDepth: Int { MapPath.maximumDepth }

    public static func apply(
        _ operation: MapOperation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var writer = MapWriter(try leaves(of: object, for: operation, maxBytes: occasion.maxObjectBytes), occasion)
        try writer.perform(operation)
        return writer.change
    }

    public static func value(of object: CausalObject) throws(TypeFault) -> MapValue {
        try MapLeaves(Fields.self, of: object).value()
    }

    /// The same of these fields alone; no others are decoded.
    package static func value(of object: CausalObject, fields: [Field]) throws(TypeFault) -> MapValue {
        try leaves(of: object, for: MapOperation(removes: fields)).value()
    }

    @discardableResult
    public static func settle(_ object: inout CausalObject) -> Int {
        settle(try? unsettledLeaves(of: object), of: &object)
    }

    static func settle(_ object: inout CausalObject, since settled: CausalObject) -> Int {
        settle(try? unsettledLeaves(of: object, since: settled), of: &object)
    }

    private static func settle(_ leaves: MapLeaves?, of object: inout CausalObject) -> Int {
        guard let leaves else { return 0 }
        var discarded = 0
        var superfluous: [Dot] = []
        for number in leaves.indices {
            guard let type = try? leaves.type(number) else { continue }
            let before = leaves.part(number)
            var after = before
            discarded += type.settle(&after)
            if after.siblings.count == before.siblings.count { continue }
            superfluous += before.siblings.lacking(in: after.siblings).map(\.dot)
        }
        object.drop(superfluous.sorted())
        return discarded
    }

    public static var folds: Bool { Fields.types.contains(where: \.folds) }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        try foldFields(of: object) { (type, field) throws(TypeFault) in try type.fold(field, occasion) }
    }

    private static func foldFields(
        of object: CausalObject, by fold: (AnyReplicatedType, CausalObject) throws(TypeFault) -> TypeChange?
    ) throws(TypeFault) -> TypeChange? {
        var whole = TypeChange()
        let leaves = try foldingLeaves(of: object)
        for number in leaves.indices {
            guard let change = try fold(leaves.type(number), leaves.part(number)) else { continue }
            whole.drops += change.drops
            whole.payloads += change.payloads.map(MapPath(bytes: leaves.paths[number]).payload)
            if whole.payloads.count >= FoldOccasion.entriesAtOnce { break }
        }
        return whole.drops.isEmpty && whole.payloads.isEmpty ? nil : whole
    }

    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        guard let leaves = try? MapLeaves(Fields.self, of: object) else { return true }
        return leaves.indices.allSatisfy { (try? leaves.type($0))?.seesFolds(observed, of: leaves.part($0)) ?? true }
    }

    /// What is only remembered of a field makes no field.
    public static func isThere(_ object: CausalObject) -> Bool {
        guard let first = try? firstLeaf(of: object).value(), first.entries.isEmpty else { return true }
        return (try? value(of: object).entries.isEmpty) != true
    }
}

extension MapOf: OutageFolding {
    package static var bookkeepingKinds: UInt8 { MapKind.maySettle }

    package static func exclusion(in entry: Sibling) -> Exclusion? {
        bookkeeping(entry).flatMap { $0.type.exclusion(in: entry.behind(head: $0.head)) }
    }

    package static func isBookkeeping(_ entry: Sibling) -> Bool {
        bookkeeping(entry).map { $0.type.isBookkeeping(entry.behind(head: $0.head)) } ?? false
    }

    package static func fold(_ object: CausalObject, during outage: Outage) throws(TypeFault) -> TypeChange? {
        try foldFields(of: object) { (type, field) throws(TypeFault) in
            try type.outageFolding?.fold(field, during: outage)
        }
    }

    /// The field's type and the length of the path, if the entry may be that type's bookkeeping.
    private static func bookkeeping(_ entry: Sibling) -> (type: any OutageFolding.Type, head: Int)? {
        entry.payload.withUnsafeReadableBytes { payload in
            let types = Fields.types
            guard let head = MapHead(payload),
                let type = types.place(named: head.type).flatMap({ types[$0].outageFolding }),
                type.label(of: .init(rebasing: payload[head.size...])).kinds & type.bookkeepingKinds != 0
            else { return nil }
            return (type, head.size)
        }
    }
}
