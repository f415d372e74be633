// The replica takes in an object that another node has sent: it is checked against what is known here, merged and stored (design,
// section 4, rules 3 to 5 and 10).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// An object of another coordinator: merged, made durable, then acknowledged.
    func receive(_ store: Store, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(store.epoch, .store(store), from: member, now, &effects) { return arrears.miss(store) }
        counters.stores += 1
        guard !disk.isBacklogged else { return refuse(store, .overloaded, member, &effects) }
        if let target = store.hintFor {
            keep(store, for: target, from: member, now, &effects)
            return
        }
        if let code = objection(to: store.group, store.key, epoch: store.epoch, from: member, &effects),
            code != .notOwner || !takesOver(store.group)
        {
            // Who is to take a slot over, and has something else of it here still, is not ready.
            let isSuccessor = code == .notOwner && layout.handover(in: store.group)?.to == me
            refuse(store, isSuccessor ? .notInSync : code, member, &effects)
            return
        }
        if refuses(store.round) {
            refuseOld(store, member, &effects)
            return
        }
        if takePlainly(store) { return acknowledge(store, to: member, &effects) }
        merge(store, over: load(store.group, store.key, &effects), member, now, &effects)
    }

    /// An object of a scan.
    func receive(scanned store: Store, from source: MemberNumber, _ now: Now, _ effects: inout Effects) {
        counters.stores += 1
        merge(store, over: load(store.group, store.key, &effects), scanned: true, source, now, &effects)
    }

    /// What left a store so long ago is not looked at: all owners may have overwritten and forgotten it since.
    func refuseOld(_ store: Store, _ member: MemberNumber, _ effects: inout Effects) {
        counters.tooOld += 1
        refuse(store, .notInSync, member, &effects)
    }

    /// `dots`: events that anti-entropy says the object holds or covers. `scanned`: it is part of a scan.
    func merge(
        _ store: Store, over local: LocalObject, also dots: [Dot] = [], scanned: Bool = false, _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) {
        if let digest = store.digest {
            take(store, made: digest, over: local, member, now, &effects)
            return
        }
        do throws(ObjectCodecError) {
            let incoming = try CausalObject(decoding: store.object)
            if case .pending(let ticket) = local {
                let awaited: AwaitedLoad =
                    scanned ? .scanned(store, dots: dots, from: member) : .store(store, from: member)
                loads.insert(awaited, store.group, store.key, ticket)
                return
            }
            if refuses(store.round) {
                // It has waited for the disk while rounds moved.
                if store.exchange == 0 { refillFailed(store.group) }
                refuseOld(store, member, &effects)
                return
            }
            switch local {
            case .pending: break
            case .object, .absent:
                let own = local.known
                if scanned, service == .refilling {
                    refill?.compare(own, with: incoming, of: store.key, store.group, member)
                }
                if !store.isFromOldCopy {
                    merge(incoming, into: own, store, also: dots, member, now, &effects)
                } else if !scanned, !canCheckOldHints(in: store.group) {
                    refuse(store, .notInSync, member, &effects)
                } else if let rest = withoutDeleted(incoming, over: own, in: store.group) {
                    merge(rest, into: own, store, also: dots, member, now, &effects)
                } else {
                    acknowledge(store, to: member, &effects)
                }
            case .corrupt:
                // A lost replica of the key stays one until it has what all other owners have: with this object alone
                // it would answer for writes that it acknowledged and does not hold any more.
                refuse(store, .corrupt, member, &effects)
                if transition.takeovers[store.group.partition] != nil {
                    restartTakeover(of: store.group.partition)  // Its owner has all of it.
                    return
                }
                if scanned { stayLost(store.key, store.group, &effects) }
                if member != me { restore(store.group, store.key, now, &effects) }
            }
        } catch {
            faulty(store, member, "its object cannot be read: \(error)", &effects)
        }
    }

    /// A record that cannot be read while its group is scanned may be readable later, and older than the clock that is adopted
    /// says. So it stays lost until all other owners are read.
    private func stayLost(_ key: ObjectKey, _ group: Group, _ effects: inout Effects) {
        do throws(StorageFailure) {
            try markLost(key, group)
        } catch {
            refillFailed(group)
            effects.append(.note(.writesRefused(error)))
        }
    }

    /// Puts what no object is encoded as in the place of the key's record: whoever reads it finds it lost.
    func markLost(_ key: ObjectKey, _ group: Group) throws(StorageFailure) {
        let lost = ByteBuffer(bytes: [0xff])
        try engine.apply(Batch([Change(group: group, key: key.bytes, action: .put(lost))]))
        loads.changed(key)
    }

    /// All that the other owners have of a key whose record here was lost.
    func restored(_ key: ObjectKey, _ group: Group, by read: ReadMachine, _ effects: inout Effects) {
        guard !refuses(read.round) else { return }
        do throws(StorageFailure) {
            try replaceLost(key, group, by: read.merged)
        } catch {
            effects.append(.note(.writesRefused(error)))
        }
    }

    /// What the lost record had besides is not handled any more: a hint may still have it, and bring it to another owner.
    func replaceLost(_ key: ObjectKey, _ group: Group, by object: CausalObject) throws(StorageFailure) {
        knowledge.takeBack(key.bytes, notIn: object, in: group)
        markers.forget(key.bytes)
        guard object.isEmpty else {
            return try apply(object, knowledge.unhandled(object.namedDots, in: group), group, key)
        }
        try engine.apply(Batch(metadata: knowledge.losses(in: group)))
        try remove(key, covered: VersionVector(), group)
        corruptKeys[key] = nil
    }

    /// `own` is empty where the key is absent.
    private func merge(
        _ incoming: CausalObject, into own: CausalObject, _ store: Store, also dots: [Dot], _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) {
        let forgotten = incoming.siblings.firstDot {
            !own.holdsOrCovers($0) && knowledge.hasHandled($0, in: store.group)
        }
        // Where records are known to be lost the event may have been written off at all owners, when no index named it any
        // more. No refill would bring it: it is taken, and the owners compare the key, which their clocks would not make them do.
        let isFoundAgain = forgotten != nil && knowledge.hasLosses(in: store.group)
        if let forgotten, !isFoundAgain, !settings.omitted.contains(.regression) {
            // Rule 5: the own clock vouches for an event that the own object does not know. The object went back.
            faulty(store, member, "the own object has lost \(forgotten)", &effects)
            quarantine(&effects)
            return
        }
        if minter.isAhead(incoming.context, in: store.group) {
            renewIdentity("\(member) knows an event of it that it does not", &effects)
        }
        if let event = store.event, let live = own.liveDot(forgottenBy: event.dot, after: event.previous),
            !settings.omitted.contains(.memory)
        {
            faulty(store, member, "it forgot \(live) when it wrote \(event.dot)", &effects)
            return
        }
        let isGone = own.isEmpty && hasGone(incoming, store.group)
        if !isGone, lacksRoom(toMerge: incoming, into: own, store, member, &effects) { return }
        do throws(StorageFailure) {
            if isGone {
                try handledAbsent(fresh(incoming, store, dots), store.group)
            } else {
                try join(incoming, with: own, rule(of: store.key), store, also: dots, member, now, &effects)
            }
        } catch {
            refillFailed(store.group)
            refuse(store, error.code, member, &effects)
            return
        }
        acknowledge(store, to: member, &effects)
        if isFoundAgain { restore(store.group, store.key, now, &effects) }
    }

    /// Stores what both make together, where that is new.
    private func join(
        _ incoming: CausalObject, with own: CausalObject, _ rule: TypeRule, _ store: Store, also dots: [Dot],
        _ member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) throws(StorageFailure) {
        var merged = own.merged(with: incoming)
        let count = merged.siblings.count
        // Also where the key is new here: a hint may bring several values that nobody has settled yet.
        counters.discardedSiblings += rule.settle(&merged)
        if !own.isEmpty { counters.discardedSiblings += max(0, rule.hidden(in: merged) - rule.hidden(in: own)) }
        noteLeavings(of: merged, rule, store.group, store.key)
        let fresh = fresh(merged, store, dots)
        if merged.isInTheState(of: own) { return handled(fresh, of: store.key, store.group, &effects) }
        let isIncoming = merged.isInTheState(of: incoming)
        // What is merged of an old copy's object may be less than its bytes hold.
        try apply(
            merged, encoded: isIncoming && !store.isFromOldCopy ? store.object : nil, fresh, store.group, store.key)
        // Where a read has brought both together first, the own values stay beside what its repair brings.
        guard mergeMemory.isOn, !own.isEmpty,
            !isIncoming || (store.event == nil && own.siblings.anySatisfy { merged.holds($0.dot) })
        else { return }
        mergeMemory.remember(
            RememberedMerge(
                of: store.key, at: now.monotonic, from: member, event: store.event?.dot, own: own, incoming: incoming,
                joined: merged.siblings.count == count ? merged : own.merged(with: incoming), settled: merged))
    }

    /// What is applied is acknowledged behind the next barrier.
    func acknowledge(_ store: Store, to member: MemberNumber, _ effects: inout Effects) {
        guard store.exchange != 0 else { return }
        if service == .serving {
            acknowledge(
                .stores(Exchanges(store.exchange), to: member, isPatient: store.isPatient), of: store.group,
                strength(forcedDurable: store.durable), isPatient: store.mayPutOffFsync && fsyncPatience > .zero)
        } else {
            // It has it, and counts in nothing until it is refilled.
            refuse(store, .notInSync, member, &effects)
        }
    }

    /// Rule 10: a marker of which everything was handled, and nothing is left: it was reclaimed here.
    private func hasGone(_ incoming: CausalObject, _ group: Group) -> Bool {
        incoming.siblings.isEmpty && !settings.omitted.contains(.absence)
            && knowledge.clock(of: group).hasLastDots(of: incoming.context)
    }

    /// The events that are handled with a merged object and were not before (rule 4): those that it names, all of the
    /// write's own, and those of anti-entropy that it holds or covers.
    private func fresh(_ merged: CausalObject, _ store: Store, _ dots: [Dot]) -> [Dot] {
        let mayBeUnproven = !dots.isEmpty || !settings.omitted.isEmpty
        if !mayBeUnproven, let event = store.event, event.count == 1 {
            let isIn = merged.holdsOrCovers(event.dot)
            return knowledge.unhandled(isIn ? event.dot : nil, namedBy: merged, in: store.group)
        }
        var candidates = store.event?.run.dots ?? []
        candidates += dots
        if !settings.omitted.contains(.provenEvents) { candidates.removeAll { !merged.holdsOrCovers($0) } }
        if settings.omitted.contains(.namedEvents) {
            candidates += merged.context.entries.flatMap { entry in
                (1 ... entry.counter).map { Dot(entry.replica, $0) }
            }
        }
        return knowledge.unhandled(candidates + merged.namedDots, in: store.group)
    }

    func refuse(_ store: Store, _ code: ErrorCode, _ member: MemberNumber, _ effects: inout Effects) {
        arrears.miss(store)
        guard store.exchange != 0 else { return }
        answer(StoreReply(exchange: store.exchange, epoch: layout.epoch, status: .refused(code)), to: member, &effects)
    }

    func faulty(
        _ store: Store, _ member: MemberNumber, _ text: String, _ effects: inout Effects
    ) {
        counters.causalityFaults += 1
        effects.append(.note(.causalityFault(store.key, peer: member, text: text)))
        refuse(store, .causalityFault, member, &effects)
    }
}
