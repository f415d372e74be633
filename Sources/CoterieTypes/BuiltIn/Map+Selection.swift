// Which of a map's fields have to be decoded. What must hold: what is done by them is what would be done by all.

import CoterieCausality
import CoteriePrimitives
import NIOCore

extension MapOf {
    /// The fields that an operation names, and all within the maps that it removes.
    static func leaves(of object: CausalObject, for operation: MapOperation) throws(TypeFault) -> [MapLeaf] {
        var paths = NameTable()
        collect(operation, behind: ByteBuffer(), depth: 1, into: &paths)
        return try MapLeaf.all(of: object, name) { $0.isWithin(paths) }
    }

    /// What is no operation, or too deep, is refused when it is performed.
    private static func collect(
        _ operation: MapOperation, behind start: ByteBuffer, depth: Int, into paths: inout NameTable
    ) {
        func path(to field: Field) -> ByteBuffer {
            var path = start
            field.append(to: &path)
            return path
        }
        for field in operation.removes { paths.insert(path(to: field)) }
        for update in operation.updates {
            if update.field.type != name {
                paths.insert(path(to: update.field))
            } else if depth < maximumDepth, let inner = try? MapOperation(decoding: update.operation, as: "") {
                collect(inner, behind: path(to: update.field), depth: depth + 1, into: &paths)
            }
        }
    }

    /// The fields of which `settle` may drop something.
    static func unsettledLeaves(of object: CausalObject) throws(TypeFault) -> [MapLeaf] {
        var (types, paths) = (TypesMet<Fields> { $0.settles }, NameTable())
        for place in object.siblings.indices {
            object.siblings[place].payload.withUnsafeReadableBytes { payload in
                guard let head = MapHead(payload), let type = types.type(of: head),
                    type.maySettle(object.siblings[place].behind(head: head.size), in: object)
                else { return }
                _ = paths.insert(head.path)
            }
        }
        return paths.isEmpty ? [] : try MapLeaf.all(of: object, name) { $0.isWithin(paths) }
    }

    /// The fields whose types fold.
    static func foldingLeaves(of object: CausalObject) throws(TypeFault) -> [MapLeaf] {
        var types = TypesMet<Fields> { $0.folds }
        return try MapLeaf.all(of: object, name) { types.type(of: $0) != nil }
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
        let type = Fields.types.first { $0.name.utf8.elementsEqual(head.type) && isWanted($0) }
        types.append(type)
        return types[number]
    }
}
