// What a version of the layout gives to this node and takes from it (Rules, section 7). The successor of a slot scans what its
// sources hold, adopts their clocks, and says so until the owner has recorded it (`Takeover`).
//
// What must hold:
//   - Nothing of a partition stays at a node that has no slot of it and gets none (rule 7). A node that gets a partition back begins
//     with nothing, and mints under a new identity.
//   - A move that goes on in the next version is not begun anew. A move that was given up and begun again is, and a node that has
//     missed a version cannot tell the two apart. So a move is complete only in the version in which its successor has said so.
//   - A move in a partition whose owner is declared lost is begun anew, because its sources are others from then on (rule 8).
//   - A successor that may have said "complete" removes nothing in that version: the next version may be decided already.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Owns this node's takeovers.
final class Handover: RepairPart {
    private struct AskedScan {
        let partition: PartitionIndex
        let scan: Int
        let since: Instant
    }

    let context: RepairContext
    let leftovers: Leftovers

    private(set) var takeovers: [PartitionIndex: Takeover] = [:] {
        didSet { isUnpublished = true }
    }

    private var isUnpublished = false
    /// By correlation id.
    private var asked: [UInt64: AskedScan] = [:]
    /// Metadata that is yet to be written. Until it is, nothing is taken over or removed.
    private(set) var unrecorded: [MetadataChange] = []
    private var isTimerSet = false

    /// Between two steps of removing leftovers.
    private static let pause = TimeSpan.milliseconds(20)

    init(_ context: RepairContext) {
        self.context = context
        leftovers = Leftovers(context)
    }

    /// Tells the replica which partitions it takes writes of.
    @inline(__always)
    func publish() {
        guard isUnpublished || replica.state.incoming.hasLeftovers == leftovers.partitions.isEmpty else { return }
        var incoming = IncomingSlots()
        incoming.slots = takeovers.mapValues {
            IncomingSlots.Slot(slot: $0.move.slot, isCleared: $0.isCleared, isDone: $0.isDone)
        }
        incoming.hasLeftovers = !leftovers.partitions.isEmpty
        incoming.awaitsNextLayout = takeovers.values.contains(where: \.awaitsVersion)
        (replica.state.incoming, isUnpublished) = (incoming, false)
    }

    // MARK: Beginning

    /// A newer layout is adopted.
    /// - Parameter forget: is told the partitions that this node leaves.
    /// - Returns: false if this node now owns a slot of which it has not everything.
    func begin(
        after older: Layout, forgetting forget: (Set<PartitionIndex>) -> Void, _ now: Now, _ effects: inout Effects
    ) -> Bool {
        let isNext = older.epoch.rawValue + 1 == layout.epoch.rawValue
        let goingOn = layout.movesUnderWay.filter { isNext && older.handover(in: $0.partition) == $0 }
        let lasting = Set(goingOn.map(\.partition).filter { !hasLostOwner($0, since: older) })
        asked = [:]
        for partition in lasting { takeovers[partition]?.interrupt() }
        var isWhole = true
        for partition in takeovers.keys.sorted() where !lasting.contains(partition) {
            guard let takeover = takeovers.removeValue(forKey: partition) else { continue }
            unrecorded.append(MetadataChange(name: MetadataName.takeover(partition), value: ByteBuffer()))
            guard layout.owner(of: partition, slot: takeover.move.slot) == me else { continue }
            isWhole = isWhole && takeover.isDone
            // This node has what the former owner had, and that owner may have missed writes.
            replica.state.lag.doubt(partition)
            // Within one identity a replica's knowledge of a key only grows, and this node may have forgotten what it minted here.
            if layout.groups(of: partition).contains(where: { store.minter.hasMinted(in: $0) }) {
                store.renewIdentity("it has got a partition back in which it had minted", &effects)
            }
        }
        forget(
            leaveAndEnter(
                lasting: lasting, before: Set(layout.partitions.filter { older.slots(of: $0).contains(me) }), now))
        record(&effects)
        schedule(now, &effects)
        return isWhole
    }

    private func hasLostOwner(_ partition: PartitionIndex, since older: Layout) -> Bool {
        !omits(.sourcesAfterLoss) && layout.slots(of: partition).contains { layout.isLost($0) && !older.isLost($0) }
    }

    /// An incarnation starts.
    func resume(forgetting forget: (Set<PartitionIndex>) -> Void, _ now: Now, _ effects: inout Effects) {
        guard !layout.isFirst else { return }
        for move in layout.movesUnderWay where move.to == me {
            let takeover = replica.metadata(MetadataName.takeover(move.partition)).flatMap {
                Takeover(decoding: $0, of: move.partition, at: layout.epoch)
            }
            if takeover?.move == move { takeovers[move.partition] = takeover }
        }
        forget(leaveAndEnter(lasting: Set(takeovers.keys), before: [], now))
        // Rot at the log's end looks like a torn tail, so the record of what was told may be gone unnoticed.
        for partition in leftovers.partitions { takeovers[partition]?.awaitsVersion = true }
        events.append(.awaitWord(of: leftovers.unheardOwners))
        record(&effects)
        schedule(now, &effects)
    }

    /// Partitions in which this node has no slot any more are emptied, and so are those that it enters. Returns both.
    private func leaveAndEnter(lasting: Set<PartitionIndex>, before: Set<PartitionIndex>, _ now: Now) -> Set<
        PartitionIndex

    > {
        var left: Set<PartitionIndex> = []
        leftovers.partitions = Set(
            layout.partitions.filter { layout.slots(of: $0).contains(me) && leftovers.exist(in: $0) })
        for partition in layout.partitions where !layout.slots(of: partition).contains(me) {
            if lasting.contains(partition), takeovers[partition]?.isCleared == true { continue }
            unrecorded += replica.acceptors.forget(partition)
            let isEmpty = !leftovers.exist(in: partition)
            let move = layout.handover(in: partition).flatMap { $0.to == me ? $0 : nil }
            if let move, !lasting.contains(partition) { enter(move, isCleared: isEmpty, now) }
            if isEmpty { takeovers[partition]?.isCleared = true } else { leftovers.partitions.insert(partition) }
            guard move != nil || !isEmpty || before.contains(partition) else { continue }
            left.insert(partition)
            let tenure = view.node.nextCorrelationID()
            unrecorded += clocks.begin(tenure: tenure, of: partition, replicas: layout.replicas)
            takeovers[partition]?.attempt = tenure
        }
        for takeover in takeovers.values.sorted(by: { $0.move < $1.move }) { note(takeover) }
        store.forgetLostRecords(in: left)
        return left
    }

    private func enter(_ move: SlotMove, isCleared: Bool, _ now: Now) {
        var takeover = Takeover(move, isCleared: isCleared)
        takeover.since = now.monotonic
        let owner = layout.owner(of: move.partition, slot: move.slot)
        for group in layout.groups(of: move.partition) where move.slot < Int(group.n) {
            // The content of a lost owner's slot is at all other owners together (rule 8).
            takeover.add(group, from: layout.isLost(owner) ? layout.sources(of: group, besides: owner) : [owner])
        }
        takeovers[move.partition] = takeover
    }

    private func note(_ takeover: Takeover) {
        unrecorded.append(
            MetadataChange(
                name: MetadataName.takeover(takeover.move.partition), value: takeover.encoded(at: layout.epoch)))
    }

    /// Writes what was noted, all or nothing. On a full disk the timer tries again.
    private func record(_ effects: inout Effects) {
        let changes = unrecorded.filter { $0.value.readableBytes > 0 || replica.metadata($0.name) != nil }
        if changes.isEmpty || replica.record(changes, &effects) { unrecorded = [] }
    }

    // MARK: The timer

    /// Something that takeovers may have waited for has happened.
    func goOn(_ now: Now, _ effects: inout Effects) {
        askForMore(now, &effects)
        schedule(now, &effects)
    }

    private func schedule(_ now: Now, _ effects: inout Effects) {
        guard !isTimerSet, !view.hasStopped, !takeovers.isEmpty || !leftovers.partitions.isEmpty || !unrecorded.isEmpty
        else { return }
        isTimerSet = true
        effects.append(
            .setTimer(
                .handover,
                at: now.monotonic
                    + (leftovers.partitions.contains(where: mayBeEmptied) ? Self.pause : settings.retryInterval)))
    }

    func timerFired(_ now: Now, _ effects: inout Effects) {
        isTimerSet = false
        guard !view.isStopping else { return }
        record(&effects)
        removeLeftovers(now, &effects)
        // An answer that has taken so long is lost.
        asked = asked.filter { now.monotonic - $0.value.since < settings.repairTimeout }
        for partition in takeovers.keys.sorted() {
            takeovers[partition]?.release()
            repeatDone(partition, &effects)
            settleBatches(of: partition, &effects)
        }
        goOn(now, &effects)
    }

    // MARK: Leftovers

    private func mayBeEmptied(_ partition: PartitionIndex) -> Bool {
        takeovers[partition]?.awaitsVersion != true && leftovers.unheardOwners(of: partition).isEmpty
    }

    private func removeLeftovers(_ now: Now, _ effects: inout Effects) {
        guard !leftovers.partitions.isEmpty, unrecorded.isEmpty else { return }
        for partition in leftovers.remove(where: mayBeEmptied, now, &effects) {
            takeovers[partition]?.isCleared = true
            if let takeover = takeovers[partition] { note(takeover) }
        }
        record(&effects)
        if leftovers.partitions.isEmpty { events.append(.leftoversRemoved) }
    }

    /// An earlier incarnation may have had this version too, and have told this member that it had everything.
    func heardFirst(_ member: MemberNumber) {
        guard leftovers.wasEverDoubtful else { return }
        for partition in leftovers.partitions where layout.slots(of: partition).contains(member) {
            takeovers[partition]?.awaitsVersion = true
        }
    }

    // MARK: Scans

    private func askForMore(_ now: Now, _ effects: inout Effects) {
        guard !takeovers.isEmpty, unrecorded.isEmpty, service == .serving, replica.disk.takesTransfers,
            view.rounds.current > 0
        else { return }
        for partition in takeovers.keys.sorted() {
            guard let takeover = takeovers[partition], takeover.isCleared, !takeover.isAdopted else { continue }
            for (place, scan) in takeover.scans.enumerated() where scan.mayBeAsked {
                guard asked.count < settings.scansAtOnce else { return }
                guard view.isConnected(scan.source),
                    !asked.values.contains(where: { $0.partition == partition && $0.scan == place })
                else { continue }
                let id = view.node.nextCorrelationID()
                asked[id] = AskedScan(partition: partition, scan: place, since: now.monotonic)
                let question = Scan(
                    exchange: id, epoch: layout.epoch, group: scan.group, start: scan.start,
                    maxBytes: settings.scanBatchBytes, attempt: takeover.attempt)
                effects.append(.send(.scan(question), to: scan.source))
            }
        }
    }

    func interrupt(_ source: MemberNumber) {
        asked = asked.filter { takeovers[$1.partition]?.scans[$1.scan].source != source }
    }

    /// Takes a batch of a slot's content. False if the reply answers something else.
    func receive(_ reply: ScanReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) -> Bool {
        guard let question = asked.removeValue(forKey: reply.exchange) else { return false }
        let (partition, place) = (question.partition, question.scan)
        guard let scan = takeovers[partition]?.scans[place], scan.source == member, reply.epoch == layout.epoch else {
            return true
        }
        takeovers[partition]?.scans[place].refusal = nil
        switch reply.status {
        case .refused(let code):
            takeovers[partition]?.scans[place].refusal = code
            takeovers[partition]?.scans[place].isHeld = true
        case .batch where view.isTooOld(reply.round): counters.tooOld += 1
        case .batch(let objects, let next, let clock):
            guard takeovers[partition]?.goesOn(with: reply, clock, in: place, needsClock: !omits(.startClock)) == true
            else { break }
            if reply.hasLosses { clocks.recordLost(in: scan.group) }
            let bytes = objects.reduce(0) { $0 + $1.key.bytes.readableBytes + ($1.object?.readableBytes ?? 0) }
            takeovers[partition]?.scans[place].batch = Takeover.Batch(next: next, keys: objects.count, bytes: bytes)
            take(reply.acceptor, of: scan, &effects)
            for object in objects { take(object, of: scan, at: place, round: reply.round, now, &effects) }
            // A merge may have quarantined the replica, which voids the takeover.
            if service == .serving { settleBatches(of: partition, &effects) }
        }
        askForMore(now, &effects)
        return true
    }

    /// The acceptor record goes with the slot. What a lost owner had promised and accepted is lost with it.
    private func take(_ acceptor: AcceptorRecord?, of scan: Takeover.Scan, _ effects: inout Effects) {
        guard acceptor != nil, let move = layout.handover(in: scan.group) else { return }
        do throws(StorageFailure) {
            if scan.source == layout.owner(of: move.partition, slot: move.slot) {
                try replica.acceptors.inherit(acceptor, of: scan.group)
            } else {
                try replica.acceptors.markLost(scan.group, sourceHas: acceptor)
            }
        } catch {
            effects.append(.note(.writesRefused(error)))
            failed(scan.group)
        }
    }

    private func take(
        _ scanned: ScannedObject, of scan: Takeover.Scan, at place: Int, round: UInt64, _ now: Now,
        _ effects: inout Effects
    ) {
        let (group, key) = (scan.group, scanned.key)
        guard let object = scanned.object else {
            if takeovers[group.partition]?.lost.contains(key) == true { return }
            // The source must have its record back before its clock is worth anything here.
            failed(group)
            takeovers[group.partition]?.scans[place].refusal = .corrupt
            return events.append(.readAllOwners(group, key, .repair))
        }
        counters.takenOver += 1
        counters.bytesTakenOver += key.bytes.readableBytes + object.readableBytes
        let incoming = ScannedStore(
            store: repair(of: key, in: group, object, round: round), dots: scanned.dots, source: scan.source,
            isOfTakeover: true)
        merge(incoming, over: store.load(group, key, &effects), now, &effects)
    }

    func merge(_ scanned: ScannedStore, over local: LocalObject, _ now: Now, _ effects: inout Effects) {
        let group = scanned.store.group
        if case .pending(let ticket) = local {
            return context.awaitLoad(ticket, group, scanned.store.key, then: .scanned(scanned))
        }
        switch replica.merger.merge(
            scanned: scanned.store, over: local, also: scanned.dots, from: scanned.source, now, &effects)
        {
        case .handled: break
        case .notStored: failed(group)
        case .recordIsLost: restart(group.partition)
        }
    }

    /// Something of a batch could not be stored, so the batch is asked for again.
    func failed(_ group: Group) {
        for place in takeovers[group.partition]?.scans.indices ?? 0 ..< 0
        where takeovers[group.partition]?.scans[place].group == group {
            takeovers[group.partition]?.scans[place].batch?.hasFailed = true
        }
    }

    /// No owner has the key's record any more. What was written since came here too, and is all that is left. Otherwise the key stays
    /// lost here as well, and its readers get an error, never "not found" (INV 1).
    func isLostEverywhere(_ key: ObjectKey, _ group: Group, _ effects: inout Effects) {
        // This node may have coordinated the read of a key that is not of its slot.
        guard replica.state.takesOver(group), takeovers[group.partition]?.isAdopted == false else { return }
        do throws(StorageFailure) {
            if case .absent = store.get(group, key.bytes) { try store.markLost(key, group) }
            takeovers[group.partition]?.lost.insert(key)
        } catch {
            replica.disk.putOff(after: error, &effects)
        }
    }

    func loadEnded(in group: Group, _ now: Now, _ effects: inout Effects) {
        guard takeovers[group.partition]?.scans.contains(where: { $0.batch != nil }) == true else { return }
        settleBatches(of: group.partition, &effects)
        askForMore(now, &effects)
    }

    /// Moves each scan behind its batch, once all objects of that batch are merged. With the last batch the clocks are adopted.
    private func settleBatches(of partition: PartitionIndex, _ effects: inout Effects) {
        guard var takeover = takeovers[partition], takeover.isCleared, !takeover.isAdopted else { return }
        var hasMoved = false
        for place in takeover.scans.indices where !context.isMergingScan(into: takeover.scans[place].group) {
            guard let batch = takeover.scans[place].batch.take() else { continue }
            if batch.hasFailed {
                takeover.scans[place].isHeld = true
            } else {
                takeover.scans[place].advance(behind: batch)
            }
            hasMoved = hasMoved || !batch.hasFailed
        }
        takeovers[partition] = takeover
        if takeover.scans.allSatisfy(\.isComplete) {
            adopt(takeover, &effects)
        } else if hasMoved {
            note(takeover)
            record(&effects)
        }
    }

    // MARK: The end

    /// All that the sources had when the scans began has come, and so has all that was written since. Their clocks hold here now.
    private func adopt(_ takeover: consuming Takeover, _ effects: inout Effects) {
        var takeover = takeover
        takeover.isAdopted = true
        let partition = takeover.move.partition
        var changes: [MetadataChange] = []
        for group in takeover.groups {
            clocks.update(group) { $0.adopt(takeover.clock(of: group)) }
            changes += clocks.adoption(of: group)
        }
        changes.append(
            MetadataChange(name: MetadataName.takeover(partition), value: takeover.encoded(at: layout.epoch)))
        guard replica.record(changes, &effects) else { return }
        takeovers[partition] = takeover
        context.whenDurable(.takenOver(partition, layout.epoch, attempt: takeover.attempt))
        if omits(.durableFlag) { recorded(partition, layout.epoch, takeover.attempt, nil, &effects) }
    }

    /// The slot's content is durable here, with a record of that under this epoch. After a failure the timer tries again.
    func recorded(
        _ partition: PartitionIndex, _ epoch: Epoch, _ attempt: UInt64, _ failure: StorageFailure?,
        _ effects: inout Effects
    ) {
        guard failure == nil else {
            if takeovers[partition]?.isDone == false { takeovers[partition]?.isAdopted = false }
            return
        }
        guard epoch == layout.epoch, let takeover = takeovers[partition], takeover.attempt == attempt,
            takeover.isAdopted
        else { return }
        if !takeover.isDone {
            for group in takeover.groups { clocks.update(group) { $0.adoptedIsDurable(takeover.clock(of: group)) } }
            effects.append(.note(.slotTakenOver(takeover.move, keys: takeover.keys, bytes: takeover.bytes)))
        }
        takeovers[partition]?.isDone = true
        takeovers[partition]?.mayBeTold = true
        tellDone(takeover, &effects)
    }

    /// In a new epoch or incarnation a takeover is told only when its new record is durable.
    private func repeatDone(_ partition: PartitionIndex, _ effects: inout Effects) {
        guard let takeover = takeovers[partition], takeover.isDone else { return }
        if takeover.mayBeTold {
            tellDone(takeover, &effects)
        } else if unrecorded.isEmpty {
            context.whenDurable(.takenOver(partition, layout.epoch, attempt: takeover.attempt))
        }
    }

    /// Tells the owner until it has recorded that. If the owner is lost for good, this node's own record counts.
    private func tellDone(_ takeover: Takeover, _ effects: inout Effects) {
        let (partition, slot) = (takeover.move.partition, takeover.move.slot)
        guard !view.transition.isComplete(partition) else { return }
        let owner = layout.owner(of: partition, slot: slot)
        if layout.isLost(owner) {
            events.append(.moveCompleted(partition, attempt: takeover.attempt))
        } else if view.isConnected(owner) {
            effects.append(
                .send(
                    .handoverDone(
                        HandoverDone(epoch: layout.epoch, partition: partition, slot: slot, attempt: takeover.attempt)),
                    to: owner))
        }
    }

    // MARK: Beginning anew

    /// The replica vouches for nothing any more. What it has told successors is void, and so is what it has taken over.
    func restartAll() {
        unrecorded.append(MetadataChange(name: MetadataName.vouching, number: view.node.nextCorrelationID()))
        for partition in takeovers.keys.sorted() {
            // The record of what was told may be lost too.
            if leftovers.exist(in: partition) { takeovers[partition]?.awaitsVersion = true }
            restart(partition)
        }
    }

    /// An earlier incarnation has told that its attempt is lost, and did not get to record that.
    func restartVoidAttempts() {
        for (partition, takeover) in takeovers.sorted(by: { $0.key < $1.key })
        where view.transition.void.contains(takeover.attempt) { restart(partition) }
    }

    func restart(_ partition: PartitionIndex) {
        guard var takeover = takeovers[partition] else { return }
        if takeover.isDone { events.append(.attemptVoided(takeover.attempt)) }
        if takeover.isDone || view.transition.void.contains(takeover.attempt) { takeover.awaitsVersion = true }
        takeover.restart(as: view.node.nextCorrelationID())
        takeovers[partition] = takeover
        asked = asked.filter { $0.value.partition != partition }
        leftovers.partitions.insert(partition)
        unrecorded += replica.acceptors.forget(partition)
        unrecorded += clocks.begin(tenure: takeover.attempt, of: partition, replicas: layout.replicas)
        note(takeover)
    }

    /// Whatever is stored belongs to a slot that this node has or gets, or is on its way out.
    func checkInvariants() {
        guard !view.hasStopped, service != .starting else { return }
        for group in store.groups where group.n > 0 {
            precondition(
                view.owns(group) || replica.state.takesOver(group) || leftovers.partitions.contains(group.partition),
                "\(me) holds \(group) under \(layout.epoch), in which it has no part in it")
        }
        for (partition, takeover) in takeovers {
            precondition(
                layout.handover(in: partition) == takeover.move, "\(me) takes over \(takeover.move) in \(layout.epoch)")
            precondition(!takeover.isDone || takeover.isAdopted, "\(takeover.move) is done and not adopted")
            precondition(
                !takeover.isCleared || !leftovers.partitions.contains(partition),
                "\(me) would remove what it has taken over of \(partition)")
        }
    }
}

extension Takeover {
    /// Whether a batch continues its scan. A batch of a store that vouches for something else now voids all scans of that source.
    fileprivate mutating func goesOn(with reply: ScanReply, _ clock: PartitionClock?, in place: Int, needsClock: Bool)
        -> Bool
    {
        let source = scans[place].source
        if scans.contains(where: { $0.source == source && $0.vouching != 0 && $0.vouching != reply.vouching }) {
            for place in scans.indices where scans[place].source == source { scans[place].restart() }
            return false
        }
        (scans[place].vouching, scans[place].of) = (reply.vouching, Int(clamping: reply.keys))
        if let clock { scans[place].clock = clock }
        // Without the clock of its beginning a scan is worth nothing, and is asked for again.
        return scans[place].clock != nil || !needsClock
    }

    fileprivate mutating func restart(as attempt: UInt64) {
        for place in scans.indices { scans[place].restart() }
        (self.attempt, lost) = (attempt, [])
        (isAdopted, isDone, mayBeTold, isCleared) = (false, false, false, false)
    }
}
