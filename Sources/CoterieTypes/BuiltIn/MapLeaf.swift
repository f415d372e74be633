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

    /// All that have a live dot, by path. `mapName` is the type of all fields on the way.
    ///
    /// Few fields have many dots: a path is read once, and then known by its bytes, of which it has only one kind.
    static func all(of object: CausalObject, _ mapName: String) throws(TypeFault) -> [MapLeaf] {
        var leaves: [MapLeaf] = []
        var heads = Heads()
        for place in object.siblings.indices {
            var payload = object.siblings[place].payload
            let head =
                if let known = heads.find(in: payload) { known } else {
                    heads.add(try read(payload, mapName, into: &leaves))
                }
            payload.moveReaderIndex(forwardBy: head.bytes)
            leaves[head.leaf].siblings.append(Sibling(dot: object.siblings[place].dot, payload: payload.slice()))
        }
        leaves.sort { $0.path.lexicographicallyPrecedes($1.path) }
        return leaves
    }

    /// Adds the leaf of a payload: maps on the way, and something else at its end. Returns the payload's head.
    private static func read(
        _ payload: ByteBuffer, _ mapName: String, into leaves: inout [MapLeaf]
    ) throws(TypeFault) -> ByteBuffer {
        var reader = TypeReader(payload, of: "a payload of the type map")
        try reader.version(newest: 1)
        let path = try [Field](from: &reader)
        guard let end = path.last, end.type != mapName, path.dropLast().allSatisfy({ $0.type == mapName }) else {
            throw reader.fault("the path does not lead through maps to something else")
        }
        leaves.append(MapLeaf(path: path, siblings: []))
        var head = payload
        head.moveWriterIndex(to: payload.writerIndex - reader.remaining)
        return head
    }

    static func payload(_ payload: ByteBuffer, at path: [Field]) -> ByteBuffer {
        var out = ByteBuffer(integer: 1 as UInt8)
        path.append(to: &out)
        out.writeImmutableBuffer(payload)
        return out
    }
}

/// What the payloads of each leaf begin with, version and path, in the order in which they were met. None begins with another.
private struct Heads {
    typealias Found = (leaf: Int, bytes: Int)

    /// To compare with a few costs less than to hash.
    private var first: [ByteBuffer] = []
    private static let few = 8
    private var others: [ByteBuffer: Int] = [:]

    func find(in payload: ByteBuffer) -> Found? {
        for leaf in first.indices where payload.starts(with: first[leaf]) { return (leaf, first[leaf].readableBytes) }
        guard !others.isEmpty, let head = Self.head(of: payload) else { return nil }
        return others[head].map { ($0, head.readableBytes) }
    }

    mutating func add(_ head: ByteBuffer) -> Found {
        let leaf = first.count + others.count
        if leaf < Self.few { first.append(head) } else { others[head] = leaf }
        return (leaf, head.readableBytes)
    }

    /// Not looked into; nil where it is cut off.
    private static func head(of payload: ByteBuffer) -> ByteBuffer? {
        var rest = payload
        guard rest.readInteger(as: UInt8.self) != nil, let count = rest.readVarint(),
            count <= UInt64(rest.readableBytes)
        else { return nil }
        for _ in 0 ..< 2 * count {
            guard let length = rest.readVarint(), length <= UInt64(rest.readableBytes) else { return nil }
            rest.moveReaderIndex(forwardBy: Int(length))
        }
        return payload.getSlice(at: payload.readerIndex, length: rest.readerIndex - payload.readerIndex)
    }
}
