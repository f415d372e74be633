// Delivers hints to owners that are back: at ticks, within the budget, and acknowledged one by one. It needs no memory. Whatever was
// on its way when a connection broke or a process died is sent again.
//
// What must hold (INV 23): a hint is removed only when the present owner of its slot has it durably, and that owner's successor too:
// a scan may have passed the key before the owner took the hint. Nobody can tell which slot an owner had under an older layout. Then
// all who have a part in the group must have the hint, which does no harm to those that have it already.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire

/// Owns the deliveries that are under way.
final class HintDeliverer: RepairPart {
    let context: RepairContext
    private var deliveries: [MemberNumber: HintDelivery] = [:]
    /// Hints on their way, by correlation id.
    private var places: [UInt64: HintPlace] = [:]
    private var timer: Instant?
    /// Ticks so far. Each target is the first in its turn, because the budget may not last for all.
    private var ticks = 0

    private static let keysPerWalk = 256
    /// Hundreds of thousands of hints may be set aside. One tick passes no more of them than this.
    private static let busyPerTick = 4_096

    init(_ context: RepairContext) { self.context = context }

    private var table: HintTable { replica.hints.table }
    var isDelivering: Bool { !places.isEmpty }

    func awaits(_ exchange: UInt64, from member: MemberNumber) -> Bool {
        places[exchange].flatMap { deliveries[$0.name.target]?.sent[$0]?.left.contains(member) } ?? false
    }

    // MARK: Ticks

    /// Sets the next tick if some target could be reached, and no sooner than that target's backoff allows.
    func wake(_ now: Now, _ effects: inout Effects) {
        guard !table.isEmpty else { return }
        let soon = now.monotonic + settings.hintInterval
        if let timer, timer <= soon { return }
        let next = table.targets.filter { view.isReachable($0) || isDeliverable($0) }.map {
            max(soon, deliveries[$0]?.until ?? soon)
        }.min()
        guard let next, timer.map({ next < $0 }) ?? true else { return }
        timer = next
        effects.append(.setTimer(.hints, at: next))
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        timer = nil
        guard !view.isStopping else { return }
        let targets = table.targets.filter(isDeliverable)
        ticks += 1
        for place in targets.indices {
            let target = targets[(place + ticks) % targets.count]
            giveUpUnanswered(target, now)
            deliver(to: target, now, &effects)
        }
        wake(now, &effects)
    }

    private func deliver(to target: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let delivery = deliveries[target] ?? HintDelivery()
        let window = omits(.yielding) ? settings.hintsAtOnce : delivery.window.size
        let room = min(window, settings.hintsAtOnce) - delivery.sent.count
        guard !delivery.isWaiting(at: now.monotonic), room > 0 else { return }
        let may = context.mayBegin(.hints, now)
        deliveries[target, default: HintDelivery()].waitsForBudget = !may
        guard may else { return }
        let (found, next) = nextPlaces(of: target, behind: delivery, atMost: room, now)
        deliveries[target]?.position = next
        for place in found {
            if let result = replica.hints.readForDelivery(place) {
                deliver(result, of: place, now, &effects)
            } else {
                deliveries[target]?.reading(place, at: now.monotonic)
            }
        }
    }

    /// The next hints that are neither on their way nor set aside, as far as the budget goes, and where the walk goes on.
    private func nextPlaces(of target: MemberNumber, behind delivery: HintDelivery, atMost room: Int, _ now: Now) -> (
        found: [HintPlace], next: HintPlace?
    ) {
        let prefix = HintKey.prefix(target)
        var found: [HintPlace] = []
        var start = delivery.position
        var busy = 0
        for partition in (table.waiting[target]?.partitions ?? [:]).keys.sorted() {
            if let start, partition < start.partition { continue }
            if !view.isWell(target), !isForOthers(target, partition) { continue }
            var from = start.map { $0.partition == partition ? $0.name.successor : prefix } ?? prefix
            while true {
                let keys = store.keys(in: HintKey.group(partition), from: from, limit: Self.keysPerWalk)
                for bytes in keys {
                    guard let name = HintKey(encoded: bytes), name.target == target else { break }
                    let place = HintPlace(partition: partition, name: name)
                    if delivery.isBusy(place, at: now.monotonic) {
                        busy += 1
                        if busy == Self.busyPerTick { return (found, place) }
                        continue
                    }
                    // One hint always fits.
                    if found.count >= room || !found.isEmpty && !context.budget.hasCredit(.hints) {
                        return (found, found.last ?? start)
                    }
                    found.append(place)
                    context.budget.spend(.hints, bytes: Int(name.bytes))
                }
                guard keys.count == Self.keysPerWalk, let last = keys.last.flatMap(HintKey.init(encoded:)),
                    last.target == target
                else { break }
                from = last.successor
            }
            start = nil
        }
        return (found, nil)
    }

    /// Sends a hint that was read.
    /// - Parameter result: nil if the hint has changed while it was read.
    func deliver(_ result: ReadResult?, of place: HintPlace, _ now: Now, _ effects: inout Effects) {
        let (name, target) = (place.name, place.name.target)
        // An answer to an earlier delivery would speak of other content.
        end(place)
        guard let result, view.isReachable(target) || !layout.isFirst,
            let hint = replica.hints.content(of: result, at: place, &effects)
        else { return }
        guard let n = layout.replicaCount(of: name.key) else {
            // Only an old copy outlives the mark of a dropped type. Its hint would hold up the rounds for ever.
            let isOfDroppedType = replica.hints.isFromOldCopy(name) && service == .serving
            return isOfDroppedType
                ? replica.hints.remove(place, endsIdentity: true) : setAside(place, .unknownBucketType, now)
        }
        let group = Group(partition: place.partition, n: UInt8(n))
        let recipients = recipients(of: name, keptAt: hint.epoch, in: group)
        guard !recipients.isEmpty,
            recipients.allSatisfy({
                $0 == me ? view.owns(group) || replica.state.takesOver(group) : view.isReachable($0)
            })
        else { return setAside(place, .insufficientReplicas, now) }
        var message = repair(of: name.key, in: group, hint.object.encoded(), round: view.rounds.current)
        (message.exchange, message.durable, message.isFromOldCopy) = (
            view.node.nextCorrelationID(), true, replica.hints.isFromOldCopy(name)
        )
        places[message.exchange] = place
        deliveries[target, default: HintDelivery()].send(
            place, message.exchange, to: recipients, isMintedHere: replica.hints.hasMinted(in: hint.object, group),
            at: now.monotonic)
        for member in recipients {
            if member == me {
                events.append(.toItself(.store(message)))
            } else {
                effects.append(.send(.store(message), to: member))
            }
        }
    }

    // MARK: Recipients

    /// Who must acknowledge a hint that was kept under that epoch; empty if nobody is left who could.
    private func recipients(of name: HintKey, keptAt epoch: Epoch, in group: Group) -> [MemberNumber] {
        if layout.isFirst { return [name.target] }
        if epoch == layout.epoch, !layout.isLost(name.target), let slot = layout.slot(of: name.target, in: group) {
            return [name.target] + [layout.successor(of: group.partition, slot: slot)].compactMap(\.self)
        }
        return layout.holders(of: group).filter { !layout.isLost($0) }
    }

    private func isDeliverable(_ target: MemberNumber) -> Bool {
        view.isWell(target)
            || !layout.isFirst && table.waiting[target]?.partitions.keys.contains { isForOthers(target, $0) } == true
    }

    /// Whether the target no longer owns what is kept for it in that partition.
    private func isForOthers(_ target: MemberNumber, _ partition: PartitionIndex) -> Bool {
        !layout.isFirst && (layout.isLost(target) || !layout.slots(of: partition).contains(target))
    }

    // MARK: Answers

    func receive(_ reply: StoreReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let place = places[reply.exchange] else { return }
        let target = place.name.target
        if reply.status == .stored(durable: true), deliveries[target]?.isAcknowledged(place, by: member) == true {
            return
        }
        guard let sent = end(place) else { return }
        deliveries[target]?.window.answered(sentAt: sent.at, at: now.monotonic, atMost: settings.hintsAtOnce)
        switch reply.status {
        case .stored(durable: true):
            deliveries[target]?.succeeded()
            // What was stored over the hint meanwhile is still to be delivered.
            guard sent.isCurrent else { return }
            counters.hintsDelivered += 1
            replica.hints.remove(place, endsIdentity: sent.isMintedHere && !omits(.fallbackIdentity))
        case .stored(durable: false), .lacksBase: backOff(target, .internalError, now)
        case .refused(let code):
            counters.hintsRefused += 1
            guard code.speaksOfTheHint else { return backOff(target, code, now) }
            guard sent.isCurrent else { return }
            setAside(place, code, now)
            effects.append(.note(.hintRefused(place.name.key, by: member, code)))
        }
    }

    func unsent(_ exchange: UInt64, to member: MemberNumber, _ now: Now) {
        guard let place = places[exchange] else { return }
        end(place)
        backOff(place.name.target, .insufficientReplicas, now)
    }

    private func giveUpUnanswered(_ target: MemberNumber, _ now: Now) {
        let lost = deliveries[target]?.unanswered(for: settings.repairTimeout, at: now.monotonic) ?? []
        for place in lost { end(place) }
        if !lost.isEmpty { backOff(target, .timeout, now) }
    }

    @discardableResult
    private func end(_ place: HintPlace) -> HintDelivery.Sent? {
        let sent = deliveries[place.name.target]?.end(place)
        if let exchange = sent?.exchange { places[exchange] = nil }
        return sent
    }

    private func backOff(_ target: MemberNumber, _ code: ErrorCode, _ now: Now) {
        deliveries[target]?.failed(code, at: now.monotonic, settings)
    }

    private func setAside(_ place: HintPlace, _ code: ErrorCode, _ now: Now) {
        deliveries[place.name.target, default: HintDelivery()].setAside(place, code, at: now.monotonic, settings)
    }

    // MARK: Changes of the store and the cluster

    func kept(replacing old: HintPlace?, _ now: Now, _ effects: inout Effects) {
        if let old { deliveries[old.name.target]?.changed(old) }
        wake(now, &effects)
    }

    /// A hint that the store could not remove is left alone for a while, and then delivered once more.
    func removed(_ place: HintPlace, _ failure: StorageFailure?, _ now: Now) {
        if let failure { return setAside(place, failure.code, now) }
        if let exchange = deliveries[place.name.target]?.isGone(place) { places[exchange] = nil }
    }

    /// The delivery to this target begins anew.
    func interrupt(_ target: MemberNumber) {
        for sent in (deliveries.removeValue(forKey: target)?.sent ?? [:]).values {
            if let exchange = sent.exchange { places[exchange] = nil }
        }
    }

    func interruptAll() { (deliveries, places) = ([:], [:]) }

    // MARK: Status

    func status(at now: Instant) -> [HintStatus] {
        table.targets.compactMap { target in
            guard let waiting = table.waiting[target] else { return nil }
            let delivery = deliveries[target]
            return HintStatus(
                target: target, count: waiting.count, bytes: waiting.bytes, since: table.since[target].map { now - $0 },
                oldestRound: waiting.rounds.keys.min() ?? 0, underWay: delivery?.sent.count ?? 0,
                refused: delivery?.aside.count ?? 0,
                waitsFor: reason(target, hindrance(delivery, at: now)))
        }
    }

    private func reason(_ target: MemberNumber, _ hindrance: String) -> String {
        if table.waiting[target]?.partitions.keys.allSatisfy({ isForOthers(target, $0) }) == true {
            return "they go to those who have its slots now" + (hindrance.isEmpty ? "" : ": \(hindrance)")
        }
        if !view.isReachable(target) { return "it is not connected" }
        return view.isWell(target) ? hindrance : "it is silent"
    }

    private func hindrance(_ delivery: HintDelivery?, at now: Instant) -> String {
        guard let delivery else { return "" }
        if delivery.waitsForBudget { return context.budgetReason }
        guard let code = delivery.lastRefusal else { return "" }
        if let until = delivery.until, now < until {
            return "it answered \(code); tried again in \((until - now).milliseconds) ms"
        }
        return delivery.aside.isEmpty ? "" : "it refuses \(delivery.aside.count) of them: \(code)"
    }
}

extension ErrorCode {
    /// Whether a target that refuses a hint for this reason may well take other hints.
    fileprivate var speaksOfTheHint: Bool {
        switch self {
        case .badRequest, .unknownBucketType, .nMismatch, .notOwner, .keyTooLarge, .valueTooLarge, .contextTooLarge,
            .tooManySiblings, .corrupt, .causalityFault:
            true
        default: false
        }
    }
}
