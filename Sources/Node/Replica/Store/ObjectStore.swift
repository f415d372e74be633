// The store as the replica sees it: an engine in which a large object has several records.
//
// A set or a map is a head and pages (`PagedRecords`), so that an update needs only the pages of its elements. Any other large object is
// a base and a few patches, and a change writes a patch of its own size. What must hold: **a read of a key returns its whole object, in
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
// Rejected: pages for all types. Other types, also a user's own, are functions of the whole object.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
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
    let pages: PageStore
    private var copies = Arena()
    /// Objects in which an excerpt has met a crowded page. They are loaded whole next, and then leave their pages.
    private var crowded: Set<KnownObjects.Place> = []

    init(_ engine: any StorageEngine, largeBytes: Int, knownBytes: Int) {
        self.engine = engine
        self.largeBytes = largeBytes
        known = KnownObjects(limit: knownBytes)
        pages = PageStore(engine: engine, pageBytes: max(1, min(largeBytes, 64 << 10) / 2))
    }

    /// Whether the object is stored as patches, and its events are sent alone. A single value is never large: each change replaces all of
    /// it.
    func isLarge(_ object: CausalObject) -> Bool {
        let count = object.siblings.count
        // A sibling has three bytes or more beside its payload.
        return object.isExcerpt
            || count > 1
                && (count >= largeBytes / Self.leastEntryBytes || object.payloadBytes + 3 * count >= largeBytes)
    }

    /// Entries count as at least this many bytes, because the time to process an object grows with their number, however short they are.
    private static let leastEntryBytes = 32

    @inline(__always)
    func isKnown(_ group: Group, _ key: ByteBuffer) -> Bool { !known.isEmpty && known[group, key] != nil }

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
        found.updatesSinceUse = 0
        if !found.object.siblings.isPaged, let labelling = labelling() {
            found.object.page(by: labelling)
            remember(found, group, key)
        }
        return found
    }

    /// The digest of the object that is stored under the key. O(1) if the object is cached.
    func digest(of object: CausalObject, _ group: Group, _ key: ByteBuffer) -> UInt64 {
        object.siblings.count > 1 && !object.isExcerpt ? known[group, key]?.digest ?? object.digest : object.digest
    }

    /// The digest of any state of the key, derived from the cached state; nil if none is cached.
    func digest(ofAnyState object: CausalObject, _ group: Group, _ key: ByteBuffer) -> UInt64? {
        object.isExcerpt
            ? object.digest : known[group, key].map { object.digest(near: $0.object, whoseDigestIs: $0.digest) }
    }

    /// Whether a write can do with an excerpt.
    @inline(__always)
    func takesExcerpts(_ group: Group, _ key: ByteBuffer) -> Bool {
        pages.isPaged(group, key) && !crowded.contains(KnownObjects.Place(group: group, key: key))
    }

    /// The cached object, for a write that could do with an excerpt. Keeping the whole up to date costs more with its size, and an
    /// excerpt does not. So an object that only such writes have used for a while is dropped.
    func object(forUpdate group: Group, _ key: ByteBuffer, pagedBy labelling: () -> (any Labelling.Type)?)
        -> CausalObject?
    {
        guard let found = known[group, key] else { return nil }
        let updates = found.updatesSinceUse + 1
        guard updates <= Self.mostUpdatesSinceUse else {
            forget(group, key)
            return nil
        }
        defer { found.updatesSinceUse = updates }
        return paged(group, key, by: labelling)?.object
    }

    /// About what assembling an object of a thousand entries again costs, in the surcharges of such writes.
    static let mostUpdatesSinceUse = 64

    /// About how many bytes a request for the key loads or moves. A part of an object that is in memory counts as one entry of average size.
    func cost(_ group: Group, _ key: ByteBuffer, isWhole: Bool) -> Int {
        guard !known.isEmpty, let found = known[group, key] else {
            let isPaged = isWhole && pages.isPaged(group, key)
            return engine.size(group, key) + (isPaged ? patchNumbers(group, key).count * pages.pageBytes : 0)
        }
        return (found.baseBytes + found.patchBytes) / (isWhole ? 1 : max(1, found.object.siblings.count))
    }

    /// The bytes and the digest of an object that is one record, if the engine has that record in memory.
    @inline(__always)
    func cached(_ group: Group, _ key: ByteBuffer) -> (bytes: ByteBuffer, digest: UInt64)? {
        var found: (bytes: ByteBuffer, digest: UInt64)?
        withCachedObject(group, key) { found = (copies.copy($0), $1) }
        return found
    }

    /// The digest alone.
    func cachedDigest(_ group: Group, _ key: ByteBuffer) -> UInt64? {
        var found: UInt64?
        withCachedObject(group, key) { found = $1 }
        return found
    }

    /// The first reader works out a digest that the writer has left out.
    @inline(__always)
    private func withCachedObject(_ group: Group, _ key: ByteBuffer, _ body: (UnsafeRawBufferPointer, UInt64) -> Void) {
        guard !hasPatches(group, key) else { return }
        key.withUnsafeReadableBytes { key in
            _ = engine.withCached(group, key) { bytes, digest in
                if digest == 0 { digest = (try? CausalObject.digest(ofEncoded: copies.copy(bytes))) ?? 0 }
                if digest != 0 { body(bytes, digest) }
            }
        }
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

    /// Stores an object that is no excerpt: whole, or as a patch if it is large.
    ///
    /// - Parameters:
    ///   - encoded: the object's bytes, if the caller has them.
    ///   - event: the event that turned the stored state into this object, if known. It must be `detached`.
    ///   - note: the record's annotation (`ClockAnnotation`).
    ///   - entries: the changes of its index entries, for the same batch. A type that has pages has none.
    ///   - order: of the key's type, if that has pages.
    func put(
        _ object: CausalObject, _ encoded: ByteBuffer?, by event: CausalEvent? = nil,
        note: ByteBuffer, with entries: [Change] = [], _ group: Group, _ key: ByteBuffer,
        order: () -> (any HashOrdered.Type)?
    ) throws(StorageFailure) {
        guard isLarge(object) else {
            // A digest takes a hash for each entry, and an object of several entries may well be written again before it is read.
            let digest = object.siblings.count > 1 ? 0 : object.digest
            return try put(
                encoded ?? object.encoded(in: &copies), note: note, digest: digest, with: entries, group, key)
        }
        let (order, before) = (order(), known[group, key])
        if let before, let order, before.paged != nil {
            if try rewritePages(of: before, to: object, by: event, note, group, key, order) { return }
        } else if let before {
            if let order, !before.isCrowded, try putInPages(object, note, group, key, order) { return }
            before.isCrowded = true
            if try patch(before, to: object, by: event, note, entries, group, key) { return }
        }
        if let order, try putInPages(object, note, group, key, order) { return }
        let whole = encoded ?? object.encoded()
        try put(whole, note: note, digest: 0, with: entries, group, key)
        guard let kept = try? CausalObject(decoding: whole.detached) else { return }
        let stored = KnownObject(object: kept, digest: kept.digest, baseBytes: whole.readableBytes)
        stored.isCrowded = order != nil
        remember(stored, group, key)
    }

    /// Stores the pages of an excerpt that have changed.
    /// - Returns: if pages were emptied, the hashes whose excerpt `removeEmptyPages` needs.
    func put(
        excerpt object: CausalObject, _ remainder: Remainder, _ note: ByteBuffer, _ group: Group, _ key: ByteBuffer,
        _ order: any HashOrdered.Type
    ) throws(StorageFailure) -> HashRanges? {
        guard let open = remainder.records as? OpenPages else { preconditionFailure("a remainder without its pages") }
        let written = open.changed(
            dropping: remainder.loaded.lacking(in: object.siblings),
            adding: object.siblings.lacking(in: remainder.loaded), pageBytes: pages.pageBytes, by: order)
        let others = remainder.elements - order.count(of: object.keeping(Array(remainder.loaded)))
        let head = StoredHead(of: object, digest: object.digest, elements: others + order.count(of: object))
        let rewrite = PagedRecords.Rewrite(written, head, pageBytes: pages.pageBytes)
        try pages.write(rewrite, note: note, group, key)
        replaced(group, key)
        if rewrite.isCrowded { crowded.insert(KnownObjects.Place(group: group, key: key.detached)) }
        return rewrite.emptied.isEmpty ? nil : HashRanges(hashes: rewrite.emptied.flatMap { [$0 - 1, $0] })
    }

    /// Removes the empty pages of a current excerpt. False if no record has changed.
    func removeEmptyPages(of excerpt: Excerpt, _ group: Group, _ key: ByteBuffer) -> Bool {
        guard pages.write(excerpt.records.join(excerpt.records.pages.map(\.number)), group, key) else { return false }
        forget(group, key)
        readings.changed(key, group)
        return true
    }

    /// Writes the pages that have changed, and only then updates the cache. Returns false if all should be written instead.
    private func rewritePages(
        of stored: KnownObject, to object: CausalObject, by event: CausalEvent?, _ note: ByteBuffer, _ group: Group,
        _ key: ByteBuffer, _ order: any HashOrdered.Type
    ) throws(StorageFailure) -> Bool {
        guard let (change, isTold) = stored.change(to: object, by: event),
            change.added.siblings.count <= max(16, object.siblings.count / 2),
            stored.paged?.isSparse(pageBytes: pages.pageBytes) == false,
            let rewrite = rewrite(of: stored, by: change, to: object, order), !rewrite.isCrowded
        else { return false }
        try pages.write(rewrite, note: note, group, key)
        readings.changed(key, group)
        if isTold { stored.object = object } else { stored.object.apply(change) }
        stored.paged?.take(rewrite)
        if let join = stored.paged?.join(rewrite.emptied), pages.write(join, group, key) { stored.paged?.take(join) }
        (stored.digest, stored.baseBytes) = (rewrite.head.digest, stored.paged?.bytes ?? 0)
        remember(stored, group, key)
        return true
    }

    private func rewrite(
        of stored: KnownObject, by change: ObjectPatch, to object: CausalObject, _ order: any HashOrdered.Type
    ) -> PagedRecords.Rewrite? {
        let (dropped, added) = (change.dropped.compactMap(stored.object.sibling), Array(change.added.siblings))
        let hashes = HashRanges(hashes: (dropped + added).map { order.hash(of: $0) })
        guard let records = stored.paged, let open = try? records.open(hashes) else { return nil }
        var part = object.keeping(open.entries(of: hashes, by: order))
        let others = records.head.elements - order.count(of: part)
        part.apply(change)
        let digest = change.digest(after: stored.digest, stored.object.context)
        return PagedRecords.Rewrite(
            open.changed(dropping: dropped, adding: added, pageBytes: pages.pageBytes, by: order),
            StoredHead(of: object, digest: digest, elements: others + order.count(of: part)), pageBytes: pages.pageBytes
        )
    }

    /// Writes all pages anew. Returns false if the object is unfit for pages.
    private func putInPages(
        _ object: CausalObject, _ note: ByteBuffer, _ group: Group, _ key: ByteBuffer, _ order: any HashOrdered.Type
    ) throws(StorageFailure) -> Bool {
        let rewrite = PagedRecords.Rewrite(of: object, pageBytes: pages.pageBytes, by: order)
        guard !rewrite.isCrowded else { return false }
        try pages.write(rewrite, replacing: patchNumbers(group, key), note: note, group, key)
        replaced(group, key)
        if let kept = try? CausalObject(decoding: object.encoded()) {
            remember(KnownObject(kept, PagedRecords(rewrite.head, rewrite.pages)), group, key)
        }
        return true
    }

    /// Writes a patch, and only then updates the cache. Returns false if the whole object should be written instead.
    private func patch(
        _ stored: KnownObject, to object: CausalObject, by event: CausalEvent?, _ note: ByteBuffer, _ entries: [Change],
        _ group: Group,
        _ key: ByteBuffer
    ) throws(StorageFailure) -> Bool {
        guard let patches = PatchKey.group(of: group), let (change, isTold) = stored.change(to: object, by: event)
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
        if replaced.isEmpty, entries.isEmpty {
            try engine.put(encoded, note: note, digest: 0, patches, PatchKey.key(key, number))
        } else {
            let put = Change(group: patches, key: PatchKey.key(key, number), action: .put(encoded), note: note)
            let removals = replaced.dropFirst().map {
                Change(group: patches, key: PatchKey.key(key, $0.number), action: .remove)
            }
            try engine.apply(Batch([put] + removals + entries))
        }
        readings.changed(key, group)
        if isTold { stored.object = object } else { stored.object.apply(change) }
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

    /// The groups that hold a group's records: that of its objects, then those of its patches and index entries, which can outlive them.
    func places(of group: Group) -> [Group] {
        [group] + (PatchKey.group(of: group).map { [$0, IndexEntryKey.group(of: group)] } ?? [])
    }

    /// The numbers of an object's patches, ascending. O(1) in a group that has none.
    func patchNumbers(_ group: Group, _ key: ByteBuffer) -> [UInt32] {
        Self.patches(of: group, in: engine).map { numbers(of: key, in: $0) } ?? []
    }

    @inline(__always)
    private func hasPatches(_ group: Group, _ key: ByteBuffer) -> Bool {
        Self.patches(of: group, in: engine).map { pages.hasSubKeys(key, in: $0) } ?? false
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
            limit = max(64, 2 * limit)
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

    func put(_ value: ByteBuffer, note: ByteBuffer, digest: UInt64, _ group: Group, _ key: ByteBuffer)
        throws(StorageFailure)
    {
        try put(value, note: note, digest: digest, with: [], group, key)
    }

    private func put(
        _ value: ByteBuffer, note: ByteBuffer, digest: UInt64, with entries: [Change], _ group: Group, _ key: ByteBuffer
    )
        throws(StorageFailure)
    {
        guard entries.isEmpty, !hasPatches(group, key) else {
            return try apply(Batch([Change(group: group, key: key, action: .put(value), note: note)] + entries))
        }
        try engine.put(value, note: note, digest: digest, group, key)
        replaced(group, key)
    }

    @inline(__always)
    private func replaced(_ group: Group, _ key: ByteBuffer) {
        if !known.isEmpty { forget(group, key) }
        if !crowded.isEmpty { crowded.remove(KnownObjects.Place(group: group, key: key)) }
        readings.changed(key, group)
    }

    /// An object with its patches, or any other record.
    func get(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        guard hasPatches(group, key) else { return engine.get(group, key) }
        let numbers = patchNumbers(group, key)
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

    func keys(in group: Group, from start: ByteBuffer, before end: ByteBuffer?, limit: Int) -> [ByteBuffer] {
        engine.keys(in: group, from: start, before: end, limit: limit)
    }

    func count(in group: Group) -> Int { engine.count(in: group) }

    /// Audits all places, even if the first fails.
    func audit(_ group: Group) -> Bool { !places(of: group).map(engine.audit).contains(false) }

    var groups: [Group] { engine.groups.filter { !PatchKey.isGroup($0) && !IndexEntryKey.isGroup($0) } }

    func metadata(_ name: String) -> ByteBuffer? { engine.metadata(name) }

    var metadataNames: [String] { engine.metadataNames }

    func barrier(_ strength: BarrierStrength) -> BarrierTicket { engine.barrier(strength) }
    func putOffWriting() { engine.putOffWriting() }
    func prepareToStop() { engine.prepareToStop() }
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

    /// Index entries take memory and disk, and are no keys.
    var statistics: StorageStatistics {
        var figures = engine.statistics
        for group in engine.groups where IndexEntryKey.isGroup(group) { figures.keys -= engine.count(in: group) }
        return figures
    }

    func checkInvariants() { engine.checkInvariants() }
}
