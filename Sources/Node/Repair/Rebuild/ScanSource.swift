// The giving end of a scan: an owner sends the objects of a group, batch by batch, to a replica that is rebuilt or to its successor.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// A batch that is being read. Some records may lie on disk.
struct ScanInProgress {
    let scan: Scan
    let from: MemberNumber
    /// What the source had handled when the scan began; only with the first batch.
    let clock: PartitionClock?
    /// Only with the first batch too.
    let acceptor: AcceptorRecord?
    /// When the first object was read.
    let round: UInt64
    var items: [ScannedObject] = []
    var bytes = 0
    /// The keys that are left of this batch, the next one first.
    var keys: ArraySlice<ByteBuffer>
    /// The key behind this batch's, if there is one.
    let next: ByteBuffer?
    /// `ReplicaClocks.rebuilds` at the beginning. What is lost later is not vouched for.
    let rebuilds: Int
    /// Whether the source served at the beginning. A rebuild that ends meanwhile may drop what the batch has already read.
    let wasServing: Bool
}

/// Answers scans.
final class ScanSource: RepairPart {
    let context: RepairContext
    private let questions: WaitingQuestions

    /// Few batches would have room for more objects.
    private static let keysPerScan = 256
    /// While requests are slow a batch is this many times smaller: they wait for it here, and where it is merged.
    private static let smallerBesideRequests = 4

    init(_ context: RepairContext, _ questions: WaitingQuestions) {
        self.context = context
        self.questions = questions
    }

    /// - Parameter hasWaited: the budget has admitted it after a wait.
    func receive(_ scan: Scan, from member: MemberNumber, hasWaited: Bool = false, _ now: Now, _ effects: inout Effects)
    {
        guard scan.epoch == layout.epoch else { return refuse(scan, .wrongEpoch, member, &effects) }
        let isRebuilding = service == .rebuilding && view.knowsRound
        guard service == .serving || (isRebuilding && scan.takesUnvouched) else {
            return refuse(scan, .notInSync, isRebuilding: isRebuilding, member, &effects)
        }
        guard layout.has(scan.group), view.owns(scan.group),
            scan.attempt == 0 || layout.handover(in: scan.group)?.to == member
        else {
            return refuse(scan, .notOwner, member, &effects)
        }
        if scan.attempt != 0 { events.append(.successorScans(scan.group.partition, attempt: scan.attempt)) }
        guard hasWaited || questions.mayAnswer(.scan(scan), of: member, now, &effects) else { return }
        let isFirst = scan.start.readableBytes == 0
        // The taker drops what this clock has handled and these objects lack, so the index must be sound.
        if scan.attempt == 0, isFirst, replica.state.hasValidClocks, !replica.state.audit(scan.group, &effects) {
            return refuse(scan, .notInSync, member, &effects)
        }
        var (scan, most) = (scan, Self.keysPerScan)
        if context.budget.isYielding {
            scan.maxBytes = max(1, scan.maxBytes / UInt32(Self.smallerBesideRequests))
            most /= Self.smallerBesideRequests
        }
        var keys = store.keys(in: scan.group, from: scan.start, limit: most + 1)
        let next = keys.count > most ? keys.popLast() : nil
        // The clock is taken before anything is read, so every object knows at least as much.
        let clock = !replica.state.hasValidClocks ? PartitionClock() : isFirst ? clocks[scan.group].durable : nil
        collect(
            ScanInProgress(
                scan: scan, from: member, clock: clock, acceptor: isFirst ? replica.acceptors[scan.group] : nil,
                round: view.rounds.current, keys: keys[...], next: next,
                rebuilds: clocks.rebuilds, wasServing: service == .serving), &effects)
    }

    /// Fills the batch whatever the budget owes by then: smaller batches would cost more for each object.
    private func collect(_ progress: consuming ScanInProgress, _ effects: inout Effects) {
        var progress = progress
        while let key = progress.keys.first {
            let room = Int(progress.scan.maxBytes) - progress.bytes
            if room <= 0 { return answer(progress, next: key, &effects) }
            switch store.get(progress.scan.group, key) {
            case .pending(let ticket):
                store.readAhead(of: ticket, progress.keys.dropFirst(), bytes: room)
                return context.awaitLoad(ticket, progress.scan.group, ObjectKey(stored: key), then: .scan(progress))
            case let result: add(result, to: &progress, &effects)
            }
        }
        answer(progress, next: progress.next, &effects)
    }

    func loaded(_ result: ReadResult, _ progress: ScanInProgress, isOvertaken: Bool, _ effects: inout Effects) {
        if isOvertaken { return refuse(progress.scan, .wrongEpoch, progress.from, &effects) }
        var progress = progress
        add(result, to: &progress, &effects)
        collect(progress, &effects)
    }

    /// A lost record is named without an object, so that the taker does not hold it deleted.
    private func add(_ result: ReadResult, to progress: inout ScanInProgress, _ effects: inout Effects) {
        guard let key = progress.keys.popFirst().map(ObjectKey.init(stored:)) else { return }
        context.budget.spend(.refill, bytes: result.size)
        switch (store.interpret(result, key, &effects), result) {
        case (.object, .found(let object)): progress.items.append(ScannedObject(key: key, object: object))
        case (.corrupt, _): progress.items.append(ScannedObject(key: key, object: nil))
        default: return
        }
        progress.bytes += result.size + key.bytes.readableBytes
    }

    private func answer(_ progress: ScanInProgress, next: ByteBuffer?, _ effects: inout Effects) {
        guard progress.rebuilds == clocks.rebuilds else {
            return refuse(progress.scan, .notInSync, progress.from, &effects)
        }
        let group = progress.scan.group
        var reply = ScanReply(
            exchange: progress.scan.exchange, epoch: layout.epoch, round: progress.round,
            status: .batch(progress.items, next: next, clock: progress.clock),
            hasLosses: clocks.hasLosses(in: group), isRefilled: !progress.wasServing || service != .serving)
        // A rebuild asks only whether there is a record.
        reply.acceptor = progress.acceptor.map { progress.scan.attempt != 0 ? $0 : AcceptorRecord() }
        if progress.scan.attempt != 0 {
            let clock = !omits(.startClock) ? progress.clock : next == nil ? clocks[group].durable : nil
            reply.status = .batch(withDots(progress.items, of: group), next: next, clock: clock)
            // The number changes with each loss of this store.
            reply.vouching = replica.number(MetadataName.vouching) ?? replica.number(MetadataName.store) ?? 1
            reply.keys = UInt64(store.count(in: group))
        }
        effects.append(.send(.scanReply(reply), to: progress.from))
    }

    /// A successor also gets the events of these keys that some other owner may lack.
    private func withDots(_ objects: [ScannedObject], of group: Group) -> [ScannedObject] {
        let places = Dictionary(uniqueKeysWithValues: objects.enumerated().map { ($1.key.bytes, $0) })
        var objects = objects
        for (dot, key) in clocks[group].index.all { if let place = places[key] { objects[place].dots.append(dot) } }
        return objects
    }

    private func refuse(
        _ scan: Scan, _ code: ErrorCode, isRebuilding: Bool = false, _ member: MemberNumber, _ effects: inout Effects
    ) {
        effects.append(
            .send(
                .scanReply(
                    ScanReply(
                        exchange: scan.exchange, epoch: layout.epoch, status: .refused(code), isRefilled: isRebuilding)),
                to: member))
    }

    /// A batch that no message can carry is refused. One that only found no room is asked for again.
    func unsent(_ reply: ScanReply, to member: MemberNumber, _ effects: inout Effects) {
        guard case .batch(let items, _, _) = reply.status,
            items.reduce(0, { $0 + ($1.object?.readableBytes ?? 0) }) >= Limits.maxMessageBytes
        else { return }
        var refusal = reply
        refusal.status = .refused(.overloaded)
        effects.append(.send(.scanReply(refusal), to: member))
    }
}
