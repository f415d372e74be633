// Which of a map's fields have to be decoded. What must hold: what is done by them is what would be done by all.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The kinds of a map's labels.
private enum MapKind {
    static let malformed: UInt8 = 1
    static let maySettle: UInt8 = 2
    static let folds: UInt8 = 4
}

extension MapOf {
    /// An entry's name is its path.
    public static func label(of payload: UnsafeRawBufferPointer) -> Label {
        guard let head = MapHead(payload) else { return Label(kinds: MapKind.malformed) }
        var kinds: UInt8 = 0
        if let type = Fields.type(of: head) {
            let own = UnsafeRawBufferPointer(rebasing: payload[head.size...])
            if type.settles, type.labelling.label(of: own).kinds != 0 { kinds |= MapKind.maySettle }
            if type.folds { kinds |= MapKind.folds }
        }
        return Label(kinds: kinds, name: Label.Name(head.path))
    }

    /// Those at these paths, none of which ends in a map.
    private static func leaves(of object: CausalObject, at paths: NameTable) throws(TypeFault) -> [MapLeaf] {
        let candidates = object.siblings.candidates(kinds: MapKind.malformed, names: paths.labelNames, by: Self.self)
        return try MapLeaf.all(of: candidates, name) { paths.number(of: $0.path) != nil }
    }

    /// The field of the least dot, where there is one.
    static func firstLeaf(of object: CausalObject) throws(TypeFault) -> [MapLeaf] {
        var paths = NameTable()
        object.siblings.first?.payload.withUnsafeReadableBytes {
            if let head = MapHead($0) { _ = paths.insert(head.path) }
        }
        return try leaves(of: object, at: paths)
    }

    /// The fields that an operation names, and all within the maps that it removes.
    static func leaves(of object: CausalObject, for operation: MapOperation) throws(TypeFault) -> [MapLeaf] {
        var paths = NameTable()
        var removesMaps = false
        collect(operation, behind: ByteBuffer(), depth: 1, into: &paths, &removesMaps)
        guard removesMaps else { return try leaves(of: object, at: paths) }
        return try MapLeaf.all(of: object.siblings, name) { $0.isWithin(paths) }
    }

    /// What is no operation, or too deep, is refused when it is performed.
    private static func collect(
        _ operation: MapOperation, behind start: ByteBuffer, depth: Int, into paths: inout NameTable,
        _ removesMaps: inout Bool
    ) {
        func path(to field: Field) -> ByteBuffer {
            var path = start
            field.append(to: &path)
            return path
        }
        for field in operation.removes {
            paths.insert(path(to: field))
            if field.type == name { removesMaps = true }
        }
        for update in operation.updates {
            if update.field.type != name {
                paths.insert(path(to: update.field))
            } else if depth < maximumDepth, let inner = try? MapOperation(decoding: update.operation, as: "") {
                collect(inner, behind: path(to: update.field), depth: depth + 1, into: &paths, &removesMaps)
            }
        }
    }

    /// The fields of which `settle` may drop something.
    static func unsettledLeaves(of object: CausalObject) throws(TypeFault) -> [MapLeaf] {
        var (types, paths) = (TypesMet<Fields> { $0.settles }, NameTable())
        object.siblings.candidates(kinds: MapKind.maySettle, by: Self.self).visit { sibling in
            sibling.payload.withUnsafeReadableBytes { payload in
                guard let head = MapHead(payload), let type = types.type(of: head),
                    type.maySettle(sibling.behind(head: head.size), in: object)
                else { return }
                _ = paths.insert(head.path)
            }
        }
        return paths.isEmpty ? [] : try leaves(of: object, at: paths)
    }

    /// The fields whose types fold.
    static func foldingLeaves(of object: CausalObject) throws(TypeFault) -> [MapLeaf] {
        var types = TypesMet<Fields> { $0.folds }
        let candidates = object.siblings.candidates(kinds: MapKind.malformed | MapKind.folds, by: Self.self)
        return try MapLeaf.all(of: candidates, name) { types.type(of: $0) != nil }
    }
}

extension FieldTypes {
    fileprivate static func type(of head: MapHead) -> AnyReplicatedType? {
        types.first { $0.name.utf8.elementsEqual(head.type) }
    }
}

/// The types that are wanted, by the bytes of their names.
private struct TypesMet<Fields: FieldTypes> {
    private var names = NameTable()
    private var types: [AnyReplicatedType?] = []
    private let isWanted: (AnyReplicatedType) -> Bool

    init(where isWanted: @escaping (AnyReplicatedType) -> Bool) { self.isWanted = isWanted }

    @inline(__always)
    mutating func type(of head: MapHead) -> AnyReplicatedType? {
        if let number = names.number(of: head.type) { return types[number] }
        let number = names.insert(head.type)
        types.append(Fields.type(of: head).flatMap { isWanted($0) ? $0 : nil })
        return types[number]
    }
}
