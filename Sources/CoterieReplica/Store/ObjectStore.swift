// The store as the replica sees it: an engine in which a large object is a base and a few patches.
//
// Adding to a set of 100,000 elements writes a patch of the element's size. What must hold: **a read of a key returns its whole object, in
// the bytes that it would have as one record.** So scans, offers, the scrub, digests and tombstone removal know nothing of patches. Base
// and patches are ordinary keys: the engine vouches for them, and a change of several is one batch. If one of them is unreadable, the
// object is lost; it never reads as an older state.
//
//   - A patch is written only on a state that is known to be the stored one (`KnownObjects`). Otherwise the whole object is written.
//   - Once the patches are as large as the base, the whole object is written again and the patches are removed.
//   - Sixteen patches of about one size are joined into one. So an element is rewritten once for each power of sixteen between its size and
//     the base's, and an object has at most a few dozen patches. This is the logarithmic method of Bentley and Saxe ("Decomposable
//     searching problems", 1980).
//
// Rejected: one key for each element. That writes least, but a type is a function of the whole object, also a user's own type. Each merge
// and each read would gather a hundred thousand records.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import NIOCore

/// An engine whose large objects are kept as a base and patches. Used from one event loop; not thread-safe.
final class ObjectStore {
    let engine: any StorageEngine
    /// Objects of several values with at least so many bytes are large.
    private let largeBytes: Int
    private var known: KnownObjects
    /// Known objects whose records were found sound in this tick.
    private var checked: Set<KnownObjects.Place> = []
    var readings = ReadingsOfParts()

    init(_ engine: any StorageEngine, largeBytes: Int, knownBytes: Int) {
        self.engine = engine
        self.largeBytes = largeBytes
        known = KnownObjects(limit: knownBytes)
    }

    /// Whether the object is stored as patches, and its events are sent alone. A single value is never large: each change replaces all of
    /// it.
    func isLarge(_ object: CausalObject) -> Bool {
        let count = object.siblings.count
        // A sibling has three bytes or more beside its payload.
        return count > 1
            && (count >= largeBytes / Self.leastEntryBytes || object.payloadBytes + 3 * count >= largeBytes)
    }

    /// Entries count as at least this many bytes, because the time to process an object grows with their number, however short they are.
    private static let leastEntryBytes = 32

    /// The stored state of a large object, if it is cached.
    @inline(__always)
    func object(_ group: Group, _ key: ByteBuffer) -> CausalObject? { known.isEmpty ? nil : known[group, key]?.object }

    /// Like `object(_:_:)`, but the cached object is first split into pages if its type has a labelling (`CausalObject.page(by:)`).
    @inline(__always)
    func object(_ group: Group, _ key: ByteBuffer, pagedBy labelling: () -> (any Labelling.Type)?) -> CausalObject? {
        known.isEmpty ? nil : paged(group, key, by: labelling)?.object
    }

    private func paged(_ group: Group, _ key: ByteBuffer, by labelling: () -> (any Labelling.Type)?) -> KnownObject? {
        guard let found = known[group, key] else { return nil }
        if !found.object.siblings.isPaged, let labelling = labelling() {
            found.object.page(by: labelling)
            remember(found, group, key)
        }
        return found
    }

    /// The digest of the object that is stored under the key. O(1) if the object is cached.
    func digest(of object: CausalObject, _ group: Group, _ key: ByteBuffer) -> UInt64 {
        object.siblings.count > 1 ? known[group, key]?.digest ?? object.digest : object.digest
    }

    /// The digest of any state of the key, derived from the cached state; nil if none is cached.
    func digest(ofAnyState object: CausalObject, _ group: Group, _ key: ByteBuffer) -> UInt64? {
        known[group, key].map { object.digest(near: $0.object, whoseDigestIs: $0.digest) }
    }

    /// About how many bytes a request for the key loads or moves. A part of an object that is in memory counts as one entry of average size.
    func cost(_ group: Group, _ key: ByteBuffer, isWhole: Bool) -> Int {
        guard !known.isEmpty, let found = known[group, key] else { return engine.size(group, key) }
        return (found.baseBytes + found.patchBytes) / (isWhole ? 1 : max(1, found.object.siblings.count))
    }

    /// See `find`.
    enum Found {
        case known(CausalObject, digest: UInt64)
        case read(ReadResult)
    }

    /// The result of `get`, or a cached large object. A cached object's records are still read once in a tick, so that rot is found, but
    /// they are not assembled.
    @inline(__always)
    func find(_ group: Group, _ key: ByteBuffer, pagedBy labelling: () -> (any Labelling.Type)?) -> Found {
        guard !known.isEmpty, let found = paged(group, key, by: labelling) else { return .read(get(group, key)) }
        let place = KnownObjects.Place(group: group, key: key)
        if !checked.contains(place) {
            if let other = read(group, key, patchNumbers(group, key), unless: found) { return .read(other) }
            checked.insert(place)
        }
        return .known(found.object, digest: found.digest)
    }

    func tickEnded() { if !checked.isEmpty { checked = [] } }

    /// Stores an object: whole, or as a patch if it is large.
    ///
    /// - Parameters:
    ///   - encoded: the object's bytes, if the caller has them.
    ///   - event: the event that turned the stored state into this object, if known. It must be `detached`.
    ///   - note: the record's annotation (`ClockAnnotation`).
    func put(
        _ object: CausalObject, _ encoded: ByteBuffer?, by event: CausalEvent? = nil,
        note: ByteBuffer, _ group: Group, _ key: ByteBuffer
    ) throws(StorageFailure) {
        guard isLarge(object) else {
            switch encoded {
            case let encoded?: return try put(encoded, note: note, group, key)
            case nil: return try put(object.encoded(), note: note, group, key)
            }
        }
        if let before = known[group, key], try patch(before, to: object, by: event, note, group, key) { return }
        let whole = encoded ?? object.encoded()
        try put(whole, note: note, group, key)
        guard let kept = try? CausalObject(decoding: whole.detached) else { return }
        remember(KnownObject(object: kept, digest: kept.digest, baseBytes: whole.readableBytes), group, key)
    }

    /// Writes a patch, and only then updates the cache. Returns false if the whole object should be written instead.
    private func patch(
        _ stored: KnownObject, to object: CausalObject, by event: CausalEvent?, _ note: ByteBuffer, _ group: Group,
        _ key: ByteBuffer
    ) throws(StorageFailure) -> Bool {
        let told = event.flatMap { object.patch(since: stored.object, by: $0) }
        guard let patches = PatchKey.group(of: group), let change = told ?? object.patch(since: stored.object)?.detached
        else { return false }
        var (content, encoded) = (change, change.encoded())
        guard stored.patchBytes + encoded.readableBytes < stored.baseBytes else { return false }
        let digest = change.digest(after: stored.digest, stored.object.context)
        let joined = Self.joined(stored.patches.map(\.bytes), with: encoded.readableBytes)
        let replaced = Array(stored.patches.suffix(joined))
        if let first = replaced.first {
            content = replaced.dropFirst().reduce(first.content) { $0.followed(by: $1.content) }.followed(by: change)
            encoded = content.encoded()
        }
        encoded = StoredPatch.encoded(encoded, making: digest)
        let number = replaced.first?.number ?? (stored.patches.last?.number ?? 0) + 1
        if replaced.isEmpty {
            try engine.put(encoded, note: note, patches, PatchKey.key(key, number))
        } else {
            let put = Change(group: patches, key: PatchKey.key(key, number), action: .put(encoded), note: note)
            let removals = replaced.dropFirst().map {
                Change(group: patches, key: PatchKey.key(key, $0.number), action: .remove)
            }
            try engine.apply(Batch([put] + removals))
        }
        readings.changed(key, group)
        // A merged object shares the buffer of the message that brought it, so the cache takes the detached patch instead.
        if told == nil { stored.object.apply(change) } else { stored.object = object }
        stored.digest = digest
        stored.patches.removeLast(joined)
        stored.patches.append(KnownObject.Patch(number: number, bytes: encoded.readableBytes, content: content))
        remember(stored, group, key)
        return true
    }

    /// How many of the last patches are joined with the next one.
    static func joined(_ sizes: [Int], with next: Int) -> Int {
        var (joined, sum) = (0, next)
        while true {
            let rank = rank(sum)
            let run = sizes.dropLast(joined).reversed().prefix { Self.rank($0) <= rank }
            guard run.count >= 15 else { return joined }
            joined += run.count
            sum += run.reduce(0, +)
        }
    }

    /// Sizes of one rank differ by less than a factor of sixteen.
    private static func rank(_ bytes: Int) -> Int { (Int.bitWidth - bytes.leadingZeroBitCount) / 4 }

    func remember(_ object: KnownObject, _ group: Group, _ key: ByteBuffer) { known.put(object, group, key) }

    /// Drops the cached object, which is no longer the stored one.
    func forget(_ group: Group, _ key: ByteBuffer) { known.remove(group, key) }

    /// The groups that hold a group's records: that of its objects, then that of its patches, which can outlive their base.
    func places(of group: Group) -> [Group] { [group] + (PatchKey.group(of: group).map { [$0] } ?? []) }

    /// The numbers of an object's patches, ascending. O(1) in a group that has none.
    func patchNumbers(_ group: Group, _ key: ByteBuffer) -> [UInt32] {
        Self.patches(of: group, in: engine).map { numbers(of: key, in: $0) } ?? []
    }

    /// Where a group's patches are; nil where it has none.
    static func patches(of group: Group, in engine: any StorageEngine) -> Group? {
        PatchKey.group(of: group).flatMap { engine.count(in: $0) > 0 ? $0 : nil }
    }

    private func numbers(of key: ByteBuffer, in patches: Group) -> [UInt32] {
        var numbers: [UInt32] = []
        // Most keys have no patch, which the first lookup shows.
        var limit = 1
        while true {
            let keys = engine.keys(in: patches, from: PatchKey.key(key, (numbers.last ?? 0) + 1), limit: limit)
            for patch in keys {
                guard let number = PatchKey.number(in: patch, of: key) else { return numbers }
                numbers.append(number)
            }
            if keys.count < limit { return numbers }
            limit = 64
        }
    }
}

extension ObjectStore: StorageEngine {
    /// Putting or removing a key also removes its patches.
    func apply(_ batch: Batch) throws(StorageFailure) {
        var removals: [Change] = []
        for place in batch.changes.indices {
            guard let patches = Self.patches(of: batch.changes[place].group, in: engine) else { continue }
            let key = batch.changes[place].key
            for number in numbers(of: key, in: patches) {
                removals.append(Change(group: patches, key: PatchKey.key(key, number), action: .remove))
            }
        }
        if removals.isEmpty {
            try engine.apply(batch)
        } else {
            try engine.apply(Batch(batch.changes + removals, metadata: batch.metadata))
        }
        for change in batch.changes { replaced(change.group, change.key) }
    }

    func put(_ value: ByteBuffer, note: ByteBuffer, _ group: Group, _ key: ByteBuffer) throws(StorageFailure) {
        guard patchNumbers(group, key).isEmpty else {
            return try apply(Batch([Change(group: group, key: key, action: .put(value), note: note)]))
        }
        try engine.put(value, note: note, group, key)
        replaced(group, key)
    }

    private func replaced(_ group: Group, _ key: ByteBuffer) {
        if !known.isEmpty { forget(group, key) }
        readings.changed(key, group)
    }

    /// An object with its patches, or any other record.
    func get(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        let numbers = patchNumbers(group, key)
        if numbers.isEmpty { return engine.get(group, key) }
        guard let known = known[group, key] else { return read(group, key, numbers) { engine.get($0, $1) } }
        return read(group, key, numbers, unless: known) ?? .found(known.object.encoded())
    }

    func size(_ group: Group, _ key: ByteBuffer) -> Int { cost(group, key, isWhole: true) }

    func reread(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        let numbers = patchNumbers(group, key)
        return numbers.isEmpty ? engine.reread(group, key) : read(group, key, numbers) { engine.reread($0, $1) }
    }

    func readAhead(of ticket: LoadTicket, _ keys: ArraySlice<ByteBuffer>, bytes: Int) {
        engine.readAhead(of: ticket, keys, bytes: bytes)
    }

    func prefetch(_ accesses: [Access], in keys: UnsafeRawBufferPointer) { engine.prefetch(accesses, in: keys) }

    func keys(in group: Group, from start: ByteBuffer, limit: Int) -> [ByteBuffer] {
        engine.keys(in: group, from: start, limit: limit)
    }

    func count(in group: Group) -> Int { engine.count(in: group) }

    /// Audits objects and patches. The patches are audited even if the objects fail.
    func audit(_ group: Group) -> Bool {
        let objects = engine.audit(group)
        return PatchKey.group(of: group).map { engine.audit($0) } ?? true && objects
    }

    var groups: [Group] { engine.groups.filter { !PatchKey.isGroup($0) } }

    func metadata(_ name: String) -> ByteBuffer? { engine.metadata(name) }

    var metadataNames: [String] { engine.metadataNames }

    func barrier(_ strength: BarrierStrength) -> BarrierTicket { engine.barrier(strength) }
    func putOffWriting() { engine.putOffWriting() }
    func nextWork() -> DiskWork? { engine.nextWork() }

    func complete(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        let before = events.count
        engine.complete(completion, into: &events)
        if !readings.isEmpty { takeParts(&events, from: before) }
    }

    func hasRoom(for bytes: Int, _ need: RoomNeed) -> Bool { engine.hasRoom(for: bytes, need) }
    func willHaveRoom(for bytes: Int, _ need: RoomNeed) -> Bool { engine.willHaveRoom(for: bytes, need) }
    func probeWritable() { engine.probeWritable() }
    func requestCheckpoint() { engine.requestCheckpoint() }
    func tidyUp() { engine.tidyUp() }
    func putOffTidying() { engine.putOffTidying() }

    var statistics: StorageStatistics { engine.statistics }

    func checkInvariants() { engine.checkInvariants() }
}
