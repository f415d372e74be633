// Removes keys whose TTL has passed and that nobody asks for any more. The first owner of a key does it. Each further owner waits a
// little longer, and usually finds it done. The pages that a key has given up, and the expired entries of idle ledgers, are removed
// in the same steps.
//
// What must hold:
//   - **A key whose TTL was extended, with an acknowledgement, is not removed.** So the coordinator makes the removal an update like
//     others: a quorum is read first, and a tombstone stays.
//   - **No key is removed by a clock that only a minority has** (`ClusterView.isClockAgreed`).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieTypes
import NIOCore

/// Knows which keys expire when, and has them removed.
final class Expiry: RepairPart {
    let context: RepairContext
    var prepaid = Prepaid()
    private var queue: ExpiryQueue
    private var collections: CollectionQueue
    private var ledgers: IdleLedgers
    /// Keys that were stored in this tick with a TTL of `WallTime.immediately`.
    private var urgent: [KeptKey] = []
    private var underWay = 0

    private static let removalsAtOnce = 64
    /// The store is walked when one of so many keys has expired without being in the queue.
    private static let keysPerOverdue = 8
    /// Seconds between one owner's turn and the next one's.
    private static let turn: Int64 = 5

    init(_ context: RepairContext) {
        self.context = context
        queue = ExpiryQueue(context.view.node.settings)
        collections = CollectionQueue(limit: context.view.node.settings.endingsRemembered)
        ledgers = IdleLedgers(pause: context.view.node.settings.exchangeInterval * 60)
    }

    /// The next step of a collection follows the one under way at once.
    var hasWork: Bool {
        queue.hasWork || ledgers.hasWork || collections.hasWork || collections.hasUnfinished && underWay > 0
    }
    var backlog: Int { queue.backlog }
    var isCrowded: Bool { queue.isCrowded }
    var hasUrgentKeys: Bool { !urgent.isEmpty }

    /// O(groups) if any key is overdue.
    var needsWalk: Bool {
        if collections.needsWalk { return true }
        return queue.overdue > 0 && queue.overdue * Self.keysPerOverdue >= storedKeys()
    }

    private func storedKeys() -> Int { store.groups.reduce(0) { $0 + store.count(in: $1) } }

    func look(at now: Now) {
        let before = queue.present
        queue.look(at: now.wall)
        if queue.present != before { queue.compactIfStale(storedKeys: storedKeys) }
        collections.look(at: now.monotonic)
    }

    func tick(_ now: Now) {
        look(at: now)
        if view.isClockAgreed { ledgers.tick(now, round: view.rounds.current) }
    }

    func walkBegins() {
        queue.forgetMissed()
        collections.walkBegins()
    }

    /// - Parameter bytes: what the write pays for the removal, if writes pay now.
    /// - Returns: whether it has paid.
    func stored(_ key: KeptKey, expiring end: WallTime, paying bytes: Int?) -> Bool {
        if end == .ofLedgers, key.key.isReserved {
            ledgers.written(key)
            return false
        }
        if end == .ofLeftovers { collections.add(key) } else { note(key, end) }
        if end == .immediately { urgent.append(key) }
        // A key that has expired already comes with a repair, not with a write.
        guard let bytes, end.milliseconds / 1_000 >= queue.present else { return false }
        prepaid.pay(bytes: bytes)
        return true
    }

    private func note(_ key: KeptKey, _ end: WallTime) {
        guard let place = view.owners(of: key.group).firstIndex(of: me) else { return }
        queue.note(key, at: end.milliseconds / 1_000 + 1 + Int64(place) * Self.turn)
    }

    /// All owners' turns may be long past, so the first owner that is well removes an expired key.
    func found(_ object: CausalObject, _ group: Group, _ key: ObjectKey, _ now: Now) {
        let rule = view.rule(of: key)
        guard let end = rule.end(of: object) else { return }
        if end == .ofLedgers, key.isReserved {
            ledgers.found(KeptKey(group: group, key: key))
        } else if end == .ofLeftovers, rule.leavingPages?.hasLeftovers(object) == true {
            collections.add(KeptKey(group: group, key: key))
        } else if now.wall < end || !view.isClockAgreed {
            note(KeptKey(group: group, key: key), end)
        } else if hasTurn(in: group) {
            queue.add(KeptKey(group: group, key: key))
        }
    }

    private func hasTurn(in group: Group) -> Bool { view.owners(of: group).first { $0 == me || view.isWell($0) } == me }

    private var mayRemove: Bool {
        service == .serving && replica.disk.takesMore && underWay < Self.removalsAtOnce
            && prepaid.hasCredit(or: context.budget)
    }

    /// Looks at so many keys whose time has come. The scrub finds a key again that cannot be removed now.
    func step(atMost count: Int, _ now: Now, _ effects: inout Effects) {
        look(at: now)
        queue.compact { store.keys(in: $0.group, from: $0.key.bytes, limit: 1).first == $0.key.bytes }
        collect(atMost: count, now, &effects)
        sweepNextLedger(now, &effects)
        for _ in 0 ..< count {
            guard mayRemove, view.isClockAgreed, let kept = queue.next() else { return }
            guard view.owns(kept.group) else { continue }
            let rule = view.rule(of: kept.key)
            switch store.load(kept.group, kept.key, &effects) {
            // A write that has extended the TTL has queued the key anew.
            case .object(let object) where rule.end(of: object).map({ $0 <= now.wall || !rule.takesTTL }) == true:
                prepaid.spend(bytes: object.payloadBytes, or: &context.budget)
            case .pending: prepaid.spend(bytes: 0, or: &context.budget)
            case .object, .absent, .corrupt: continue
            }
            underWay += 1
            events.append(.expire(kept, isUrgent: false))
        }
    }

    /// That needs no clock.
    private func collect(atMost count: Int, _ now: Now, _ effects: inout Effects) {
        for _ in 0 ..< count {
            guard mayRemove, context.reclaimLoads < Self.removalsAtOnce, let kept = collections.next() else { return }
            guard view.owns(kept.group) || replica.state.takesOver(kept.group) else { continue }
            collect(kept, store.load(kept.group, kept.key, &effects), now)
        }
    }

    func collect(_ kept: KeptKey, _ local: LocalObject, _ now: Now) {
        switch local {
        case .pending(let ticket): context.awaitLoad(ticket, kept.group, kept.key, then: .leftovers)
        case .absent, .corrupt: break
        case .object(let object):
            prepaid.spend(bytes: object.payloadBytes, or: &context.budget)
            guard view.rule(of: kept.key).leavingPages?.hasLeftovers(object) == true else {
                return found(object, kept.group, kept.key, now)
            }
            collections.putBack(kept)
            guard service == .serving, hasTurn(in: kept.group) else { return }
            underWay += 1
            events.append(.collect(kept))
        }
    }

    /// One in a step, because a ledger may have megabytes.
    private func sweepNextLedger(_ now: Now, _ effects: inout Effects) {
        guard mayRemove, context.reclaimLoads < Self.removalsAtOnce, let kept = ledgers.next() else { return }
        guard view.owns(kept.group) || replica.state.takesOver(kept.group) else { return ledgers.forget(kept) }
        sweep(kept, store.load(kept.group, kept.key, &effects), now)
    }

    /// A ledger whose sweep is due is looked at again after a pause, whichever owner has the turn.
    func sweep(_ kept: KeptKey, _ local: LocalObject, _ now: Now) {
        if case .pending(let ticket) = local { return context.awaitLoad(ticket, kept.group, kept.key, then: .ledger) }
        let object = local.known
        prepaid.spend(bytes: object.payloadBytes, or: &context.budget)
        guard let next = OperationLedger.nextSweep(of: object) else { return ledgers.forget(kept) }
        if !next.isDue(at: now.wall, round: view.rounds.current) {
            ledgers.wait(for: next, kept)
            if let round = next.round, OperationLedger.wantsRound(object) { events.append(.roundWanted(round)) }
        } else if service == .serving, hasTurn(in: kept.group) {
            underWay += 1
            events.append(.expire(kept, isUrgent: false))
        }
    }

    func removalEnded() { underWay -= 1 }

    /// Two concurrent removals may leave a TTL without content, and some owner acknowledges both. That owner drops the TTL before it
    /// acknowledges, so a write that begins after both cannot inherit the TTL, whichever owner mints that write.
    func removeUrgent(_ effects: inout Effects) {
        for kept in exchange(&urgent, with: [])
        where service == .serving && replica.disk.takesMore && !omits(.droppingOrphanedTTLs) {
            let rule = view.rule(of: kept.key)
            guard case .object(let object) = store.load(kept.group, kept.key, &effects),
                rule.end(of: object) == .immediately
            else { continue }
            // A TTL without content is dropped whatever the time is.
            if view.isClockAgreed || !rule.isThere(object, at: .immediately) {
                events.append(.expire(kept, isUrgent: true))
            }
        }
    }
}
