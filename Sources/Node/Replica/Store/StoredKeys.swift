// The keys that a node holds of one group, in order: in its replica, or as hints. A backup walks them.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import NIOCore

/// A stretch of keys, tombstones included.
public struct StoredKeys: Sendable {
    public private(set) var keys: [ObjectKey] = []
    /// Where the next stretch begins; nil: the group has no more.
    public private(set) var next: ByteBuffer?

    /// Keeps the first keys of a group, up to the first that brings their records to `bytes`.
    /// - Parameter found: ascending, and complete below `bound`.
    fileprivate init(_ found: [(key: ObjectKey, bytes: Int)], below bound: ByteBuffer?, bytes: Int) {
        var room = bytes
        for (key, size) in found where key != keys.last {
            if let bound, !key.bytes.isOrderedBefore(bound) { break }
            guard room > 0 else {
                next = key.bytes
                return
            }
            keys.append(key)
            room -= size
        }
        next = bound
    }
}

extension Replica {
    /// At most `limit` keys of the own replica from `start` on, whose records have about `bytes` together.
    package func keys(in group: Group, from start: ByteBuffer, limit: Int, bytes: Int) -> StoredKeys {
        let keys = store.keys(in: group, from: start, limit: limit)
        return StoredKeys(
            keys.compactMap(ObjectKey.init(encoded:)).map { ($0, store.cost(group, $0, isWhole: true)) },
            below: keys.count == limit ? keys.last?.next : nil, bytes: bytes)
    }

    /// The same of the keys that have hints, with `limit` for each target.
    package func hintedKeys(in group: Group, from start: ByteBuffer, limit: Int, bytes: Int) -> StoredKeys {
        var (found, bounds) = ([(key: ObjectKey, bytes: Int)](), [ByteBuffer]())
        for target in hints.table.targets where hints.table.has(target, in: group.partition) {
            var first = HintKey.prefix(target)
            first.writeImmutableBuffer(start)
            let names = store.keys(in: HintKey.group(group.partition), from: first, limit: limit)
                .compactMap(HintKey.init(encoded:)).filter { $0.target == target }
            found += names.filter { layout.group(of: $0.key) == group }.map { ($0.key, Int($0.bytes)) }
            if names.count == limit, let last = names.last { bounds.append(last.key.successor) }
        }
        return StoredKeys(
            found.sorted { $0.key < $1.key }, below: bounds.min { $0.isOrderedBefore($1) }, bytes: bytes)
    }
}

extension ObjectKey {
    /// Sorts behind this key with whatever suffix a hint's name gives it, and before every greater key: keys are prefix-free.
    fileprivate var successor: ByteBuffer { ObjectKey.end(of: bytes) }
}
