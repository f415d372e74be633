// Reclaiming markers: looking whether all owners have their events, and removing those that have rested (design,
// section 4, rules 9 and 10; INV 13, 14).
//
// What must hold: **a marker goes only when nothing that could contradict it can arrive any more.** All owners have
// handled the last event of each entry of its context, so each of them holds or has held what covers all that the marker
// covers; and what left a store before that is refused everywhere, since all members are rounds further. Then nothing is
// left of the key, and its absence means nothing.
//
// It is done in small steps with pauses between them, as far as the budget for background work goes, so that requests do
// not wait. Each record that is read for it is counted there, unless writes have paid for it (`Prepaid`).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// So many markers or keys are looked at in one step.
    private static let step = 256
    /// So many that wait are looked at in one step, which reads no record.
    private static let looks = 1_024
    /// Between two steps, and where the budget is used up.
    private static let pause = (usual: TimeSpan.milliseconds(5), long: TimeSpan.milliseconds(20))

    /// The keys of a second end together, and the markers of a round have rested together. A step takes such a share of what waits that
    /// they are spread over about that time, and do not take the processor from requests all at once.
    private static func step(for backlog: Int, over steps: Int) -> Int { min(step, max(step / 16, backlog / steps)) }

    /// An object was stored: where it is a marker, it is remembered.
    func noteStored(_ object: CausalObject, _ group: Group, _ key: ByteBuffer) {
        guard object.isMarker else { return }
        markers.add(Marker(group: group, key: key, context: object.context))
        if isReclaiming { markers.prepaid.pay(bytes: 0) }
    }

    /// An object is about to be stored: what of it is to go later is remembered.
    func noteLeavings(of object: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey) {
        noteHandedBack(object, rule, group, key)
        noteEnd(of: object, rule, group, key)
    }

    /// The same of one that the walk or the scrub has read.
    func findLeavings(of object: CausalObject, _ group: Group, _ key: ObjectKey, _ now: Now) {
        findHandedBack(object, group, key)
        findEnd(of: object, group, key, now)
    }

    /// Whether another record may wait for the disk.
    var mayReadToReclaim: Bool { loads.reclaims < Self.step }

    /// Only then do writes pay: nothing is saved up.
    var isReclaiming: Bool { isReclaimScheduled || markers.walk?.isReading == true }

    /// Whether another marker may be removed, or another key be looked at by the walk.
    private var hasCredit: Bool { markers.prepaid.hasCredit(or: background) }

    /// At each tick of anti-entropy, and when a round is reached.
    func tendMarkers(_ now: Now, _ effects: inout Effects) {
        guard service == .serving, rounds.current > 0, !hasStopped else { return }
        tendLostRecords(&effects)
        markers.lookAgain()
        layToRest()
        markers.walkAgainIfNeeded()
        endings.look(at: now.wall)
        if markers.walk == nil, areManyOverdue || handedBack.needsWalk {
            markers.walk = MarkerWalk(findsMarkers: false)
        }
        scheduleReclaim(now, &effects)
    }

    private var restOfMarkers: UInt64 { settings.omitted.contains(.rest) ? 0 : Markers.rest }

    private func scheduleReclaim(_ now: Now, _ effects: inout Effects) {
        guard !isReclaimScheduled, service == .serving, !hasStopped else { return }
        let removes =
            markers.isRested(at: rounds.current, rest: restOfMarkers) || endings.hasWork || handedBack.backlog > 0
        let folds = folding.candidates.backlog > 0
        isReclaimScheduled = removes || folds || scrub.restoration.hasWork || markers.hasLooksLeft || markers.canWalk
        if isReclaimScheduled {
            // Who is told to wait makes the budget grow. A walk that finds nothing is not worth that.
            let goesOn = removes ? mayBegin(.reclaim, now) : background.hasCredit(.reclaim)
            let isPaid = markers.prepaid.hasCredit || endings.prepaid.hasCredit || handedBack.prepaid.hasCredit
            let pause = goesOn || isPaid || folds ? Self.pause.usual : Self.pause.long
            effects.append(.setTimer(.reclaim, at: now.monotonic + pause))
        } else if !isReclaiming {
            (markers.prepaid, endings.prepaid, handedBack.prepaid) = (Prepaid(), Prepaid(), Prepaid())
        }
    }

    /// The timer: one step.
    func reclaim(_ now: Now, _ effects: inout Effects) {
        isReclaimScheduled = false
        guard service == .serving, !hasStopped, !isReadOnly else { return }
        restoreLostRecords(now, &effects)
        let may = mayBegin(.reclaim, now) || markers.prepaid.hasCredit
        markers.waitsSince = may ? nil : markers.waitsSince ?? now.monotonic
        var left = may ? Self.step : 0
        let spared = Self.step - Self.step(for: markers.rested(at: rounds.current, rest: restOfMarkers), over: 512)
        while left > spared, mayReadToReclaim, hasCredit,
            let marker = markers.popRested(at: rounds.current, rest: restOfMarkers)
        {
            left -= 1
            reclaim(marker, &effects)
        }
        // Nobody knows how many a walk will find.
        endKeys(atMost: markers.walk == nil ? Self.step(for: endings.backlog, over: 256) : Self.step, now, &effects)
        discharge(atMost: Self.step(for: handedBack.backlog, over: 256), &effects)
        fold(atMost: Self.step(for: folding.candidates.backlog, over: 32), &effects)
        guard service == .serving else { return }
        layToRest()
        markers.walkAgainIfNeeded()
        if !endings.isCrowded { walk(atMost: left, now, &effects) }
        scheduleReclaim(now, &effects)
    }

    /// Those whose events every owner has begin to rest.
    private func layToRest() {
        let othersWait = !markers.hasRoom || markers.isIncomplete
        for _ in 0 ..< Self.looks {
            guard rounds.current > 0, let marker = markers.popWaiting() else { return }
            // What the walk has met of lost partitions is removed anyway.
            if !layout.isOwner(me, of: marker.group), !takesOver(marker.group) { continue }
            if layout.handover(in: marker.group) != nil {
                // All that the slot's owner had when the scan began has to be there first. That may take for ever, and the
                // others need not wait for it.
                if othersWait { markers.leaveToNextVersion() } else { markers.putBack(marker) }
            } else if isEverywhere(marker) {
                markers.rest(marker, since: rounds.current)
            } else {
                markers.putBack(marker)
            }
        }
    }

    private func isEverywhere(_ marker: Marker) -> Bool {
        let others = settings.omitted.contains(.forgetting) ? [] : otherOwners(of: marker.group)
        return knowledge.isEverywhere(marker.context, in: marker.group, others: others)
    }

    // MARK: Removing

    private func reclaim(_ marker: Marker, _ effects: inout Effects) {
        guard let key = ObjectKey(encoded: marker.key) else { preconditionFailure("a stored key is encoded") }
        switch engine.get(marker.group, marker.key) {
        case .pending(let ticket): loads.insert(.reclaim(marker), marker.group, key, ticket)
        case let result: reclaim(marker, key, result, &effects)
        }
    }

    /// The record is known: it goes if it is exactly what it was.
    func reclaim(_ marker: Marker, _ key: ObjectKey, _ result: ReadResult, _ effects: inout Effects) {
        markers.prepaid.spend(bytes: result.size, or: &background)
        guard service == .serving, let object = markedObject(result, key, &effects) else { return }
        let isTheSame = object.isMarker && object.context == marker.context
        guard isTheSame || settings.omitted.contains(.exactState) else { return }
        guard layout.handover(in: marker.group) == nil, isEverywhere(marker) else {
            markers.putBack(marker)
            return
        }
        do throws(StorageFailure) {
            try remove(key, covered: object.context, marker.group)
            counters.reclaimed += 1
            barriers.await(.told, strength(forcedDurable: false))
        } catch {
            markers.putBack(marker)
            effects.append(.note(.writesRefused(error)))
        }
    }

    /// Removes a key's object and its context. The record that says so makes a replay forget what earlier records say of
    /// the key's events: nobody can be offered them here any more.
    func remove(
        _ key: ObjectKey, covered context: VersionVector, _ group: Group
    ) throws(StorageFailure) {
        let changes = KnowledgeNote.parts(of: Array(context.lastDots)).map { part in
            let note = knowledge.note(.gone(VersionVector(part)), in: group)
            return Change(group: group, key: key.bytes, action: .remove, note: note)
        }
        try engine.apply(Batch(changes))
        knowledge.update(group) { $0.forget(key.bytes, coveredBy: context) }
        loads.changed(key)
    }

    // MARK: Finding

    /// Looks at the next keys of the store, for markers, keys that end, and what is handed back.
    private func walk(atMost count: Int, _ now: Now, _ effects: inout Effects) {
        var left = count
        while left > 0, markers.canWalk, var walk = markers.walk {
            if walk.groups == nil {
                endings.forgetMissed()
                handedBack.isIncomplete = false
                walk.groups = ArraySlice(engine.groups.filter { $0.n > 0 })
            }
            guard let group = walk.groups?.first else {
                markers.walk = nil
                return
            }
            defer { markers.walk = walk }
            let keys = engine.keys(in: group, from: walk.start, limit: left)
            for (place, bytes) in keys.enumerated() {
                guard hasCredit else {
                    walk.start = bytes.detached
                    return
                }
                guard look(at: bytes, of: group, now, &effects) else {
                    (walk.start, walk.isReading, walk.left) = (bytes.next, true, left - place - 1)
                    return
                }
            }
            if keys.count < left { walk.groups?.removeFirst() }
            walk.start = keys.count < left ? ByteBuffer() : keys.last?.next ?? ByteBuffer()
            left -= max(keys.count, 1)
        }
    }

    /// Looks at one key; false where its record is read from disk first.
    private func look(at bytes: ByteBuffer, of group: Group, _ now: Now, _ effects: inout Effects) -> Bool {
        guard let key = ObjectKey(encoded: bytes) else { preconditionFailure("a stored key is encoded") }
        switch engine.get(group, bytes) {
        case .pending(let ticket):
            loads.insert(.walk, group, key, ticket)
            return false
        case let result:
            look(at: result, of: key, group, now, &effects)
            return true
        }
    }

    private func look(at result: ReadResult, of key: ObjectKey, _ group: Group, _ now: Now, _ effects: inout Effects) {
        markers.prepaid.spend(bytes: result.size, or: &background)
        guard let object = markedObject(result, key, &effects) else { return }
        guard object.isMarker else { return findLeavings(of: object, group, key, now) }
        guard markers.walk?.findsMarkers == true else { return }
        if layout.handover(in: group) == nil {
            markers.found(Marker(group: group, key: key.bytes, context: object.context))
            if layout.isOwner(me, of: group) { vouch(for: object, of: key, group, &effects) }
        } else {
            markers.leaveToNextVersion()
        }
    }

    /// A record that could not be read at the start may have told of events that the clock lacks since. There may be no other owner to
    /// bring them, or all may have lost them: it is enough that the key's marker covers them.
    private func vouch(for marker: CausalObject, of key: ObjectKey, _ group: Group, _ effects: inout Effects) {
        guard !knowledge.clock(of: group).hasLastDots(of: marker.context) else { return }
        handled(marker.context.lastDots, of: key, group, &effects)
        if !knowledge.clock(of: group).hasLastDots(of: marker.context) { markers.couldNotRead() }
    }

    /// What the record holds, which is a marker maybe.
    private func markedObject(_ result: ReadResult, _ key: ObjectKey, _ effects: inout Effects) -> CausalObject? {
        switch interpret(result, key, &effects) {
        case .object(let object): return object
        case .corrupt: markers.couldNotRead()
        case .absent, .pending: break
        }
        return nil
    }

    /// The record that the walk waited for has come: it goes on.
    func walkLoaded(
        _ result: ReadResult, of key: ObjectKey, _ group: Group, _ now: Now, _ effects: inout Effects
    ) {
        look(at: result, of: key, group, now, &effects)
        guard let left = markers.walk?.left, markers.walk?.isReading == true else { return }
        markers.walk?.isReading = false
        if service == .serving { walk(atMost: left, now, &effects) }
        scheduleReclaim(now, &effects)
    }
}
