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
        var writer = try MapWriter<Fields>(object, occasion)
        try writer.perform(operation, at: [])
        return writer.change
    }

    public static func value(of object: CausalObject) throws(TypeFault) -> MapValue {
        try value(of: try MapLeaf.leaves(of: object, name)[...], at: 0, in: object)
    }

    @discardableResult
    public static func settle(_ object: inout CausalObject) -> Int {
        guard let leaves = try? MapLeaf.leaves(of: object, name) else { return 0 }
        var discarded = 0
        var superfluous: Set<Dot> = []
        for field in MapLeaf.fields(of: leaves[...], at: .max) {
            guard let first = field.first, let type = try? type(of: first.path, nested: false) else { continue }
            let before = MapLeaf.object(field, in: object)
            var after = before
            discarded += type.settle(&after)
            if after.siblings.count == before.siblings.count { continue }
            for sibling in before.siblings where !after.holds(sibling.dot) { superfluous.insert(sibling.dot) }
        }
        if !superfluous.isEmpty { object.retain { !superfluous.contains($0.dot) } }
        return discarded
    }

    public static var folds: Bool { Fields.types.contains(where: \.folds) }

    public static func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        var whole = TypeChange()
        for field in MapLeaf.fields(of: try MapLeaf.leaves(of: object, name)[...], at: .max) {
            guard let path = field.first?.path else { continue }
            let part = MapLeaf.object(field, in: object)
            guard let change = try type(of: path, nested: false).fold(part, occasion) else { continue }
            whole.drops += change.drops
            whole.payloads += change.payloads.map { MapLeaf.payload($0, at: path) }
            if whole.payloads.count >= FoldOccasion.entriesAtOnce { break }
        }
        return whole.drops.isEmpty && whole.payloads.isEmpty ? nil : whole
    }

    public static func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        guard let leaves = try? MapLeaf.leaves(of: object, name) else { return true }
        return seesFolds(observed, of: leaves[...], in: object)
    }

    /// Of all fields that these leaves belong to.
    fileprivate static func seesFolds(
        _ observed: VersionVector, of leaves: ArraySlice<MapLeaf>, in object: CausalObject
    ) -> Bool {
        MapLeaf.fields(of: leaves, at: .max).allSatisfy { field in
            guard let path = field.first?.path, let type = try? type(of: path, nested: false) else { return true }
            return type.seesFolds(observed, of: MapLeaf.object(field, in: object))
        }
    }

    /// What is only remembered of a field makes no field.
    public static func isThere(_ object: CausalObject) -> Bool {
        (try? value(of: object)).map { !$0.entries.isEmpty } ?? !object.siblings.isEmpty
    }

    /// The value of leaves whose paths agree up to `depth`.
    private static func value(
        of leaves: ArraySlice<MapLeaf>, at depth: Int, in object: CausalObject
    ) throws(TypeFault) -> MapValue {
        var entries: [MapValue.Entry] = []
        for field in MapLeaf.fields(of: leaves, at: depth) {
            guard let path = field.first?.path else { continue }
            if path[depth].type == name {
                let fields = try value(of: field, at: depth + 1, in: object)
                if !fields.entries.isEmpty { entries.append(MapValue.Entry(path[depth], fields.canonicalBytes())) }
                continue
            }
            let (type, part) = (try type(of: path, nested: false), MapLeaf.object(field, in: object))
            if type.isThere(part) { entries.append(MapValue.Entry(path[depth], try type.value(of: part))) }
        }
        return MapValue(entries)
    }

    /// The type at the end of a path of maps.
    fileprivate static func type(of path: [Field], nested: Bool) throws(TypeFault) -> AnyReplicatedType {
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
private struct MapWriter<Fields: FieldTypes> {
    let object: CausalObject
    let occasion: Occasion
    /// All that is live before the operation, by path.
    let leaves: [MapLeaf]
    /// What the operation has dropped of it.
    var dropped: Set<Dot> = []
    var change = TypeChange()

    init(_ object: CausalObject, _ occasion: Occasion) throws(TypeFault) {
        self.object = object
        self.occasion = occasion
        leaves = try MapLeaf.leaves(of: object, MapOf<Fields>.name)
    }

    mutating func perform(_ operation: MapOperation, at path: [Field]) throws(TypeFault) {
        for field in operation.removes {
            let below = live(below: path + [field])
            if let observed = occasion.observed, !MapOf<Fields>.seesFolds(observed, of: below[...], in: object) {
                throw .refused(FoldOccasion.refusal)
            }
            drop(below.map(\.dot).filter(occasion.acts))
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
                try perform(update.operation, of: try MapOf<Fields>.type(of: updated, nested: true), at: updated)
            }
        }
    }

    private mutating func perform(
        _ operation: ByteBuffer, of type: AnyReplicatedType, at path: [Field]
    ) throws(TypeFault) {
        let part = MapLeaf.object(live(below: path)[...], in: object)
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
        return leaves[start...].prefix { $0.path.starts(with: path) }.filter { !dropped.contains($0.dot) }
    }

    private mutating func drop(_ dots: [Dot]) {
        change.drops += dots
        dropped.formUnion(dots)
    }
}

/// One live dot of a map: where it leads, and the payload of the type there.
private struct MapLeaf {
    let dot: Dot
    let path: [Field]
    let payload: ByteBuffer

    /// All leaves, by path, then by dot. `mapName` is the type of all fields on the way.
    ///
    /// Few fields have many dots: a path is read once, and then known by its bytes; only paths are sorted, since the dots of an
    /// object ascend.
    static func leaves(of object: CausalObject, _ mapName: String) throws(TypeFault) -> [MapLeaf] {
        var fields: [(path: [Field], leaves: [MapLeaf])] = []
        var byBytes: [ByteBuffer: Int] = [:]
        var byPath: [[Field]: Int] = [:]
        for sibling in object.siblings {
            var reader = TypeReader(sibling.payload, of: "a payload of the type map")
            try reader.version(newest: 1)
            var behind = reader
            let bytes = behind.take(pathBytes)
            let place: Int
            if let bytes, let known = byBytes[bytes] {
                place = known
                reader = behind
            } else {
                let path = try path(from: &reader, mapName)
                place = byPath[path] ?? fields.count
                if place == fields.count { fields.append((path, [])) }
                byPath[path] = place
                if let bytes { byBytes[bytes] = place }
            }
            let leaf = MapLeaf(dot: sibling.dot, path: fields[place].path, payload: reader.rest())
            fields[place].leaves.append(leaf)
        }
        if fields.count > 1 { fields.sort { $0.path.lexicographicallyPrecedes($1.path) } }
        return fields.count == 1 ? fields[0].leaves : fields.flatMap { $0.leaves }
    }

    /// Maps on the way, and something else at its end.
    private static func path(from reader: inout TypeReader, _ mapName: String) throws(TypeFault) -> [Field] {
        let path = try [Field](from: &reader)
        guard let end = path.last, end.type != mapName, path.dropLast().allSatisfy({ $0.type == mapName }) else {
            throw reader.fault("the path does not lead through maps to something else")
        }
        return path
    }

    /// The bytes of a path at the front, not looked into: a count, and for each field a name and a type. Nil where they are cut
    /// off.
    private static func pathBytes(_ bytes: inout ByteBuffer) -> ByteBuffer? {
        let (whole, start) = (bytes, bytes.readerIndex)
        guard let count = bytes.readVarint(), count <= UInt64(bytes.readableBytes) else { return nil }
        for _ in 0 ..< 2 * count {
            guard let length = bytes.readVarint(), length <= UInt64(bytes.readableBytes) else { return nil }
            bytes.moveReaderIndex(forwardBy: Int(length))
        }
        return whole.getSlice(at: start, length: bytes.readerIndex - start)
    }

    static func payload(_ payload: ByteBuffer, at path: [Field]) -> ByteBuffer {
        var out = ByteBuffer(integer: 1 as UInt8)
        path.append(to: &out)
        out.writeImmutableBuffer(payload)
        return out
    }

    /// Sorted leaves in parts with equal fields up to and with the one at `depth`; with all fields equal where paths are
    /// not as long as that.
    static func fields(of leaves: ArraySlice<MapLeaf>, at depth: Int) -> [ArraySlice<MapLeaf>] {
        leaves.parts { depth == .max ? $0.path == $1.path : $0.path[depth] == $1.path[depth] }
    }

    /// What the type at the end of these leaves' path sees.
    static func object(_ leaves: ArraySlice<MapLeaf>, in object: CausalObject) -> CausalObject {
        object.part(leaves.map { Sibling(dot: $0.dot, payload: $0.payload) })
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
