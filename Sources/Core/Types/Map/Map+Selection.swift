// Which of a map's fields have to be decoded. What must hold: what is done by them is what would be done by all.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The kinds of a map's labels.
enum MapKind {
    static let malformed: UInt8 = 1
    static let maySettle: UInt8 = 2
    static let folds: UInt8 = 4
}

extension AnyReplicatedType {
    /// By its label, for which no reference is counted: of a small map all entries are asked at each write.
    @inline(__always)
    fileprivate func maySettle(_ payload: Slice<UnsafeRawBufferPointer>) -> Bool {
        settles && labelling.label(of: UnsafeRawBufferPointer(rebasing: payload)).kinds != 0
    }
}

extension MapOf {
    /// An entry's name is its path.
    public static func label(of payload: UnsafeRawBufferPointer) -> Label {
        guard let head = MapHead(payload) else { return Label(kinds: MapKind.malformed) }
        var kinds: UInt8 = 0
        let types = Fields.types
        if let type = types.place(named: head.type).map({ types[$0] }) {
            if type.maySettle(payload[head.size...]) { kinds |= MapKind.maySettle }
            if type.folds { kinds |= MapKind.folds }
        }
        return Label(kinds: kinds, name: Label.Name(head.path))
    }

    /// Those at these paths, none of which ends in a map.
    private static func leaves(of object: CausalObject, at paths: NameTable) throws(TypeFault) -> MapLeaves {
        let candidates = object.siblings.candidates(kinds: MapKind.malformed, names: paths.labelNames, by: Self.self)
        return try MapLeaves(Fields.self, of: object, among: candidates, expecting: paths.count) {
            paths.number(of: $0.path) != nil
        }
    }

    /// The field of the least dot, where there is one.
    static func firstLeaf(of object: CausalObject) throws(TypeFault) -> MapLeaves {
        var paths = NameTable()
        object.siblings.first?.payload.withUnsafeReadableBytes {
            if let head = MapHead($0) { _ = paths.insert(head.path) }
        }
        return try leaves(of: object, at: paths)
    }

    /// The fields that an operation names, and all within the maps that it removes.
    static func leaves(
        of object: CausalObject, for operation: MapOperation, maxBytes: Int = .max
    ) throws(TypeFault) -> MapLeaves {
        var paths = NameTable(expecting: operation.removes.count + operation.updates.count)
        var budget = PathBudget(bytes: maxBytes)
        let removesMaps = try collect(operation, behind: MapPath(), into: &paths, &budget)
        guard removesMaps else { return try leaves(of: object, at: paths) }
        return try MapLeaves(Fields.self, of: object, among: object.siblings) { $0.isWithin(paths) }
    }

    /// Tells whether it removes a map. What is no operation, or too deep, is refused when it is performed.
    private static func collect(
        _ operation: MapOperation, behind start: MapPath, into paths: inout NameTable, _ budget: inout PathBudget
    ) throws(TypeFault) -> Bool {
        func path(to field: Field) throws(TypeFault) -> MapPath {
            try budget.spend(on: start)
            return start.appending(field)
        }
        for field in operation.removes { paths.insert(try path(to: field).bytes) }
        var removesMaps = operation.removes.contains { $0.type == name }
        for update in operation.updates {
            let path = try path(to: update.field)
            if update.field.type != name {
                paths.insert(path.bytes)
            } else if path.depth < maximumDepth, let inner = try? MapOperation(decoding: update.operation, as: "") {
                if try collect(inner, behind: path, into: &paths, &budget) { removesMaps = true }
            }
        }
        return removesMaps
    }

    /// At least the entries that `settle` may drop. Each counter that was ever folded has one: in pages only fields that have changed are looked at.
    static func doubtful(in object: CausalObject, since settled: CausalObject?) -> SiblingList {
        let all = object.siblings
        guard let settled, all.isPaged, all.possibleKinds(by: Self.self) & MapKind.maySettle != 0 else {
            return all.candidates(kinds: MapKind.maySettle, by: Self.self)
        }
        let changed = all.differing(from: settled.siblings).compactMap {
            $0.payload.withUnsafeReadableBytes { MapHead($0).map { Label.Name($0.path) } }
        }
        return all.candidates(kinds: MapKind.maySettle, andNames: changed, by: Self.self)
    }

    /// The fields of which `settle` may drop something; nil where there are none.
    static func unsettledLeaves(of object: CausalObject, since settled: CausalObject? = nil) throws(TypeFault)
        -> MapLeaves?
    {
        let types = Fields.types
        var paths = NameTable()
        doubtful(in: object, since: settled).visit { sibling in
            sibling.payload.withUnsafeReadableBytes { payload in
                guard let head = MapHead(payload), let place = types.place(named: head.type),
                    types[place].maySettle(payload[head.size...]),
                    types[place].maySettle(sibling.behind(head: head.size), in: object)
                else { return }
                _ = paths.insert(head.path)
            }
        }
        return paths.isEmpty ? nil : try leaves(of: object, at: paths)
    }

    /// The fields whose types fold.
    static func foldingLeaves(of object: CausalObject) throws(TypeFault) -> MapLeaves {
        let types = Fields.types.filter(\.folds)
        let candidates = object.siblings.candidates(kinds: MapKind.malformed | MapKind.folds, by: Self.self)
        return try MapLeaves(Fields.self, of: object, among: candidates) { types.place(named: $0.type) != nil }
    }
}
