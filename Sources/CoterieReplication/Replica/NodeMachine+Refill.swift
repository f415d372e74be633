// Both ends of a refill: the replica that was lost asks and merges, the owners that serve answer from their stores.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A scan that waits for a record on disk.
struct ScanInProgress {
    let scan: Scan
    let from: MemberNumber
    /// Of the scan's beginning.
    let clock: PartitionClock?
    /// When the first object was read.
    let round: UInt64
    var items: [ScannedObject]
    var bytes: Int
    /// The keys that are left of this step, the one that is read first.
    var keys: ArraySlice<ByteBuffer>
    /// The key behind this step's; nil: there is none.
    let next: ByteBuffer?
    /// `Knowledge.giveUps` at the beginning: what is lost later is not vouched for.
    let giveUps: Int
}

extension NodeMachine {
    /// What is here vouches for nothing any more: everything is taken from the other owners.
    func beginRefill(asOldCopy: Bool = false, _ effects: inout Effects) {
        service = .refilling
        if asOldCopy { knowledge.keepAsOldCopy() } else { knowledge.giveUp() }
        markers.restart()
        if !layout.isFirst { isVouchingAnew() }
        refill = Refill(layout: layout, me: me)
        sweepWhatIsAlone(&effects)
        for member in peers.keys { greet(member, &effects) }
        askForMore(&effects)
    }

    /// Of a group that no other owner is left of nobody can tell: what is here counts.
    private func sweepWhatIsAlone(_ effects: inout Effects) {
        for group in layout.groups where layout.isOwner(me, of: group) && layout.tellers(of: group, besides: me).isEmpty
        {
            if refill?.adopted.contains(group) != true { sweepAlone(group, &effects) }
        }
    }

    /// What was told to successors is void, and so is what this node has of the slots that it takes over.
    private func isVouchingAnew() {
        transition.changes.append(
            MetadataChange(name: MetadataName.vouching, value: ByteBuffer(integer: exchanges.nextExchange())))
        restartTakeovers()
    }

    /// Under a new layout others may own what is fetched, and this node other groups. What is complete stays: it is all that
    /// this node can have acknowledged before it was lost. The rest is fetched anew from those who own it now.
    func followWithRefill(_ effects: inout Effects) {
        guard let refill else { return }
        sweeps -= adoptions.count  // Those that read from disk end when their reads have come.
        adoptions = []
        guard service == .refilling else {
            self.refill = nil  // Whoever lacks something asks again.
            return
        }
        self.refill = Refill(layout: layout, me: me, without: refill.adopted)
        sweepWhatIsAlone(&effects)
        askForMore(&effects)
    }

    /// A source is (again) connected.
    func resumeRefill(from member: MemberNumber, _ effects: inout Effects) { askForMore(&effects) }

    /// A source is gone.
    func interruptRefill(from member: MemberNumber) { refill?.interrupt(member) }

    func askForMore(_ effects: inout Effects) {
        // A full disk takes nothing: it goes on when there is room again.
        // Without a round it could not tell what is too old.
        guard var refill, diskTakesTransfers, knowsRound else { return }
        var exchange = exchanges.nextExchange()
        while let (part, start) = refill.ask(
            exchange, atOnce: settings.scansAtOnce, retry: retries,
            life: { peers[$0].flatMap { $0.isConnected ? $0.nonce : nil } })
        {
            let scan = Scan(
                exchange: exchange, epoch: layout.epoch, group: part.group, start: start,
                maxBytes: settings.scanBatchBytes,
                takesUnvouched: service == .refilling && refill.takesUnvouched(part.group))
            effects.append(.send(.scan(scan), to: part.source))
            exchange = exchanges.nextExchange()
        }
        self.refill = refill
        guard refill.isComplete, sweeps == 0 else { return }
        switch service {
        case .refilling where isAcquainted && knowsNewestLayout:
            self.refill = nil
            serve(&effects)
        case .serving: self.refill = nil
        default: break
        }
    }

    func receive(
        _ reply: ScanReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        if receive(forHandover: reply, from: member, now, &effects) { return }
        guard let part = refill?.asked[reply.exchange]?.part, part.source == member else { return }
        if reply.hasLosses { knowledge.recordLost(in: part.group) }
        switch reply.status {
        case .refused(let code):
            // Asked again later, when the source may serve.
            refill?.refused(reply.exchange, code, isRefilled: reply.isRefilled)
            askForMore(&effects)
        case .batch where refuses(reply.round):
            counters.tooOld += 1
            refill?.unsent(reply.exchange)
            askForMore(&effects)
        case .batch(let items, let next, let clock):
            refill?.receiving(reply.exchange, items, clock: clock, isRefilled: reply.isRefilled)
            for item in items {
                guard let object = item.object else {
                    if service == .serving { isLostAtSource(item.key, part, now, &effects) }
                    continue
                }
                var store = Store(
                    exchange: 0, epoch: layout.epoch, round: reply.round, group: part.group, key: item.key,
                    object: object, event: nil, durable: false)
                store.isFromOldCopy = reply.isRefilled
                receive(scanned: store, from: member, now, &effects)
            }
            if let part = refill?.received(reply.exchange, next: next) {
                adopt(part.group, &effects)
                if service == .refilling, let refill {
                    effects.append(.note(.refillProgress(done: refill.done, of: refill.total)))
                }
            }
            askForMore(&effects)
        }
    }

    /// The only source of a scan cannot read a record: its clock would vouch here for what has not come. Unless the own record
    /// is lost too, and vouches for nothing, the scan brings the other keys and no clock. A read has the source restore the record
    /// meanwhile. Where no owner can, this one goes on lacking it, as it does after a pull: its own record may be the last there is.
    private func isLostAtSource(_ key: ObjectKey, _ part: Refill.Part, _ now: Now, _ effects: inout Effects) {
        guard corruptKeys[key] == nil else { return }
        refill?.withholdClock(of: part)
        restore(part.group, key, now, &effects)
    }

    /// Something that a scan brought, or the sweep behind it, could not be stored: the group is not complete.
    func refillFailed(_ group: Group) {
        takeoverFailed(group)
        guard service == .refilling else {
            refill?.abandon(group)
            return
        }
        refill?.restart(group, from: layout.tellers(of: group, besides: me))
    }

    /// Asks again for what was refused or lost.
    func retryRefill(_ effects: inout Effects) {
        refill?.giveUp(at: retries)
        askForMore(&effects)
    }
}

extension NodeMachine {
    /// Another owner of a group wants its objects.
    /// `hasWaited`: for the budget, which has room for it now.
    func receive(
        _ scan: Scan, from member: MemberNumber, hasWaited: Bool = false, _ now: Now, _ effects: inout Effects
    ) {
        // A successor may have learnt the version first that makes it one.
        if scan.attempt != 0, isEarly(scan.epoch, .scan(scan), from: member, now, &effects) { return }
        guard scan.epoch == layout.epoch else {
            if scan.epoch < layout.epoch { sendLayout(to: member, &effects) }
            answer(scan, .refused(.wrongEpoch), member, &effects)
            return
        }
        let isRefilled = service == .refilling && knowsRound
        guard service == .serving || (isRefilled && scan.takesUnvouched) else {
            answer(scan, .refused(.notInSync), isRefilled: isRefilled, member, &effects)
            return
        }
        guard Int(scan.group.n) <= layout.replicas, scan.group.n > 0,
            Int(scan.group.partition.rawValue) < layout.partitionCount, layout.isOwner(me, of: scan.group),
            scan.attempt == 0 || layout.handover(in: scan.group)?.to == member
        else {
            answer(scan, .refused(.notOwner), member, &effects)
            return
        }
        if scan.attempt != 0 { isTakenOverAnew(scan, &effects) }
        guard hasWaited || mayAnswer(.scan(scan), of: member, now, &effects) else { return }
        // The taker drops what this clock has handled and these objects lack.
        if scan.attempt == 0, scan.start.readableBytes == 0, hasValidClocks, !audit(scan.group, &effects) {
            return answer(scan, .refused(.notInSync), member, &effects)
        }
        var (scan, most) = (scan, Self.keysPerScan)
        if background.isYielding {
            scan.maxBytes = max(1, scan.maxBytes / UInt32(Self.smallerBesideRequests))
            most /= Self.smallerBesideRequests
        }
        var keys = engine.keys(in: scan.group, from: scan.start, limit: most + 1)
        let next = keys.count > most ? keys.popLast() : nil
        // Before anything is read: whatever is read later knows at least this.
        let vouched = scan.start.readableBytes == 0 ? knowledge[scan.group].durable : nil
        let clock = hasValidClocks ? vouched : PartitionClock()
        collect(
            ScanInProgress(
                scan: scan, from: member, clock: clock, round: rounds.current, items: [], bytes: 0, keys: keys[...],
                next: next, giveUps: knowledge.giveUps),
            &effects)
    }

    /// At most so many objects make a batch: few batches would have room for more.
    private static let keysPerScan = 256
    /// While requests suffer a batch is so many times smaller: they wait for it, here and where it is merged.
    private static let smallerBesideRequests = 4

    /// Reads objects until the batch is full, whatever the budget owes then: small ones would cost more for each object. Stops
    /// where one lies on disk, and goes on when it has come.
    private func collect(_ progress: ScanInProgress, _ effects: inout Effects) {
        var progress = progress
        while let key = progress.keys.first {
            if progress.bytes >= Int(progress.scan.maxBytes) {
                answer(progress, next: key, &effects)
                return
            }
            switch engine.get(progress.scan.group, key) {
            case .pending(let ticket):
                guard let objectKey = ObjectKey(encoded: key) else { preconditionFailure("a stored key is encoded") }
                let room = Int(progress.scan.maxBytes) - progress.bytes
                engine.readAhead(of: ticket, progress.keys.dropFirst(), bytes: room)
                loads.insert(.scan(progress), progress.scan.group, objectKey, ticket)
                return
            case let result: add(result, &progress, &effects)
            }
        }
        answer(progress, next: progress.next, &effects)
    }

    func scanLoaded(_ result: ReadResult, _ progress: ScanInProgress, _ effects: inout Effects) {
        var progress = progress
        add(result, &progress, &effects)
        collect(progress, &effects)
    }

    /// Takes one record. A corrupt one is not this scan's to give: the other owners have it. But it is there.
    private func add(_ result: ReadResult, _ progress: inout ScanInProgress, _ effects: inout Effects) {
        guard let bytes = progress.keys.popFirst(), let key = ObjectKey(encoded: bytes) else { return }
        background.spend(.refill, bytes: result.size)
        switch interpret(result, key, &effects) {
        case .object:
            guard case .found(let object) = result else { return }
            progress.items.append(ScannedObject(key: key, object: object))
            progress.bytes += object.readableBytes + key.bytes.readableBytes
        case .corrupt:
            progress.items.append(ScannedObject(key: key, object: nil))
            progress.bytes += key.bytes.readableBytes
        case .absent, .pending: break
        }
    }

    private func answer(_ progress: ScanInProgress, next: ByteBuffer?, _ effects: inout Effects) {
        guard progress.giveUps == knowledge.giveUps else {
            answer(progress.scan, .refused(.notInSync), progress.from, &effects)
            return
        }
        let group = progress.scan.group
        var reply = ScanReply(
            exchange: progress.scan.exchange, epoch: layout.epoch, round: progress.round,
            status: .batch(progress.items, next: next, clock: progress.clock),
            hasLosses: knowledge.hasLosses(in: group), isRefilled: service != .serving)
        if progress.scan.attempt != 0 {
            var clock = progress.clock
            if settings.omitted.contains(.startClock) { clock = next == nil ? knowledge[group].durable : nil }
            reply.status = .batch(withDots(progress.items, of: group), next: next, clock: clock)
            reply.vouching = vouching
            reply.keys = UInt64(engine.count(in: group))
        }
        effects.append(.send(.scanReply(reply), to: progress.from))
    }

    func answer(
        _ scan: Scan, _ status: ScanReply.Status, isRefilled: Bool = false, _ member: MemberNumber,
        _ effects: inout Effects
    ) {
        let reply = ScanReply(exchange: scan.exchange, epoch: layout.epoch, status: status, isRefilled: isRefilled)
        effects.append(.send(.scanReply(reply), to: member))
    }
}
