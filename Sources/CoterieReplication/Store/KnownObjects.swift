// Large objects that were stored or read lately, as they are in the store: what changed in them can be told without
// reading them again.
//
// Two generations: what was not used while the younger one filled up is forgotten with the older one. So it takes no order
// of use to be kept, and no look at all of them to forget one.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The present state of a large object, and the records that hold it.
struct KnownObject {
    var object: CausalObject
    /// `object.digest`, kept with each change.
    var digest: UInt64
    /// Bytes of the record that holds the base.
    var baseBytes: Int
    /// The patches upon it, in their order.
    var patches: [Patch] = []

    struct Patch {
        let number: UInt32
        let bytes: Int
        let content: ObjectPatch
    }

    var patchBytes: Int { patches.reduce(0) { $0 + $1.bytes } }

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

    /// Takes an object out, to be changed and put back.
    mutating func take(_ group: Group, _ key: ByteBuffer) -> KnownObject? {
        guard !isEmpty else { return nil }
        let place = Place(group: group, key: key)
        if let known = young.removeValue(forKey: place) {
            youngBytes -= known.memory
            return known
        }
        return old.removeValue(forKey: place)
    }

    /// In the place of what was known of it. `key` must lie in memory of its own.
    mutating func put(_ known: KnownObject, _ group: Group, _ key: ByteBuffer) {
        guard limit > 0 else { return }
        let place = Place(group: group, key: key)
        youngBytes += known.memory
        if let before = young.updateValue(known, forKey: place) {
            youngBytes -= before.memory
        } else if !old.isEmpty {
            old[place] = nil
        }
        guard youngBytes > limit / 2, young.count > 1 else { return }
        old = young
        young = [:]
        youngBytes = 0
    }
}
