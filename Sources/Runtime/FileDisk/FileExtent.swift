// Room ahead: zeros that are written behind a file's end, and then written over by what is appended.
//
// Each block is written whole before the first few bytes come into it. Linux makes the pieces of its page cache as large as the
// write that begins them, where the file system has large folios (XFS; ext4 since 6.16), and forgets them piece by piece. A page of a
// few records is seldom read, and a system that gives unused memory back drops it; a block of a hundred records stays in use.
//
// A file that is fsynced after each append gets several blocks at once. An fsync of bytes that replace some then has no new length
// to record in the file system's journal, and takes up to half less. (PostgreSQL and RocksDB write over old log files for the same
// reason.) Others are appended to on the event loop, which so many zeros would hold up for milliseconds.
//
// A file that is written over has all the room that it needs. Only the page in which an append ends is written whole first: else the
// system would read it from the disk, where it has forgotten it.

/// How far a file has come that was appended to.
struct FileExtent {
    /// Bytes. An append of more makes large pieces by itself, and gains nothing by room ahead.
    static let block: UInt64 = 64 << 10

    static let page: UInt64 = 4 << 10

    /// For some sixteen appends of that length: the fsync that takes the zeros along is slower by a tenth of a millisecond for each block.
    private static func blocksAheadOfFsyncs(of count: Int) -> UInt64 { min(2 + 16 * UInt64(count) / block, 8) }

    /// Behind the last byte appended.
    private(set) var end: UInt64
    /// Behind the room ahead.
    var size: UInt64
    /// Bytes that it had when it was rewound.
    private(set) var formerSize: UInt64 = 0
    private var unsyncedAppends = 0
    /// Whether the last fsync was for a single append.
    private var isFsyncedEachTime = false

    init(size: UInt64) {
        end = size
        self.size = size
    }

    init(rewinding size: UInt64) {
        end = 0
        self.size = size
        formerSize = size
    }

    /// Where zeros are to be written before so many bytes are appended: at or behind `end`. Nil: nowhere.
    func room(for count: Int) -> Range<UInt64>? {
        let next = end + UInt64(count)
        if next < formerSize {
            let start = next / Self.page * Self.page
            return start >= end && start < next ? start ..< start + Self.page : nil
        }
        guard next > size, count <= Self.block else { return nil }
        let start = (next - 1) / Self.block * Self.block
        if isFsyncedEachTime, unsyncedAppends == 0 {
            return max(start, size) ..< start + Self.blocksAheadOfFsyncs(of: count) * Self.block
        }
        // Not a block that is begun already; nor the first, so that small files stay so.
        return start >= size && start > 0 ? start ..< start + Self.block : nil
    }

    mutating func wasAppended(_ count: Int) {
        end += UInt64(count)
        size = max(size, end)
        unsyncedAppends += 1
    }

    mutating func wasFsynced() {
        isFsyncedEachTime = unsyncedAppends == 1
        unsyncedAppends = 0
    }
}
