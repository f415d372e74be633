// Most writes are *plain*: a small value takes the place of the only one, or of nothing, at an owner whose fellows are all well. Such a
// write is minted on the bytes of its record, is one line of a message for many, and has no machine of its own.
//
// What must hold: **records, events, quorums and answers are those of the usual way** (NodeMachine+Write.swift). A write that is not
// certainly plain goes that way before anything is done for it; whatever else than an acknowledgement comes of it makes it a request
// like any other (`RequestTable`). A batch is open only while plain writes and confirmed reads follow each other: it leaves before the
// machine does anything else.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// What a node keeps for its plain writes.
struct PlainWrites {
    /// Of longer values the copies matter, and all else does not.
    static let longestValue = 8 << 10
    /// Each write looks at all that are open.
    static let mostOpen = 16

    /// Those that have not left.
    var open: [WriteBatch] = []
    /// Of the last one that has.
    var lastSize = (writes: 0, bytes: 0)
    /// The payload of the last write; kept for its memory.
    var payload = ByteBuffer()
}

extension NodeMachine {
    /// Mints and stores a put of a sibling that has just arrived, and has it sent. False, and nothing done, where it has to go the
    /// usual way.
    func writePlainly(
        _ request: ClientRequest, for target: ReplyTarget, timeLeft: TimeSpan?, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard let type = layout.typeIndex(of: request.key), case .siblings = rules[type],
            underWay < limits.maxRequestsInFlight, (try? checkSizes(request)) != nil,
            let assignment = assignment(request, of: type, covering: VersionVector(), now, &effects)
        else { return false }
        let (batch, slot) = (assignment.batch, requests.reserve())
        let deadline = now.monotonic + min(batch.plan.options.timeout, timeLeft ?? batch.plan.options.timeout)
        let lookAt = batch.hasFallbacks ? whenToLook(from: now.monotonic, before: deadline) : nil
        let write = WriteBatch.Write(
            target: target, started: now.monotonic, deadline: deadline, lookAt: lookAt, context: assignment.context,
            isRanked: false)
        guard mint(assignment, of: request.key, as: write, slot) else {
            requests.release(slot)
            return false
        }
        deadlines.insert(slot, at: lookAt ?? deadline)
        if let id = target.requestID { remembered.begin(id, slot: slot) }
        count(batch.operation)
        return true
    }

    /// The same of an assignment, which has its number and its rank already.
    func writePlainly(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) -> Bool {
        let (request, ranking) = (coordination.request, coordination.ranking)
        guard request.operation.isWrite, ranking.stage != .mustRead, !coordination.isInDoubt,
            let type = layout.typeIndex(of: request.key),
            let assignment = assignment(request, of: type, covering: ranking.required, now, &effects)
        else { return false }
        let write = WriteBatch.Write(
            target: coordination.target, started: coordination.started, deadline: coordination.deadline,
            lookAt: coordination.lookAt, context: assignment.context, isRanked: ranking.isRanked)
        guard mint(assignment, of: request.key, as: write, slot) else { return false }
        keyQueues.release(coordination.key, &coordination.turn)
        return true
    }

    @inline(__always)
    private func mayWritePlainly(in group: Group, isTyped: Bool, _ now: Now) -> Bool {
        layout.isOwner(me, of: group) && layout.handover(in: group) == nil
            && (!someAreDoubtful || areWell(layout.preferenceList(for: group).primaries))
            && !(isTyped && arrears.contains(group.partition, at: now.monotonic))
    }

    /// Has it under way with its batch. False, and nothing done, where the store does not take it: the usual way tells why.
    private func mint(_ assignment: Assignment, of key: ObjectKey, as write: WriteBatch.Write, _ slot: UInt64) -> Bool {
        let batch = assignment.batch
        guard key.bytes.withUnsafeReadableBytes({ store(assignment, of: $0, slot) }) else { return false }
        requests.put(batch, batch.writes.count, at: slot)
        batch.writes.append(write)
        counters.plainWrites += 1
        return true
    }

    /// What a plain write makes of its key, but for the payload, which is in `plain`.
    private struct Assignment {
        let batch: WriteBatch
        let group: Group
        let context: VersionVector
        let dot: Dot
        /// See `Store.event`.
        let previous: UInt64
        /// It replaces a value that its client has not seen.
        let discards: Bool
    }

    /// Rule 2, without minting yet; nil where the write is not plain, or the own record is not at hand or does not cover `required`.
    @inline(__always)
    private func assignment(
        _ request: ClientRequest, of type: Int, covering required: VersionVector, _ now: Now, _ effects: inout Effects
    ) -> Assignment? {
        guard mayStorePlainly, !request.options.returnBody, rules[type].mayBePlain(request.operation) else {
            return nil
        }
        let group = layout.group(for: request.key, n: layout.bucketTypes[type].n)
        guard mayWritePlainly(in: group, isTyped: rules[type].isTyped, now) else { return nil }
        return request.key.bytes.withUnsafeReadableBytes { key in
            var found: (context: VersionVector, discards: Bool)?
            engine.look(group, key) { stored in
                guard let own = SoleObject(stored), own.context.descends(required),
                    let discards = rules[type].assign(request.operation, over: own, at: now.wall, into: &plain.payload)
                else { return }
                found = (own.context, discards)
            }
            guard case (var context, let discards)? = found.take() else { return nil }
            let dot = minter.next(in: group)
            let previous = context[dot.replica]
            if let observed = request.operation.context { context.merge(observed) }
            guard !context.covers(dot), let batch = batch(for: request, key, of: type, in: group, now, &effects) else {
                return nil
            }
            context.observe(dot)
            return Assignment(
                batch: batch, group: group, context: context, dot: dot, previous: previous, discards: discards)
        }
    }

    /// Adds it to the batch, and applies it. False where the store does not take it.
    private func store(_ assignment: Assignment, of key: UnsafeRawBufferPointer, _ slot: UInt64) -> Bool {
        let (batch, group) = (assignment.batch, assignment.group)
        var entry: PlainEntry?
        let write = plain.payload.withUnsafeReadableBytes { payload in
            entry = batch.plan.rule.entry(plain: payload)
            let object = SoleObject(context: assignment.context, dot: assignment.dot, payload: payload)
            return batch.packed.append(exchange: slot, group.partition, key: key, object, previous: assignment.previous)
        }
        guard let entry, write.object.count <= limits.maxObjectBytes,
            batch.packed.bytes.withUnsafeReadableBytes({ bytes in
                applyPlainly(
                    bytes[in: write.object], entry, of: plain.payload.readableBytes, write.dot, group,
                    bytes[in: write.key])
            })
        else {
            batch.packed.removeLast()
            return false
        }
        let minted = minter.mint(in: group)
        precondition(minted.first == write.dot, "\(minted) was minted where \(write.dot) was written")
        ownWrites += 1
        if assignment.discards { counters.discardedSiblings += 1 }
        return true
    }

    /// The open batch of such writes, or a new one; nil where they are not plain.
    private func batch(
        for request: ClientRequest, _ key: UnsafeRawBufferPointer, of type: Int, in group: Group, _ now: Now,
        _ effects: inout Effects
    ) -> WriteBatch? {
        for place in plain.open.indices.reversed() {
            let batch = plain.open[place]
            guard batch.type == type, request.isWritten(as: batch.options), reachesOwners(batch, of: group),
                properties.isEmpty || batch.isOfBucket(of: key)
            else { continue }
            if !batch.isFull { return batch }
            sendBatches(&effects)
            break
        }
        if plain.open.count == PlainWrites.mostOpen { sendBatches(&effects) }
        return openBatch(for: request, of: type, in: group, now)
    }

    /// - Parameter group: with the batch's n.
    @inline(__always)
    private func reachesOwners(_ batch: WriteBatch, of group: Group) -> Bool {
        batch.plan.epoch == layout.epoch
            && batch.plan.owners.indices.allSatisfy { layout.isOwner(batch.plan.owners[$0], of: group) }
    }

    @inline(never)
    private func openBatch(for request: ClientRequest, of type: Int, in group: Group, _ now: Now) -> WriteBatch? {
        guard !isReadOnly, !disk.reads.isStalled, limits.warnSiblings > 0, let plan = try? plan(request),
            !plan.options.returnBody, areWell(plan.owners)
        else { return nil }
        let haste = Haste(
            plan.owners, plan.options.asked, handedOver: nil, at: me,
            sparesNone: sparesNone(areAllQuick: areQuick(plan.owners, now), now))
        let batch = WriteBatch(
            request, plan, layout, type: type, round: rounds.current, haste: haste,
            hasFallbacks: !fallbacks(for: group, plan.options).isEmpty, after: plain.lastSize)
        plain.open.append(batch)
        return batch
    }

    private func areWell(_ owners: [MemberNumber]) -> Bool { owners.allSatisfy { $0 == me || isWell($0) } }

    /// The open batches leave, and wait for the own barrier.
    func sendBatches(_ effects: inout Effects) {
        for batch in plain.open where !batch.writes.isEmpty {
            let (owners, isUpdate) = (batch.plan.owners, batch.plan.rule.isTyped)
            let durable = batch.plan.options.asked.durable > 0
            // Where writes come together other messages take them along at once. An fsync of their own would hold up one that somebody waits for.
            let isSoonThere = isUpdate || batch.writes.count > 1
            func send(to place: Int, isPatient: Bool) {
                guard owners[place] != me, batch.haste.spares(place) == isPatient else { return }
                let message = StoreBatch(
                    epoch: batch.plan.epoch, round: batch.round, n: batch.plan.group.n, writes: batch.packed,
                    durable: durable, isPatient: isPatient, mayPutOffFsync: isPatient && isSoonThere)
                func add(_ message: consuming Message) {
                    effects.append(
                        isPatient && !isUpdate
                            ? .sendPatiently(message, to: owners[place]) : .send(message, to: owners[place]))
                }
                if batch.writes.count > 1 {
                    add(.storeBatch(message))
                } else {
                    add(.store(message.store(batch.packed.list[0])))
                }
            }
            // Where owners share processors, whoever is woken first has one.
            for place in owners.indices { send(to: place, isPatient: false) }
            for place in owners.indices { send(to: place, isPatient: true) }
            var slots = Exchanges(batch.packed.list[0].exchange)
            for write in batch.packed.list.dropFirst() { slots.append(write.exchange, of: batch.writes.count) }
            barriers.await(.ownWrites(slots), strength(forcedDurable: durable))
            plain.lastSize = (batch.writes.count, batch.packed.bytes.readableBytes + 256)
        }
        plain.open.removeAll(keepingCapacity: true)
    }

    /// Counts an acknowledgement of a plain write, and answers that at its quorum. False where it is none, or has to become a request.
    @inline(__always)
    func acknowledgedPlainly(
        _ slot: UInt64, by member: MemberNumber, _ answer: Responder.Answer, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        let responder = Responder(member: member, role: .primary, answer: answer)
        guard let (batch, place) = requests.plainWrite(slot),
            let tally = batch.tally(after: batch.writes[place].tally, responder)
        else { return false }
        batch.writes[place].tally = tally
        messageTimes.note(.write, by: member, after: now.monotonic - batch.writes[place].started)
        if batch.tallies[tally].verdict == .enough {
            self.answer(batch, place, now, &effects)
            requests.release(slot)
        }
        return true
    }

    private func answer(_ batch: WriteBatch, _ place: Int, _ now: Now, _ effects: inout Effects) {
        let (tally, started) = (batch.writes[place].tally, batch.writes[place].started)
        // Of writes side by side one is looked at.
        if !Swift.exchange(&batch.isAnswering, with: true), batch.haste.countedOn != 0 {
            notePace(of: batch.plan.owners, countedOn: batch.haste.countedOn, asked: started, now) { place in
                batch.tallies[tally].responders.contains { $0.member == batch.plan.owners[place] }
            }
        }
        let quorum = batch.tallies[tally].quorum
        let receipt = Receipt(
            coordinator: me, epoch: batch.plan.epoch, asked: quorum.asked, met: quorum.stored,
            metPrimary: quorum.primary, metDurable: quorum.durable, responders: batch.tallies[tally].responders,
            duration: now.monotonic - started, written: batch.packed.list[place].dot, round: rounds.current,
            isRanked: batch.writes[place].isRanked)
        answer(
            batch.writes[place].target, batch.operation,
            .stored(context: batch.writes[place].context, object: nil), consume receipt, &effects)
    }
}
