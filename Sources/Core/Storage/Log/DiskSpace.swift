// How much of the disk is free, and how much of that the store must keep for itself.
//
// A log frees space only by writing first: a tombstone, copies of a segment's live records, a checkpoint (L5). So it stops growing
// while there is still room for those, the *reserve*:
//
//     free space:   | checkpoint | one segment's live records | deletes | small changes | growth …
//                   |<-------------- working room ----------->|
//                   |<------------------------------ reserve ------------------------->|
//
// Another program may take that room. The reserve is therefore held a second time, as a file of zeros that is removed when the log
// needs its blocks (as CockroachDB's ballast file is, by an operator).
//
// All sizes follow the store and its disk: an empty store reserves less than a megabyte, and on a small disk segments are small.

/// What a write does to the amount of live data. It decides how far the write may go into the reserve.
public enum RoomNeed: Sendable {
    /// Adds data: leaves the whole reserve free.
    case growing
    /// Changes a few bytes of what is there, such as a TTL: may use half of the room for deletes.
    case adjusting
    /// Deletes, or replaces a value by one that is no larger: leaves free only what compaction needs.
    case freeing

    /// How often a byte of metadata counts against `growing`: in the log, in the last checkpoint, and for the next one in the reserve and
    /// its file.
    public static let copiesOfMetadata = 4
}

/// The sizes that follow from the segments and the free space, as of one moment.
struct SpaceSurvey {
    /// The size at which a segment is sealed.
    var segmentBytes: Int
    /// The margin for what cannot be foreseen; twice as much is kept for deletes.
    var margin = 0
    /// Room for the next checkpoint and the summaries that are logged for it, with the margin.
    var checkpointBytes = 0
    /// Room for the live records of a segment.
    var copyBytes = 0
    /// What compaction, checkpoints and the removal of spare files can free.
    var reclaimableBytes = 0
    /// The part of that which the last checkpoint takes beyond what a new one would.
    var staleCheckpointBytes = 0

    var workingRoom: Int { checkpointBytes + copyBytes }
    var reserve: Int { workingRoom + 2 * margin }

    /// For a disk that does not tell how much is free.
    init(segmentBytes: Int) { self.segmentBytes = segmentBytes }

    /// - Parameters:
    ///   - logBytes: of all segments.
    ///   - usableBytes: those, and what is free.
    ///   - contentBytes: of the index and all metadata, which a checkpoint holds.
    ///   - summaryBytes: of the metadata that is logged anew for a checkpoint.
    init(logBytes: Int, usableBytes: Int, contentBytes: Int, summaryBytes: Int, _ settings: LogEngine.Settings) {
        segmentBytes = min(settings.segmentBytes, max(4 << 10, usableBytes / 64))
        margin = max(4 << 10, min(usableBytes / 128, max(256 << 10, logBytes / 128), 16 << 20))
        // Summaries are logged and then written into the checkpoint, and may have grown.
        checkpointBytes = contentBytes + 2 * summaryBytes + margin
    }
}

/// The free space as last measured, and the reserve file.
struct DiskSpace {
    /// Work on the write lane, so that a measurement sees exactly the writes that completed before it.
    enum Work {
        case measuring
        case growingReserve(by: Int)
        case releasingReserve
    }

    /// Nil where the disk does not tell: then every write is tried, and no reserve is kept.
    var measured: (freeBytes: Int, writtenEnd: UInt64)?
    var survey: SpaceSurvey
    var reserveFileBytes = 0
    var inFlight: (id: UInt64, work: Work, settles: Bool)?
    /// Time has passed: another program may have taken or freed space.
    var isStale = false
    /// A file was removed or a write has failed, and no measurement has begun since.
    var hasChanged = false
    /// A write has found the disk full: the reserve file goes before anything else is written.
    var mustRelease = false
    /// Since the last tick a write has failed that the reserve file could not help.
    var hasFailed = false
    /// Segments of which the files that opening found need nothing. See `LogEngine.giveUpDeadSegment`.
    var deadAtOpening: [UInt32] = []

    var isKnown: Bool { measured != nil }

    /// Whether the last measurement is known to be out of date.
    var isUnsettled: Bool { isKnown && (hasChanged || mustRelease || inFlight?.settles == true) }

    /// A write has found the disk full. Returns whether it is worth repeating once the reserve file has gone.
    mutating func foundFull() -> Bool {
        hasChanged = true
        if reserveFileBytes > 0 { mustRelease = true } else { hasFailed = true }
        return reserveFileBytes > 0
    }

    mutating func tick() { (isStale, hasFailed) = (true, false) }
}
