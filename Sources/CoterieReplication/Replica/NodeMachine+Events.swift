// A write of a large object that arrives as its event alone (INV 12).
//
// What must hold: **it does what the minter's whole object would do, or nothing.** It is applied where all that its minter
// had seen of the key was seen too (`CausalEvent.base`); the rules for whole objects hold for it (design, section 4, rules 3
// to 5). That two who have seen the same have the same is not taken on trust: the minter tells its object's digest. Where
// something is lacking or differs, the whole object is asked for.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

extension NodeMachine {
    /// What an event by itself comes to.
    private enum Taken {
        case applied
        /// Something that it builds on has not come yet.
        case early
        /// The whole object is needed.
        case lacking
        /// It was answered, or waits for the own record.
        case over
    }

    /// Takes an event over the own object. `digest`: of what its minter made.
    func take(
        _ store: Store, made digest: UInt64, over local: LocalObject, _ member: MemberNumber, _ now: Now,
        _ effects: inout Effects
    ) {
        switch perform(store, digest, over: local, member, now, &effects) {
        case .applied: acknowledge(store, to: member, &effects)
        case .early: if !earlyEvents.add(store, from: member) { askForWhole(store, member, &effects) }
        case .lacking: askForWhole(store, member, &effects)
        case .over: break
        }
    }

    private func perform(
        _ store: Store, _ digest: UInt64, over local: LocalObject, _ member: MemberNumber, _ now: Now,
        _ effects: inout Effects
    ) -> Taken {
        guard let event = try? CausalEvent(decoding: store.object).detached else {
            faulty(store, member, "its event cannot be read", &effects)
            return .over
        }
        switch local {
        case .pending(let ticket):
            loads.insert(.store(store, from: member), store.group, store.key, ticket)
            return .over
        case .corrupt where takesOver(store.group):
            refuse(store, .corrupt, member, &effects)
            restartTakeover(of: store.group.partition)  // Its owner has all of it.
            return .over
        case .corrupt:
            refuse(store, .corrupt, member, &effects)
            restore(store.group, store.key, now, &effects)
            return .over
        case .absent, .object: break
        }
        if refuses(store.round) {
            refuseOld(store, member, &effects)
            return .over
        }
        let own = local.known
        let live = event.payloads.isEmpty ? [] : event.run.dots
        let lost = live.first { !own.holdsOrCovers($0) && knowledge.hasHandled($0, in: store.group) }
        // What was written off is found again as a whole object.
        if lost != nil, knowledge.hasLosses(in: store.group) { return .lacking }
        guard !isFaulty(event, over: own, lost: lost, store, member, &effects) else { return .over }
        if own.context.covers(event.run.last) { return own.showsAll(of: event) ? .applied : .lacking }
        guard own.context.descends(event.base) || settings.omitted.contains(.base) else {
            // What a successor lacks comes with the scan, and may take long.
            return takesOver(store.group) || !isOnItsWay(event.base, beyond: own, now) ? .lacking : .early
        }
        return apply(event, digest, to: own, store, member, &effects)
    }

    /// Whether all who wrote what is lacking here are heard from. Else it would come with anti-entropy, and each write would wait for that.
    private func isOnItsWay(_ base: VersionVector, beyond own: CausalObject, _ now: Now) -> Bool {
        base.lastDots.allSatisfy { own.holdsOrCovers($0) || isResponsive($0.replica.member, now) }
    }

    /// Rules 3 and 5, and rule 1: the own store went back, the minter's did, or this replica has minted what it does not know.
    private func isFaulty(
        _ event: CausalEvent, over own: CausalObject, lost: Dot?, _ store: Store, _ member: MemberNumber,
        _ effects: inout Effects
    ) -> Bool {
        if let lost, !settings.omitted.contains(.regression) {
            faulty(store, member, "the own object has lost \(lost)", &effects)
            quarantine(&effects)
            return true
        }
        if minter.isAhead(event.base, in: store.group)
            || minter.isAhead(VersionVector([event.run.last]), in: store.group)
        {
            renewIdentity("\(member) knows an event of it that it does not", &effects)
        }
        if let forgotten = own.liveDot(forgottenBy: event.run.first, after: event.previous),
            !settings.omitted.contains(.memory)
        {
            faulty(store, member, "it forgot \(forgotten) when it wrote \(event.run.first)", &effects)
            return true
        }
        return false
    }

    private func apply(
        _ event: CausalEvent, _ digest: UInt64, to own: CausalObject, _ store: Store, _ member: MemberNumber,
        _ effects: inout Effects
    ) -> Taken {
        var merged = own
        merged.perform(event)
        let rule = rule(of: store.key)
        counters.discardedSiblings += rule.settle(&merged, since: own)
        noteLeavings(of: merged, rule, store.group, store.key)
        if merged.context == event.contextAfter, !settings.omitted.contains(.base) {
            let before = engine.digest(of: own, store.group, store.key.bytes)
            let patch = merged.patch(since: own, by: event) ?? merged.patch(since: own)
            guard patch?.digest(after: before, own.context) == digest else {
                counters.eventsDiffering += 1
                return .lacking
            }
        }
        if lacksRoom(for: merged, over: own, store, member, &effects) { return .over }
        let fresh = knowledge.unhandled(event.run.dots + merged.context.lastDots, in: store.group)
        do throws(StorageFailure) {
            try apply(merged, by: event, fresh, store.group, store.key)
        } catch {
            refuse(store, error.code, member, &effects)
            return .over
        }
        counters.eventsTaken += 1
        return .applied
    }

    private func askForWhole(_ store: Store, _ member: MemberNumber, _ effects: inout Effects) {
        counters.eventsLacking += 1
        // Of a repair nothing is answered: anti-entropy brings it.
        guard store.exchange != 0 else { return }
        let reply = StoreReply(exchange: store.exchange, epoch: layout.epoch, status: .lacksBase)
        effects.append(.send(.storeReply(reply), to: member))
    }

    // MARK: Early ones

    /// At the end of a tick: something was stored of keys for which events wait.
    func retryEarlyEvents(_ now: Now, _ effects: inout Effects) {
        while true {
            let ready = earlyEvents.takeChanged()
            if ready.isEmpty { return }
            for event in ready {
                let (store, member) = (event.store, event.member)
                guard store.epoch == layout.epoch, let digest = store.digest else {
                    refuse(store, .wrongEpoch, member, &effects)
                    continue
                }
                let local = load(store.group, store.key, &effects)
                switch perform(store, digest, over: local, member, now, &effects) {
                case .applied: acknowledge(store, to: member, &effects)
                case .early: earlyEvents.putBack(event)
                case .lacking: askForWhole(store, member, &effects)
                case .over: break
                }
            }
        }
    }

    /// At each tick of anti-entropy: what has not come by now is not on its way.
    func giveUpEarlyEvents(_ effects: inout Effects) {
        guard !earlyEvents.isEmpty else { return }
        for event in earlyEvents.takeOld() { askForWhole(event.store, event.member, &effects) }
    }

    // MARK: The minter's end

    /// An owner lacks what an event builds on. Where the write was answered meanwhile anti-entropy brings the object.
    func sendWhole(_ slot: UInt64, to member: MemberNumber, _ effects: inout Effects) {
        guard let coordination = requests[slot], case .writing(let machine) = coordination.phase,
            machine.isWaiting(for: member)
        else { return }
        counters.wholesSent += 1
        let plan = coordination.plan
        let store = Store(
            exchange: slot, epoch: layout.epoch, round: machine.round, group: plan.group,
            key: coordination.key, object: machine.object.encoded(), event: machine.event,
            durable: plan.options.asked.durable > 0)
        effects.append(.send(.store(store), to: member))
    }
}

extension LocalObject {
    /// The object, or the empty one.
    var known: CausalObject { if case .object(let object) = self { object } else { CausalObject() } }
}
