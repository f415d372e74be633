// The replica's records: how they are read and written, and what a lost record means.
//
// What must hold:
//   - A record names the events that are handled with it, so the clocks never vouch for more than the store holds.
//   - **No identity mints on a key after forgetting one of its own dots of that key** (INV 1, 2): the new dot would cover a write
//     that it never saw. A lost record is replaced by what the other owners hold. That includes every dot which they have all
//     handled, unless they have lost records too.
//   - **One loss costs one new identity**, however many records it takes, while the other owners are intact. Each identity adds an
//     entry to the context of every key that it writes, for good.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// What a read of the own store found.
package enum LocalObject {
    case object(CausalObject)
    case absent
    case pending(LoadTicket)
    case corrupt
    /// The object, or the empty one.
    package var known: CausalObject { if case .object(let object) = self { object } else { CausalObject() } }
}

/// Owns the engine, the clocks, the owner's identity and the reads that wait for the disk.
package final class LocalStore: NodePart {
    package let view: ClusterView
    package let clocks: ReplicaClocks
    let engine: ObjectStore
    package let entries: IndexEntries
    package let tallies: KeyTallies
    package var counterSums = CounterSums()
    private let events: EventQueue<ReplicaEvent>
    package internal(set) var minter: Minter
    package private(set) var lost = LostRecords()
    private(set) var loads = LoadTable()
    var earlyEvents = EarlyEvents()
    /// Records that are kept at hand and current, for a step that needs several at once.
    private var pins = Pins()
    /// What the next inputs will look at, until it is prefetched.
    private var expected: [Access] = []
    private var expectedKeys = ByteBuffer()
    /// Kept for its memory.
    private var expectedRows: [Access] = []
    /// The layout under which all keys of dropped bucket types were found empty (`Purge`).
    package var purgedEpoch: Epoch?

    init(_ view: ClusterView, _ events: EventQueue<ReplicaEvent>, engine: any StorageEngine, clocks: ReplicaClocks) {
        let node = view.node
        self.view = view
        self.events = events
        self.clocks = clocks
        self.engine = ObjectStore(
            engine, largeBytes: node.settings.largeObjectBytes, knownBytes: node.settings.knownObjectBytes)
        entries = IndexEntries(view, engine: engine)
        tallies = KeyTallies(self.engine, clocks)
        clocks.restore(from: engine, view.layout)
        minter = Minter(member: node.me, nonce: node.nonce)
        if omits(.incarnation) {
            minter = Minter(
                goingOnIn: engine.metadata(MetadataName.store)?.getInteger(at: 0) ?? node.nonce, of: node.me, clocks)
        }
    }

    // MARK: Reading

    package func load(_ group: Group, _ key: ObjectKey, _ effects: inout Effects) -> LocalObject {
        if let known = engine.object(group, key.bytes, pagedBy: { view.rule(of: key).labelling }) {
            return .object(known)
        }
        return interpret(engine.get(group, key.bytes), key, &effects)
    }

    /// For a read of some entries: an excerpt if the object lies in pages, and otherwise the whole.
    /// - Parameter digest: is set to the object's, if that is cached.
    @inline(__always)
    package func load(
        _ part: CollectionPart?, _ group: Group, _ key: ObjectKey, digest: inout UInt64?, _ effects: inout Effects
    ) -> LocalObject {
        if let part, hasSoundPages(group, key) {
            return interpret(engine.excerpt(part.hashes, group, key.bytes), key, &effects)
        }
        guard !engine.isKnown(group, key.bytes), let cached = engine.cached(group, key.bytes) else {
            return load(group, key, &effects)
        }
        digest = cached.digest
        return interpret(.found(cached.bytes), key, &effects)
    }

    /// One lost page makes the whole object lost, so its other pages must not be used.
    func hasSoundPages(_ group: Group, _ key: ObjectKey) -> Bool {
        engine.pages.isPaged(group, key.bytes) && !lost.contains(key)
    }

    /// For a write: an excerpt if the object lies in pages and is not at hand, and otherwise the whole.
    /// - Parameter touched: the hashes of all that the write reads or changes; nil if it needs the whole object.
    @inline(__always)
    package func load(
        _ group: Group, _ key: ObjectKey, _ effects: inout Effects, touched: (any HashOrdered.Type) -> HashRanges?
    ) -> LocalObject {
        guard engine.takesExcerpts(group, key.bytes), !pins.contains(key),
            let hashes = view.rule(of: key).hashOrdered.flatMap(touched)
        else { return load(group, key, &effects) }
        if let known = engine.object(forUpdate: group, key.bytes, pagedBy: { view.rule(of: key).labelling }) {
            return .object(known)
        }
        // One lost page makes the whole object lost.
        guard !lost.contains(key) else { return load(group, key, &effects) }
        return interpret(engine.excerpt(CollectionPart.entries(hashes).hashes, group, key.bytes), key, &effects)
    }

    /// Decodes a record. One that cannot be read is noted as lost, and is never taken for absent.
    package func interpret(_ result: ReadResult, _ key: ObjectKey, _ effects: inout Effects) -> LocalObject {
        switch result {
        case .absent: return .absent
        case .pending(let ticket): return .pending(ticket)
        case .found(let bytes):
            do throws(ObjectCodecError) {
                return .object(try CausalObject(decoding: bytes))
            } catch {
                return interpret(excerpt: bytes, or: error, key, &effects)
            }
        case .corrupt(let fault):
            recordIsLost(key, fault, &effects)
            return .corrupt
        }
    }

    private func interpret(
        excerpt bytes: ByteBuffer, or fault: ObjectCodecError, _ key: ObjectKey, _ effects: inout Effects
    )
        -> LocalObject
    {
        do throws(RecordFault) {
            guard let excerpt = Excerpt(decoding: bytes), let order = view.rule(of: key).hashOrdered else {
                throw RecordFault(reason: "the record of \(key) is no object: \(fault)")
            }
            return .object(try excerpt.object(by: order))
        } catch {
            recordIsLost(key, error, &effects)
            return .corrupt
        }
    }

    package func get(_ group: Group, _ key: ByteBuffer) -> ReadResult { engine.get(group, key) }

    /// Reads the record from the disk, also if it is cached.
    package func reread(_ group: Group, _ key: ByteBuffer) -> ReadResult { engine.reread(group, key) }

    package func readAhead(of ticket: LoadTicket, _ keys: ArraySlice<ByteBuffer>, bytes: Int) {
        engine.readAhead(of: ticket, keys, bytes: bytes)
    }

    package func keys(in group: Group, from start: ByteBuffer = ByteBuffer(), before end: ByteBuffer? = nil, limit: Int)
        -> [ByteBuffer]
    {
        engine.keys(in: group, from: start, before: end, limit: limit)
    }

    package func count(in group: Group) -> Int { engine.count(in: group) }

    package var groups: [Group] { engine.groups }
    package var statistics: StorageStatistics { engine.statistics }

    /// See `ObjectStore.places`.
    package func places(of group: Group) -> [Group] { engine.places(of: group) }

    /// See `ObjectStore.isLarge`.
    package func isLarge(_ object: CausalObject) -> Bool { engine.isLarge(object) }

    /// A large object, if it is in memory.
    package func knownObject(_ group: Group, _ key: ObjectKey) -> CausalObject? { engine.object(group, key.bytes) }

    /// The digest of the object that is stored under the key.
    package func digest(of object: CausalObject, _ group: Group, _ key: ObjectKey) -> UInt64 {
        engine.digest(of: object, group, key.bytes)
    }

    /// The digest of any state of the key, if the stored state is in memory and makes that cheap.
    package func digest(ofAnyState object: CausalObject, _ group: Group, _ key: ObjectKey) -> UInt64? {
        engine.digest(ofAnyState: object, group, key.bytes)
    }

    /// About how many bytes a request for the key loads or moves.
    package func cost(_ group: Group, _ key: ObjectKey, isWhole: Bool) -> Int {
        engine.cost(group, key.bytes, isWhole: isWhole)
    }

    /// The part of an object that a request has asked for; nil if the whole is to be sent.
    package func project(_ object: CausalObject, of key: ObjectKey, _ projection: Projection?) -> CausalObject? {
        guard let projection,
            isLarge(object) || projection.omitsValues && object.payloadBytes >= settings.largeObjectBytes
        else { return nil }
        return view.rule(of: key).project(object, projection)
    }

    // MARK: Waiting for the disk

    /// The token comes back with the record, in `ReplicaEvent.loaded`.
    /// - Parameter bytes: of what the waiter keeps in memory meanwhile.
    package func awaitLoad(
        _ ticket: LoadTicket, _ group: Group, _ key: ObjectKey, for token: WaitToken, holding bytes: Int = 0
    ) {
        awaitLoad(ticket, group, key, .token(token, bytes: bytes))
    }

    func awaitLoad(_ ticket: LoadTicket, _ group: Group, _ key: ObjectKey, _ awaited: AwaitedLoad) {
        loads.insert(LoadTable.Entry(awaited: awaited, group: group, key: key, epoch: layout.epoch), ticket)
    }

    /// Whether a repair of the group waits for its own record.
    package func isAwaitingRepair(in group: Group) -> Bool { loads.hasRepair(in: group) }

    /// A record has come. If the key was stored over meanwhile, it is read again (rule 2).
    /// - Returns: nil if the ticket is not of this table, or the record is on its way again.
    func loaded(_ result: ReadResult, _ ticket: LoadTicket) -> (LoadTable.Entry, ReadResult)? {
        guard var entry = loads.remove(ticket) else { return nil }
        var current = result
        if case .found(let bytes) = result, let hashes = Excerpt(decoding: bytes)?.hashes {
            // A pin keeps what is written, which must be whole. A dropped bucket type has no order any more.
            if pins.contains(entry.key) || isDropped(entry.key) || lost.contains(entry.key) {
                current = engine.get(entry.group, entry.key.bytes)
            } else if !entry.isCurrent {
                current = engine.get(hashes, entry.group, entry.key.bytes)
            }
        } else if !entry.isCurrent, !omits(.reloading) {
            current = engine.get(entry.group, entry.key.bytes)
        }
        guard case .pending(let next) = current else { return (entry, current) }
        entry.isCurrent = true
        loads.insert(entry, next)
        return nil
    }

    // MARK: Pins

    /// Keeps the key's record at hand until `unpin`. False while it is read: the token then comes in `ReplicaEvent.loaded`.
    package func pin(_ key: ObjectKey, in group: Group, for token: WaitToken, _ effects: inout Effects) -> Bool {
        if let isPending = pins.isPending(key) { return !isPending }
        let local = load(group, key, &effects)
        let ticket: LoadTicket? = if case .pending(let ticket) = local { ticket } else { nil }
        pins.add(local, for: key)
        if let ticket { awaitLoad(ticket, group, key, for: token) }
        return ticket == nil
    }

    /// Takes the result of that read.
    package func pin(_ key: ObjectKey, loaded result: ReadResult, _ effects: inout Effects) {
        guard pins.isPending(key) == true else { return }
        let local = interpret(result, key, &effects)
        pins.replace(key) { local }
    }

    /// Traps unless `pin` has returned true.
    package func pinned(_ key: ObjectKey) -> LocalObject {
        guard let local = pins[key] else { preconditionFailure("\(key) is not pinned") }
        return local
    }

    package func unpin(_ key: ObjectKey) { pins.remove(key) }

    @inline(__always)
    private func changed(_ key: ObjectKey, to local: @autoclosure () -> LocalObject) {
        loads.changed(key)
        pins.replace(key, by: local)
    }

    // MARK: Writing

    func record(_ changes: [MetadataChange]) throws(StorageFailure) { try engine.apply(Batch(metadata: changes)) }

    /// Stores an object, with the events that are newly handled by it. `encoded` and `event` are those of `ObjectStore.put`.
    /// - Parameter stored: what the key holds now.
    func apply(
        _ object: CausalObject, over stored: CausalObject, encoded: ByteBuffer? = nil, by event: CausalEvent? = nil,
        _ fresh: [Dot], _ group: Group, _ key: ObjectKey, _ rule: TypeRule
    ) throws(StorageFailure) {
        if isDropped(key), !object.siblings.isEmpty || encoded != nil || event != nil {
            return try apply(object.keeping([]), over: stored, fresh, group, key, rule)
        }
        if lost.contains(key) {
            try record(clocks.losses(in: group))
            tallies.forget(group)
        }
        guard fresh.count <= ClockAnnotation.maxDots else {
            let first = Array(fresh[..<ClockAnnotation.maxDots])
            try apply(object, over: stored, encoded: encoded, by: event, first, group, key, rule)
            // Dots that cannot be recorded now are handled when anti-entropy brings them.
            for part in ClockAnnotation.parts(of: fresh).dropFirst() { try? record(handled: part, of: key, group) }
            return
        }
        let note = fresh.isEmpty ? ByteBuffer() : clocks.note(.handled(fresh), in: group)
        var emptied: HashRanges?
        if let remainder = object.remainder, let order = rule.hashOrdered {
            emptied = try engine.put(excerpt: object, remainder, note, group, key.bytes, order)
        } else {
            try engine.put(
                object, encoded, by: event, note: note, with: entries.changes(storing: object, key, group, rule), group,
                key.bytes
            ) { rule.hashOrdered }
        }
        if let type = rule.counting { tallies.replaced(stored, by: object, of: key, group, type) }
        clocks.handle(fresh, of: key.bytes, in: group)
        recordReturn(of: fresh, in: group)
        changed(key, to: .object(object))
        if let emptied { removeEmptyPages(engine.get(emptied, group, key.bytes), group, key) }
        earlyEvents.changed(key)
        lost.remove(key)
        if object.isTombstone {
            events.append(.tombstoneStored(Tombstone(group: group, key: key.bytes, context: object.context)))
        } else if let type = rule.ranked, type.hasRemovedRank(object),
            RankedEntries(of: object, type).removals.contains(where: { !stored.holds($0.dot) })
        {
            events.append(.tombstoneStored(Tombstone(ofRemovedRanks: key, in: group)))
        }
    }

    /// Goes on with a read of emptied pages and their successors. No request waits for that.
    func removeEmptyPages(_ result: ReadResult, _ group: Group, _ key: ObjectKey) {
        switch result {
        case .pending(let ticket): awaitLoad(ticket, group, key.detached, .emptyPages)
        case .found(let bytes):
            guard let excerpt = Excerpt(decoding: bytes) else { return }
            if engine.removeEmptyPages(of: excerpt, group, key.bytes) { loads.changed(key) }
        case .absent, .corrupt: break
        }
    }

    /// Reports what has to be removed or folded later of an object that was written.
    @inline(__always)
    func reportLeavings(of object: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey) {
        if rule.isHandedBack(object, to: { _ in true }) {
            events.append(.handedBack(KeptKey(group: group, key: key), object))
        }
        if let end = rule.end(of: object) {
            events.append(.expiryStored(KeptKey(group: group, key: key), at: end, payloadBytes: object.payloadBytes))
        }
    }

    /// Records events that the key's stored object already holds or covers. None is handled yet, and all fit into one annotation.
    func record(handled fresh: [Dot], of key: ObjectKey, _ group: Group) throws(StorageFailure) {
        try annotate(.handled(fresh, key: key.bytes), group)
        clocks.handle(fresh, of: key.bytes, in: group)
        recordReturn(of: fresh, in: group)
    }

    /// Records events of a key whose tombstone is reclaimed.
    func record(handledAbsent dots: [Dot], _ group: Group) throws(StorageFailure) {
        try annotate(.handledAbsent(dots), group)
        clocks.handleAbsent(dots, in: group)
        recordReturn(of: dots, in: group)
    }

    func annotate(_ kind: ClockAnnotation.Kind, _ group: Group) throws(StorageFailure) {
        let note = clocks.note(kind, in: group)
        try engine.apply(Batch([Change(group: group, key: ClockAnnotation.bareKey, action: .remove, note: note)]))
    }

    /// Events that were once taken back must not be taken back again at the next start. If the record fails they are, and are asked
    /// for once more.
    @inline(__always)
    private func recordReturn(of dots: [Dot], in group: Group) {
        if dots.contains(where: { clocks.hasTakenBack($0, in: group) }) { try? record(clocks.losses(in: group)) }
    }

    /// Removes a key with its context. The record makes a replay forget the key's events, which cannot be offered any more.
    package func remove(_ key: ObjectKey, covered context: VersionVector, _ group: Group) throws(StorageFailure) {
        let changes = ClockAnnotation.parts(of: Array(context.lastDots)).map { part in
            Change(
                group: group, key: key.bytes, action: .remove, note: clocks.note(.gone(VersionVector(part)), in: group))
        }
        try engine.apply(Batch(changes + entries.changes(storing: CausalObject(), key, group, view.rule(of: key))))
        clocks.update(group) { $0.forget(key.bytes, coveredBy: context) }
        changed(key, to: .absent)
    }

    /// Removes records of a partition that this node has lost.
    package func removeLeftovers(_ keys: [ByteBuffer], in group: Group) throws(StorageFailure) {
        try engine.apply(Batch(keys.map { Change(group: group, key: $0, action: .remove) }))
        tallies.forget(group)
        for key in keys { if let key = ObjectKey(encoded: key) { changed(key, to: .absent) } }
    }

    /// Drops live values that another owner knows to be deleted. No tombstone stays if `clock` has all events of the key.
    package func drop(
        _ deleted: [Dot], of object: CausalObject, _ key: ObjectKey, _ group: Group, knownBy clock: PartitionClock
    ) throws(StorageFailure) {
        var kept = object
        kept.retain { !deleted.contains($0.dot) }
        if kept.siblings.isEmpty, clock.hasLastDots(of: kept.context) {
            try remove(key, covered: kept.context, group)
            tallies.forget(group)
        } else {
            try apply(kept, over: object, clocks.unhandled(kept.namedDots, in: group), group, key, view.rule(of: key))
        }
    }

    /// Compaction waits while slots move, because what it copies may be given away soon.
    package func tidy() { if layout.moves.isEmpty { engine.tidyUp() } else { engine.putOffTidying() } }

    /// In a new epoch the owners may be others, and tell anew what they have.
    func followLayout() {
        clocks.forgetHeard()
        // The keys of a dropped type are emptied without its rule.
        if !layout.droppedTypes.isEmpty { tallies.forgetAll() }
    }

    // MARK: Dropped bucket types

    /// Whether only the context of this key's objects is kept (Rules, section 11, rule 2).
    @inline(__always)
    func isDropped(_ key: ObjectKey) -> Bool { layout.droppedType(of: key) != nil && !omits(.emptyingArrivals) }

    package var mayHoldDroppedValues: Bool { !layout.droppedTypes.isEmpty && purgedEpoch != layout.epoch }

    /// Makes the stored object a tombstone. That takes no dot, because every replica does the same.
    package func empty(_ object: CausalObject, of key: ObjectKey, _ group: Group) throws(StorageFailure) {
        try apply(object.keeping([]), over: object, [], group, key, view.rule(of: key))
    }

    // MARK: Lost records

    /// Takes a new identity: nothing is minted under the old one any more.
    package func renewIdentity(_ reason: String, _ effects: inout Effects) {
        guard !omits(.renewal) else { return }
        minter.renew()
        lost.identityIsRenewed()
        counters.renewals += 1
        effects.append(.note(.identityRenewed(reason: reason)))
    }

    func recordIsLost(_ key: ObjectKey, _ fault: RecordFault, _ effects: inout Effects) {
        let group = layout.group(of: key)
        // The copy in memory would hide the loss, and would be patched.
        if let group {
            engine.forget(group, key.bytes)
            tallies.forget(group)
        }
        pins.replace(key) { .corrupt }
        guard !lost.contains(key) else { return }
        let key = key.detached
        let isNewLoss = lost.foundInPresentLoss == 0
        if lost.add(key, in: fault.file) { effects.append(.note(.recordCorrupt(fault))) }
        counters.faults += 1
        if let group { clocks.recordLost(in: group) }
        events.append(.recordLost(key))
        if isNewLoss || omits(.oneIdentityPerLoss) || mayForgetOwnDot(of: key) {
            renewIdentity("a record that it minted on is lost", &effects)
        }
    }

    /// Whether the present identity may have minted a dot of the key that another owner lacks.
    private func mayForgetOwnDot(of key: ObjectKey) -> Bool {
        guard let group = view.ownGroup(of: key) else { return false }
        let others = view.otherOwners(of: group)
        return !others.isEmpty
            && minter.lastDots(in: group).contains { clocks[group].mayLack(others, aDotOf: key.bytes, upTo: $0) }
    }

    /// Puts bytes that are no object in the place of the key's record, so that every reader finds the record lost.
    package func markLost(_ key: ObjectKey, _ group: Group) throws(StorageFailure) {
        try engine.apply(Batch([Change(group: group, key: key.bytes, action: .put(ByteBuffer(bytes: [0xff])))]))
        tallies.forget(group)
        changed(key, to: .corrupt)
    }

    /// Replaces a lost record by what the other owners hold. Events that only the lost record had are not handled any more: a hint
    /// may still bring them.
    /// - Parameter isVouchedFor: some other owner has never lost a record of the group, so the object has all that was advertised.
    package func replaceLost(
        _ key: ObjectKey, _ group: Group, by object: CausalObject, isVouchedFor: Bool, _ effects: inout Effects
    ) throws(StorageFailure) {
        if !isVouchedFor, !omits(.renewalAfterSharedLoss), lost.isSinceRenewal(key), minter.hasMinted(in: group) {
            renewIdentity("a record that it minted on may be lost at all owners", &effects)
        }
        clocks.takeBack(key.bytes, notIn: object, in: group)
        tallies.forget(group)
        guard object.isEmpty else {
            return try apply(
                object, over: CausalObject(), clocks.unhandled(object.namedDots, in: group), group, key,
                view.rule(of: key))
        }
        try record(clocks.losses(in: group))
        try remove(key, covered: VersionVector(), group)
        lost.remove(key)
    }

    /// All lost records have been dealt with, and no more were found for a while. Returns how many the loss took.
    package func endLoss() -> Int { lost.endLoss() }

    /// Lost records of partitions that this node has left are of no interest.
    package func forgetLostRecords(in partitions: Set<PartitionIndex>) {
        for key in lost.keys where partitions.contains(layout.partition(for: key)) { lost.remove(key) }
    }

    // MARK: Prefetching

    /// Advice: a request for this key is about to come.
    package func expect(_ key: UnsafeRawBufferPointer, in group: Group, isWrite: Bool) {
        if isWrite { clocks.prefetch(group) }
        let start = expectedKeys.writerIndex
        expectedKeys.write(atMost: key.count) { $0.raw(key) }
        expected.append(Access(group, start ..< start + key.count, isWrite: isWrite))
    }

    /// Asks for the memory of all expected keys side by side, and forgets them.
    package func prefetch() {
        guard !expected.isEmpty else { return }
        prefetch(expected, in: expectedKeys)
        expected.removeAll(keepingCapacity: true)
        expectedKeys.clear()
    }

    /// Goes through the rows of a batch, which may have too many for the caches: a few are prefetched at a time.
    @inline(__always)
    package func visit(_ rows: KeyRows, isWrite: Bool, _ body: (KeyRow) -> Void) {
        var next = rows.makeIterator()
        for place in 0 ..< rows.count {
            if place.isMultiple(of: Prefetch.keysAtOnce) { prefetch(next, of: rows, isWrite: isWrite) }
            if let row = next.next() { body(row) }
        }
    }

    private func prefetch(_ next: KeyRows.Iterator, of rows: KeyRows, isWrite: Bool) {
        var next = next
        while expectedRows.count < Prefetch.keysAtOnce, let row = next.next() {
            if isWrite { clocks.prefetch(row.group) }
            expectedRows.append(Access(row.group, row.key, isWrite: isWrite))
        }
        prefetch(expectedRows, in: rows.bytes)
        expectedRows.removeAll(keepingCapacity: true)
    }

    private func prefetch(_ accesses: [Access], in keys: ByteBuffer) {
        // A single read has nothing to do meanwhile.
        guard accesses.count > 1 || accesses.first?.isWrite == true else { return }
        keys.withUnsafeReadableBytes { engine.prefetch(accesses, in: $0) }
    }
}

extension ReadResult {
    /// Bytes that were read.
    package var size: Int { if case .found(let bytes) = self { bytes.readableBytes } else { 0 } }
}
