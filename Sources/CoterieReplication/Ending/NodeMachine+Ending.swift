// Keys that end by themselves are removed: a deadline passes, and nobody asks for them any more.
//
// What must hold: **what was made to last longer, and was acknowledged, is not removed.** So the removal is an update like
// others: a quorum is read, what it found is taken in, and only then the type looks whether the key has ended. It leaves a
// marker as every removal does, so that nothing comes back.
//
// The first owner of a key does it; each further one waits a little longer, and mostly finds that it was done. It is a part of
// reclaiming, with its steps, its budget and its walk (NodeMachine+Reclaim.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

extension NodeMachine {
    /// So many removals are under way at once.
    private static let endingsAtOnce = 64
    /// The store is walked when one of so many keys has ended without being remembered.
    private static let keysPerOverdue = 8
    /// Seconds between one owner's turn and the next one's.
    private static let turn: Int64 = 5

    /// An object is stored.
    func noteEnd(of object: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey) {
        if let end = rule.end(of: object) { noteEnd(end, payloadBytes: object.payloadBytes, group, key) }
    }

    /// One that has an end.
    func noteEnd(_ end: WallTime, payloadBytes bytes: Int, _ group: Group, _ key: ObjectKey) {
        note(end, group, key)
        if end == .immediately { endings.urgent.append(KeptKey(group: group, key: key)) }
        // One that has ended comes with a repair, not with a write.
        guard isReclaiming, end.milliseconds / 1_000 >= endings.present else { return }
        endings.prepaid.pay(bytes: bytes)
        // The walk may have to find it.
        markers.prepaid.pay(bytes: bytes)
    }

    private func note(_ end: WallTime, _ group: Group, _ key: ObjectKey) {
        guard let place = layout.preferenceList(for: group).primaries.firstIndex(of: me) else { return }
        endings.note(
            KeptKey(group: group, key: key), at: end.milliseconds / 1_000 + 1 + Int64(place) * Self.turn)
    }

    /// The walk or the scrub has read an object. Of one that has ended long ago all owners' turns are past: the first that is well does it.
    func findEnd(of object: CausalObject, _ group: Group, _ key: ObjectKey, _ now: Now) {
        guard let end = rule(of: key).end(of: object) else { return }
        if now.wall < end || !isClockAgreed {
            note(end, group, key)
        } else if layout.preferenceList(for: group).primaries.first(where: { $0 == me || isWell($0) }) == me {
            endings.add(KeptKey(group: group, key: key))
        }
    }

    /// Whether so many keys have ended that are not remembered that the store is to be walked. O(groups) where there are any.
    var areManyOverdue: Bool {
        endings.overdue > 0
            && endings.overdue * Self.keysPerOverdue >= engine.groups.reduce(0) { $0 + engine.count(in: $1) }
    }

    /// A step of reclaiming: looks at so many keys whose time has come.
    func endKeys(atMost count: Int, _ now: Now, _ effects: inout Effects) {
        endings.look(at: now.wall)
        endings.underWay.removeAll { !requests.contains($0) }
        for _ in 0 ..< count {
            guard service == .serving, diskTakesMore, isClockAgreed, endings.underWay.count < Self.endingsAtOnce,
                endings.prepaid.hasCredit(or: background), let key = endings.next()
            else { return }
            end(key, now, &effects)
        }
    }

    /// The end of a tick, before its writes are acknowledged.
    ///
    /// Of two concurrent removals that leave a TTL without content, some owner acknowledges both. It drops that TTL here, so a write that
    /// begins after both cannot inherit it, whichever owner mints that write.
    @inline(__always)
    func tendExpiry(_ now: Now, _ effects: inout Effects) {
        if clocks.hasProgressed {
            clocks.hasProgressed = false
            unpark(now, &effects)
        }
        if !endings.urgent.isEmpty { endUrgentKeys(now, &effects) }
    }

    /// What cannot be done now is done when the key's turn comes.
    private func endUrgentKeys(_ now: Now, _ effects: inout Effects) {
        let keys = endings.urgent
        endings.urgent = []
        guard !settings.omitted.contains(.droppingOrphanedTTLs) else { return }
        for candidate in keys where service == .serving && diskTakesMore {
            guard case .object(let object) = load(candidate.group, candidate.key, &effects),
                rule(of: candidate.key).end(of: object) == .immediately, let coordination = removal(of: candidate, now)
            else { continue }
            // A TTL without content is dropped whatever the time is.
            guard isClockAgreed || !coordination.rule.isThere(object, at: .immediately) else { continue }
            startWrite(coordination, reserve(for: coordination), now, &effects)
        }
    }

    private func end(_ candidate: KeptKey, _ now: Now, _ effects: inout Effects) {
        guard layout.isOwner(me, of: candidate.group) else { return }
        switch load(candidate.group, candidate.key, &effects) {
        case .object(let object) where rule(of: candidate.key).end(of: object) != nil:
            endings.prepaid.spend(bytes: object.payloadBytes, or: &background)
        case .pending: endings.prepaid.spend(bytes: 0, or: &background)
        case .object, .absent, .corrupt: return
        }
        // Where it cannot be done now the scrub finds the key again.
        guard let coordination = removal(of: candidate, now) else { return }
        coordination.hasReadMajority = true
        let slot = reserve(for: coordination)
        endings.underWay.append(slot)
        counters.endings += 1
        startRead(coordination, slot, coordination.plan.options.readBefore(), .write, now, &effects)
    }

    /// The update that removes what has expired of a key; nil where this node cannot make it.
    private func removal(of candidate: KeptKey, _ now: Now) -> Coordination? {
        guard layout.isOwner(me, of: candidate.group), case .typed(let type) = rule(of: candidate.key),
            let operation = type.ending
        else { return nil }
        let request = ClientRequest(key: candidate.key, operation: .update(operation, context: nil, id: nil))
        guard let plan = try? plan(request) else { return nil }
        return Coordination(
            target: .none, request: request, plan: plan, started: now.monotonic,
            deadline: now.monotonic + plan.options.timeout)
    }
}
