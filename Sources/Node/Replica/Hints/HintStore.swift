// The hints that this node keeps for owners (Rules, section 6).
//
// What must hold:
//   - A hint is acknowledged behind a barrier. It is removed only when its target has acknowledged its content durably.
//   - A hint is in no clock, and vouches for nothing.
//   - At the quota new hints are refused. No hint that was acknowledged is dropped, not even in an old copy.
//   - A fallback mints over the merge of all hints of the key, under an identity within which that merge only grows. So the identity
//     ends when a hint that holds one of its dots is delivered or lost (`FallbackMinter`).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Owns the hints, their reads from the disk, and the fallback's identities.
package final class HintStore: NodePart {
    /// A question whose hints have all come from the disk.
    enum Collected {
        case fetch(Fetch, from: MemberNumber, HintContent)
        case inspect(ReplyToken, HintContent)
    }

    package let view: ClusterView
    private let events: EventQueue<ReplicaEvent>
    private let store: LocalStore
    private let barriers: Barriers
    private let state: ServiceState
    private let disk: DiskHealth
    private let answers: Acknowledger
    package private(set) var table: HintTable
    var minter: FallbackMinter
    private var loads = HintLoads()
    /// Targets for which a hint was refused since there last was room.
    private var refusedFor: Set<MemberNumber> = []

    init(
        _ view: ClusterView, _ events: EventQueue<ReplicaEvent>, _ store: LocalStore, _ barriers: Barriers,
        _ state: ServiceState,
        _ disk: DiskHealth, _ answers: Acknowledger
    ) {
        self.view = view
        self.events = events
        self.store = store
        self.barriers = barriers
        self.state = state
        self.disk = disk
        self.answers = answers
        table = HintTable(countedIn: store.engine)
        minter = FallbackMinter(member: view.node.me, nonce: view.node.nonce)
    }

    var bytesLoading: Int { loads.bytes }

    /// Whether a hint was kept before this store was found to be an old copy. Otherwise no round passes a hint.
    package func isFromOldCopy(_ hint: HintKey) -> Bool { view.rounds.current > 0 && view.isTooOld(hint.round) }

    /// Whether hints of the group's keys may be kept here.
    package func mayHaveHints(in group: Group) -> Bool {
        !table.isEmpty && targets(of: group).contains { table.has($0, in: group.partition) }
    }

    /// For whom hints of a group's keys may be kept here: its owners, and former owners.
    private func targets(of group: Group) -> [MemberNumber] {
        let owners = view.owners(of: group)
        if layout.isFirst { return owners }
        return owners + table.targets.filter { !owners.contains($0) && table.has($0, in: group.partition) }
    }

    /// The next hint for a target and a key. Hints from an old copy are only delivered, and are left out here. O(log hints).
    private func hint(
        for target: MemberNumber, _ key: ObjectKey, _ partition: PartitionIndex, behind other: HintKey? = nil
    ) -> HintKey? {
        guard table.has(target, in: partition) else { return nil }
        let next = store.keys(
            in: HintKey.group(partition), from: other?.successor ?? HintKey.prefix(target, key), limit: 1
        ).first
        guard let name = next.flatMap(HintKey.init(encoded:)), name.target == target, name.key == key else {
            return nil
        }
        return isFromOldCopy(name) ? hint(for: target, key, partition, behind: name) : name
    }

    /// Nil if the record is on its way from the disk, for this purpose.
    private func read(_ place: HintPlace, for purpose: @autoclosure () -> HintPurpose) -> ReadResult? {
        let result = store.get(HintKey.group(place.partition), place.name.encoded)
        guard case .pending(let ticket) = result else { return result }
        loads.insert(purpose(), place.partition, place.name, ticket)
        return nil
    }

    // MARK: Keeping

    /// A coordinator wants an object kept for an owner.
    func keep(
        _ incoming: Store, for target: MemberNumber, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        let (group, key) = (incoming.group, incoming.key)
        if let objection = view.objection(to: group, key, epoch: incoming.epoch, asFallback: true) {
            answers.refuse(incoming, objection, member, &effects)
        } else if !layout.isOwner(target, of: group) {
            answers.refuse(incoming, .badRequest, member, &effects)
        } else if state.service != .serving {
            answers.refuse(incoming, .notInSync, member, &effects)
        } else if let name = hint(for: target, key, group.partition) {
            let place = HintPlace(partition: group.partition, name: name)
            guard let result = read(place, for: .keep(incoming, from: member)) else { return }
            keep(
                incoming, for: target, over: content(of: result, at: place, &effects).map { (name, $0) }, from: member,
                now, &effects)
        } else {
            keep(incoming, for: target, over: nil, from: member, now, &effects)
        }
    }

    private func keep(
        _ incoming: Store, for target: MemberNumber, over existing: (name: HintKey, hint: HeldHint)?,
        from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        // A node on its way to the next round must keep no hint that is too old for that round.
        if view.isTooOld(incoming.round) || view.rounds.pending.map({ incoming.round < $0 - 1 }) == true {
            return answers.refuseOld(incoming, member, &effects)
        }
        let object: CausalObject
        do throws(ObjectCodecError) {
            object = try CausalObject(decoding: incoming.object)
        } catch {
            return answers.refuseFaulty(incoming, member, "its object cannot be read: \(error)", &effects)
        }
        // All siblings stay: only the target settles them.
        var merged = object
        if let existing { merged.merge(existing.hint.object) }
        guard answers.hasRoom(for: merged, over: existing?.hint.object ?? CausalObject(), incoming, member, &effects)
        else { return }
        let round = min(incoming.round, existing?.name.round ?? incoming.round)
        do throws(Failure) {
            if existing?.hint.object.digest != merged.digest || existing?.name.round != round {
                try put(
                    merged.digest == object.digest ? incoming.object : merged.encoded(), round: round,
                    epoch: min(layout.epoch, existing?.hint.epoch ?? layout.epoch), for: target, incoming.key,
                    incoming.group.partition,
                    over: existing?.name, now, &effects)
            }
            let ack = Acknowledgement(exchange: incoming.exchange, coordinator: member, isPatient: false)
            barriers.add(
                incoming.exchange == 0 ? .nothing : .store(ack), barriers.strength(forcedDurable: incoming.durable))
        } catch {
            answers.refuse(incoming, error.code, member, &effects)
        }
    }

    /// Keeps an object that this node has minted over all hints of the key.
    func keepOwn(
        _ object: ByteBuffer, over found: HintContent, for target: MemberNumber, _ key: ObjectKey,
        _ partition: PartitionIndex, _ now: Now, _ effects: inout Effects
    ) throws(Failure) {
        let round = view.rounds.current
        try put(
            object, round: min(found.round ?? round, round), epoch: min(found.epoch ?? layout.epoch, layout.epoch),
            for: target, key,
            partition, over: hint(for: target, key, partition), now, &effects)
    }

    private func put(
        _ object: ByteBuffer, round: UInt64, epoch: Epoch, for target: MemberNumber, _ key: ObjectKey,
        _ partition: PartitionIndex,
        over old: HintKey?, _ now: Now, _ effects: inout Effects
    ) throws(Failure) {
        let value = HintValue.encode(object, keptAt: epoch)
        let group = HintKey.group(partition)
        var name = HintKey(target: target, key: key, round: round, bytes: value.readableBytes)
        // Another hint of the key may hold what this one does not, and must not be overwritten.
        while name != old, store.keys(in: group, from: name.encoded, limit: 1) == [name.encoded] {
            name = HintKey(target: target, key: key, round: round, bytes: Int(name.bytes) + 1)
        }
        try checkQuota(name, over: old, &effects)
        var changes: [Change] = []
        if let old, old != name { changes.append(Change(group: group, key: old.encoded, action: .remove)) }
        changes.append(Change(group: group, key: name.encoded, action: .put(value)))
        do throws(StorageFailure) {
            try store.engine.apply(Batch(changes))
        } catch {
            throw Failure(error.code, "nothing was written: \(error)")
        }
        counters.hintsKept += 1
        table.add(name, partition, at: now.monotonic)
        if let old { table.replaced(old, partition) }
        loads.changed(key)
        events.append(.hintKept(replacing: old.map { HintPlace(partition: partition, name: $0) }))
    }

    private func checkQuota(_ name: HintKey, over old: HintKey?, _ effects: inout Effects) throws(Failure) {
        if view.isDeparting {
            throw Failure(.overloaded, "this node is leaving the cluster: it keeps nothing for others")
        }
        let growth = Int(name.bytes) - Int(old?.bytes ?? 0)
        let fits =
            table.count + (old == nil ? 1 : 0) <= settings.maxHints && table.bytes + growth <= settings.maxHintBytes
        if fits || (old != nil && growth <= 0) {
            refusedFor.remove(name.target)
            return
        }
        counters.hintsDropped += 1
        if refusedFor.insert(name.target).inserted {
            effects.append(.note(.hintsDropped(name.target, waiting: table.count, bytes: table.bytes)))
        }
        throw Failure(
            .overloaded,
            "\(table.count) hints of \(table.bytes) bytes are kept: no more are taken (maxHints=\(settings.maxHints), maxHintBytes=\(settings.maxHintBytes))"
        )
    }

    // MARK: Reading

    /// The merge of all hints of a key. Nil if one lies on disk: the merge then comes as `ReplicaEvent.hintsCollected`.
    package func collect(_ group: Group, _ key: ObjectKey, for token: WaitToken, _ effects: inout Effects)
        -> HintContent?
    {
        collect(group, key, for: .token(token), &effects)
    }

    func collect(_ group: Group, _ key: ObjectKey, for reader: HintCollection.Reader, _ effects: inout Effects)
        -> HintContent?
    {
        collect(HintCollection(reader: reader, group: group, key: key, left: targets(of: group)[...]), &effects)
    }

    private func collect(_ collection: consuming HintCollection, _ effects: inout Effects) -> HintContent? {
        var collection = collection
        while let target = collection.left.first {
            guard let name = hint(for: target, collection.key, collection.group.partition, behind: collection.last)
            else {
                collection.left.removeFirst()
                collection.last = nil
                continue
            }
            guard
                let result = read(
                    HintPlace(partition: collection.group.partition, name: name), for: .collect(collection))
            else { return nil }
            add(result, named: name, to: &collection, &effects)
        }
        return collection.found
    }

    private func add(
        _ result: ReadResult, named name: HintKey, to collection: inout HintCollection, _ effects: inout Effects
    ) {
        collection.last = name
        // The round may have jumped while the hint was read.
        guard !isFromOldCopy(name),
            let hint = content(of: result, at: HintPlace(partition: collection.group.partition, name: name), &effects)
        else { return }
        collection.found.add(hint, name.round)
    }

    /// A hint's record, for its delivery. Nil if it lies on disk: it then comes as `ReplicaEvent.hintLoaded`.
    package func readForDelivery(_ place: HintPlace) -> ReadResult? { read(place, for: .deliver) }

    /// A hint has come from the disk. If a hint of its key has changed meanwhile, the reader begins anew.
    func loaded(_ result: ReadResult, _ ticket: LoadTicket, _ now: Now, _ effects: inout Effects) -> Collected? {
        guard let entry = loads.remove(ticket) else { return nil }
        let place = HintPlace(partition: entry.partition, name: entry.name)
        switch entry.purpose {
        case .keep(let incoming, let member) where entry.isCurrent:
            keep(
                incoming, for: entry.name.target,
                over: content(of: result, at: place, &effects).map { (entry.name, $0) }, from: member, now, &effects)
        case .keep(let incoming, let member): keep(incoming, for: entry.name.target, from: member, now, &effects)
        case .deliver: events.append(.hintLoaded(place, entry.isCurrent ? result : nil))
        case .collect(var collection):
            if entry.isCurrent { add(result, named: entry.name, to: &collection, &effects) }
            let found =
                entry.isCurrent
                ? collect(collection, &effects)
                : collect(collection.group, collection.key, for: collection.reader, &effects)
            guard let found else { return nil }
            switch collection.reader {
            case .token(let token): events.append(.hintsCollected(token, found))
            case .fetch(let fetch, let member): return .fetch(fetch, from: member, found)
            case .inspect(let token): return .inspect(token, found)
            }
        }
        return nil
    }

    /// What a hint holds; nil if it is gone. A lost hint is removed: its content is at another store, or no other store acknowledged it.
    package func content(of result: ReadResult, at place: HintPlace, _ effects: inout Effects) -> HeldHint? {
        switch result {
        case .absent: return nil
        case .pending: preconditionFailure("a pending read is no content")
        case .found where omits(.hintsOfOldCopies) && isFromOldCopy(place.name): counters.tooOld += 1
        case .found(let bytes):
            if let (object, epoch) = HintValue.content(of: bytes), let decoded = try? CausalObject(decoding: object) {
                return HeldHint(object: decoded, epoch: epoch)
            }
            noteLost(RecordFault(file: "", offset: 0, reason: "the hint is no object"), &effects)
        case .corrupt(let fault): noteLost(fault, &effects)
        }
        remove(place, endsIdentity: true)
        return nil
    }

    private func noteLost(_ fault: RecordFault, _ effects: inout Effects) {
        counters.hintsLost += 1
        counters.faults += 1
        effects.append(.note(.recordCorrupt(fault)))
    }

    // MARK: Removing

    /// Whether the object holds an event that this node has minted under its present identity as a fallback.
    package func hasMinted(in object: CausalObject, _ group: Group) -> Bool {
        minter.identity(in: group).map { object.context[$0] > 0 } ?? false
    }

    /// - Parameter endsIdentity: the hint may hold a dot of the present identity.
    package func remove(_ place: HintPlace, endsIdentity: Bool) {
        if endsIdentity { minter.renew(in: place.partition) }
        do throws(StorageFailure) {
            try store.engine.apply(
                Batch([Change(group: HintKey.group(place.partition), key: place.name.encoded, action: .remove)]))
            table.remove(place.name, place.partition)
            loads.changed(place.name.key)
            barriers.add(.hintsRemoved(table.removals), .durable)
            events.append(.hintRemoved(place, nil))
        } catch {
            events.append(.hintRemoved(place, error))
        }
    }

    func removalsAreDurable(upTo removals: UInt64) { table.areGone(upTo: removals) }

    /// Asks again for the barrier of removals whose barrier has failed.
    func retryRemovals() { if table.hasLeaving { barriers.add(.hintsRemoved(table.removals), .durable) } }
    func renewIdentities() { minter.renewAll() }

    /// The store has lost records and cannot tell which. Hints may be among them.
    func recount() {
        minter.renewAll()
        table.recount(store.engine)
    }
}
