// Large objects that were stored or read lately, as they are in the store: what changed in them can be told without
// reading them again.
//
// Two generations: what was not used while the younger one filled up is forgotten with the older one. So it takes no order
// of use to be kept, and no look at all of them to forget one.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The present state of a large object, and the records that hold it. A class: with each write its list of patches would be copied.
final class KnownObject {
    var object: CausalObject
    /// `object.digest`, kept with each change.
    var digest: UInt64
    /// Bytes of the record that holds the base.
    let baseBytes: Int
    /// The patches upon it, in their order.
    var patches: [Patch]
    /// In which generation it is kept, and as how many bytes it counts there; nil: in none.
    fileprivate var counted: (generation: Int, bytes: Int)?

    init(object: CausalObject, digest: UInt64, baseBytes: Int, patches: [Patch] = []) {
        (self.object, self.digest, self.baseBytes, self.patches) = (object, digest, baseBytes, patches)
    }

    struct Patch {
        let number: UInt32
        let bytes: Int
        let content: ObjectPatch
    }

    var patchBytes: Int { patches.indices.reduce(0) { $0 + patches[$1].bytes } }

    /// About what it takes in memory: the siblings' array beside their payloads.
    var memory: Int { baseBytes + patchBytes + object.siblings.count * MemoryLayout<Sibling>.stride }
}

/// The known ones, by place.
struct KnownObjects {
    struct Place: Hashable {
        let group: Group
        let key: ByteBuffer
    }

    private var young: [Place: KnownObject] = [:]
    private var old: [Place: KnownObject] = [:]
    private var youngBytes = 0
    /// The number of the younger one.
    private var generation = 0
    /// About how many bytes may be known. One object is, however large it is.
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    @inline(__always)
    var isEmpty: Bool { young.isEmpty && old.isEmpty }

    subscript(_ group: Group, _ key: ByteBuffer) -> KnownObject? {
        guard !isEmpty else { return nil }
        let place = Place(group: group, key: key)
        return young[place] ?? old[place]
    }

    mutating func remove(_ group: Group, _ key: ByteBuffer) {
        guard !isEmpty else { return }
        let place = Place(group: group, key: key)
        guard let known = young.removeValue(forKey: place) else { return old[place] = nil }
        youngBytes -= known.counted.take()?.bytes ?? 0
    }

    /// In the place of what was known of it; also where that is the same one, and was used or changed.
    mutating func put(_ known: KnownObject, _ group: Group, _ key: ByteBuffer) {
        guard limit > 0 else { return }
        if let counted = known.counted, counted.generation == generation {
            youngBytes -= counted.bytes
        } else {
            remove(group, key)
            young[Place(group: group, key: key.detached)] = known
        }
        let bytes = known.memory
        known.counted = (generation, bytes)
        youngBytes += bytes
        guard youngBytes > limit / 2, young.count > 1 else { return }
        old = young
        young = [:]
        youngBytes = 0
        generation += 1
    }
}
