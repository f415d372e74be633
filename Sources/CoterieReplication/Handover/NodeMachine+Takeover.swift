// The successor's end of a handover: it scans what its sources hold, adopts their clocks, and says so until the owner has
// recorded it (design, section 7, rules 2, 3 and 8).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// The timer: what could not be done or was lost is done again, and what is left of lost partitions is removed.
    func tendTransition(_ now: Now, _ effects: inout Effects) {
        isHandoverSet = false
        guard !hasStopped, !isStopping else { return }
        recordTransition(&effects)
        removeLeftovers(now, &effects)
        transition.ticks += 1
        if transition.ticks >= Transition.patience, !layout.moves.isEmpty {
            tellTransition(&effects)
        } else {
            for member in transition.behind.sorted() where isConnected(member) { tellTransition(to: member, &effects) }
        }
        // An answer that has taken so long is lost.
        transition.asked = transition.asked.filter { now.monotonic - $0.value.since < settings.repairTimeout }
        for partition in transition.takeovers.keys.sorted() {
            transition.takeovers[partition]?.release()
            repeatDone(partition, &effects)
            settleBatches(of: partition, now, &effects)
        }
        askForSlots(now, &effects)
        scheduleHandover(now, &effects)
    }

    /// Between two steps of removing.
    private static let pause = TimeSpan.milliseconds(20)

    func scheduleHandover(_ now: Now, _ effects: inout Effects) {
        guard !isHandoverSet, !hasStopped else { return }
        let hasWork =
            !layout.moves.isEmpty || !transition.leftovers.isEmpty || !transition.changes.isEmpty
            || transition.behind.contains { isConnected($0) }
        guard hasWork else { return }
        isHandoverSet = true
        let pause = transition.leftovers.contains(where: mayBeEmptied) ? Self.pause : settings.retryInterval
        effects.append(.setTimer(.handover, at: now.monotonic + pause))
    }

    // MARK: Asking

    /// Asks for the next batches, as many at once as the settings allow.
    func askForSlots(_ now: Now, _ effects: inout Effects) {
        guard !transition.takeovers.isEmpty, transition.changes.isEmpty, service == .serving, diskTakesTransfers,
            rounds.current > 0
        else { return }
        let busy = Set(transition.asked.values.map { ScanPlace(partition: $0.partition, scan: $0.scan) })
        for partition in transition.takeovers.keys.sorted() {
            guard let takeover = transition.takeovers[partition], takeover.isCleared, !takeover.isAdopted else {
                continue
            }
            for (place, scan) in takeover.scans.enumerated() where scan.mayBeAsked {
                guard transition.asked.count < settings.scansAtOnce else { return }
                guard !busy.contains(ScanPlace(partition: partition, scan: place)), isConnected(scan.source) else {
                    continue
                }
                ask(partition, place, scan, now, &effects)
            }
        }
    }

    private struct ScanPlace: Hashable {
        let partition: PartitionIndex
        let scan: Int
    }

    private func ask(
        _ partition: PartitionIndex, _ place: Int, _ scan: Takeover.Scan, _ now: Now, _ effects: inout Effects
    ) {
        let exchange = exchanges.nextExchange()
        transition.asked[exchange] = Transition.AskedScan(partition: partition, scan: place, since: now.monotonic)
        let question = Scan(
            exchange: exchange, epoch: layout.epoch, group: scan.group, start: scan.start,
            maxBytes: settings.scanBatchBytes, attempt: transition.takeovers[partition]?.attempt ?? 0)
        effects.append(.send(.scan(question), to: scan.source))
    }

    /// The source is gone; it is asked again when it is there.
    func interruptTakeovers(from member: MemberNumber) {
        guard !transition.asked.isEmpty else { return }
        transition.asked = transition.asked.filter { _, asked in
            transition.takeovers[asked.partition]?.scans[asked.scan].source != member
        }
    }

    // MARK: Batches

    /// A batch of a slot's content; false where the answer is to something else.
    func receive(
        forHandover reply: ScanReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        guard let asked = transition.asked.removeValue(forKey: reply.exchange) else { return false }
        guard let scan = transition.takeovers[asked.partition]?.scans[asked.scan], scan.source == member,
            reply.epoch == layout.epoch
        else { return true }
        transition.takeovers[asked.partition]?.scans[asked.scan].refusal = nil
        switch reply.status {
        case .refused(let code):
            transition.takeovers[asked.partition]?.scans[asked.scan].refusal = code
            transition.takeovers[asked.partition]?.scans[asked.scan].isHeld = true
        case .batch where refuses(reply.round): counters.tooOld += 1
        case .batch(let objects, let next, let clock):
            guard begin(reply, at: asked, clock) else { break }
            if reply.hasLosses { knowledge.recordLost(in: scan.group) }
            let bytes = objects.reduce(0) { $0 + $1.key.bytes.readableBytes + ($1.object?.readableBytes ?? 0) }
            transition.takeovers[asked.partition]?.scans[asked.scan].batch = Takeover.Batch(
                next: next, keys: objects.count, bytes: bytes)
            for object in objects { take(object, of: scan.group, at: asked, reply, member, now, &effects) }
            settleBatches(of: asked.partition, now, &effects)
        }
        askForSlots(now, &effects)
        return true
    }

    /// Whether the batch goes on where the scan stands. One of a store that vouches for something else now voids what was
    /// told before: all of the source's scans begin anew.
    private func begin(
        _ reply: ScanReply, at asked: Transition.AskedScan, _ clock: PartitionClock?
    ) -> Bool {
        guard var takeover = transition.takeovers[asked.partition] else { return false }
        defer { transition.takeovers[asked.partition] = takeover }
        let source = takeover.scans[asked.scan].source
        let isOther = takeover.scans.contains {
            $0.source == source && $0.vouching != 0 && $0.vouching != reply.vouching
        }
        if isOther {
            for place in takeover.scans.indices where takeover.scans[place].source == source {
                takeover.scans[place].restart()
            }
            return false
        }
        takeover.scans[asked.scan].vouching = reply.vouching
        takeover.scans[asked.scan].of = Int(clamping: reply.keys)
        if let clock { takeover.scans[asked.scan].clock = clock }
        // Without the clock of its beginning a scan is worth nothing: it is asked for again.
        return takeover.scans[asked.scan].clock != nil || settings.omitted.contains(.startClock)
    }

    private func take(
        _ object: ScannedObject, of group: Group, at asked: Transition.AskedScan, _ reply: ScanReply,
        _ source: MemberNumber, _ now: Now,
        _ effects: inout Effects
    ) {
        guard let content = object.object else {
            if transition.takeovers[group.partition]?.lost.contains(object.key) == true { return }
            // The source has lost the record: it must have it back before its clock is worth anything here.
            takeoverFailed(group)
            transition.takeovers[asked.partition]?.scans[asked.scan].refusal = .corrupt
            restore(group, object.key, now, &effects)
            return
        }
        let store = Store(
            exchange: 0, epoch: layout.epoch, round: reply.round, group: group, key: object.key, object: content,
            event: nil, durable: false)
        counters.stores += 1
        counters.takenOver += 1
        counters.bytesTakenOver += object.key.bytes.readableBytes + content.readableBytes
        merge(
            store, over: load(group, object.key, &effects), also: object.dots, scanned: true, source, now, &effects)
    }

    /// A read of all owners has found that none has the key's record any more. What was written since came here too, and is what
    /// is left; else the key stays lost here as well, and its readers get an error, never "not found" (INV 1).
    func isLostEverywhere(_ key: ObjectKey, _ group: Group, _ effects: inout Effects) {
        // It may have carried the read of a key that is not the slot's, and holds nothing of that.
        guard takesOver(group), transition.takeovers[group.partition]?.isAdopted == false else { return }
        do throws(StorageFailure) {
            if case .absent = engine.get(group, key.bytes) { try markLost(key, group) }
            transition.takeovers[group.partition]?.lost.insert(key)
        } catch {
            effects.append(.note(.writesRefused(error)))  // It is found again with the next try of the scan.
        }
    }

    /// Something of a batch could not be stored: it is asked for again.
    func takeoverFailed(_ group: Group) {
        guard let takeover = transition.takeovers[group.partition] else { return }
        for place in takeover.scans.indices where takeover.scans[place].group == group {
            transition.takeovers[group.partition]?.scans[place].batch?.hasFailed = true
        }
    }

    /// Batches whose objects are all merged: the scans stand behind them now. With the last one the clocks are adopted.
    func settleBatches(of partition: PartitionIndex, _ now: Now, _ effects: inout Effects) {
        guard var takeover = transition.takeovers[partition], takeover.isCleared, !takeover.isAdopted else { return }
        var hasMoved = false
        for place in takeover.scans.indices {
            guard let batch = takeover.scans[place].batch, !loads.isScanning(into: takeover.scans[place].group) else {
                continue
            }
            takeover.scans[place].batch = nil
            if batch.hasFailed {
                takeover.scans[place].isHeld = true
                continue
            }
            takeover.scans[place].advance(behind: batch)
            hasMoved = true
        }
        transition.takeovers[partition] = takeover
        if takeover.scans.allSatisfy(\.isComplete) {
            adopt(takeover, &effects)
        } else if hasMoved {
            note(takeover)
            recordTransition(&effects)
        }
    }

    /// Reads that a batch waited for have come.
    func resumeTakeovers(_ group: Group, _ now: Now, _ effects: inout Effects) {
        guard transition.takeovers[group.partition] != nil else { return }
        settleBatches(of: group.partition, now, &effects)
        askForSlots(now, &effects)
    }

    // MARK: The end

    /// Everything has come that the sources had when the scans began, and what was written since came here too: their clocks
    /// hold here from now on.
    private func adopt(_ takeover: Takeover, _ effects: inout Effects) {
        var takeover = takeover
        takeover.isAdopted = true
        let partition = takeover.move.partition
        var changes: [MetadataChange] = []
        for group in takeover.groups {
            knowledge.update(group) { $0.adopt(takeover.clock(of: group)) }
            changes += knowledge.adoption(of: group)
        }
        changes.append(
            MetadataChange(name: MetadataName.takeover(partition), value: takeover.encoded(at: layout.epoch)))
        do throws(StorageFailure) {
            try engine.apply(Batch(metadata: changes))
            transition.takeovers[partition] = takeover
            barriers.await(.takenOver(partition, layout.epoch, attempt: takeover.attempt), .durable)
            if settings.omitted.contains(.durableFlag) {
                isTakenOver(partition, layout.epoch, takeover.attempt, &effects)
            }
        } catch {
            effects.append(.note(.writesRefused(error)))  // Tried again by the timer.
        }
    }

    /// The slot's content is durable here, with a record of that under this epoch.
    func isTakenOver(_ partition: PartitionIndex, _ epoch: Epoch, _ attempt: UInt64, _ effects: inout Effects) {
        guard epoch == layout.epoch, let takeover = transition.takeovers[partition], takeover.attempt == attempt,
            takeover.isAdopted
        else { return }
        if !takeover.isDone {
            for group in takeover.groups {
                let clock = takeover.clock(of: group)
                knowledge.update(group) { $0.adoptedIsDurable(clock) }
            }
            effects.append(.note(.slotTakenOver(takeover.move, keys: takeover.keys, bytes: takeover.bytes)))
        }
        transition.takeovers[partition]?.isDone = true
        transition.takeovers[partition]?.mayBeTold = true
        tellDone(partition, &effects)
    }

    /// What is done is told again; in a new epoch or life, when what was recorded with its beginning is durable.
    private func repeatDone(_ partition: PartitionIndex, _ effects: inout Effects) {
        guard let takeover = transition.takeovers[partition], takeover.isDone else { return }
        if takeover.mayBeTold {
            tellDone(partition, &effects)
        } else if transition.changes.isEmpty {
            barriers.await(.takenOver(partition, layout.epoch, attempt: takeover.attempt), .durable)
        }
    }

    func isOwnerLost(_ move: SlotMove) -> Bool {
        layout.member(layout.owner(of: move.partition, slot: move.slot))?.standing == .lost
    }

    /// Tells the owner, until it says that it has recorded it. Where it is lost for good this node's own record counts.
    private func tellDone(_ partition: PartitionIndex, _ effects: inout Effects) {
        guard let takeover = transition.takeovers[partition], !transition.isComplete(partition) else { return }
        let move = takeover.move
        if isOwnerLost(move) {
            transition.complete(partition, attempt: takeover.attempt)
            tellTransition(&effects)
            return
        }
        let owner = layout.owner(of: partition, slot: move.slot)
        guard isConnected(owner) else { return }
        effects.append(
            .send(
                .handoverDone(
                    HandoverDone(
                        epoch: layout.epoch, partition: partition, slot: move.slot, attempt: takeover.attempt)),
                to: owner))
    }

    /// What is here vouches for nothing any more: what was taken over is taken over anew. The record of what was told may be lost too.
    func restartTakeovers() {
        for partition in transition.takeovers.keys.sorted() {
            if hasLeftovers(in: partition) { transition.takeovers[partition]?.awaitsVersion = true }
            restartTakeover(of: partition)
        }
    }

    /// An earlier life has told that what it had taken over is lost, and did not get to writing that down.
    func restartVoidTakeovers() {
        for partition in transition.takeovers.keys.sorted() {
            guard let attempt = transition.takeovers[partition]?.attempt, transition.void.contains(attempt) else {
                continue
            }
            restartTakeover(of: partition)
        }
    }

    func restartTakeover(of partition: PartitionIndex) {
        guard var takeover = transition.takeovers[partition] else { return }
        if takeover.isDone { transition.areVoid([takeover.attempt]) }
        if transition.void.contains(takeover.attempt) { takeover.awaitsVersion = true }
        for place in takeover.scans.indices { takeover.scans[place].restart() }
        takeover.attempt = exchanges.nextExchange()
        takeover.isAdopted = false
        takeover.isDone = false
        takeover.mayBeTold = false
        takeover.isCleared = false
        takeover.lost = []
        transition.takeovers[partition] = takeover
        transition.asked = transition.asked.filter { $0.value.partition != partition }
        transition.leftovers.insert(partition)
        transition.changes += knowledge.begin(
            tenure: takeover.attempt, of: partition, replicas: layout.replicas)
        note(takeover)
    }
}
