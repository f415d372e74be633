// A map of fields that are replicated types themselves, maps among them.
//
// It is flat: each live dot is one payload of one field's type, with the path of fields that leads there. A nested map is
// a longer path. The type of a field sees of the object what its path leads to, and everything that holds for it alone
// holds within a map. To remove a field is to drop the live dots whose paths begin with it that were observed: what was
// written to it concurrently stays, and nothing else of it (INV 9). A field is there while anything below it is live.

import CoterieCausality
import CoteriePrimitives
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
public enum MapOf<Fields: FieldTypes>: ReplicatedType {
    public static var name: String { Fields.mapName }

    /// How many fields a path may have.
    public static var maximumDepth: Int { 16 }

    public static func apply(
        _ operation: MapOperation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var writer = MapWriter<Fields>(
            object: object, occasion: occasion, leaves: try leaves(of: object, for: operation))
        try writer.perform(operation, at: [])
        return writer.change
    }

    public static func value(of object: CausalObject) throws(TypeFault) -> MapValue {
        try value(of: try MapLeaf.all(of: object.siblings, name)[...], at: 0, in: object)
    }

    /// The same of these fields alone; no others are decoded.
    package static func value(of object: CausalObject, fields: [Field]) throws(TypeFault) -> MapValue {
        try value(of: try leaves(of: object, for: MapOperation(removes: fields))[...], at: 0, in: object)
    }

    @discardableResult
    public static func settle(_ object: inout CausalObject) -> Int {
        guard let leaves = try? unsettledLeaves(of: object) else { return 0 }
        var discarded = 0
        var superfluous: [Dot] = []
        for leaf in leaves {
            guard let type = try? type(of: leaf.path) else { continue }
            let before = object.part(leaf.siblings)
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
        var whole = TypeChange()
        for leaf in try foldingLeaves(of: object) {
            let part = object.part(leaf.siblings)
            guard let change = try type(of: leaf.path).fold(part, occasion) else { continue }
            whole.drops += change.drops
            whole.payloads += change.payloads.map { MapLeaf.payload($0, at: leaf.path) }
            if whole.payloads.count >= FoldOccasion.entriesAtOnce { break }
        }
        return whole.drops.isEmpty && whole.payloads.isEmpty ? nil : whole
    }

    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        guard let leaves = try? MapLeaf.all(of: object.siblings, name) else { return true }
        return seesFolds(observed, of: leaves, in: object)
    }

    fileprivate static func seesFolds(_ observed: VersionVector, of leaves: [MapLeaf], in object: CausalObject) -> Bool
    {
        leaves.allSatisfy { leaf in
            guard let type = try? type(of: leaf.path) else { return true }
            return type.seesFolds(observed, of: object.part(leaf.siblings))
        }
    }

    /// What is only remembered of a field makes no field.
    public static func isThere(_ object: CausalObject) -> Bool {
        guard let leaves = try? firstLeaf(of: object), let first = try? value(of: leaves[...], at: 0, in: object),
            first.entries.isEmpty
        else { return true }
        return (try? value(of: object).entries.isEmpty) != true
    }

    /// The value of leaves whose paths agree up to `depth`.
    private static func value(
        of leaves: ArraySlice<MapLeaf>, at depth: Int, in object: CausalObject
    ) throws(TypeFault) -> MapValue {
        var entries: [MapValue.Entry] = []
        for field in leaves.parts({ $0.path[depth] == $1.path[depth] }) {
            guard let leaf = field.first else { continue }
            let path = leaf.path
            if path[depth].type == name {
                let fields = try value(of: field, at: depth + 1, in: object)
                if !fields.entries.isEmpty { entries.append(MapValue.Entry(path[depth], fields.canonicalBytes())) }
                continue
            }
            let (type, part) = (try type(of: path), object.part(leaf.siblings))
            if type.isThere(part) { entries.append(MapValue.Entry(path[depth], try type.value(of: part))) }
        }
        return MapValue(entries)
    }

    /// The type at the end of a path of maps.
    fileprivate static func type(of path: [Field]) throws(TypeFault) -> AnyReplicatedType {
        guard path.count <= maximumDepth else {
            throw .refused("a path of \(path.count) fields; at most \(maximumDepth) are allowed")
        }
        let wanted = path.last?.type ?? ""
        guard let type = Fields.types.first(where: { $0.name == wanted }) else {
            throw .unknownType(wanted, known: (Fields.types.map(\.name) + [name]).sorted())
        }
        return type
    }
}

/// One operation on a map, on its way down the fields.
struct MapWriter<Fields: FieldTypes> {
    let object: CausalObject
    let occasion: Occasion
    /// What is live before the operation, by path: at least all that it concerns.
    let leaves: [MapLeaf]
    /// What the operation has dropped of it.
    var dropped: Set<Dot> = []
    var change = TypeChange()

    mutating func perform(_ operation: MapOperation, at path: [Field]) throws(TypeFault) {
        for field in operation.removes {
            let below = live(below: path + [field])
            if let observed = occasion.observed, !MapOf<Fields>.seesFolds(observed, of: below, in: object) {
                throw .refused(FoldOccasion.refusal)
            }
            drop(below.flatMap { $0.siblings.map(\.dot) }.filter(occasion.acts))
        }
        for update in operation.updates where !change.isRepeat {
            let updated = path + [update.field]
            if update.field.type == MapOf<Fields>.name {
                guard updated.count < MapOf<Fields>.maximumDepth else {
                    throw .refused("maps within maps: at most \(MapOf<Fields>.maximumDepth) fields make a path")
                }
                let what = "the operation on the map \(update.field)"
                try perform(MapOperation(decoding: update.operation, as: what), at: updated)
            } else {
                try perform(update.operation, of: try MapOf<Fields>.type(of: updated), at: updated)
            }
        }
    }

    private mutating func perform(
        _ operation: ByteBuffer, of type: AnyReplicatedType, at path: [Field]
    ) throws(TypeFault) {
        let part = object.part(live(below: path).first?.siblings ?? [])
        let change = try type.apply(operation, to: part, occasion)
        // A part that was applied before was applied with all the others.
        if change.isRepeat {
            self.change = .repeated
            return
        }
        drop(change.drops)
        self.change.payloads += change.payloads.map { MapLeaf.payload($0, at: path) }
    }

    /// What is still live of a field; of a map all that is in it. O(log leaves + what is found): paths ascend.
    private func live(below path: [Field]) -> [MapLeaf] {
        let start = leaves.indices.partitionPoint { leaves[$0].path.lexicographicallyPrecedes(path) }
        return leaves[start...].prefix { $0.path.starts(with: path) }.compactMap { leaf in
            let live = dropped.isEmpty ? leaf.siblings : leaf.siblings.filter { !dropped.contains($0.dot) }
            return live.isEmpty ? nil : MapLeaf(path: leaf.path, siblings: live)
        }
    }

    private mutating func drop(_ dots: [Dot]) {
        change.drops += dots
        dropped.formUnion(dots)
    }
}

extension ArraySlice {
    /// Runs of neighbours that belong together.
    fileprivate func parts(_ belongTogether: (Element, Element) -> Bool) -> [ArraySlice] {
        var parts: [ArraySlice] = []
        var start = startIndex
        for position in indices.dropFirst() where !belongTogether(self[position - 1], self[position]) {
            parts.append(self[start ..< position])
            start = position
        }
        if start < endIndex { parts.append(self[start...]) }
        return parts
    }
}
