// The rows of section `storage`: the log engine's settings. Their ranges are the engine's own (`LogEngine.Settings`).

import CoteriePrimitives
import CoterieStorage

extension SettingsTable {
    static let storage: [Setting] = [
        .size(
            "storage.segmentBytes", \.storage.segmentBytes, 256 ... 1 << 30,
            "The size at which a log segment is sealed."),
        .count(
            "storage.compactionDeadPercent", \.storage.compactionDeadPercent, 1 ... 100,
            "A segment is compacted when at least this share of it is dead."),
        .size(
            "storage.compactionSpareBytes", \.storage.compactionSpareBytes, 0 ... 1 << 40,
            "Nothing is compacted while less than this is dead in all; while slots move, four times as much more may die."
        ),
        .count(
            "storage.compactionIdleTicks", \.storage.compactionIdleTicks, 1 ... 1_000_000,
            "After this many anti-entropy intervals without a write, compaction ignores compactionSpareBytes."),
        .size(
            "storage.compactionStepBytes", \.storage.compactionStepBytes, 64 ... 1 << 30,
            "How much one step of compaction reads."),
        .count(
            "storage.compactionReadShare", \.storage.compactionReadShare, 1 ... 1_000,
            "Bytes that compaction may read per byte written."),
        .count(
            "storage.spareSegments", \.storage.spareSegments, 0 ... 1_000,
            "Files of compacted segments that are kept for reuse under a write load; 0: none."),
        .size(
            "storage.checkpointBytes", \.storage.checkpointBytes, 256 ... 1 << 40,
            "Log bytes between two checkpoints of the index; bounds the replay at a start."),
        .count(
            "storage.checkpointShare", \.storage.checkpointShare, 0 ... 1_000,
            "A checkpoint also waits until the log has grown by this many times the last checkpoint's size."),
        .size(
            "storage.recentBytes", \.storage.recentBytes, 0 ... 1 << 30,
            "The cache of recently written or read records; 0: none."),
        .count(
            "storage.readThreads", \.readThreads, 1 ... 256,
            "Threads that read uncached records from the disk."),
        .size(
            "storage.readAroundBytes", \.readAroundBytes, 0 ... 64 << 20,
            "The read-ahead size while many reads miss the page cache and memory is free; 0: none."),
    ]
}
