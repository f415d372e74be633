// The hints that this node keeps for owners: taken in, merged, removed (design, section 6).
//
// What must hold: a hint is acknowledged behind a barrier, like anything else. It dies only when its target has
// acknowledged durably what it holds; what came meanwhile keeps it alive. It is in no clock: it vouches for nothing. At the
// quota new ones are not taken (the coordinator asks the next fallback, and anti-entropy brings the owner what it lacks);
// none that was acknowledged is ever dropped for it. Nor is one in an old copy: its target drops what was deleted since.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// The hint for a target and a key; nil where there is none. O(log hints), O(1) where the partition has none for it.
    /// `behind`: one of them; there may be more (HintKey.swift). Hints from an old copy are left out: they are only delivered.
    func hint(
        for target: MemberNumber, _ key: ObjectKey, _ partition: PartitionIndex, behind other: HintKey? = nil
    ) -> HintKey? {
        guard hints.has(target, in: partition) else { return nil }
        let start = other?.successor ?? HintKey.prefix(target, key)
        let next = engine.keys(in: HintKey.group(partition), from: start, limit: 1).first
        guard let name = next.flatMap(HintKey.init(encoded:)), name.target == target, name.key == key else {
            return nil
        }
        return isFromOldCopy(name) ? hint(for: target, key, partition, behind: name) : name
    }

    /// A coordinator wants an object kept for an owner.
    func keep(
        _ store: Store, for target: MemberNumber, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        let (group, key) = (store.group, store.key)
        let objection = objection(to: group, key, epoch: store.epoch, asFallback: true, from: member, &effects)
        if let objection {
            refuse(store, objection, member, &effects)
        } else if !layout.isOwner(target, of: group) {
            refuse(store, .badRequest, member, &effects)
        } else if service != .serving {
            refuse(store, .notInSync, member, &effects)
        } else if let name = hint(for: target, key, group.partition) {
            switch engine.get(HintKey.group(group.partition), name.encoded) {
            case .pending(let ticket):
                hintLoads.insert(.keep(store, from: member), group.partition, name, ticket)
            case let result: keep(store, for: target, over: result, named: name, from: member, now, &effects)
            }
        } else {
            keep(store, for: target, over: nil, from: member, now, &effects)
        }
    }

    /// The hint that is there was read.
    func keep(
        _ store: Store, for target: MemberNumber, over result: ReadResult, named name: HintKey,
        from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        let place = HintPlace(partition: store.group.partition, name: name)
        let own = content(of: result, at: place, now, &effects)
        keep(store, for: target, over: own.map { (name, $0) }, from: member, now, &effects)
    }

    private func keep(
        _ store: Store, for target: MemberNumber, over existing: (name: HintKey, hint: HeldHint)?,
        from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        // On its way to the next round this node knows of no hint that is too old for that.
        if refuses(store.round) || rounds.pending.map({ store.round < $0 - 1 }) == true {
            refuseOld(store, member, &effects)
            return
        }
        let incoming: CausalObject
        do throws(ObjectCodecError) {
            incoming = try CausalObject(decoding: store.object)
        } catch {
            faulty(store, member, "its object cannot be read: \(error)", &effects)
            return
        }
        // What the target makes of siblings is its own matter: here all of them stay.
        var merged = incoming
        if let existing { merged.merge(existing.hint.object) }
        if lacksRoom(for: merged, over: existing?.hint.object ?? CausalObject(), store, member, &effects) { return }
        let round = min(store.round, existing?.name.round ?? store.round)
        do throws(Failure) {
            if existing?.hint.object.digest != merged.digest || existing?.name.round != round {
                let encoded = merged.digest == incoming.digest ? store.object : merged.encoded()
                let epoch = min(layout.epoch, existing?.hint.epoch ?? layout.epoch)
                try putHint(
                    encoded, round: round, epoch: epoch, for: target, store.key, store.group.partition,
                    over: existing?.name, now, &effects)
            }
            barriers.await(
                .stores(Exchanges(store.exchange), to: member, isPatient: false), strength(forcedDurable: store.durable)
            )
        } catch {
            refuse(store, error.code, member, &effects)
        }
    }

    /// Stores a hint in place of the one that is there. Throws `overloaded` where the quota is used up.
    func putHint(
        _ object: ByteBuffer, round: UInt64, epoch: Epoch, for target: MemberNumber, _ key: ObjectKey,
        _ partition: PartitionIndex, over old: HintKey?, _ now: Now, _ effects: inout Effects
    ) throws(Failure) {
        let value = HintValue.encode(object, keptAt: epoch)
        let group = HintKey.group(partition)
        var name = HintKey(target: target, key: key, round: round, bytes: value.readableBytes)
        // Another hint of the key is not written over: it may hold what this one does not.
        while name != old, engine.keys(in: group, from: name.encoded, limit: 1) == [name.encoded] {
            name = HintKey(target: target, key: key, round: round, bytes: Int(name.bytes) + 1)
        }
        try checkQuota(name, over: old, &effects)
        var changes: [Change] = []
        if let old, old != name { changes.append(Change(group: group, key: old.encoded, action: .remove)) }
        changes.append(Change(group: group, key: name.encoded, action: .put(value)))
        do throws(StorageFailure) {
            try engine.apply(Batch(changes))
        } catch {
            throw Failure(error.code, "nothing was written: \(error)")
        }
        counters.hintsKept += 1
        hints.add(name, partition, at: now.monotonic)
        if let old {
            hints.replaced(old, partition)
            deliveries[target]?.changed(HintPlace(partition: partition, name: old))
        }
        hintLoads.changed(key)
        wakeHints(now, &effects)
    }

    private func checkQuota(
        _ name: HintKey, over old: HintKey?, _ effects: inout Effects
    ) throws(Failure) {
        if isDeparting { throw Failure(.overloaded, "this node is leaving the cluster: it keeps nothing for others") }
        let count = hints.count + (old == nil ? 1 : 0)
        let growth = Int(name.bytes) - Int(old?.bytes ?? 0)
        let fits = count <= settings.maxHints && hints.bytes + growth <= settings.maxHintBytes
        if fits || (old != nil && growth <= 0) {
            hintsRefusedFor.remove(name.target)
            return
        }
        counters.hintsDropped += 1
        if hintsRefusedFor.insert(name.target).inserted {
            effects.append(.note(.hintsDropped(name.target, waiting: hints.count, bytes: hints.bytes)))
        }
        throw Failure(
            .overloaded,
            "\(hints.count) hints of \(hints.bytes) bytes are kept: no more are taken "
                + "(maxHints=\(settings.maxHints), maxHintBytes=\(settings.maxHintBytes))")
    }

    /// What a hint that was read holds; nil where it is lost, or gone.
    func content(
        of result: ReadResult, at place: HintPlace, _ now: Now, _ effects: inout Effects
    ) -> HeldHint? {
        switch result {
        case .absent: return nil
        case .pending: preconditionFailure("a pending read is no content")
        case .found where settings.omitted.contains(.hintsOfOldCopies) && isFromOldCopy(place.name):
            counters.tooOld += 1
            fallbackMinter.renew(in: place.partition)
            remove(place, now, &effects)
            return nil
        case .found(let bytes):
            if let (object, epoch) = HintValue.content(of: bytes), let decoded = try? CausalObject(decoding: object) {
                return HeldHint(object: decoded, epoch: epoch)
            }
            isLost(place, RecordFault(file: "", offset: 0, reason: "the hint is no object"), now, &effects)
            return nil
        case .corrupt(let fault):
            isLost(place, fault, now, &effects)
            return nil
        }
    }

    /// A hint's record cannot be read. What it had is at another store, or was acknowledged by none but this one.
    private func isLost(
        _ place: HintPlace, _ fault: RecordFault, _ now: Now, _ effects: inout Effects
    ) {
        counters.hintsLost += 1
        counters.faults += 1
        effects.append(.note(.recordCorrupt(fault)))
        fallbackMinter.renew(in: place.partition)
        remove(place, now, &effects)
    }

    /// Removes a hint. Where the store takes nothing now, it is left alone for a while, and then delivered once more.
    func remove(_ place: HintPlace, _ now: Now, _ effects: inout Effects) {
        do throws(StorageFailure) {
            let change = Change(
                group: HintKey.group(place.partition), key: place.name.encoded, action: .remove)
            try engine.apply(Batch([change]))
            hints.remove(place.name, place.partition)
            hintLoads.changed(place.name.key)
            if let exchange = deliveries[place.name.target]?.isGone(place) { hintExchanges[exchange] = nil }
            barriers.await(.hintsGone(hints.removals), .durable)
        } catch {
            deliveries[place.name.target, default: HintDelivery()].setAside(
                place, error.code, at: now.monotonic, settings)
        }
    }

    /// At each retry: removals whose barrier has failed.
    func releaseHints() {
        if hints.hasLeaving { barriers.await(.hintsGone(hints.removals), .durable) }
    }

    /// The store has lost records, and which cannot be told: hints may be among them.
    func hintsAreDoubtful(_ effects: inout Effects) {
        fallbackMinter.renewAll()
        hints.recount(engine)
        for target in deliveries.keys.sorted() { interruptHints(to: target) }
    }

    /// The oldest round of any content that is kept here for others (design, section 4, rule 8), as far as a crash could
    /// bring it back; nil where there is none.
    var oldestHintRound: UInt64? { hints.oldestRound }
}
