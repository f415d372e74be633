// Compaction: what is still alive in a segment that is mostly dead is copied to the log's end, through the same write
// path as everything else; the segment is then drained, and goes with the next checkpoint (L5).
//
// A record is copied if, at the moment it is looked at, the index points at it: so it is the newest of its key, and its
// copy, being the log's end, stays the newest (L1). The index points at the copy at once; until the copy is durable the
// segment is there. Removals: L6. What cannot be read is not copied: while keys point at it the segment stays, so that
// they go on being `.corrupt` and never become absent or older.
//
// Budget: one step reads `compactionStepBytes`, and one record more at most; steps spend a credit that grows with what callers store; and
// the next step waits until the copies of the one before are written. Nothing is saved up while no segment is worth it:
// with credit for a whole one compaction would take the event loop for most of a second, and requests would wait.
//
// A store in which no key has changed for `compactionIdleTicks` is *idle*. Nothing dies by itself there, and no write would ever
// bring the next checkpoint: so it spares nothing, reads faster, and writes a checkpoint for what it has drained.
//
// Where the disk is short of space there is no budget, and any segment with garbage is worth it (LogEngine+Space.swift).

import CoteriePrimitives
import NIOCore

/// The compaction under way.
struct CompactionState {
    struct Run {
        let segment: UInt32
        var offset: Int
        /// How much to read at `offset`: more than a step where one record is longer.
        var count: Int
        /// The step's copies end here in the log.
        var copiesEnd: UInt64 = 0
        var isUnreadable = false
        /// Where a long read has failed: it is read page by page.
        var failedAt: Int?
        /// Where only these are read.
        var survivors: Survivors?

        var isSearching: Bool { survivors?.areFound == false }

        /// The first offset from this one on at which a record may be alive.
        mutating func skippingDead(from offset: Int, in segment: Segment) -> Int {
            survivors == nil ? offset : survivors?.next(from: offset)?.lowerBound ?? segment.length
        }

        /// Goes on there with the next step.
        mutating func move(to next: Int, in segment: Segment, stepBytes: Int) {
            offset = skippingDead(from: next, in: segment)
            count = survivors?.next(from: offset)?.count ?? stepBytes
        }
    }
    var run: Run?
    var workID: UInt64?
    /// Bytes that may be read.
    private(set) var readCredit = 0
    /// Something has changed since no segment was worth it.
    var mayHaveCandidate = true
    /// A segment was drained since this was last looked at.
    var hasDrained = false
    /// So many bytes were dead when compaction was put off; nil: it is not.
    var deadWhenPutOff: Int?
    private var earnedSinceLook = 0
    /// Rests since a key has changed.
    private(set) var quietRests = 0

    func isIdle(_ settings: LogEngine.Settings) -> Bool { quietRests > settings.compactionIdleTicks }

    /// Callers have stored so much.
    mutating func earn(_ bytes: Int, _ settings: LogEngine.Settings) {
        // What a run has earned and not used yet it needs to keep pace.
        let most = if case .none = run { settings.compactionRestBytes } else { 4 * settings.segmentBytes }
        readCredit = max(readCredit, min(readCredit + bytes * settings.compactionReadShare, most))
        earnedSinceLook += bytes
        if earnedSinceLook > settings.segmentBytes / 16 {
            earnedSinceLook = 0
            mayHaveCandidate = true
        }
    }

    /// Time has passed, whatever was stored.
    mutating func rest(_ settings: LogEngine.Settings) {
        if quietRests == settings.compactionIdleTicks { mayHaveCandidate = true }
        quietRests += 1
        readCredit = max(readCredit, isIdle(settings) ? settings.compactionIdleBytes : settings.compactionRestBytes)
    }

    /// A key has changed, or many are about to.
    mutating func wake(_ settings: LogEngine.Settings) {
        if isIdle(settings) { readCredit = min(readCredit, settings.compactionRestBytes) }
        quietRests = 0
    }

    mutating func spend(_ bytes: Int) { readCredit -= bytes }
}

extension LogEngine.Settings {
    /// What compaction may read in each rest of its caller, and at the beginning of a run.
    var compactionRestBytes: Int { 4 * compactionStepBytes }
    /// What it may read in each rest where the store is idle. Not more, for readers may be there.
    var compactionIdleBytes: Int { 32 * compactionStepBytes }
    /// So many more bytes may die while compaction is put off.
    var compactionPutOffBytes: Int { 4 * compactionSpareBytes }
}

extension LogEngine {
    public func tidyUp() {
        markIfIdle()
        compaction.rest(settings)
        space.tick()
        checkpoint.cost = min(checkpoint.cost, index.bytes)
        if compaction.deadWhenPutOff.take() != nil { compaction.mayHaveCandidate = true }
        mayHaveWork = true
    }

    public func putOffTidying() {
        markIfIdle()
        compaction.wake(settings)
        space.tick()
        mayHaveWork = true
        guard compaction.deadWhenPutOff == nil else { return }
        compaction.deadWhenPutOff = segments.all.filter { $0.state != .drained }.reduce(0) { $0 + $1.deadBytes }
    }

    func nextCompactionWork() -> DiskWork? {
        guard compaction.workID == nil else { return nil }
        if compaction.run == nil, compaction.mayHaveCandidate {
            compaction.mayHaveCandidate = false
            drainDeadSegments()
            if let segment = compactionCandidate.flatMap({ segments[$0] }) { beginCompaction(of: segment) }
            if compaction.run == nil, isShortOfSpace { beginCompactionForSpace() }
        }
        guard let run = compaction.run, compaction.readCredit > 0 || isShortOfSpace, queue.writtenEnd >= run.copiesEnd,
            let segment = segments[run.segment]
        else { return nil }
        // Another program has taken the room for the copies.
        guard segment.liveBytes == 0 || segment.liveBytes <= availableBytes else {
            compaction.run = nil
            return nil
        }
        // The search goes on when this has come back: requests have their turn in between.
        if run.isSearching { return compactionWork([]) }
        guard run.offset < segment.length else {
            finishCompaction(of: segment, run)
            return nextCompactionWork()
        }
        let count = min(run.count, segment.length - run.offset)
        compaction.spend(count)
        return compactionWork([.read(file: segment.file, offset: UInt64(run.offset), count: count)])
    }

    /// The active segment is sealed first, and has its turn once that is durable.
    private func beginCompactionForSpace() {
        guard let segment = mostGainfulSegment else { return }
        if segment.state == .active {
            makeRoom(for: space.survey.segmentBytes)
        } else if segment.isDurable {
            beginCompaction(of: segment)
        }
    }

    private func beginCompaction(of segment: Segment) {
        let step = settings.compactionStepBytes
        compaction.run = CompactionState.Run(
            segment: segment.number, offset: LogFormat.segmentHeaderLength, count: step)
        // The index does not know of removals (L6).
        guard segment.removalBytes == 0 || segment.number == segments.oldest else { return }
        compaction.run?.survivors = Survivors(of: segment, index, metadata: metadataRecords, stepBytes: step)
    }

    private func compactionWork(_ steps: [DiskWork.Step]) -> DiskWork {
        let work = makeWork(.background, steps)
        compaction.workID = work.id
        return work
    }

    /// Segments that hold nothing anyone needs are drained without being read.
    private func drainDeadSegments() {
        // At each tick: nothing is copied to look at them.
        for number in segments.numbers {
            guard let segment = segments[number], segment.state == .sealed, segment.isDurable, isDead(segment)
            else { continue }
            drain(segment)
        }
    }

    func isDead(_ segment: Segment) -> Bool {
        segment.liveRecords == 0
            && (segment.number == segments.oldest || (segment.removalBytes == 0 && !segment.isUnreadable))
    }

    /// What compaction would copy (L6).
    func neededBytes(of segment: Segment) -> Int {
        segment.liveBytes + (segment.number == segments.oldest ? 0 : segment.removalBytes)
    }

    private func drain(_ segment: Segment) {
        segments.update(segment.number) { $0.state = .drained }
        compaction.hasDrained = true
        checkpoint.drainedSince += segment.length
    }

    /// The segment that is most worth compacting; nil where none is.
    private var compactionCandidate: UInt32? {
        var best: (number: UInt32, share: Int)?
        var small: (first: UInt32?, count: Int) = (nil, 0)
        let oldest = segments.oldest
        var (removals, total, deadBytes) = (0, 0, 0)
        for number in segments.numbers {
            guard let segment = segments[number], segment.state != .drained else { continue }
            removals += segment.removalBytes
            total += segment.length
            deadBytes += segment.deadBytes
            guard segment.state == .sealed, segment.isDurable, !segment.isUnreadable else { continue }
            let needed = neededBytes(of: segment)
            guard hasRoomToCopy(needed) else { continue }
            let dead = segment.length - LogFormat.segmentHeaderLength - needed
            let share = dead * 100 / max(segment.length, 1)
            if share >= settings.compactionDeadPercent, share > (best?.share ?? -1) { best = (segment.number, share) }
            if segment.length < space.survey.segmentBytes / 8 {
                small = (small.first ?? segment.number, small.count + 1)
            }
        }
        let spare = compaction.deadWhenPutOff.map { $0 + settings.compactionPutOffBytes }
        let isWorthIt =
            compaction.isIdle(settings) || isTightOnSpace || deadBytes >= spare ?? settings.compactionSpareBytes
        if let best, isWorthIt { return best.number }
        // Removals can only be dropped from the oldest segment: where they take a quarter of the log, it is its turn.
        if removals * 4 > total, isWorthIt, let oldest, let segment = segments[oldest],
            segment.state == .sealed, segment.isDurable, !segment.isUnreadable, hasRoomToCopy(segment.liveBytes)
        {
            return oldest
        }
        return small.count >= settings.smallSegmentLimit ? small.first : nil
    }

    func completeCompactionStep(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        compaction.workID = nil
        guard let segment = compaction.run.flatMap({ segments[$0.segment] }), var run = compaction.run.take() else {
            return
        }
        defer { compaction.run = run }
        switch completion.outcome {
        case _ where run.isSearching:
            compaction.spend(run.survivors?.search(index) ?? 0)
            if !run.isSearching { run.move(to: run.offset, in: segment, stepBytes: settings.compactionStepBytes) }
        case .failed(let error):
            if run.failedAt == run.offset {
                let reason = "compaction cannot read the segment: \(error)"
                report(RecordFault(file: segment.file, offset: UInt64(run.offset), reason: reason), into: &events)
                run.isUnreadable = true
                let behind = run.offset + Self.restOfPage(at: run.offset)
                run.move(to: behind, in: segment, stepBytes: settings.compactionStepBytes)
            } else {
                run.failedAt = run.offset
                run.count = Self.restOfPage(at: run.offset)
            }
        case .done(let parts):
            // What was read is read again once writing is possible.
            guard writability == .writable else { return }
            copyLive(from: parts.first ?? ByteBuffer(), segment, &run, into: &events)
            run.copiesEnd = queue.appliedEnd
        }
    }

    /// Copies what is alive in the bytes at `run.offset`, and moves `run` behind them.
    private func copyLive(
        from bytes: ByteBuffer, _ segment: Segment, _ run: inout CompactionState.Run, into events: inout [StorageEvent]
    ) {
        let reader = RecordReader(segment: segment.number, base: run.offset)
        // A file that has become shorter ends where it ends.
        let isLastPart = bytes.readableBytes < run.count || run.offset + bytes.readableBytes >= segment.length
        let isOldest = segments.oldest == segment.number
        var place = 0
        var wanted = settings.compactionStepBytes
        bytes.withUnsafeReadableBytes { raw in
            while place < raw.count {
                switch reader.parse(raw, at: place) {
                case .record(let record):
                    if !copyIfLive(record, raw, segment.number, isOldest: isOldest, offset: run.offset) {
                        run.isUnreadable = true
                        let fault = RecordFault(
                            file: segment.file, offset: UInt64(run.offset + place),
                            reason: "compaction found a record whose value does not match its checksum")
                        report(fault, into: &events)
                    }
                    place = run.skippingDead(from: run.offset + record.end, in: segment) - run.offset
                    continue
                case .incomplete(let length) where !isLastPart:
                    if place == 0 { wanted = length }
                    return
                case .broken where !isLastPart && raw.count - place < Self.longestHead:
                    // The head may go on behind these bytes. Near a bad page no more is read than the next one.
                    if place == 0 {
                        let isNearFault = run.failedAt == run.offset
                        let atOnce = settings.compactionStepBytes + Self.longestHead
                        wanted = isNearFault ? raw.count + Self.diskPage : atOnce
                    }
                    return
                case .incomplete, .broken:
                    run.isUnreadable = true
                    let fault = RecordFault(
                        file: segment.file, offset: UInt64(run.offset + place),
                        reason: "compaction found bytes that are no record")
                    report(fault, into: &events)
                    place =
                        reader.resynchronise(raw, from: place + 1)
                        ?? (isLastPart ? raw.count : max(place + 1, raw.count - Self.longestHead))
                }
            }
        }
        if bytes.readableBytes == 0 {
            run.isUnreadable = true
            place = segment.length - run.offset
        }
        if place == 0 {
            run.count = wanted
        } else {
            run.move(to: run.offset + place, in: segment, stepBytes: settings.compactionStepBytes)
        }
    }

    /// Bytes: a bad sector takes no more with it than its page.
    private static let diskPage = 4_096

    private static func restOfPage(at offset: Int) -> Int { diskPage - offset % diskPage }

    static var longestHead: Int { LogFormat.recordHeadLength + StorageLimits.longestKey }

    /// Copies the record to the log's end if it is needed; false where it is needed and broken.
    private func copyIfLive(
        _ record: ParsedRecord, _ raw: UnsafeRawBufferPointer, _ segment: UInt32, isOldest: Bool, offset: Int
    ) -> Bool {
        let location = record.location(in: segment, base: offset)
        let key = record.key(in: raw)
        let isNeeded: Bool
        switch record.head.kind {
        case .put: isNeeded = index.find(record.head.group, key) == location
        case .metadataPut:
            isNeeded = metadataRecords[String(decoding: key, as: UTF8.self)]?.location == location
        case .remove: isNeeded = !isOldest && index.find(record.head.group, key) == nil
        case .metadataRemove:
            isNeeded = !isOldest && metadataRecords[String(decoding: key, as: UTF8.self)] == nil
        case .mark: isNeeded = false
        }
        guard isNeeded else { return true }
        guard record.bodyIsIntact(in: raw) else { return false }
        makeRoom(for: record.head.length)
        copyForward(record, raw, from: location, flags: RecordHead.first | RecordHead.last)
        return true
    }

    /// Appends a copy of the record at `old` to the log; whatever points at the record then points at the copy.
    func copyForward(_ record: ParsedRecord, _ raw: UnsafeRawBufferPointer, from old: Location, flags: UInt8) {
        var head = record.head
        head.flags = flags | RecordHead.copy
        let key = record.key(in: raw)
        let location = queue.append(head, key: key, note: record.note(in: raw), value: record.value(in: raw))
        segments.update(location.segment) { $0.length += Int(location.length) }
        checkpoint.bytesSince += Int(location.length)
        switch head.kind {
        case .put:
            if index.find(head.group, key) == old { setLive(head.group, key, location) }
        case .metadataPut:
            let name = String(decoding: key, as: UTF8.self)
            guard metadataRecords[name]?.location == old else { return }
            segments.becameDead(old)
            segments.becameLive(location)
            metadataRecords[name]?.location = location
        case .remove, .metadataRemove: segments.update(location.segment) { $0.removalBytes += Int(location.length) }
        case .mark: break
        }
    }

    private func finishCompaction(of segment: Segment, _ run: CompactionState.Run) {
        compaction.run = nil
        compaction.mayHaveCandidate = true
        counters.compactions += 1
        // A live record that was not met as a record is unreadable too.
        if run.isUnreadable || segment.liveRecords > 0 {
            segments.update(segment.number) { $0.isUnreadable = true }
        } else {
            drain(segment)
        }
    }
}
