// The one way in which other nodes' data enters the store: writes, repairs, delivered hints, offers and scans are all checked, merged
// and stored here (Rules, section 4, rules 3 to 5 and 10).
//
// A write of a large object arrives as its event alone (INV 12). What must hold: **an event does what the minter's whole object would
// do, or nothing.** It is applied only if this replica has seen all that the minter had seen of the key (`CausalEvent.base`), and
// the result must have the digest of the minter's object. Otherwise the whole object is asked for.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire

/// What came of a merge.
package enum MergeOutcome {
    /// The object is stored, brought nothing new, waits, or is refused for what it holds.
    case handled
    /// The store could not take the object, so a transfer of its group is incomplete.
    case notStored
    /// The own record is lost, and stays lost.
    case recordIsLost
}

/// Merges incoming objects and events into the store.
package final class Merger: NodePart {
    package let view: ClusterView
    private let events: EventQueue<ReplicaEvent>
    private let store: LocalStore
    private let barriers: Barriers
    private let state: ServiceState
    private let disk: DiskHealth
    private let answers: Acknowledger
    private let retirement: Retirement
    var memory: MergeMemory

    init(
        _ view: ClusterView, _ events: EventQueue<ReplicaEvent>, _ store: LocalStore, _ barriers: Barriers,
        _ state: ServiceState, _ disk: DiskHealth, _ answers: Acknowledger, _ retirement: Retirement
    ) {
        self.view = view
        self.events = events
        self.store = store
        self.barriers = barriers
        self.state = state
        self.disk = disk
        self.answers = answers
        self.retirement = retirement
        memory = MergeMemory(limit: view.node.settings.mergesRemembered)
    }

    /// What is remembered of the merges of a key, the newest first.
    package func rememberedMerges(of key: ObjectKey) -> [RememberedMerge] { memory.merges(of: key) }

    func receive(_ incoming: Store, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if let code = view.objection(to: incoming.group, incoming.key, epoch: incoming.epoch),
            code != .notOwner || !state.takesOver(incoming.group)
        {
            // A successor that still has leftovers of the partition is not ready.
            let isSuccessor = code == .notOwner && layout.handover(in: incoming.group)?.to == me
            return answers.refuse(incoming, isSuccessor ? .notInSync : code, member, &effects)
        }
        if view.isTooOld(incoming.round) { return answers.refuseOld(incoming, member, &effects) }
        merge(incoming, over: load(for: incoming, &effects), from: member, now, &effects)
    }

    /// The own object, or as much of it as an event needs. Only a whole object shows that one of its pages has regressed, which may be
    /// so until the store serves again.
    private func load(for incoming: Store, _ effects: inout Effects) -> LocalObject {
        guard incoming.digest != nil, state.service == .serving else {
            return store.load(incoming.group, incoming.key, &effects)
        }
        return store.load(incoming.group, incoming.key, &effects) { order in
            (try? CausalEvent(decoding: incoming.object)).flatMap { order.hashes(touchedBy: $0) }
        }
    }

    /// Merges a store, once the own record is at hand, and reports a failure as an event.
    /// - Parameter dots: events that anti-entropy says the object holds or covers.
    package func merge(
        _ incoming: Store, over local: LocalObject, also dots: [Dot] = [], from member: MemberNumber, _ now: Now,
        _ effects: inout Effects
    ) {
        if case .pending(let ticket) = local {
            return store.awaitLoad(ticket, incoming.group, incoming.key, .store(incoming, from: member))
        }
        switch outcome(of: incoming, over: local, also: dots, isScanned: false, member, now, &effects) {
        case .handled: break
        case .notStored: events.append(.storeFailed(incoming.group))
        case .recordIsLost where state.incoming.slots[incoming.group.partition] != nil:
            events.append(.takeoverDamaged(incoming.group.partition))
        case .recordIsLost: if member != me { events.append(.needsRepair(incoming.group, incoming.key)) }
        }
    }

    /// Merges an object of a scan over a record that is at hand. The scan must know the outcome before it goes on.
    package func merge(
        scanned incoming: Store, over local: LocalObject, also dots: [Dot], from member: MemberNumber, _ now: Now,
        _ effects: inout Effects
    ) -> MergeOutcome {
        counters.stores += 1
        return outcome(of: incoming, over: local, also: dots, isScanned: true, member, now, &effects)
    }

    /// Applies one pinned key's part of a chosen ordered batch. The clocks tell whether that has worked.
    ///
    /// The write may take the room that is kept for deletes. It had room when it was accepted, and no delete of its group can be
    /// ordered before it is stored.
    package func apply(
        _ write: OrderedBatch.Write, round: UInt64, in group: Group, _ now: Now, _ effects: inout Effects
    ) {
        let (key, local) = (write.key, store.pinned(write.key))
        if case .corrupt = local { return }
        guard !view.isTooOld(round) else { return }
        if let bytes = write.object, let object = write.decodedObject {
            let incoming = Store(
                exchange: 0, epoch: layout.epoch, round: round, group: group, key: key, object: bytes, event: nil,
                durable: false)
            let dots = write.runs.count == 1 ? write.runs[0].dots : write.runs.flatMap(\.dots)
            _ = merge(object, into: local.known, incoming, also: dots, isOwed: true, me, now, &effects)
        }
        for event in write.decodedEvents {
            guard case .object(let own) = store.pinned(key), own.context.descends(event.base) else { return }
            if own.context.covers(event.run.last) { continue }
            do throws(StorageFailure) {
                try keep(performing(event, on: own, key, group), over: own, by: event, key, group)
            } catch {
                // The batch stays unapplied, and is tried again.
                return disk.putOff(after: error, &effects)
            }
        }
        // One record handles a limited number of dots, and an event may have been covered already.
        guard !store.clocks.hasHandled(write.lastDot, in: group), store.pinned(key).known.context.covers(write.lastDot)
        else { return }
        for part in ClockAnnotation.parts(of: write.runs.flatMap(\.dots)) { _ = handle(part, of: key, group, &effects) }
    }

    /// Records events that the key's stored object holds or covers. False if the store refuses that.
    package func handle(_ dots: [Dot], of key: ObjectKey, _ group: Group, _ effects: inout Effects) -> Bool {
        let fresh = store.clocks.unhandled(dots, in: group)
        guard !fresh.isEmpty else { return true }
        do throws(StorageFailure) {
            try store.record(handled: fresh, of: key, group)
            barriers.request()
            return true
        } catch {
            disk.putOff(after: error, &effects)
            return false
        }
    }

    private func outcome(
        of incoming: Store, over local: LocalObject, also dots: [Dot], isScanned: Bool, _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) -> MergeOutcome {
        // Rounds may have moved while the own record was read.
        if view.isTooOld(incoming.round) {
            answers.refuseOld(incoming, member, &effects)
            return incoming.exchange == 0 ? .notStored : .handled
        }
        switch local {
        case .object(let own):
            return outcome(of: incoming, over: own, also: dots, isScanned: isScanned, member, now, &effects)
        case .absent, .pending:
            return outcome(of: incoming, over: CausalObject(), also: dots, isScanned: isScanned, member, now, &effects)
        case .corrupt:
            // With this object alone the replica would answer for writes that it has acknowledged and no longer holds.
            answers.refuse(incoming, .corrupt, member, &effects)
            return .recordIsLost
        }
    }

    private func outcome(
        of incoming: Store, over own: CausalObject, also dots: [Dot], isScanned: Bool, _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) -> MergeOutcome {
        if let digest = incoming.digest {
            return take(EarlyEvents.Event(store: incoming, member: member), made: digest, over: own, now, &effects)
        }
        var object: CausalObject
        do throws(ObjectCodecError) {
            object = try CausalObject(decoding: incoming.object)
        } catch {
            answers.refuseFaulty(incoming, member, "its object cannot be read: \(error)", &effects)
            return .handled
        }
        if incoming.isFromOldCopy {
            // Only a replica that knows all deletes of the group can check a hint from an old copy.
            guard isScanned || state.service == .serving && !state.isIncomplete(incoming.group.partition) else {
                answers.refuse(incoming, .notInSync, member, &effects)
                return .handled
            }
            guard dropDeleted(from: &object, over: own, in: incoming.group) else {
                answers.acknowledge(incoming, to: member, &effects)
                return .handled
            }
        }
        return merge(object, into: own, incoming, also: dots, member, now, &effects)
    }

    /// Drops the live dots that were deleted here and whose tombstone is gone. False if nothing else is new in the object.
    private func dropDeleted(from object: inout CausalObject, over own: CausalObject, in group: Group) -> Bool {
        let deleted = object.retain { own.holdsOrCovers($0.dot) || !store.clocks.hasHandled($0.dot, in: group) }
        return deleted.isEmpty || !store.clocks.unhandled(object.namedDots, in: group).isEmpty
    }

    // MARK: The safety rules

    /// Rule 5: whether the own clock vouches for an event that the own object does not know, so that the object has gone back.
    @inline(__always)
    private func hasRegressed(_ own: CausalObject, by dot: Dot, in group: Group) -> Bool {
        !own.holdsOrCovers(dot) && store.clocks.hasHandled(dot, in: group)
    }

    /// Checks rules 1, 3 and 5, for whole objects and for events alike. False if the store is refused.
    /// - Parameters:
    ///   - regressed: a dot by which the own object has gone back.
    ///   - seen: all that the minter had seen of the key, with the write.
    private func isSound(
        _ incoming: Store, regressed: Dot?, seen: VersionVector, first: (dot: Dot, previous: UInt64)?,
        over own: CausalObject,
        _ member: MemberNumber, _ effects: inout Effects
    ) -> Bool {
        if let regressed, !omits(.regression) {
            answers.refuseFaulty(incoming, member, "the own object has lost \(regressed)", &effects)
            state.quarantine(&effects)
            return false
        }
        // Rule 1: this identity has minted something that it does not know.
        if store.minter.isAhead(seen, in: incoming.group) {
            store.renewIdentity("\(member) knows an event of it that it does not", &effects)
        }
        // Rule 3: the minter has forgotten an event of its own.
        if let first, let live = own.liveDot(forgottenBy: first.dot, after: first.previous) {
            answers.refuseFaulty(incoming, member, "it forgot \(live) when it wrote \(first.dot)", &effects)
            return false
        }
        return true
    }

    // MARK: Whole objects

    private func merge(
        _ object: CausalObject, into own: CausalObject, _ incoming: Store, also dots: [Dot], isOwed: Bool = false,
        _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) -> MergeOutcome {
        if store.isDropped(incoming.key), !object.siblings.isEmpty {
            return merge(
                object.keeping([]), into: own, incoming, also: dots + object.liveDots, isOwed: isOwed, member, now,
                &effects)
        }
        let group = incoming.group
        let regressed = object.siblings.firstDot { hasRegressed(own, by: $0, in: group) }
        // In a group with lost records the event may have been written off at all owners. No rebuild would bring it, so it is taken,
        // and the owners compare the key.
        let isFoundAgain = regressed != nil && store.clocks.hasLosses(in: group)
        guard
            isSound(
                incoming, regressed: isFoundAgain ? nil : regressed, seen: object.context,
                first: incoming.event.map { ($0.dot, $0.previous) },
                over: own, member, &effects)
        else { return .handled }
        do throws(StorageFailure) {
            if own.isEmpty, isReclaimed(object, in: group) {
                let fresh = fresh(in: object, incoming, dots)
                if !fresh.isEmpty {
                    try store.record(handledAbsent: fresh, group)
                    barriers.request()
                }
            } else if try !join(object, with: own, incoming, also: dots, isOwed: isOwed, member, now, &effects) {
                return incoming.exchange == 0 ? .notStored : .handled
            }
        } catch {
            answers.refuse(incoming, error.code, member, &effects)
            return .notStored
        }
        answers.acknowledge(incoming, to: member, &effects)
        if isFoundAgain { events.append(.needsRepair(group, incoming.key)) }
        return .handled
    }

    /// Rule 10: a tombstone whose events are all handled, of a key of which nothing is left, was reclaimed here.
    private func isReclaimed(_ object: CausalObject, in group: Group) -> Bool {
        object.siblings.isEmpty && !omits(.absence) && store.clocks.clock(of: group).hasLastDots(of: object.context)
    }

    /// Stores what both objects make together, if that is new. False if there is no room for it now.
    private func join(
        _ object: CausalObject, with own: CausalObject, _ incoming: Store, also dots: [Dot], isOwed: Bool,
        _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) throws(StorageFailure) -> Bool {
        let (group, rule) = (incoming.group, view.rule(of: incoming.key))
        var merged = own.merged(with: object)
        if retirement.yields(own, to: object, merged: merged, incoming.key, group) {
            try retirement.record(replacing: own, by: object, incoming.key, group)
            merged = object
        }
        let joinedCount = merged.siblings.count
        // Also if the key is new here: a hint may bring several values that nobody has settled.
        var discarded = rule.settle(&merged)
        let isNew = !merged.isInTheState(of: own)
        guard !isNew || isOwed || answers.hasRoom(for: merged, over: own, incoming, member, &effects) else {
            return false
        }
        if !own.isEmpty { discarded += max(0, rule.hidden(in: merged) - rule.hidden(in: own)) }
        counters.discardedSiblings += discarded
        store.reportLeavings(of: merged, rule, group, incoming.key)
        let fresh = fresh(in: merged, incoming, dots)
        guard isNew else {
            if !fresh.isEmpty {
                try store.record(handled: fresh, of: incoming.key, group)
                barriers.request()
            }
            return true
        }
        // Usually the merge is the incoming object, whose bytes are at hand. Those of an old copy may hold more than was merged.
        let isIncoming = merged.isInTheState(of: object)
        try store.apply(
            merged, over: own, encoded: isIncoming && !incoming.isFromOldCopy ? incoming.object : nil, fresh, group,
            incoming.key, rule)
        // If a read has merged both first, the own values stay beside what its repair brings.
        guard memory.isOn, !own.isEmpty,
            !isIncoming || (incoming.event == nil && own.siblings.anySatisfy { merged.holds($0.dot) })
        else { return true }
        memory.remember(
            RememberedMerge(
                of: incoming.key, at: now.monotonic, from: member, event: incoming.event?.dot, own: own,
                incoming: object,
                joined: merged.siblings.count == joinedCount ? merged : own.merged(with: object), settled: merged))
        return true
    }

    /// Rule 4: the events that are newly handled with a merged object. Those are the ones that it names, and those of the write and
    /// of anti-entropy that it holds or covers.
    private func fresh(in merged: CausalObject, _ incoming: Store, _ dots: [Dot]) -> [Dot] {
        var candidates = incoming.event.map { $0.count == 1 ? store.clocks.list(of: $0.dot) : $0.run.dots } ?? []
        if candidates.isEmpty { candidates = dots } else if !dots.isEmpty { candidates += dots }
        // Rule 6.
        if !omits(.provenEvents), !candidates.allSatisfy({ merged.holdsOrCovers($0) }) {
            candidates.removeAll { !merged.holdsOrCovers($0) }
        }
        if omits(.namedEvents) {
            candidates += merged.context.entries.flatMap { entry in (1 ... entry.counter).map { Dot(entry.replica, $0) }
            }
        }
        return store.clocks.unhandled(candidates, andNamedBy: merged, in: incoming.group)
    }

    // MARK: Events alone

    private func take(
        _ early: EarlyEvents.Event, made digest: UInt64, over own: CausalObject, _ now: Now, _ effects: inout Effects
    ) -> MergeOutcome {
        let (incoming, member, group) = (early.store, early.member, early.store.group)
        guard let event = try? CausalEvent(decoding: incoming.object).detached else {
            answers.refuseFaulty(incoming, member, "its event cannot be read", &effects)
            return .handled
        }
        // The event's base may be emptied already.
        if store.isDropped(incoming.key) { return askForWhole(early, &effects) }
        let regressed = event.payloads.isEmpty ? nil : event.run.dots.first { hasRegressed(own, by: $0, in: group) }
        // What was written off is found again as a whole object.
        if regressed != nil, store.clocks.hasLosses(in: group) { return askForWhole(early, &effects) }
        guard
            isSound(
                incoming, regressed: regressed, seen: event.contextAfter, first: (event.run.first, event.previous),
                over: own, member, &effects)
        else { return .handled }
        if own.context.covers(event.run.last) {
            guard own.showsAll(of: event) else { return askForWhole(early, &effects) }
            answers.acknowledge(incoming, to: member, &effects)
            return .handled
        }
        // The minter has forgotten something, and only the whole object tells whether that is live (rule 3).
        if own.isExcerpt, own.context[event.run.replica] > event.previous { return askForWhole(early, &effects) }
        guard own.context.descends(event.base) || omits(.base) else {
            // What a successor lacks comes with its scan, and what a silent member wrote comes with anti-entropy. Both take long.
            let isOnItsWay = event.base.lastDots.allSatisfy {
                own.holdsOrCovers($0) || view.isResponsive($0.replica.member, now)
            }
            return !state.takesOver(group) && isOnItsWay && store.earlyEvents.add(early)
                ? .handled : askForWhole(early, &effects)
        }
        return apply(event, made: digest, to: own, early, &effects)
    }

    private func apply(
        _ event: CausalEvent, made digest: UInt64, to own: CausalObject, _ early: EarlyEvents.Event,
        _ effects: inout Effects
    ) -> MergeOutcome {
        let (incoming, member, group) = (early.store, early.member, early.store.group)
        let merged = performing(event, on: own, incoming.key, group)
        if merged.context == event.contextAfter, !omits(.base) {
            let patch = merged.patch(since: own, by: event) ?? merged.patch(since: own)
            guard patch?.digest(after: store.digest(of: own, group, incoming.key), own.context) == digest else {
                counters.eventsDiffering += 1
                return askForWhole(early, &effects)
            }
        }
        guard answers.hasRoom(for: merged, over: own, incoming, member, &effects) else {
            return incoming.exchange == 0 ? .notStored : .handled
        }
        do throws(StorageFailure) {
            try keep(merged, over: own, by: event, incoming.key, group)
            answers.acknowledge(incoming, to: member, &effects)
        } catch {
            answers.refuse(incoming, error.code, member, &effects)
        }
        return .handled
    }

    private func performing(_ event: CausalEvent, on own: CausalObject, _ key: ObjectKey, _ group: Group)
        -> CausalObject
    {
        let rule = view.rule(of: key)
        var merged = own
        merged.perform(event)
        counters.discardedSiblings += rule.settle(&merged, since: own)
        store.reportLeavings(of: merged, rule, group, key)
        return merged
    }

    private func keep(
        _ merged: CausalObject, over own: CausalObject, by event: CausalEvent, _ key: ObjectKey, _ group: Group
    ) throws(StorageFailure) {
        let fresh = store.clocks.unhandled(event.run.dots + merged.context.lastDots, in: group)
        try store.apply(merged, over: own, by: event, fresh, group, key, view.rule(of: key))
        counters.eventsTaken += 1
    }

    @discardableResult
    private func askForWhole(_ early: EarlyEvents.Event, _ effects: inout Effects) -> MergeOutcome {
        counters.eventsLacking += 1
        answers.answer(early.store.exchange, .lacksBase, to: early.member, &effects)
        return .handled
    }

    /// The end of a tick: events whose key has changed may have their base now.
    func retryEarlyEvents(_ now: Now, _ effects: inout Effects) {
        while !store.earlyEvents.isEmpty {
            let ready = store.earlyEvents.takeChanged()
            if ready.isEmpty { return }
            for early in ready {
                guard early.store.epoch == layout.epoch else {
                    answers.refuse(early.store, .wrongEpoch, early.member, &effects)
                    continue
                }
                let local = load(for: early.store, &effects)
                if case .object(let own) = local, let digest = early.store.digest, !view.isTooOld(early.store.round) {
                    _ = take(early, made: digest, over: own, now, &effects)
                } else {
                    merge(early.store, over: local, from: early.member, now, &effects)
                }
            }
        }
    }

    /// What has not come within a whole tick is not on its way.
    func giveUpEarlyEvents(_ effects: inout Effects) {
        for early in store.earlyEvents.takeOld() { askForWhole(early, &effects) }
    }
}

extension OrderedBatch.Write {
    /// Nil if the write travels as events, or its bytes are no object.
    var decodedObject: CausalObject? { object.flatMap { try? CausalObject(decoding: $0) } }

    /// The events before the first that cannot be read.
    var decodedEvents: [CausalEvent] {
        var decoded: [CausalEvent] = []
        for bytes in events {
            guard let event = try? CausalEvent(decoding: bytes) else { break }
            decoded.append(event.detached)
        }
        return decoded
    }
}
