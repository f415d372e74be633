// The replica: how it reads and writes its own store, and for which keys it is asked.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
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
        if let known = engine.object(group, key.bytes, pagedBy: { rule(of: key).labelling }) { return .object(known) }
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

    /// Takes a new identity: nothing is minted under the old one any more.
    func renewIdentity(_ reason: String, _ effects: inout Effects) {
        guard !settings.omitted.contains(.renewal) else { return }
        minter.renew()
        scrub.restoration.lossesAtRenewal = losses
        counters.renewals += 1
        effects.append(.note(.identityRenewed(reason: reason)))
    }

    /// Stores an object. The record names the events beside it that are handled with it, none of which was.
    /// `encoded` and `event` are those of `ObjectStore.put`.
    func apply(
        _ object: CausalObject, encoded: ByteBuffer? = nil, by event: CausalEvent? = nil, _ fresh: [Dot],
        _ group: Group, _ key: ObjectKey
    ) throws(StorageFailure) {
        if !corruptKeys.isEmpty, corruptKeys[key] != nil {
            try engine.apply(Batch(metadata: knowledge.losses(in: group)))
        }
        guard fresh.count <= KnowledgeNote.maxDots else {
            try apply(object, encoded: encoded, by: event, Array(fresh[..<KnowledgeNote.maxDots]), group, key)
            // The object is stored. Dots that cannot be recorded now are handled when anti-entropy brings them.
            for part in KnowledgeNote.parts(of: fresh).dropFirst() { try? record(handled: part, of: key, group) }
            return
        }
        let note = fresh.isEmpty ? ByteBuffer() : knowledge.note(.handled(fresh), in: group)
        try engine.put(object, encoded, by: event, note: note, group, key.bytes)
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
        guard dots.contains(where: { knowledge.hasTakenBack($0, in: group) }) else { return }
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
        case .handedBack:
            dischargeLoaded(
                interpret(current, entry.key, &effects), of: KeptKey(group: entry.group, key: entry.key), &effects)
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
        case .read, .write, .sweep, .range, .walk, .handedBack, .inspect: return false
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
