// A bucket type is dropped in two versions (Rules, section 11). The first turns its entry into a mark: clients no longer know the
// type, and replicas empty its keys. The second removes the mark, which frees the name.

import CoteriePrimitives
import NIOCore

extension Layout {
    /// The bucket types whose keys are being emptied, by name. They keep their `n`, so their groups are still known.
    @inlinable public var droppedTypes: [BucketType] { parts.droppedTypes }

    /// The key's bucket type, if that is one of `droppedTypes`. O(1) while there are none.
    @inlinable package func droppedType(of key: ObjectKey) -> BucketType? {
        droppedTypes.isEmpty ? nil : droppedType(named: String(buffer: key.type))
    }

    public func droppedType(named name: String) -> BucketType? { droppedTypes.first { $0.name == name } }

    /// How many replicas a key has, also if its type is dropped; nil if the layout has neither.
    package func replicaCount(of key: ObjectKey) -> Int? {
        typeIndex(of: key).map { bucketTypes[$0].n } ?? droppedType(of: key)?.n
    }

    /// The next version, in which one of `bucketTypes` is dropped. A transition goes on.
    /// - Throws: for `default`, and for the last type with its `n`: the tombstones that it leaves are collected only in groups that
    ///   are still in use.
    public func dropping(_ type: BucketType) throws(LayoutError) -> Layout {
        guard type.name != BucketType.defaultName else { throw .defaultTypeDropped }
        guard bucketTypes.contains(where: { $0.n == type.n && $0.name != type.name }) else {
            throw .lastTypeDropped(type.name, n: type.n)
        }
        var next = following()
        let mark: TypeKind = type.kind == .redis ? .droppedRedis : .dropped
        next.bucketTypes = next.bucketTypes.map {
            $0.name == type.name ? BucketType(name: $0.name, n: $0.n, kind: mark) : $0
        }
        return try Layout(next)
    }

    /// The next version, without `droppedTypes`. A transition goes on.
    public func forgettingDroppedTypes() -> Layout {
        var next = following()
        next.bucketTypes = bucketTypes
        return Layout(parts: Parts(checked: next))
    }
}
