// What a key's own object says about its list, or about a collection whose elements lie in pages (docs/internals/types.md).
//
// What must hold: **no page is forgotten.** Whoever takes a tree from a key, also a plain `SET`, writes a *leftover* in the same event. A
// leftover outlasts all removals, and goes only with the tree's last page. A `SET` that was concurrent with the move into pages only
// hides the tree, so the collection takes a hidden tree first.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A change that only the commands make. It has no encoding, so no client can send one.
package enum RedisEdit {
    /// This node in place of the list.
    case list(ByteBuffer)
    /// This tree in place of the elements. The TTL stays.
    case tree(RedisFamily, id: UInt64)
    /// Removes the key, and leaves no leftover of this tree: it has moved to another key, or has no page any more.
    case release(tree: UInt64)
}

extension RedisUnion: LeavingPages {
    package static func change(
        _ edit: RedisEdit, of object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var writer = try RedisWriter(object, .all, occasion)
        try writer.perform(edit)
        return writer.change
    }

    package static func hasLeftovers(_ object: CausalObject) -> Bool {
        hasUnnamed(object, where: \.isLeftover) || takingHiddenTrees(of: object) != nil
    }

    /// The change that turns the trees behind another family into leftovers; nil if there are none.
    package static func takingHiddenTrees(of object: CausalObject) -> TypeChange? {
        guard hasUnnamed(object, where: \.isTree), let state = try? RedisState(object, .outline), state.isMixed else {
            return nil
        }
        var change = TypeChange()
        for each in state.live {
            guard case .tree(let family, let id) = each.entry, family != state.family else { continue }
            change.drops.append(each.dot)
            change.payloads.append(RedisEntry.leftover(tree: id).encoded())
        }
        return change.drops.isEmpty ? nil : change
    }

    /// The trees that the key names, also one that a concurrent `SET` hides.
    package static func trees(in object: CausalObject) -> [(family: RedisFamily, id: UInt64)] {
        candidates(in: object, named: NameTable()).compactMap {
            if case .tree(let family, let id)? = try? RedisEntry($0) { (family, id) } else { nil }
        }
    }

    /// The trees that the key has given up or does not use yet, and whether a concurrent write has brought each back.
    package static func leftovers(in object: CausalObject) -> [(tree: UInt64, isInUse: Bool)] {
        let entries = candidates(in: object, named: NameTable()).compactMap { try? RedisEntry($0) }
        return entries.compactMap { entry in
            guard case .leftover(let tree) = entry else { return nil }
            return (tree, entries.contains { if case .tree(_, tree) = $0 { true } else { false } })
        }
    }

    /// Drops the leftovers of a tree. While pages remain one is written anew, so that the owners come back to the key.
    package static func collected(_ tree: UInt64, isDone: Bool, in object: CausalObject) -> TypeChange {
        let payload = RedisEntry.leftover(tree: tree).encoded()
        let drops = candidates(in: object, named: NameTable()).filter { $0.payload == payload }.map(\.dot)
        return TypeChange(drops: drops, payloads: isDone ? [] : [payload])
    }
}

extension RedisState {
    /// The tree whose pages hold the key's elements; nil if the object holds them.
    package var tree: UInt64? {
        for each in live.reversed() {
            if case .tree(let own, let id) = each.entry, own == family { return id }
        }
        return nil
    }

    /// The node of a short list.
    package var list: ByteBuffer? {
        for each in live.reversed() { if case .list(let node) = each.entry { return node } }
        return nil
    }
}

extension Sibling {
    @inline(__always)
    var isLeftover: Bool { kind == RedisEntry.leftoverKind }

    @inline(__always)
    var isTree: Bool { kind == RedisEntry.treeKind }
}
