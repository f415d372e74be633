// A cache of recently stored or read large objects, equal to their stored state. A change can be computed without reading the object again.
//
// The cache has two generations. An object that was not used while the young one filled is dropped with the old one. So eviction needs
// neither an LRU order nor a scan.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The present state of a large object, and the records that hold it. As a struct, its list of patches would be copied with each write.
final class KnownObject {
    var object: CausalObject
    /// `object.digest`, kept with each change.
    var digest: UInt64
    /// Bytes of the record that holds the base, or of all pages.
    var baseBytes: Int
    /// Nil unless the object is stored in pages. It then has no patches.
    var paged: PagedRecords?
    /// The object was found unfit for pages (`EntryPage.isCrowded`).
    var isCrowded = false
    /// See `ObjectStore.object(forUpdate:_:pagedBy:)`.
    var updatesSinceUse = 0
    /// The patches on the base, in order.
    var patches: [Patch]
    /// The object's generation, and the bytes that it counts for there; nil if it is in none.
    fileprivate var counted: (generation: Int, bytes: Int)?

    init(object: CausalObject, digest: UInt64, baseBytes: Int, patches: [Patch] = []) {
        (self.object, self.digest, self.baseBytes, self.patches) = (object, digest, baseBytes, patches)
    }

    convenience init(_ object: CausalObject, _ records: PagedRecords) {
        self.init(object: object, digest: records.head.digest, baseBytes: records.bytes)
        paged = records
    }

    /// What makes a later state of this one, and whether the event has told that. If not, the state may share the buffer of the message
    /// that brought it, so the cache must take the detached patch instead.
    func change(to later: CausalObject, by event: CausalEvent?) -> (patch: ObjectPatch, isTold: Bool)? {
        if let told = event.flatMap({ later.patch(since: object, by: $0) }) { return (told, true) }
        return later.patch(since: object).map { ($0.detached, false) }
    }

    struct Patch {
        let number: UInt32
        let bytes: Int
        let content: ObjectPatch
    }

    var patchBytes: Int { patches.indices.reduce(0) { $0 + patches[$1].bytes } }

    /// The approximate memory: the payloads, their copy in the pages, and the array of siblings.
    var memory: Int { baseBytes + (paged?.bytes ?? patchBytes) + object.siblings.count * MemoryLayout<Sibling>.stride }
}

/// The cached objects, by group and key.
struct KnownObjects {
    struct Place: Hashable {
        let group: Group
        let key: ByteBuffer
    }

    private var young: [Place: KnownObject] = [:]
    private var old: [Place: KnownObject] = [:]
    private var youngBytes = 0
    /// The number of the young generation.
    private var generation = 0
    /// About how many bytes may be cached. One object is cached however large it is.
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

    /// Replaces the key's cached object. Also call this after the cached object was used or changed.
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
