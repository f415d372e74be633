// Keeping room on the disk (DiskSpace.swift): which writes fit, when compaction hurries, and the reserve file.
//
// What must hold:
//   - No put is applied that would leave compaction and the next checkpoint without room. Removals and metadata are always applied.
//   - Where `willHaveRoom` says yes, the work that makes the room is under way or comes with the next `nextWork`.

import CoteriePrimitives
import NIOCore

extension LogEngine {
    /// A tombstone is no larger.
    private static let smallWriteBytes = 4 << 10
    /// To free less is not worth a segment's header and marks.
    private static let leastGain = 512
    private static let zeros = ByteBuffer(repeating: 0, count: 256 << 10)

    public func hasRoom(for bytes: Int, _ need: RoomNeed) -> Bool {
        if bytes <= room(for: need) { return true }
        // A disk that has failed is not compacted any more. Its failure is what a write must be told.
        if case .readOnly(.io) = writability { return true }
        guard need == .freeing, bytes <= Self.smallWriteBytes else { return false }
        // With nothing to compact, only deletes can get the store any further: they may take the room for copies.
        surveySpace()
        return space.survey.reclaimableBytes == 0 && bytes <= availableBytes - space.survey.checkpointBytes
    }

    public func willHaveRoom(for bytes: Int, _ need: RoomNeed) -> Bool {
        guard space.isKnown, writability == .writable else { return false }
        surveySpace()
        if space.isUnsettled { return true }
        guard !space.hasFailed else { return false }
        // A checkpoint takes room until it has replaced the one before.
        guard case .idle = checkpoint.phase else { return true }
        let reclaimable = space.survey.reclaimableBytes
        return isShortOfSpace && reclaimable > 0 && (need == .freeing || bytes <= room(for: need) + reclaimable)
    }

    /// Throws where records of so many bytes would take the room that compaction needs.
    @inline(__always)
    func checkRoom(for bytes: Int) throws(StorageFailure) {
        guard hasRoom(for: bytes, .freeing) else { throw .diskFull("what is left is needed for compaction") }
    }

    /// What is free once all that was applied is written. Negative where that does not fit.
    private var freeBytes: Int {
        guard let measured = space.measured else { return .max / 2 }
        return measured.freeBytes - Int(queue.appliedEnd - measured.writtenEnd)
    }

    /// The same with the reserve file.
    var availableBytes: Int { freeBytes + space.reserveFileBytes }

    @inline(__always)
    private func room(for need: RoomNeed) -> Int {
        let survey = space.survey
        return switch need {
        case .growing: freeBytes - survey.reserve - max(0, survey.reserve - space.reserveFileBytes)
        case .adjusting: freeBytes - survey.workingRoom - survey.margin
        case .freeing: availableBytes - survey.workingRoom
        }
    }

    /// Garbage takes much of the room that is left: none of it is spared.
    var isTightOnSpace: Bool { room(for: .growing) < 2 * space.survey.reclaimableBytes }

    /// And that room may be used up soon: compaction has no budget, and takes segments with little garbage too.
    var isShortOfSpace: Bool {
        isTightOnSpace && room(for: .growing) < 16 * space.survey.segmentBytes + 2 * space.survey.checkpointBytes
    }

    /// Whether a checkpoint is due so that drained segments can go, or a larger checkpoint.
    var needsCheckpointForSpace: Bool {
        let drained = checkpoint.drainedSince + space.survey.staleCheckpointBytes
        guard drained > 0, isTightOnSpace else { return false }
        if drained >= checkpoint.cost, 4 * drained >= room(for: .growing) { return true }
        return isShortOfSpace && compaction.run == nil && !compaction.mayHaveCandidate
    }

    // MARK: Surveying

    /// At opening, before anything is applied.
    func beginWatchingSpace() {
        guard let free = disk.freeBytes() else { return }
        space.measured = (free, 0)
        space.reserveFileBytes = Int((try? disk.size(of: LogFormat.reserveFile)) ?? 0)
        space.deadAtOpening = segments.all.dropLast().filter { $0.state == .sealed && isDead($0) && !$0.isUnreadable }
            .map(\.number)
        surveySpace()
    }

    /// About how large a checkpoint would be now. O(groups + metadata records).
    var checkpointContentBytes: Int { metadataRecords.values.reduce(index.bytes) { $0 + Int($1.location.length) } }

    /// O(segments + groups + metadata records).
    func surveySpace() {
        guard space.isKnown else { return }
        let all = segments.all
        let spareBytes = spares.ready.count * settings.segmentBytes
        let logBytes = all.reduce(0) { $0 + $1.length }
        let contentBytes = checkpointContentBytes
        var survey = SpaceSurvey(
            logBytes: logBytes, usableBytes: logBytes + spareBytes + max(0, availableBytes), contentBytes: contentBytes,
            summaryBytes: metadataRecords.values.reduce(0) { $0 + ($1.mayBeSummary ? Int($1.location.length) : 0) },
            settings)
        let shrinkage = checkpoint.contentBytes - contentBytes
        if shrinkage > survey.margin { survey.staleCheckpointBytes = shrinkage }
        for segment in all where segment.state != .drained {
            // One record that fills a segment is never copied. Segments from when the disk had more room wait until they are mostly dead.
            if segment.liveRecords <= 1, segment.length > survey.segmentBytes { continue }
            let most = max(survey.segmentBytes, segment.length / 4)
            survey.copyBytes = max(survey.copyBytes, min(neededBytes(of: segment), most))
        }
        space.survey = survey
        let freed = all.reduce(spareBytes + survey.staleCheckpointBytes) { $0 + ($1.state == .drained ? $1.length : 0) }
        space.survey.reclaimableBytes = all.reduce(freed) { $0 + gain(ofCompacting: $1, after: freed) }
        guard isTightOnSpace else { return }
        compaction.mayHaveCandidate = true
        mayHaveWork = true
    }

    /// What a segment would free when space is short, once `freed` bytes have gone; 0 where it is not worth that, or cannot be done.
    private func gain(ofCompacting segment: Segment, after freed: Int = 0) -> Int {
        guard segment.state != .drained, !segment.isUnreadable else { return 0 }
        let needed = neededBytes(of: segment)
        // Its copies have taken room that comes back with it.
        if segment.number == compaction.run?.segment { return segment.length - needed }
        guard hasRoomToCopy(needed, after: freed) else { return 0 }
        let gain = segment.length - LogFormat.segmentHeaderLength - needed
        let areDeletesAtRisk = availableBytes + freed < space.survey.workingRoom + space.survey.margin
        let least = segment.state == .active ? space.survey.margin / 4 : areDeletesAtRisk ? 0 : segment.length / 100
        return gain >= max(least, Self.leastGain) ? gain : 0
    }

    func hasRoomToCopy(_ bytes: Int, after freed: Int = 0) -> Bool {
        bytes == 0 || bytes + space.survey.checkpointBytes <= availableBytes + freed
    }

    /// The segment with the largest share of garbage, which may be the active one; nil where none is worth compacting.
    var mostGainfulSegment: Segment? {
        segments.all.map { (segment: $0, gain: gain(ofCompacting: $0)) }.filter { $0.gain > 0 }
            .max { $0.gain * $1.segment.length < $1.gain * $0.segment.length }?.segment
    }

    // MARK: Work

    func nextSpaceWork() -> DiskWork? {
        guard let measured = space.measured, space.inFlight == nil else { return nil }
        if case .readOnly(.io) = writability { return nil }
        let survey = space.survey
        let step = min(survey.margin, Self.zeros.readableBytes)
        if space.mustRelease || reserveFileIsInTheWay {
            space.hasChanged = true
            return begin(.releasingReserve, [.remove(file: LogFormat.reserveFile)])
        }
        if space.reserveFileBytes < survey.reserve, freeBytes - step >= survey.reserve, !space.hasFailed,
            writability == .writable, let zeros = Self.zeros.getSlice(at: 0, length: step)
        {
            return begin(.growingReserve(by: step), [.append(zeros, file: LogFormat.reserveFile)])
        }
        let interval = min(survey.segmentBytes / 16, max(0, room(for: .growing)) / 4)
        guard space.isStale || space.hasChanged || Int(queue.writtenEnd - measured.writtenEnd) > interval else {
            return nil
        }
        return begin(.measuring, [])
    }

    /// Whether its blocks are needed, or it is much too large and is made anew.
    private var reserveFileIsInTheWay: Bool {
        guard space.reserveFileBytes > 0 else { return false }
        let survey = space.survey
        if freeBytes < survey.checkpointBytes { return true }
        // Compaction and checkpoints use the working room, and give it back.
        guard compaction.run == nil, checkpoint.drainedSince == 0, checkpoint.removals.isEmpty, !space.hasChanged,
            case .idle = checkpoint.phase
        else { return false }
        return freeBytes < survey.workingRoom
            || (space.reserveFileBytes > 2 * survey.reserve && (compaction.isIdle(settings) || isShortOfSpace))
    }

    private func begin(_ kind: DiskSpace.Work, _ steps: [DiskWork.Step]) -> DiskWork {
        let work = makeWork(.write, steps + [.measureSpace])
        space.inFlight = (work.id, kind, settles: space.hasChanged)
        (space.isStale, space.hasChanged) = (false, false)
        return work
    }

    func completeSpaceWork(_ completion: DiskCompletion) {
        guard let work = space.inFlight.take()?.work, let before = space.measured else { return }
        switch (work, completion.outcome) {
        case (.measuring, _): break
        case (.growingReserve(let bytes), .done): space.reserveFileBytes += bytes
        // How much of it was written is not known.
        case (.growingReserve, .failed): (space.mustRelease, space.hasFailed) = (true, true)
        case (.releasingReserve, _): (space.reserveFileBytes, space.mustRelease) = (0, false)
        }
        space.measured = (completion.freeBytes ?? before.freeBytes, queue.writtenEnd)
        surveySpace()
    }

    /// The last resort of a store that was opened on a full disk without a reserve file: a dead segment goes *before* the checkpoint
    /// that covers it, against L5, so that there is room for that checkpoint. It holds no live record. After a crash in between, opening
    /// reports the segment as missing, and the node rebuilds what its notes told from its peers.
    func giveUpDeadSegment() {
        guard space.hasFailed, !space.isUnsettled, availableBytes < space.survey.checkpointBytes,
            case .idle = checkpoint.phase, checkpoint.removals.isEmpty, checkpoint.discarded.isEmpty
        else { return }
        space.deadAtOpening.removeAll { segments[$0] == nil }
        guard let number = space.deadAtOpening.first else { return }
        space.deadAtOpening.removeFirst()
        segments.update(number) { $0.state = .drained }
        checkpoint.removals = [number]
        checkpoint.isRequested = true
        space.hasFailed = false
    }
}
