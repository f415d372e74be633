// The way to a field, with which each payload of a map begins.
//
//     payload := version (1), path (count, and for each field its name and type), the payload of the type at the path's end

import CoteriePrimitives
import NIOCore

/// Fields, each within the one before.
struct MapPath {
    static let maximumDepth = 16

    /// As `MapHead.path`.
    var bytes = ByteBuffer()

    var depth: Int {
        bytes.withUnsafeReadableBytes { path in
            var (place, depth) = (0, 0)
            while path.field(at: &place) != nil { depth += 1 }
            return depth
        }
    }

    func appending(_ field: Field) -> MapPath {
        let longer = ByteBuffer(atMost: bytes.readableBytes + field.mostBytes) {
            $0.raw(bytes)
            field.write(to: &$0)
        }
        return MapPath(bytes: longer)
    }

    /// The map's payload for one of the type at its end.
    func payload(_ own: ByteBuffer) -> ByteBuffer {
        let depth = UInt64(depth)
        return ByteBuffer(atMost: 1 + varintSize(depth) + bytes.readableBytes + own.readableBytes) {
            $0.byte(1)
            $0.varint(depth)
            $0.raw(bytes)
            $0.raw(own)
        }
    }
}

/// Bounds the paths that are made of one operation. It names a field once, and each entry within repeats that name: a few hundred
/// kilobytes could become gigabytes.
struct PathBudget {
    private let most: Int
    private var spent = 0

    init(bytes: Int) { most = bytes }

    mutating func spend(on path: MapPath) throws(TypeFault) {
        spent += path.bytes.readableBytes
        guard spent <= most else {
            throw .refused(
                "each entry of a map repeats the names of the fields that it lies in, and these would take more than \(most) "
                    + "bytes (limits.maxObjectBytes): use shorter names")
        }
    }
}

/// What a payload begins with, looked at where it lies: it must not outlive those bytes.
struct MapHead {
    /// The fields, without their count: so the path of a map is how those within it begin.
    let path: UnsafeRawBufferPointer
    /// How many they are.
    let depth: Int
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
            guard let next = payload.field(at: &place)?.type else { return nil }
            type = next
        }
        (path, depth, self.type, size) = (.init(rebasing: payload[start ..< place]), Int(count), type, place)
    }

    /// Whether all fields are of that type, and the last one is not.
    func leads(through map: String) -> Bool {
        var place = 0
        while let type = path.field(at: &place)?.type {
            guard type.spells(map) == (place < path.count) else { return false }
        }
        return true
    }

    /// Whether the path is one of these, or leads through one.
    @inline(__always)
    func isWithin(_ paths: NameTable) -> Bool {
        var place = 0
        while path.field(at: &place) != nil {
            if paths.number(of: .init(rebasing: path[..<place])) != nil { return true }
        }
        return false
    }
}

extension UnsafeRawBufferPointer {
    /// A `Field` where it lies.
    @inline(__always)
    func field(at place: inout Int) -> (name: Self, type: Self)? {
        guard let name = lengthPrefixed(at: &place), let type = lengthPrefixed(at: &place) else { return nil }
        return (name, type)
    }

    @inline(__always)
    fileprivate func spells(_ name: String) -> Bool {
        guard name.utf8.count == count else { return false }
        var name = name
        return name.withUTF8 { commonPrefix(self, Self($0)) == count }
    }
}

extension [AnyReplicatedType] {
    /// Of the type with that name.
    @inline(__always)
    func place(named name: UnsafeRawBufferPointer) -> Int? { indices.first { name.spells(self[$0].name) } }
}
