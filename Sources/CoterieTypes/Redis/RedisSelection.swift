// Most commands are about few of a key's fields or members. The others need not be decoded.

import NIOCore

/// The names of fields or members that are wanted.
public struct RedisSelection: Sendable {
    /// Nil: all.
    let names: NameTable?

    /// The whole key.
    public static var all: Self { Self(names: nil) }
    /// Only whether the key is there, as what, and until when.
    public static var outline: Self { Self(names: NameTable()) }
    /// These. O(their bytes).
    public static func named(_ names: some Sequence<ByteBuffer>) -> Self { Self(names: NameTable(names)) }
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
