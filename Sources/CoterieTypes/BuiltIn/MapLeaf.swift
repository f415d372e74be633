// A map's siblings by the fields that they belong to.
//
//     payload := version (1), path (count, and for each field its name and type), the payload of the type at the path's end

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A field that is no map: the way to it, and what its type sees of the object.
struct MapLeaf {
    let path: [Field]
    /// Ascending by dot, their payloads without the path.
    var siblings: [Sibling]

    /// Those that have a live dot and are wanted, by path. `mapName` is the type of all fields on the way.
    ///
    /// A path is read once, and then known by its bytes, of which it has only one kind.
    static func all(
        of siblings: SiblingList, _ mapName: String, where isWanted: (MapHead) -> Bool = { _ in true }
    ) throws(TypeFault) -> [MapLeaf] {
        var leaves: [MapLeaf] = []
        var paths = NameTable()
        for page in siblings.pages {
            for slot in page.indices {
                let found: (leaf: Int, head: Int)? = page[slot].payload.withUnsafeReadableBytes { payload in
                    // Reading it tells what is wrong.
                    guard let head = MapHead(payload) else { return (leaves.count, 0) }
                    return isWanted(head) ? (paths.insert(head.path), head.size) : nil
                }
                guard let found else { continue }
                if found.leaf == leaves.count {
                    leaves.append(MapLeaf(path: try path(in: page[slot].payload, mapName), siblings: []))
                }
                leaves[found.leaf].siblings.append(page[slot].behind(head: found.head))
            }
        }
        leaves.sort { $0.path.lexicographicallyPrecedes($1.path) }
        return leaves
    }

    /// Maps on the way, and something else at its end.
    private static func path(in payload: ByteBuffer, _ mapName: String) throws(TypeFault) -> [Field] {
        var reader = TypeReader(payload, of: "a payload of the type map")
        try reader.version(newest: 1)
        let path = try [Field](from: &reader)
        guard let end = path.last, end.type != mapName, path.dropLast().allSatisfy({ $0.type == mapName }) else {
            throw reader.fault("the path does not lead through maps to something else")
        }
        return path
    }

    static func payload(_ payload: ByteBuffer, at path: [Field]) -> ByteBuffer {
        var out = ByteBuffer(integer: 1 as UInt8)
        path.append(to: &out)
        out.writeImmutableBuffer(payload)
        return out
    }
}

/// What a payload begins with, looked at where it lies: it must not outlive those bytes.
struct MapHead {
    /// The fields, without their count: so the path of a map is how those within it begin.
    let path: UnsafeRawBufferPointer
    /// The name of the type at its end.
    let type: UnsafeRawBufferPointer
    /// Bytes before that type's payload.
    let size: Int

    /// Nil only where the path could not be decoded either.
    @inline(__always)
    init?(_ payload: UnsafeRawBufferPointer) {
        var place = 1
        guard payload.first == 1, let count = payload.shortestVarint(at: &place), count > 0 else { return nil }
        let start = place
        var type = payload
        for _ in 0 ..< count {
            guard let next = payload.typeOfField(at: &place) else { return nil }
            type = next
        }
        (path, self.type, size) = (.init(rebasing: payload[start ..< place]), type, place)
    }

    /// Whether the path is one of these, or leads through one.
    @inline(__always)
    func isWithin(_ paths: NameTable) -> Bool {
        var place = 0
        while path.typeOfField(at: &place) != nil {
            if paths.number(of: .init(rebasing: path[..<place])) != nil { return true }
        }
        return false
    }
}

extension UnsafeRawBufferPointer {
    @inline(__always)
    fileprivate func typeOfField(at place: inout Int) -> Self? {
        lengthPrefixed(at: &place) == nil ? nil : lengthPrefixed(at: &place)
    }
}
