// A map's siblings by the fields that they belong to. Paths are not decoded: each has one encoding, and is known by it.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Fields that are no maps and have a live dot, numbered in the order of their least dots.
///
/// Not generic: called from other modules it would not be specialised.
struct MapLeaves {
    private struct Leaf {
        /// Its place in `types`; nil of one in `faults`.
        let type: Int?
        /// Places in `entries`.
        let first: Int
        var last: Int
        var count = 1
    }

    let object: CausalObject
    let fields: any FieldTypes.Type
    /// As `MapHead.path`.
    private(set) var paths: NameTable
    private var leaves: [Leaf] = []
    /// Their payloads without the path; each with the place of the next one of its leaf.
    private var entries: [(sibling: Sibling, next: Int)] = []
    private let types: [AnyReplicatedType]
    /// Why a leaf has no type here. It can still be removed.
    private var faults: [Int: TypeFault] = [:]

    /// All of them.
    init(_ fields: any FieldTypes.Type, of object: CausalObject) throws(TypeFault) {
        try self.init(fields, of: object, among: object.siblings, expecting: object.siblings.count) { _ in true }
    }

    /// Those that are wanted. O(candidates); throws where a path is malformed.
    init(
        _ fields: any FieldTypes.Type, of object: CausalObject, among candidates: SiblingList,
        expecting expected: Int = 0,
        where isWanted: (MapHead) -> Bool
    ) throws(TypeFault) {
        (self.object, self.fields, types, paths) = (object, fields, fields.types, NameTable(expecting: expected))
        leaves.reserveCapacity(expected)
        entries.reserveCapacity(expected)
        for page in candidates.pages {
            for slot in page.indices {
                let found: (number: Int, head: Int, type: Int?)? = page[slot].payload.withUnsafeReadableBytes {
                    guard let head = MapHead($0) else { return (leaves.count, 0, nil) }
                    guard isWanted(head) else { return nil }
                    let number = paths.insert(head.path)
                    return (number, head.size, number == leaves.count ? placeOfType(of: head) : nil)
                }
                guard let (number, head, type) = found else { continue }
                if number == leaves.count {
                    if type == nil { faults[number] = try fault(of: page[slot].payload) }
                    leaves.append(Leaf(type: type, first: entries.count, last: entries.count))
                } else {
                    entries[leaves[number].last].next = entries.count
                    leaves[number].last = entries.count
                    leaves[number].count += 1
                }
                entries.append((page[slot].behind(head: head), 0))
            }
        }
    }

    var indices: Range<Int> { leaves.indices }

    func type(_ number: Int) throws(TypeFault) -> AnyReplicatedType {
        if let type = leaves[number].type { return types[type] }
        guard let fault = faults[number] else { preconditionFailure("a leaf has a type or a fault") }
        throw fault
    }

    /// What its type sees of the object. O(its live dots).
    func part(_ number: Int) -> CausalObject {
        var place = leaves[number].first
        if leaves[number].count == 1 { return object.part(sole: entries[place].sibling) }
        let siblings = (0 ..< leaves[number].count).map { _ in
            defer { place = entries[place].next }
            return entries[place].sibling
        }
        return object.part(siblings)
    }

    /// Nil unless all is well with the path.
    private func placeOfType(of head: MapHead) -> Int? {
        guard head.depth <= MapPath.maximumDepth, head.leads(through: fields.mapName) else { return nil }
        return types.place(named: head.type)
    }

    /// Decoding such a path tells what is wrong with it; it throws where that is more than its depth or its type.
    private func fault(of payload: ByteBuffer) throws(TypeFault) -> TypeFault {
        var reader = TypeReader(payload, of: "a payload of the type map")
        try reader.version(newest: 1)
        let (path, name, most) = (try [Field](from: &reader), fields.mapName, MapPath.maximumDepth)
        guard let end = path.last, end.type != name, path.dropLast().allSatisfy({ $0.type == name }) else {
            throw reader.fault("the path does not lead through maps to something else")
        }
        return path.count > most
            ? .refused("a path of \(path.count) fields; at most \(most) are allowed") : fields.unknown(end.type)
    }
}
