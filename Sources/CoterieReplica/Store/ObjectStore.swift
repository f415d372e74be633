// The store as the machine sees it: an engine, in which a large object is a base and a few patches upon it.
//
// Adding to a set of 100,000 elements writes a patch of the size of the element. What must hold: **whoever reads a key gets
// its whole object, in the bytes that it would have as one record.** So scans, offers, the scrub, digests and the removal
// of tombstones know nothing of patches. Base and patches are keys like others: what the engine vouches for, it vouches for
// here; a change of several of them is one batch; and where one of them cannot be read, the object is lost, and never
// older.
//
//   - A patch is written only upon a state that is known to be the stored one (`KnownObjects`). Else the whole is.
//   - Once the patches have as many bytes as the base, the whole is written anew, and they go.
//   - Where sixteen patches of about one size have come together they are joined into one. So an element is written once for
//     each power of sixteen between it and the base, and there are never more than a few dozen patches to be read. (The
//     logarithmic method of Bentley and Saxe, "Decomposable searching problems", 1980.)
//
// Rejected: an element a key. It writes least, but a type is a function of the whole object, users' own ones too, and each
// merge and each read would gather a hundred thousand records.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import NIOCore

/// An engine whose large objects are kept as a base and patches. Used from one event loop; not thread-safe.
final class ObjectStore {
    let engine: any StorageEngine
    /// The same, if it can tell.
    private let sizes: (any RecordSizes)?
    /// Objects of several values with at least so many bytes are large.
    private let largeBytes: Int
    private var known: KnownObjects
    /// Known objects whose records were found sound in this tick.
    private var checked: Set<KnownObjects.Place> = []
    var readings = ReadingsOfParts()

    init(_ engine: any StorageEngine, largeBytes: Int, knownBytes: Int) {
        self.engine = engine
        sizes = engine as? any RecordSizes
        self.largeBytes = largeBytes
        known = KnownObjects(limit: knownBytes)
    }

    /// Whether the object is one that is patched, and of which events travel by themselves. A single value is written whole
    /// whenever it changes: nothing is gained.
    func isLarge(_ object: CausalObject) -> Bool {
        let count = object.siblings.count
        // A sibling has three bytes or more beside its payload.
        return count > 1
            && (count >= largeBytes / Self.leastEntryBytes || object.payloadBytes + 3 * count >= largeBytes)
    }

    /// Entries count as so many bytes at least: the time for a whole object goes with their number, however short they are.
    private static let leastEntryBytes = 32

    /// A large object as it is stored, where that is known without reading.
    @inline(__always)
    func object(_ group: Group, _ key: ByteBuffer) -> CausalObject? { known.isEmpty ? nil : known[group, key]?.object }

    /// The same in pages, where it has a labelling, and so it is kept from now on (`CausalObject.page(by:)`).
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

    /// The digest of an object that is stored under the key. O(1) where it is known.
    func digest(of object: CausalObject, _ group: Group, _ key: ByteBuffer) -> UInt64 {
        object.siblings.count > 1 ? known[group, key]?.digest ?? object.digest : object.digest
    }

    /// The same of any state of the key, by way of the known one; nil where none is known.
    func digest(ofAnyState object: CausalObject, _ group: Group, _ key: ByteBuffer) -> UInt64? {
        known[group, key].map { object.digest(near: $0.object, whoseDigestIs: $0.digest) }
    }

    /// About how many bytes a request for the key loads or moves. A part of an object that is in memory counts as one entry of average size.
    func cost(_ group: Group, _ key: ByteBuffer, isWhole: Bool) -> Int {
        guard !known.isEmpty, let found = known[group, key] else { return sizes?.size(group, key) ?? 0 }
        return (found.baseBytes + found.patchBytes) / (isWhole ? 1 : max(1, found.object.siblings.count))
    }

    /// See `find`.
    enum Found {
        case known(CausalObject, digest: UInt64)
        case read(ReadResult)
    }

    /// What `get` finds, or a large object as it is known. Its records are read all the same, once in a tick, so that rot is
    /// found; but they are not put together.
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

    /// Stores an object: the whole, or of a large one what has changed.
    ///
    /// - Parameters:
    ///   - encoded: its bytes, where they are at hand.
    ///   - event: what has made it of the stored state, where that is known; `detached`.
    ///   - note: what the record tells beside it (`ClockAnnotation`).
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

    /// Writes what has changed, and only then changes what is known; false where the whole should be written instead.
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
        // What a merge has made lies in the message that brought it.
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

    /// Sizes of one rank differ by less than sixteen times.
    private static func rank(_ bytes: Int) -> Int { (Int.bitWidth - bytes.leadingZeroBitCount) / 4 }

    func remember(_ object: KnownObject, _ group: Group, _ key: ByteBuffer) { known.put(object, group, key) }

    /// What is stored under the key is not what was known of it.
    func forget(_ group: Group, _ key: ByteBuffer) { known.remove(group, key) }

    /// Where a group's records are: its objects, then what is left when these are removed, patches that have outlived their base.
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
        // Most keys have none: one look at what would be the first tells.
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
    /// What a batch puts or removes takes the patches of its keys with it.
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

    /// Of objects and patches. Both are looked at, whatever the first one says.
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
