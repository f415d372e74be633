// Most commands are about few of a key's fields or members. The others need not be decoded.

import CoteriePrimitives
import NIOCore

/// The names of fields or members that are wanted. A Bloom filter with one hash: it never misses one of them, and takes some others along.
public struct RedisSelection: Equatable, Sendable {
    private var bits: SIMD4<UInt64>

    /// The whole key.
    public static var all: Self { Self(bits: .init(repeating: .max)) }
    /// Only whether the key is there, as what, and until when.
    public static var outline: Self { Self(bits: .zero) }

    /// These. Each adds a 256th of all others. O(their bytes).
    public static func named(_ names: some Sequence<ByteBuffer>) -> Self {
        var selection = outline
        for name in names {
            let (word, bit) = name.withUnsafeReadableBytes(place)
            selection.bits[word] |= bit
        }
        return selection
    }

    /// The family of a payload that is surely not wanted; nil of all others.
    func unwantedFamily(of payload: UnsafeRawBufferPointer) -> RedisFamily? {
        guard let (family, name) = RedisEntry.name(in: payload) else { return nil }
        let (word, bit) = Self.place(of: name)
        return bits[word] & bit == 0 ? family : nil
    }

    private static func place(of name: UnsafeRawBufferPointer) -> (word: Int, bit: UInt64) {
        let hash = crc32(name)
        return (Int(hash >> 6 & 3), 1 << UInt64(hash & 63))
    }
}

extension RedisOperation {
    /// What it looks at, of a key that has not ended and hides nothing.
    var selection: RedisSelection {
        switch self {
        case .add(_, let cell, _): cell.family == .string ? .all : .named(CollectionOfOne(cell.name))
        case .setFields(let pairs), .setScores(let pairs): .named(pairs.lazy.map(\.name))
        case .addMembers(let members, let isReplacing): isReplacing ? .all : .named(members.elements)
        case .take(let names, _): .named(names.elements)
        case .setLifetime: .outline
        case .guarded(_, let operation): operation.selection
        case .assign, .append, .overwrite, .count, .remove, .end: .all
        }
    }
}
