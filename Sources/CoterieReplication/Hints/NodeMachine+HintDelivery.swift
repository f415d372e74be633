// The delivery of hints to owners that are there again: at ticks, as far as the budget for background work goes,
// acknowledged one by one. It needs no memory: whatever was on its way when a connection broke or a process died is sent again.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Sets the next tick, where there is a target that could be reached; not before one that wants to be left alone.
    func wakeHints(_ now: Now, _ effects: inout Effects) {
        guard !hints.isEmpty else { return }
        let soon = now.monotonic + settings.hintInterval
        if let hintTimer, hintTimer <= soon { return }
        let next = hints.targets.filter { isReachable($0) || isDeliverable($0) }.map {
            max(soon, deliveries[$0]?.until ?? soon)
        }.min()
        guard let next, hintTimer.map({ next < $0 }) ?? true else { return }
        hintTimer = next
        effects.append(.setTimer(.hints, at: next))
    }

    /// The tick.
    func deliverHints(_ now: Now, _ effects: inout Effects) {
        hintTimer = nil
        guard !isStopping else { return }
        let targets = hints.targets.filter { isDeliverable($0) }
        // Each is the first in its turn: the budget may not last for all.
        hintTicks += 1
        for place in targets.indices {
            let target = targets[(place + hintTicks) % targets.count]
            giveUpUnanswered(target, now)
            deliver(to: target, now, &effects)
        }
        wakeHints(now, &effects)
    }

    private func deliver(to target: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let delivery = deliveries[target] ?? HintDelivery()
        guard !delivery.isWaiting(at: now.monotonic) else { return }
        let window = settings.omitted.contains(.yielding) ? settings.hintsAtOnce : delivery.window.size
        let room = min(window, settings.hintsAtOnce) - delivery.sent.count
        guard room > 0 else { return }
        let may = mayBegin(.hints, now)
        deliveries[target, default: HintDelivery()].waitsForBudget = !may
        guard may else { return }
        let places = nextPlaces(of: target, behind: delivery, atMost: room, now)
        deliveries[target, default: HintDelivery()].position = places.next
        for place in places.found {
            switch engine.get(HintKey.group(place.partition), place.name.encoded) {
            case .pending(let ticket):
                deliveries[target]?.reading(place, at: now.monotonic)
                hintLoads.insert(.deliver, place.partition, place.name, ticket)
            case let result: deliver(result, of: place, now, &effects)
            }
        }
    }

    /// The next hints of the walk that are neither on their way nor left alone, as far as the budget goes, and where it
    /// goes on. One always fits.
    private func nextPlaces(
        of target: MemberNumber, behind delivery: HintDelivery, atMost room: Int, _ now: Now
    ) -> (found: [HintPlace], next: HintPlace?) {
        let prefix = HintKey.prefix(target)
        var found: [HintPlace] = []
        var start = delivery.position
        var busy = 0
        for partition in (hints.waiting[target]?.partitions.keys ?? [:].keys).sorted() {
            if let start, partition < start.partition { continue }
            if !isWell(target), !isForOthers(target, partition) { continue }
            var from = start.map { $0.partition == partition ? $0.name.successor : prefix } ?? prefix
            while true {
                let keys = engine.keys(in: HintKey.group(partition), from: from, limit: Self.keysPerWalk)
                for bytes in keys {
                    guard let name = HintKey(encoded: bytes), name.target == target else { break }
                    let place = HintPlace(partition: partition, name: name)
                    if delivery.isBusy(place, at: now.monotonic) {
                        busy += 1
                        if busy == Self.busyPerTick { return (found, place) }
                        continue
                    }
                    let hasRoom = found.isEmpty || background.hasCredit(.hints)
                    if found.count >= room || !hasRoom { return (found, found.last ?? start) }
                    found.append(place)
                    background.spend(.hints, bytes: Int(name.bytes))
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

    private static let keysPerWalk = 256
    /// Hundreds of thousands may be left alone for now: no more of them are passed in one tick.
    private static let busyPerTick = 4_096

    /// Sends a hint that was read.
    func deliver(_ result: ReadResult, of place: HintPlace, _ now: Now, _ effects: inout Effects) {
        let (name, target) = (place.name, place.name.target)
        isSentAnew(place)
        guard isReachable(target) || !layout.isFirst, let hint = content(of: result, at: place, now, &effects) else {
            return
        }
        let object = hint.object
        guard let type = layout.bucketType(of: name.key) else {
            deliveries[target, default: HintDelivery()].setAside(
                place, .unknownBucketType, at: now.monotonic, settings)
            return
        }
        let group = Group(partition: place.partition, n: UInt8(type.n))
        let recipients = recipients(of: name, keptAt: hint.epoch, in: group)
        guard !recipients.isEmpty, recipients.allSatisfy({ canTakeHints($0, in: group) }) else {
            deliveries[target, default: HintDelivery()].setAside(
                place, .insufficientReplicas, at: now.monotonic, settings)
            return
        }
        let exchange = exchanges.nextExchange()
        hintExchanges[exchange] = place
        deliveries[target, default: HintDelivery()].send(
            place, exchange, to: recipients,
            isMintedHere: fallbackMinter.identity(in: group).map { object.context[$0] > 0 } ?? false, at: now.monotonic)
        var store = Store(
            exchange: exchange, epoch: layout.epoch, round: rounds.current, group: group, key: name.key,
            object: object.encoded(),
            event: nil, durable: true)
        store.isFromOldCopy = isFromOldCopy(name)
        for member in recipients {
            if member == me { toItself.append(.store(store)) } else { effects.append(.send(.store(store), to: member)) }
        }
    }

    /// An answer to what is on its way of the hint would speak of other content.
    func isSentAnew(_ place: HintPlace) {
        if let exchange = deliveries[place.name.target]?.end(place)?.exchange { hintExchanges[exchange] = nil }
    }

    /// Takes the answer to a hint; false where it answers something else.
    func hintIsAnswered(
        _ reply: StoreReply, by member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard !hintExchanges.isEmpty, let place = hintExchanges[reply.exchange], isWaiting(for: member, place) else {
            return false
        }
        let target = place.name.target
        if reply.status == .stored(durable: true),
            deliveries[target]?.isAcknowledged(place, by: member) == true
        {
            return true
        }
        guard let sent = endDelivery(of: place, reply.exchange) else { return false }
        deliveries[target]?.window.answered(sentAt: sent.at, at: now.monotonic, atMost: settings.hintsAtOnce)
        switch reply.status {
        case .stored(durable: true):
            deliveries[target]?.succeeded()
            // What came meanwhile is still to be delivered.
            guard sent.isCurrent else { return true }
            counters.hintsDelivered += 1
            if sent.isMintedHere, !settings.omitted.contains(.fallbackIdentity) {
                fallbackMinter.renew(in: place.partition)
            }
            remove(place, now, &effects)
        case .stored(durable: false), .lacksBase:
            deliveries[target]?.failed(.internalError, at: now.monotonic, settings)
        case .refused(let code):
            counters.hintsRefused += 1
            if code.speaksOfTheHint {
                // What was stored over it is another hint.
                guard sent.isCurrent else { return true }
                deliveries[target]?.setAside(place, code, at: now.monotonic, settings)
                effects.append(.note(.hintRefused(place.name.key, by: member, code)))
            } else {
                deliveries[target]?.failed(code, at: now.monotonic, settings)
            }
        }
        return true
    }

    private func isWaiting(for member: MemberNumber, _ place: HintPlace) -> Bool {
        deliveries[place.name.target]?.sent[place]?.left.contains(member) ?? false
    }

    /// A hint certainly did not leave; false where the message was something else.
    func hintIsUnsent(_ exchange: UInt64, to member: MemberNumber, _ now: Now) -> Bool {
        guard !hintExchanges.isEmpty, let place = hintExchanges[exchange], isWaiting(for: member, place) else {
            return false
        }
        _ = endDelivery(of: place, exchange)
        deliveries[place.name.target]?.failed(.insufficientReplicas, at: now.monotonic, settings)
        return true
    }

    private func endDelivery(of place: HintPlace, _ exchange: UInt64) -> HintDelivery.Sent? {
        hintExchanges[exchange] = nil
        return deliveries[place.name.target]?.end(place)
    }

    private func giveUpUnanswered(_ target: MemberNumber, _ now: Now) {
        guard let delivery = deliveries[target] else { return }
        let lost = delivery.unanswered(for: settings.repairTimeout, at: now.monotonic)
        for place in lost {
            if let exchange = delivery.sent[place]?.exchange { _ = endDelivery(of: place, exchange) }
        }
        if !lost.isEmpty { deliveries[target]?.failed(.timeout, at: now.monotonic, settings) }
    }

    /// The target is gone; when it is there again, all begins anew.
    func interruptHints(to target: MemberNumber) {
        for exchange in deliveries[target]?.interrupt() ?? [] { hintExchanges[exchange] = nil }
        deliveries[target] = nil
    }
}

extension ErrorCode {
    /// Whether a target that refuses a hint for this reason refuses this one, and may well take others.
    fileprivate var speaksOfTheHint: Bool {
        switch self {
        case .badRequest, .unknownBucketType, .nMismatch, .notOwner, .keyTooLarge, .valueTooLarge, .contextTooLarge,
            .tooManySiblings, .corrupt, .causalityFault:
            true
        default: false
        }
    }
}
