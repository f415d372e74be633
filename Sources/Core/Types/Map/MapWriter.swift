// What an operation does to a map.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// One operation on a map, on its way down the fields.
struct MapWriter {
    private let leaves: MapLeaves
    private let occasion: Occasion
    /// The leaves by the bytes of their paths: those of one map are neighbours.
    private lazy var ascending = leaves.paths.order(of: leaves.indices)
    /// What removals have dropped so far.
    private var removed: Set<Dot> = []
    private var budget: PathBudget
    private(set) var change = TypeChange()

    /// - Parameter leaves: at least all that the operation concerns.
    init(_ leaves: MapLeaves, _ occasion: Occasion) {
        (self.leaves, self.occasion, budget) = (leaves, occasion, PathBudget(bytes: occasion.maxObjectBytes))
    }

    mutating func perform(_ operation: MapOperation, at path: MapPath = MapPath()) throws(TypeFault) {
        for field in operation.removes { try remove(path.appending(field)) }
        var rest = operation.updates[...]
        while let field = rest.first?.field, !change.isRepeat {
            let updates = rest.prefix(1 + rest.dropFirst().prefix { $0.field == field }.count)
            rest.removeFirst(updates.count)
            if field.type == leaves.fields.mapName {
                try perform(updates, ofMap: field, at: path.appending(field))
            } else {
                try perform(updates, ofLeaf: field, at: path.appending(field))
            }
        }
    }

    private mutating func perform(
        _ updates: ArraySlice<MapOperation.Update>, ofMap field: Field, at path: MapPath
    ) throws(TypeFault) {
        guard path.depth < MapPath.maximumDepth else {
            throw .refused("maps within maps: at most \(MapPath.maximumDepth) fields make a path")
        }
        let parts = try updates.map { (update) throws(TypeFault) in
            try MapOperation(decoding: update.operation, as: "the operation on the map \(field)")
        }
        try perform(MapOperation(removes: parts.flatMap(\.removes), updates: parts.flatMap(\.updates)), at: path)
    }

    private mutating func perform(
        _ updates: ArraySlice<MapOperation.Update>, ofLeaf field: Field, at path: MapPath
    ) throws(TypeFault) {
        let type = try leaves.fields.type(named: field.type)
        let operation = updates.count == 1 ? updates.first?.operation : try type.combined(updates.map(\.operation))
        guard let operation else {
            throw .refused("the \(updates.count) updates of the field \(field) cannot be one: send them apart")
        }
        let part = leaves.paths.number(of: path.bytes).map(live) ?? leaves.object.part([])
        let own = try type.apply(operation, to: part, occasion)
        // A part that was applied before was applied with all the others.
        guard !own.isRepeat else { return change = .repeated }
        change.drops += own.drops
        for payload in own.payloads {
            try budget.spend(on: path)
            change.payloads.append(path.payload(payload))
        }
    }

    /// Of a map all that is in it. O(log leaves + what is found).
    private mutating func remove(_ path: MapPath) throws(TypeFault) {
        let (paths, ascending) = (leaves.paths, ascending)
        let below = path.bytes.withUnsafeReadableBytes { path in
            let start = ascending.indices.partitionPoint {
                paths.withName(ascending[$0]) { compareBytes($0, path) < 0 }
            }
            return ascending[start...].prefix { paths.withName($0) { commonPrefix($0, path) == path.count } }
        }
        for number in below {
            let part = live(number)
            try (try? leaves.type(number))?.checkRemoval(occasion.observed, by: occasion.minter.member, of: part)
            let dots = part.siblings.dots(where: occasion.acts)
            change.drops += dots
            removed.formUnion(dots)
        }
    }

    /// What is left of a leaf.
    private func live(_ number: Int) -> CausalObject {
        let part = leaves.part(number)
        return removed.isEmpty ? part : part.part(part.siblings.filter { !removed.contains($0.dot) })
    }
}
