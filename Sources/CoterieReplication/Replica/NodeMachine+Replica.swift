// The replica: what other coordinators ask of this node's store, and every touch of the store itself.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// What a read of the own store found, as an object.
enum LocalObject {
    case object(CausalObject)
    case absent
    case pending(LoadTicket)
    case corrupt
}

/// The own replica's answer to a read, now or when the disk has answered.
enum OwnAnswer {
    case now(ReplicaAnswer)
    case later(LoadTicket)
}

extension NodeMachine {
    /// Reads the own store. A record that cannot be read back is a loss of state: the identity dies with it.
    func load(_ group: Group, _ key: ObjectKey, _ effects: inout Effects) -> LocalObject {
        if let known = engine.object(group, key.bytes) {
            guard !known.siblings.isPaged, case .typed(let type) = rule(of: key) else { return .object(known) }
            return .object(engine.paged(group, key.bytes, by: type.labelling) ?? known)
        }
        return interpret(engine.get(group, key.bytes), key, &effects)
    }

    func interpret(_ result: ReadResult, _ key: ObjectKey, _ effects: inout Effects) -> LocalObject {
        switch result {
        case .absent: return .absent
        case .pending(let ticket): return .pending(ticket)
        case .found(let bytes):
            do throws(ObjectCodecError) {
                return .object(try CausalObject(decoding: bytes))
            } catch {
                let fault = RecordFault(file: "", offset: 0, reason: "the record of \(key) is no object: \(error)")
                lost(key, fault, &effects)
                return .corrupt
            }
        case .corrupt(let fault):
            lost(key, fault, &effects)
            return .corrupt
        }
    }

    private func lost(_ key: ObjectKey, _ fault: RecordFault, _ effects: inout Effects) {
        let group = layout.typeIndex(of: key).map { layout.group(for: key, n: layout.bucketTypes[$0].n) }
        // What was known of it in memory is not what is stored: it would hide the loss, and be patched.
        if let group { engine.forget(group, key.bytes) }
        guard corruptKeys[key] == nil else { return }
        losses += 1
        corruptKeys[key.detached] = losses
        counters.faults += 1
        if let group { knowledge.recordLost(in: group) }
        withdrawFromWrites(of: key)
        effects.append(.note(.recordCorrupt(fault)))
        renewIdentity("a record that it minted on is lost", &effects)
    }

    /// Takes a new identity: nothing is minted under the old one any more.
    func renewIdentity(_ reason: String, _ effects: inout Effects) {
        guard !settings.omitted.contains(.renewal) else { return }
        minter.renew()
        counters.renewals += 1
        effects.append(.note(.identityRenewed(reason: reason)))
    }

    /// Stores an object. The record names the events beside it that are handled with it, none of which was.
    /// `encoded` and `event` are those of `ObjectStore.put`.
    func apply(
        _ object: CausalObject, _ encoded: @autoclosure () -> ByteBuffer, by event: CausalEvent? = nil, _ fresh: [Dot],
        _ group: Group, _ key: ObjectKey
    ) throws(StorageFailure) {
        if !corruptKeys.isEmpty, corruptKeys[key] != nil {
            try engine.apply(Batch(metadata: knowledge.losses(in: group)))
        }
        let note = fresh.isEmpty ? ByteBuffer() : knowledge.note(.handled(fresh), in: group)
        try engine.put(object, encoded(), by: event, note: note, group, key.bytes)
        knowledge.handle(fresh, of: key.bytes, in: group)
        noteReturn(of: fresh, in: group)
        loads.changed(key)
        earlyEvents.changed(key)
        noteStored(object, group, key.bytes)
        if !corruptKeys.isEmpty { corruptKeys[key] = nil }
    }

    /// Events are handled. Those that were taken back once are not to be taken back again at the next start.
    @inline(__always)
    func noteReturn(of dots: [Dot], in group: Group) {
        guard knowledge.hasTakenBack(anyOf: dots, in: group) else { return }
        // Where that fails they are, which costs no more than to ask for them.
        try? engine.apply(Batch(metadata: knowledge.losses(in: group)))
    }

    /// The coordinator's own part of a read.
    func ownAnswer(_ group: Group, _ key: ObjectKey, _ effects: inout Effects) -> OwnAnswer {
        if let code = objectionToReading { return .now(.failed(code)) }
        let local = load(group, key, &effects)
        if case .pending(let ticket) = local { return .later(ticket) }
        return .now(local.answer)
    }

    /// A read that went through the disk came back. What was stored meanwhile counts, not what was read: then it is
    /// looked at again.
    func loaded(_ result: ReadResult, _ ticket: LoadTicket, _ now: Now, _ effects: inout Effects) {
        guard let entry = loads.remove(ticket) else {
            hintLoaded(result, ticket, now, &effects)
            return
        }
        if entry.epoch == layout.epoch || !isOvertaken(entry, now, &effects) { go(with: result, entry, now, &effects) }
        // Whatever has become of it, it may be the last that a scan has waited for.
        resumeAdoptions(&effects)
        if case .scanned = entry.awaited { resumeTakeovers(entry.group, now, &effects) }
    }

    private func go(with result: ReadResult, _ entry: LoadTable.Entry, _ now: Now, _ effects: inout Effects) {
        let isCurrent = entry.isCurrent || settings.omitted.contains(.reloading)
        let current = isCurrent ? result : engine.get(entry.group, entry.key.bytes)
        if case .pending(let next) = current {
            loads.insert(entry.awaited, entry.group, entry.key, next)
            return
        }
        switch entry.awaited {
        case .scan(let scan): scanLoaded(current, scan, &effects)
        case .offer(let offer): offerLoaded(current, offer, &effects)
        case .offered(let offered):
            take(offered, of: entry.group, over: interpret(current, entry.key, &effects), now, &effects)
        case .reclaim(let marker): reclaim(marker, entry.key, current, &effects)
        case .walk: walkLoaded(current, of: entry.key, entry.group, now, &effects)
        case .scanned(let store, let dots, let source):
            merge(
                store, over: interpret(current, entry.key, &effects), also: dots, scanned: true, source, now, &effects)
        case .listing(let walk): listingLoaded(current, entry.key, walk, now, &effects)
        case .inspect(let token): inspectLoaded(current, entry.group, entry.key, for: token, &effects)
        case .sweep(let sweep): sweepLoaded(current, sweep, &effects)
        case .range(let range): rangeLoaded(current, entry.key, range, now, &effects)
        case .fetch(let fetch, let member): answerFetch(fetch, from: member, current, &effects)
        case .read(let slot):
            readAnswered(slot, by: me, interpret(current, entry.key, &effects).answer, now, &effects)
        case .write(let slot): writeLoaded(slot, interpret(current, entry.key, &effects), now, &effects)
        case .store(let store, let member):
            merge(store, over: interpret(current, entry.key, &effects), member, now, &effects)
        }
    }
}

extension NodeMachine {
    /// The layout has changed while a record was read: another member may own the key now, and a successor may have passed it.
    /// What was asked under the older one is refused. False where it does not matter.
    private func isOvertaken(_ entry: LoadTable.Entry, _ now: Now, _ effects: inout Effects) -> Bool {
        switch entry.awaited {
        case .store(let store, let member): refuse(store, .wrongEpoch, member, &effects)
        case .fetch(let fetch, let member): answer(fetch, .refused(.wrongEpoch), member, &effects)
        case .scan(let scan): answer(scan.scan, .refused(.wrongEpoch), scan.from, &effects)
        case .offer(let offer): refuse(offer.pull, .wrongEpoch, offer.asker, &effects)
        case .reclaim(let marker): markers.putBack(marker)
        case .listing(let walk):
            if settings.omitted.contains(.listingsOfOwners) { return false }
            answer(walk.page, .refused(.wrongEpoch), walk.from, now, &effects)
        case .scanned, .offered: break  // It is asked for again.
        case .read, .write, .sweep, .range, .walk, .inspect: return false
        }
        return true
    }
}

extension LocalObject {
    /// As an answer to a read; it must not be pending.
    var answer: ReplicaAnswer {
        switch self {
        case .object(let object): .object(object)
        case .absent: .absent
        case .corrupt: .failed(.corrupt)
        case .pending: preconditionFailure("a pending read is no answer")
        }
    }
}

extension NodeMachine {
    /// An object of another coordinator: merged, made durable, then acknowledged.
    func receive(_ store: Store, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(store.epoch, .store(store), from: member, now, &effects) { return }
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
            case .object(let own):
                if scanned { refill?.compare(own, with: incoming, of: store.key, store.group, member) }
                let settled = scanned ? refill?.settled(incoming, over: own, of: store.key, store.group, member) : nil
                merge(settled ?? incoming, into: own, store, also: dots, member, now, &effects)
            case .absent: merge(incoming, into: nil, store, also: dots, member, now, &effects)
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
            return try apply(object, object.encoded(), knowledge.unhandled(object.namedDots, in: group), group, key)
        }
        try engine.apply(Batch(metadata: knowledge.losses(in: group)))
        try remove(key, covered: VersionVector(), group)
        corruptKeys[key] = nil
    }

    private func merge(
        _ incoming: CausalObject, into own: CausalObject?, _ store: Store, also dots: [Dot], _ member: MemberNumber,
        _ now: Now, _ effects: inout Effects
    ) {
        let forgotten = incoming.siblings.dots(atMost: 1) { dot in
            !(own?.holdsOrCovers(dot) ?? false) && knowledge.hasHandled(dot, in: store.group)
        }.first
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
        do throws(StorageFailure) {
            if let own {
                if let event = store.event, let live = own.liveDot(forgottenBy: event.dot, after: event.previous),
                    !settings.omitted.contains(.memory)
                {
                    faulty(store, member, "it forgot \(live) when it wrote \(event.dot)", &effects)
                    return
                }
                var merged = own
                merged.merge(incoming)
                let joined = mergeMemory.isOn ? merged : nil
                let rule = rule(of: store.key)
                counters.discardedSiblings += rule.settle(&merged)
                counters.discardedSiblings += max(0, rule.hidden(in: merged) - rule.hidden(in: own))
                noteArrival(of: merged, rule, store)
                let fresh = fresh(merged, store, dots)
                if !merged.isInTheState(of: own) {
                    let isIncoming = merged.isInTheState(of: incoming)
                    try apply(merged, isIncoming ? store.object : merged.encoded(), fresh, store.group, store.key)
                    // Where a read has brought both together first, the own values stay beside what its repair brings.
                    if let joined,
                        !isIncoming || (store.event == nil && own.siblings.anySatisfy { merged.holds($0.dot) })
                    {
                        mergeMemory.remember(
                            RememberedMerge(
                                of: store.key, at: now.monotonic, from: member, event: store.event?.dot, own: own,
                                incoming: incoming, joined: joined, settled: merged))
                    }
                } else {
                    handled(fresh, of: store.key, store.group, &effects)
                }
            } else if hasGone(incoming, store.group) {
                try handledAbsent(fresh(incoming, store, dots), store.group)
            } else {
                // A hint may bring several values that nobody has settled yet.
                var settled = incoming
                let rule = rule(of: store.key)
                counters.discardedSiblings += rule.settle(&settled)
                noteArrival(of: settled, rule, store)
                let encoded = settled.siblings.count == incoming.siblings.count ? store.object : settled.encoded()
                try apply(settled, encoded, fresh(settled, store, dots), store.group, store.key)
            }
        } catch {
            refillFailed(store.group)
            refuse(store, error.code, member, &effects)
            return
        }
        acknowledge(store, to: member, &effects)
        if isFoundAgain { restore(store.group, store.key, now, &effects) }
    }

    /// What is to be done with an object later that another owner sent.
    func noteArrival(of object: CausalObject, _ rule: TypeRule, _ store: Store) {
        folding.noteArrival(object, rule, minter.identity, store.group, store.key)
        noteEnd(of: object, rule, store.group, store.key)
    }

    /// What is applied is acknowledged behind the next barrier.
    func acknowledge(_ store: Store, to member: MemberNumber, _ effects: inout Effects) {
        guard store.exchange != 0 else { return }
        if service == .serving {
            acknowledge(
                .store(exchange: store.exchange, to: member, isPatient: store.isPatient), of: store.group,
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

    /// A read of another coordinator.
    func receive(_ fetch: Fetch, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(fetch.epoch, .fetch(fetch), from: member, now, &effects) { return }
        counters.fetches += 1
        if let timeLeft = fetch.timeLeft, isOver(timeLeft, now) {
            // Nothing is read for it. That this node lives is told all the same, in a few bytes: a silent one is suspected.
            counters.expired += 1
            answer(fetch, .refused(.overloaded), member, &effects)
            return
        }
        if fetch.hints {
            answerFromHints(fetch, from: member, now, &effects)
            return
        }
        if let code = objection(toReading: fetch.group, fetch.key, epoch: fetch.epoch, from: member, &effects) {
            answer(fetch, .refused(code), member, &effects)
        } else if let digest = fetch.digest, engine.holds(digest: digest, fetch.group, fetch.key.bytes) {
            counters.digestHits += 1
            answer(fetch, .same, member, &effects)
        } else {
            // Read even where the object is known: else a record that has rotted would not be found by reading the key.
            answerFetch(fetch, from: member, engine.get(fetch.group, fetch.key.bytes), &effects)
        }
    }

    /// Reads of another coordinator, which has the keys itself.
    func receive(_ confirm: Confirm, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(confirm.epoch, .confirm(confirm), from: member, now, &effects) { return }
        counters.fetches += confirm.keys.count
        let isOver = isOver(confirm.timeLeft, now)
        if isOver { counters.expired += confirm.keys.count }
        var confirmed = Confirmed(exchange: confirm.exchange, epoch: layout.epoch, round: rounds.current)
        var bytes = 0
        for (place, key) in confirm.keys.enumerated() {
            // A key that many ask for at once is read once: of a large object that is all its bytes.
            if place > 0, key.digest == confirm.keys[place - 1].digest, key == confirm.keys[place - 1],
                confirmed.exceptions.last?.place != UInt32(place - 1)
            {
                if key.digest != 0 { counters.digestHits += 1 }
                continue
            }
            var status = isOver ? .refused(.overloaded) : compare(key, epoch: confirm.epoch, from: member, &effects)
            if status == .same { continue }
            if case .object(let object) = status {
                if bytes + object.readableBytes <= Self.mostReturned {
                    bytes += object.readableBytes
                } else {
                    status = nil
                }
            }
            confirmed.exceptions.append(Confirmed.Exception(place: UInt32(place), status: status))
        }
        effects.append(.send(.confirmed(confirmed), to: member))
    }

    /// Of objects that differ so many bytes are returned with the answer; others are asked for by themselves.
    private static let mostReturned = 64 << 10

    /// Nil where the record lies on disk.
    private func compare(
        _ key: Confirm.Key, epoch: Epoch, from member: MemberNumber, _ effects: inout Effects
    ) -> FetchReply.Status? {
        let n = layout.typeIndex(of: key.key).map { layout.bucketTypes[$0].n } ?? 1
        let group = Group(partition: key.partition, n: UInt8(n))
        if let code = objection(toReading: group, key.key, epoch: epoch, from: member, &effects) {
            return .refused(code)
        }
        if engine.holds(digest: key.digest, group, key.key.bytes) {
            counters.digestHits += 1
            return .same
        }
        let status = status(of: engine.get(group, key.key.bytes), key.key, comparedWith: key.digest, &effects)
        return status == .absent && key.digest == 0 ? .same : status
    }

    private func objection(
        toReading group: Group, _ key: ObjectKey, epoch: Epoch, from member: MemberNumber, _ effects: inout Effects
    ) -> ErrorCode? {
        if let code = objection(to: group, key, epoch: epoch, from: member, &effects),
            code != .notOwner || !settings.omitted.contains(.readsFromOwners)
        {
            return code
        }
        return objectionToReading
    }

    /// Why this replica is not read now, whatever the key.
    var objectionToReading: ErrorCode? {
        guard service == .serving else { return .notInSync }
        return disk.isBacklogged ? .overloaded : nil
    }

    /// Answers from the stored bytes: the object is not taken apart.
    private func answerFetch(
        _ fetch: Fetch, from member: MemberNumber, _ result: ReadResult, _ effects: inout Effects
    ) {
        if case .pending(let ticket) = result {
            loads.insert(.fetch(fetch, from: member), fetch.group, fetch.key, ticket)
        } else if let status = status(of: result, fetch.key, comparedWith: fetch.digest, &effects) {
            answer(fetch, status, member, &effects)
        }
    }

    /// What another coordinator is told of a record; nil while it is read.
    private func status(
        of result: ReadResult, _ key: ObjectKey, comparedWith digest: UInt64?, _ effects: inout Effects
    ) -> FetchReply.Status? {
        switch result {
        case .pending: return nil
        case .absent: return .absent
        case .corrupt(let fault):
            lost(key, fault, &effects)
            return .refused(.corrupt)
        case .found(let bytes):
            do throws(ObjectCodecError) {
                // No digest was sent, no digest is needed.
                guard let digest, try CausalObject.digest(ofEncoded: bytes) == digest else { return .object(bytes) }
                counters.digestHits += 1
                return .same
            } catch {
                _ = interpret(result, key, &effects)
                return .refused(.corrupt)
            }
        }
    }

    func answer(
        _ fetch: Fetch, _ status: FetchReply.Status, _ member: MemberNumber,
        _ effects: inout Effects
    ) {
        let reply = FetchReply(
            exchange: fetch.exchange, epoch: layout.epoch, round: rounds.current, status: status,
            handled: knowledge.handled(of: fetch.floor, in: fetch.group))
        effects.append(.send(.fetchReply(reply), to: member))
    }

    func refuse(_ store: Store, _ code: ErrorCode, _ member: MemberNumber, _ effects: inout Effects) {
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

    /// Why this node does not serve a message for a key, as an owner or as a fallback; nil where it does.
    func objection(
        to group: Group, _ key: ObjectKey, epoch: Epoch, asFallback: Bool = false, from member: MemberNumber,
        _ effects: inout Effects
    ) -> ErrorCode? {
        if epoch < layout.epoch {
            counters.staleEpochs += 1
            sendLayout(to: member, &effects)
            return .wrongEpoch
        }
        if epoch > layout.epoch {
            askForLayout(of: member, epoch, &effects)
            return .wrongEpoch
        }
        guard Int(group.n) <= layout.replicas, group.n > 0, Int(group.partition.rawValue) < layout.partitionCount
        else { return .badRequest }
        guard let type = layout.typeIndex(of: key) else { return .unknownBucketType }
        guard layout.bucketTypes[type].n == Int(group.n) else { return .nMismatch }
        return layout.isOwner(me, of: group) != asFallback ? nil : .notOwner
    }

    func rule(of key: ObjectKey) -> TypeRule {
        layout.typeIndex(of: key).map { rules[$0] } ?? .siblings
    }
}
