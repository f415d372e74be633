// Group commit. One write is in flight at a time; all that is applied meanwhile, and all barriers asked for meanwhile,
// go into the next one, which ends with one fsync if any of its barriers asks for it.
//
// Where some barriers ask for no fsync, they wait for none either: then writes end without one, and fsyncs are works of their
// own, beside which writing goes on. Such a *sync* vouches for what was written when it began, and for nothing that came later.
// Two fsyncs are never under way at once: the system tells of bytes that it could not write once, and one of the two would vouch
// for what is lost.
//
// A flush is marked as fsynced (L3) by the next one. Where none comes, a *lone mark* is written:
//   - In a store that was idle for a whole tick, without an fsync: a request would have to wait for that.
//   - After opening and before a stop, durably. Such a barrier passes twice: for its records, and then for their mark.

import CoteriePrimitives
import NIOCore

/// Barriers that wait, and the write in flight.
struct FlushState {
    struct Barrier {
        /// Nil for the engine's own, behind what opening has written anew.
        let ticket: BarrierTicket?
        let strength: BarrierStrength
        /// The log's end when it was asked for: what it covers.
        let end: UInt64
        /// Its records are durable, and it waits for their mark.
        var awaitsMark = false
    }
    struct Flush {
        let id: UInt64
        let barriers: [Barrier]
        let kind: Kind
    }
    enum Kind {
        /// Writes the log up to `end`, which is `position` of the active segment.
        case write(end: UInt64, position: LogPosition, durable: Bool, sealed: [UInt32], steps: StepCounts)
        /// Writes nothing: its barriers fail.
        case refusal(StorageFailure)
    }
    /// An fsync of all that was written up to `end`, which is `position` of the segment appended to then.
    struct Sync {
        let id: UInt64
        let barriers: [Barrier]
        let end: UInt64
        let position: LogPosition
    }
    struct StepCounts {
        var bytes = 0
        var fsyncs = 0
    }

    var waiting: [Barrier] = []
    var inFlight: Flush?
    var syncing: Sync?
    /// Somebody asks for barriers without an fsync.
    var hasWrittenBarriers = false
    /// Whether an fsync of the log is under way.
    var isFsyncing: Bool {
        if case .write(_, _, _, _, let steps) = inFlight?.kind, steps.fsyncs > 0 { return true }
        return syncing != nil
    }
    var nextTicket: UInt64 = 1
    /// A checkpoint waits for the log to become durable.
    var wantsDurability = false
    /// With a full disk: write again what has failed.
    var wantsProbe = false
    /// The same where the reserve file has made room, and no barrier has failed.
    var wantsRetry = false
    var refusals = 0
    /// See `StorageEngine.prepareToStop`.
    var isStopping = false
    /// The log's end at the last tick.
    var endAtTick: UInt64 = 0
    /// See `StorageEngine.putOffWriting`.
    var isPutOff = false
    /// More bytes do not wait for that.
    static let mostPutOff = 256 << 10
}

extension LogEngine {
    public func barrier(_ strength: BarrierStrength) -> BarrierTicket {
        let ticket = BarrierTicket(rawValue: flushes.nextTicket)
        flushes.nextTicket += 1
        flushes.waiting.append(FlushState.Barrier(ticket: ticket, strength: strength, end: queue.neededEnd))
        if strength == .written { flushes.hasWrittenBarriers = true }
        flushes.isPutOff = false
        mayHaveWork = true
        return ticket
    }

    public func putOffWriting() { flushes.isPutOff = true }

    public func prepareToStop() { flushes.isStopping = true }

    /// At each tick.
    func markIfIdle() {
        let hasRested = exchange(&flushes.endAtTick, with: queue.appliedEnd) == queue.appliedEnd
        guard hasRested, writability == .writable else { return }
        account(mark: queue.appendLoneMark(index.digest, isNeeded: false))
    }

    /// With a full disk: asks for writing to be tried again. The answer is `StorageEvent.writableChanged`, or nothing
    /// while the disk is still full. Does nothing in other states.
    public func probeWritable() {
        guard case .readOnly(.diskFull) = writability else { return }
        flushes.wantsProbe = true
        mayHaveWork = true
    }

    func noteRefusal() {
        flushes.refusals += 1
        if flushes.refusals % settings.refusalsPerProbe == 0 { probeWritable() }
    }

    func nextFlush() -> DiskWork? { nextWrite() ?? nextSync() }

    private func nextWrite() -> DiskWork? {
        guard case .none = flushes.inFlight else { return nil }
        switch writability {
        case .writable where flushes.wantsRetry:
            guard !flushes.isFsyncing else { return nil }
            flushes.wantsRetry = false
            return startFlush(takeWaiting(), durable: true, isRetry: true)
        case .writable:
            if flushes.isPutOff, flushes.waiting.isEmpty, !flushes.wantsDurability,
                queue.waitingBytes < FlushState.mostPutOff
            {
                return nil
            }
            if flushes.hasWrittenBarriers {
                if flushes.isFsyncing, queue.hasSeals { return nil }
                let written = takeWaiting { $0.strength == .written }
                return written.isEmpty && queue.isEmpty ? nil : startFlush(written, durable: false)
            }
            let wantsDurability = flushes.wantsDurability && queue.durableEnd < queue.appliedEnd
            guard !flushes.waiting.isEmpty || !queue.isEmpty || wantsDurability else { return nil }
            let barriers = takeWaiting()
            return startFlush(
                barriers, durable: wantsDurability || !barriers.isEmpty && queue.durableEnd < queue.neededEnd)
        case .readOnly(let failure):
            if flushes.wantsProbe {
                guard !flushes.isFsyncing else { return nil }
                flushes.wantsProbe = false
                return startFlush(takeWaiting(), durable: true, isRetry: true)
            }
            guard !flushes.waiting.isEmpty else { return nil }
            let work = makeWork(.write, [])
            flushes.inFlight = FlushState.Flush(id: work.id, barriers: takeWaiting(), kind: .refusal(failure))
            return work
        }
    }

    private func nextSync() -> DiskWork? {
        guard flushes.hasWrittenBarriers, !flushes.isFsyncing, writability == .writable else { return nil }
        let written = queue.writtenEnd
        let barriers = takeWaiting { $0.strength == .durable && $0.end <= written }
        let end = flushes.wantsDurability || queue.durableEnd < queue.neededEnd ? written : queue.durableEnd
        let hasNews = queue.durableEnd < end
        guard !barriers.isEmpty || (flushes.wantsDurability && hasNews) else { return nil }
        let work = makeWork(.sync, hasNews ? [.fsync(file: file(of: queue.written.segment))] : [])
        flushes.syncing = FlushState.Sync(id: work.id, barriers: barriers, end: end, position: queue.written)
        return work
    }

    /// Takes those out that go with the next piece of work.
    private func takeWaiting(where isNext: (FlushState.Barrier) -> Bool) -> [FlushState.Barrier] {
        let next = flushes.waiting.filter(isNext)
        if !next.isEmpty { flushes.waiting.removeAll(where: isNext) }
        return next
    }

    private func takeWaiting() -> [FlushState.Barrier] {
        defer { flushes.waiting.removeAll(keepingCapacity: true) }
        return flushes.waiting
    }

    private func startFlush(_ barriers: [FlushState.Barrier], durable: Bool, isRetry: Bool = false) -> DiskWork {
        mark()
        let chunks = queue.take()
        var steps = isRetry ? cutting(chunks) : []
        steps.reserveCapacity(chunks.count + 1)
        var counts = FlushState.StepCounts()
        var sealed: [UInt32] = []
        for chunk in chunks {
            let file = file(of: chunk.segment)
            if let spare = chunk.former.map(LogFormat.spare(of:)) {
                steps += [
                    .rewind(file: spare), .append(chunk.bytes, file: spare), .fsync(file: spare),
                    .rename(file: spare, target: file),
                ]
                counts.fsyncs += 1
            } else if chunk.bytes.readableBytes > 0 {
                steps.append(.append(chunk.bytes, file: file))
            }
            counts.bytes += chunk.bytes.readableBytes
            if chunk.seals {
                // And nothing stands behind its end, also after a crash.
                let end = UInt64(chunk.base) + UInt64(chunk.bytes.readableBytes)
                steps += [.fsync(file: file), .truncate(file: file, to: end)]
                counts.fsyncs += 2
                sealed.append(chunk.segment)
            }
        }
        if durable, queue.durableEnd < queue.appliedEnd, let active = queue.active {
            steps.append(.fsync(file: file(of: active)))
            counts.fsyncs += 1
        }
        let work = makeWork(.write, steps)
        let kind = FlushState.Kind.write(
            end: queue.appliedEnd, position: queue.end, durable: durable, sealed: sealed, steps: counts)
        flushes.inFlight = FlushState.Flush(id: work.id, barriers: barriers, kind: kind)
        return work
    }

    /// Cuts back what an earlier attempt has written of the chunks, the newest segment first: a segment must not be
    /// there, not even empty, while the one before is incomplete (L2).
    private func cutting(_ chunks: [WriteQueue.Chunk]) -> [DiskWork.Step] {
        var steps: [DiskWork.Step] = []
        for (place, chunk) in chunks.enumerated().reversed() {
            guard place == 0 || chunks[place - 1].segment != chunk.segment else { continue }
            let file = file(of: chunk.segment)
            steps.append(chunk.base == 0 ? .remove(file: file) : .truncate(file: file, to: UInt64(chunk.base)))
        }
        return steps
    }

    func completeFlush(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        guard let flush = flushes.inFlight.take() else { return }
        switch (flush.kind, completion.outcome) {
        case (.refusal(let failure), _):
            fail(flush.barriers, with: failure, into: &events)
        case (.write(let end, let position, let durable, let sealed, let counts), .done):
            queue.wrote(upTo: end, durable: durable, active: position)
            for number in sealed { segments.update(number) { $0.isDurable = true } }
            if !sealed.isEmpty { compaction.mayHaveCandidate = true }
            counters.writtenBytes += counts.bytes
            counters.fsyncs += counts.fsyncs
            counters.flushes += 1
            // Whatever else has failed since this write began is not mended by it.
            if case .readOnly(.diskFull) = writability {
                writability = .writable
                events.append(.writableChanged(.writable))
            }
            pass(flush.barriers, into: &events)
        case (.write, .failed(let error)):
            queue.failed()
            if case .full = error, space.foundFull(), writability == .writable {
                flushes.waiting.insert(contentsOf: flush.barriers, at: 0)
                flushes.wantsRetry = true
                return
            }
            failWriting(with: error, flush.barriers, into: &events)
        }
    }

    func completeSync(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        guard let sync = flushes.syncing else { return }
        flushes.syncing = nil
        switch completion.outcome {
        case .done:
            if queue.durableEnd < sync.end { counters.fsyncs += 1 }
            queue.synced(upTo: sync.end, active: sync.position)
            pass(sync.barriers, into: &events)
        case .failed(let error): failWriting(with: error, sync.barriers, into: &events)
        }
    }

    /// What these barriers cover is safe. Those that need its mark too wait again, ahead of all that have not passed once.
    private func pass(_ barriers: [FlushState.Barrier], into events: inout [StorageEvent]) {
        for barrier in barriers {
            guard flushes.isStopping || barrier.ticket == nil, barrier.strength == .durable, !barrier.awaitsMark else {
                if let ticket = barrier.ticket { events.append(.barrierCompleted(ticket)) }
                continue
            }
            account(mark: queue.appendLoneMark(index.digest, isNeeded: true))
            flushes.waiting.insert(
                FlushState.Barrier(ticket: barrier.ticket, strength: .durable, end: queue.appliedEnd, awaitsMark: true),
                at: flushes.waiting.firstIndex { !$0.awaitsMark } ?? flushes.waiting.endIndex)
        }
    }

    /// Goes read-only. All barriers that wait fail: what they cover stands behind the bytes that could not be written.
    private func failWriting(
        with error: DiskError, _ barriers: [FlushState.Barrier], into events: inout [StorageEvent]
    ) {
        let failure = StorageFailure(error)
        fail(barriers + takeWaiting(), with: failure, into: &events)
        // A full disk is tried again: what a failed fsync has lost would pass for written then.
        if case .io = failure { flushes.wantsProbe = false }
        if case .readOnly(.io) = writability { return }
        guard writability != .readOnly(failure) else { return }
        writability = .readOnly(failure)
        events.append(.writableChanged(writability))
    }

    private func fail(
        _ barriers: [FlushState.Barrier], with failure: StorageFailure, into events: inout [StorageEvent]
    ) {
        for ticket in barriers.compactMap(\.ticket) { events.append(.barrierFailed(ticket, failure)) }
    }
}

extension StorageFailure {
    /// What a failed write says to the callers.
    init(_ error: DiskError) {
        switch error {
        case .full(let text): self = .diskFull(text)
        case .notFound(let text), .io(let text), .locked(let text): self = .io(text)
        }
    }
}
