// Checkpoints and the removal of drained segments: the background lane.
//
//     idle → writing (pieces of the snapshot, into a new file) → sealing (fsync, rename) → idle, removals due
//
// The snapshot is taken at once, between two batches, and costs nothing but the pages that are changed before they
// are written (they are copied on write). The rename is handed out only when the log is durable up to the snapshot's
// position (L5); if nobody else asks for that, the checkpoint does.

import CoteriePrimitives
import NIOCore

/// The checkpoint under way, and what is to be removed.
struct CheckpointState {
    enum Phase {
        case idle
        case writing(Snapshot)
        /// All is written; fsync and rename are in flight or wait for the log's durability.
        case sealing(Snapshot)
        /// The files of some are kept, to be written over.
        case removing([UInt32], spared: [UInt32])
    }
    struct Snapshot {
        var writer: CheckpointWriter
        /// The log's end as of the snapshot.
        let end: UInt64
        var bytes = 0
        /// Written since the last fsync of it.
        var unsynced = 0
        /// Drained segments that this checkpoint covers.
        let covered: [UInt32]
        let contentBytes: Int
    }
    var phase = Phase.idle
    var workID: UInt64?
    /// About how large the next checkpoint is: as the last one, or less where the index has shrunk since.
    var cost: Int
    /// Bytes that were logged since the last snapshot, and those of segments that were drained since.
    var bytesSince: Int
    var drainedSince = 0
    /// `checkpointContentBytes` as of the checkpoint that is on the disk.
    var contentBytes: Int
    var isRequested = false
    /// Segments that a durable checkpoint covers: their files may go.
    var removals: [UInt32] = []
    /// Other files that are to go, before the next checkpoint begins: what an abandoned one has written, and spare ones.
    var discarded: [String] = []

    init(lastBytes: Int, bytesSince: Int) {
        (cost, contentBytes) = (lastBytes, lastBytes)
        self.bytesSince = bytesSince
    }
}

extension LogEngine {
    /// Asks for a checkpoint soon, whether one is due or not: a graceful stop, so that the next opening is fast.
    public func requestCheckpoint() {
        checkpoint.isRequested = true
        mayHaveWork = true
    }

    /// Has the next checkpoint come sooner by `phase` thousandths of `checkpointBytes`. Owners log equally much: else all would be
    /// slow at the same time.
    public func staggerCheckpoints(phase: Int) { checkpoint.bytesSince += settings.checkpointBytes * phase / 1_000 }

    /// Whether a checkpoint or a removal is under way or wanted, or a step of compaction is in flight. While the store
    /// is read-only, only what is in flight counts.
    public var isWorkingInBackground: Bool {
        if checkpoint.workID != nil || compaction.workID != nil { return true }
        guard writability == .writable else { return false }
        if case .idle = checkpoint.phase { return checkpoint.isRequested || !checkpoint.removals.isEmpty }
        return true
    }

    func nextBackgroundWork() -> DiskWork? {
        guard checkpoint.workID == nil, compaction.workID == nil else { return nil }
        // Removals go on with a full disk: they make room. So does a checkpoint that cannot be ended; it is begun anew.
        if case .readOnly(.diskFull) = writability {
            giveUpCheckpoint()
            giveUpDeadSegment()
            return nextRemoval()
        }
        guard writability == .writable, !space.mustRelease else { return nil }
        giveUpDeadSegment()
        compaction.hasDrained = false
        if let work = nextCheckpointWork() ?? nextCompactionWork() { return work }
        // Compaction may drain without reading anything what a checkpoint is due for.
        return compaction.hasDrained || isShortOfSpace ? nextCheckpointWork() : nil
    }

    private func giveUpCheckpoint() {
        switch checkpoint.phase {
        case .idle, .removing: return
        case .writing, .sealing: break
        }
        abandonCheckpoint()
        checkpoint.isRequested = true
    }

    private func abandonCheckpoint() {
        checkpoint.drainedSince = segments.all.filter { $0.state == .drained }.reduce(0) { $0 + $1.length }
        checkpoint.phase = .idle
        checkpoint.discarded.append(LogFormat.newCheckpointFile)
        flushes.wantsDurability = false
    }

    private var checkpointIsDue: Bool {
        if checkpoint.isRequested { return true }
        if checkpoint.bytesSince >= max(settings.checkpointBytes, checkpoint.cost * settings.checkpointShare) {
            return true
        }
        // After a failure these reasons still hold: they wait for the next tick.
        guard !space.hasFailed else { return false }
        return (compaction.isIdle(settings) && checkpoint.drainedSince > checkpoint.cost) || removalsAreHeldUp
            || needsCheckpointForSpace
    }

    /// Whether the segment behind the oldest one holds little but removals, and waits only for the oldest's file to go
    /// (L6). Without a checkpoint for it, a store from which much was removed would give its space back only as fast as new
    /// records come. Not where the checkpoint would cost much more than the segment.
    private var removalsAreHeldUp: Bool {
        guard let oldest = segments.oldest, segments[oldest]?.state == .drained,
            let next = segments.numbers.lazy.compactMap({ self.segments[$0] }).first(where: { $0.state != .drained })
        else { return false }
        return next.state == .sealed && next.isDurable && !next.isUnreadable && next.removalBytes > next.length / 4
            && checkpoint.cost / 4 <= next.length
    }

    private func nextCheckpointWork() -> DiskWork? {
        switch checkpoint.phase {
        case .idle:
            if let removal = nextRemoval() { return removal }
            guard checkpointIsDue else { return nil }
            takeSnapshot()
            if case .idle = checkpoint.phase { return nil }
            return nextCheckpointWork()
        case .writing(var snapshot):
            checkpoint.phase = .idle
            guard let piece = snapshot.writer.next(limit: settings.checkpointStepBytes) else {
                checkpoint.phase = .sealing(snapshot)
                return nextCheckpointWork()
            }
            // What an abandoned one may have left must not stand in front.
            let file = LogFormat.newCheckpointFile
            let clearing: [DiskWork.Step] = snapshot.bytes == 0 ? [.remove(file: file)] : []
            snapshot.bytes += piece.readableBytes
            snapshot.unsynced += piece.readableBytes
            var steps = clearing + [.append(piece, file: file)]
            // All of it at the end would keep the disk from every other fsync for long.
            if snapshot.unsynced >= Self.checkpointSyncBytes {
                snapshot.unsynced = 0
                counters.fsyncs += 1
                steps.append(.fsync(file: file))
            }
            checkpoint.phase = .writing(snapshot)
            return background(steps)
        case .sealing(let snapshot):
            guard queue.durableEnd >= snapshot.end else {
                flushes.wantsDurability = true
                return nil
            }
            flushes.wantsDurability = false
            return background([
                .fsync(file: LogFormat.newCheckpointFile),
                .rename(file: LogFormat.newCheckpointFile, target: LogFormat.checkpointFile),
            ])
        case .removing:
            return nil
        }
    }

    private static let checkpointSyncBytes = 256 << 10

    private func takeSnapshot() {
        checkpoint.isRequested = false
        checkpoint.drainedSince = 0
        do throws(StorageFailure) {
            try beforeCheckpoint? { change throws(StorageFailure) in
                try apply(Batch(metadata: [change]))
                metadataRecords[change.name]?.mayBeSummary = true
            }
        } catch {
            // Without the owner's summary a checkpoint would let notes go that nothing else tells of: rather none.
            checkpoint.bytesSince = 0
            let reason = "no checkpoint, because the metadata for it was refused: \(error)"
            deferredEvents.append(
                .faultFound(
                    RecordFault(file: LogFormat.newCheckpointFile, offset: 0, reason: reason, extent: .nothing)))
            return
        }
        checkpoint.bytesSince = 0
        let covered = segments.all.filter { $0.state == .drained }.map(\.number)
        let writer = CheckpointWriter(
            position: queue.end, segments: segments.all, metadata: metadataRecords, groups: index.snapshot,
            digest: index.digest)
        checkpoint.phase = .writing(
            CheckpointState.Snapshot(
                writer: writer, end: queue.appliedEnd, covered: covered, contentBytes: checkpointContentBytes))
    }

    private func nextRemoval() -> DiskWork? {
        guard case .idle = checkpoint.phase else { return nil }
        if !spares.ready.isEmpty, !keepsSpares {
            checkpoint.discarded += exchange(&spares.ready, with: []).map(LogFormat.spare(of:))
        }
        guard !checkpoint.removals.isEmpty || !checkpoint.discarded.isEmpty else { return nil }
        let numbers = exchange(&checkpoint.removals, with: [])
        let spared = numbers.filter(isWorthSparing).suffix(
            keepsSpares ? settings.spareSegments - spares.ready.count : 0)
        let steps: [DiskWork.Step] = numbers.map { number in
            let file = LogFormat.file(of: number)
            return spared.contains(number)
                ? .rename(file: file, target: LogFormat.spare(of: number)) : .remove(file: file)
        }
        checkpoint.phase = .removing(numbers, spared: Array(spared))
        return background(steps + exchange(&checkpoint.discarded, with: []).map { .remove(file: $0) })
    }

    private var keepsSpares: Bool {
        spares.secret != nil && writability == .writable && !compaction.isIdle(settings) && !isTightOnSpace
    }

    /// Not a small file, nor one in which the disk has lost something.
    private func isWorthSparing(_ number: UInt32) -> Bool {
        segments[number].map { $0.length >= settings.segmentBytes / 2 && !$0.isUnreadable && $0.mayBeSpared } ?? false
    }

    private func background(_ steps: [DiskWork.Step]) -> DiskWork {
        let work = makeWork(.background, steps)
        checkpoint.workID = work.id
        return work
    }

    func completeCheckpointWork(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        checkpoint.workID = nil
        let phase = checkpoint.phase
        switch (phase, completion.outcome) {
        case (.writing, .done), (.idle, _):
            break
        case (.sealing(let snapshot), .done):
            checkpoint.phase = .idle
            (checkpoint.cost, checkpoint.contentBytes) = (snapshot.bytes, snapshot.contentBytes)
            space.survey.staleCheckpointBytes = 0
            checkpoint.removals += snapshot.covered
            counters.writtenBytes += snapshot.bytes
            counters.checkpoints += 1
            space.hasChanged = true
            counters.fsyncs += 1
        case (.removing(let numbers, let spared), .done):
            checkpoint.phase = .idle
            spares.ready += spared
            for number in numbers { segments.remove(number) }
            compaction.mayHaveCandidate = true
            space.hasChanged = true
            if space.isKnown { probeWritable() }
        case (.removing(let numbers, let spared), .failed(let error)):
            // The files stay until the next checkpoint covers them again. Those that may have been renamed go under either name.
            checkpoint.phase = .idle
            for number in spared { segments.update(number) { $0.mayBeSpared = false } }
            checkpoint.discarded += spared.map(LogFormat.spare(of:))
            if case .full = error { return }
            let file = numbers.first.map(LogFormat.file(of:)) ?? LogFormat.checkpointFile
            report(
                RecordFault(file: file, offset: 0, reason: "removing failed: \(error)", extent: .nothing), into: &events
            )
        case (.writing(let snapshot), .failed(let error)), (.sealing(let snapshot), .failed(let error)):
            abandonCheckpoint()
            counters.writtenBytes += snapshot.bytes
            // Lack of room is no fault of the store.
            if case .full = error {
                if space.foundFull() { checkpoint.isRequested = true }
                return
            }
            space.hasFailed = true
            let reason = "the checkpoint could not be written: \(error)"
            report(
                RecordFault(file: LogFormat.newCheckpointFile, offset: 0, reason: reason, extent: .nothing),
                into: &events)
        }
    }
}
