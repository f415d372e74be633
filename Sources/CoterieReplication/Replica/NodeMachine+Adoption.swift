// The end of a group's scans: the taker has merged every object that its sources had, and adopts what they had handled
// when the scans began (design, section 4, rules 11 and 16).
//
// Before it does, it looks at its own keys that some source did not send:
//
// - What they hold has to enter the clock and the index, so that the others can be offered it.
// - A replica that is refilled may hold what left a store before everybody deleted it, and came here before it was too
//   old. A live event that a source has handled and has nothing of was deleted, and its marker reclaimed: it is dropped.
//   It stays where a source in service that has handled it holds it: then the first has lost a record, which is not to become
//   everybody's loss. What is dropped leaves no marker: absence means nothing, and kills nothing elsewhere.
//
// A replica that is refilled does not adopt the clock of a source that could not read a record: it may tell of a write that only
// this record had, and which a hint brings later. What else that source had handled is asked for once the replica serves.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A group whose scans are complete.
struct Adoption: Equatable {
    let group: Group
    /// How often the own knowledge had been given up.
    let giveUps: Int
}

/// A walk over the own keys that a scan did not bring.
struct Sweep {
    let group: Group
    let scans: [Refill.Scanning]
    /// What the sources had handled.
    let clock: PartitionClock
    /// How often the own knowledge had been given up when the sweep began.
    let giveUps: Int
    /// The layout's. Under a newer one the group may be another's, or come from others.
    let epoch: Epoch
    /// Those left, the next one first.
    var keys: ArraySlice<ByteBuffer>

    /// Whether what it goes by is still so.
    func isCurrent(_ knowledge: Knowledge, _ layout: Layout) -> Bool {
        giveUps == knowledge.giveUps && epoch == layout.epoch
    }

    /// The live events of an own object that some source knows to be deleted, and no source in service holds.
    func deleted(of object: CausalObject, _ key: ByteBuffer) -> [Dot] {
        object.liveDots.filter { dot in
            scans.contains { $0.hasLost(dot, of: key) }
                && scans.allSatisfy { $0.isUnvouched || !$0.hasHandled(dot) || $0.hasLost(dot, of: key) }
        }
    }
}

extension NodeMachine {
    /// All objects of a group's scans have come. Those that wait for a record on disk are merged first: a clock must not
    /// vouch for what is not stored yet.
    func adopt(_ group: Group, _ effects: inout Effects) {
        sweeps += 1
        adoptions.append(Adoption(group: group, giveUps: knowledge.giveUps))
        resumeAdoptions(&effects)
    }

    /// Adopts what can be adopted now.
    func resumeAdoptions(_ effects: inout Effects) {
        guard !adoptions.isEmpty else { return }
        let ready = adoptions.filter { !loads.isMerging(into: $0.group) }
        adoptions.removeAll { ready.contains($0) }
        for adoption in ready {
            // Where nothing is left it was given up meanwhile, and is asked for again.
            let scans = adoption.giveUps == knowledge.giveUps ? refill?.take(adoption.group) ?? [] : []
            if scans.isEmpty { sweeps -= 1 } else { beginSweep(adoption.group, scans, &effects) }
        }
        if !ready.isEmpty { askForMore(&effects) }
    }

    /// What the own objects of a group hold enters the clock again, without anybody's telling.
    func sweepAlone(_ group: Group, _ effects: inout Effects) {
        let keys = engine.keys(in: group, from: ByteBuffer(), limit: engine.count(in: group))
        guard !keys.isEmpty else { return }
        sweeps += 1
        go(
            Sweep(
                group: group, scans: [], clock: PartitionClock(), giveUps: knowledge.giveUps, epoch: layout.epoch,
                keys: keys[...]),
            &effects)
    }

    private func beginSweep(_ group: Group, _ scans: [Refill.Scanning], _ effects: inout Effects) {
        var clock = PartitionClock()
        for scan in scans where service != .refilling || scan.unreadable.isEmpty {
            clock.merge(scan.clock ?? PartitionClock())
        }
        let count = engine.count(in: group)
        let keys = engine.keys(in: group, from: ByteBuffer(), limit: count).filter { key in
            scans.contains {
                !$0.seen.contains(key) || $0.lacking.contains(key) || $0.contexts[key] != scans[0].contexts[key]
            }
        }
        go(
            Sweep(
                group: group, scans: scans, clock: clock, giveUps: knowledge.giveUps, epoch: layout.epoch,
                keys: keys[...]),
            &effects)
    }

    func sweepLoaded(_ result: ReadResult, _ sweep: Sweep, _ effects: inout Effects) {
        var sweep = sweep
        if let bytes = sweep.keys.popFirst(), let key = ObjectKey(encoded: bytes) {
            look(at: interpret(result, key, &effects), of: key, sweep, &effects)
        }
        go(sweep, &effects)
    }

    private func go(_ sweep: Sweep, _ effects: inout Effects) {
        var sweep = sweep
        while sweep.isCurrent(knowledge, layout), let bytes = sweep.keys.first {
            guard let key = ObjectKey(encoded: bytes) else { preconditionFailure("a stored key is encoded") }
            switch engine.get(sweep.group, bytes) {
            case .pending(let ticket):
                loads.insert(.sweep(sweep), sweep.group, key, ticket)
                return
            case let result: look(at: interpret(result, key, &effects), of: key, sweep, &effects)
            }
            sweep.keys.removeFirst()
        }
        sweeps -= 1
        if sweep.isCurrent(knowledge, layout) { finish(sweep, &effects) }
        askForMore(&effects)
    }

    private func look(
        at local: LocalObject, of key: ObjectKey, _ sweep: Sweep, _ effects: inout Effects
    ) {
        guard sweep.isCurrent(knowledge, layout), case .object(let object) = local else { return }
        let deleted =
            service == .refilling && !settings.omitted.contains(.dropping)
            ? sweep.deleted(of: object, key.bytes) : []
        if deleted.isEmpty {
            handled(object.namedDots, of: key, sweep.group, &effects)
        } else {
            drop(deleted, of: object, key, sweep, &effects)
        }
    }

    private func drop(
        _ deleted: [Dot], of object: CausalObject, _ key: ObjectKey, _ sweep: Sweep, _ effects: inout Effects
    ) {
        var kept = object
        kept.retain { !deleted.contains($0.dot) }
        do throws(StorageFailure) {
            if kept.siblings.isEmpty, sweep.clock.hasLastDots(of: kept.context) {
                try remove(key, covered: kept.context, sweep.group)
            } else {
                let fresh = knowledge.unhandled(kept.namedDots, in: sweep.group)
                try apply(kept, fresh, sweep.group, key)
            }
            counters.dropped += deleted.count
            barriers.await(.told, strength(forcedDurable: false))
        } catch {
            refillFailed(sweep.group)
            effects.append(.note(.writesRefused(error)))
        }
    }

    private func finish(_ sweep: Sweep, _ effects: inout Effects) {
        let group = sweep.group
        knowledge.update(group) { $0.adopt(sweep.clock) }
        refill?.isAdopted(group)
        recordAdoption(of: sweep.clock, group, &effects)
    }

    /// Until an adopted clock is durable it is not told, and nobody forgets what it says: it is tried again.
    private func recordAdoption(of clock: PartitionClock, _ group: Group, _ effects: inout Effects) {
        do throws(StorageFailure) {
            try engine.apply(Batch(metadata: knowledge.adoption(of: group)))
            barriers.await(.adopted(group, clock), .durable)
        } catch {
            unrecordedAdoptions.append((group, clock))
            effects.append(.note(.writesRefused(error)))
        }
    }

    func retryAdoptions(_ effects: inout Effects) {
        let again = unrecordedAdoptions
        unrecordedAdoptions = []
        for (group, clock) in again where clock.isSubset(of: knowledge.clock(of: group)) {
            recordAdoption(of: clock, group, &effects)
        }
    }
}
