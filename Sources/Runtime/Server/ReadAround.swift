// After a reboot, or where the system takes back memory that is not used, the log is on the disk only. Record by record it takes
// minutes to come back, in which requests wait for the disk; in large blocks it takes seconds. So a read that had to go to the
// disk has what lies around it read too, as Linux does for a mapped file.
//
// What must hold: nothing is pushed out of memory for it; a few reads from the disk cause no more; one block is read at a time, so that
// requests and fsyncs wait behind no more than that.

import NIOCore

/// Decides which blocks of files are read for the system's cache alone.
struct ReadAround {
    /// So many reads of a second go to the disk by themselves.
    static let toleratedMisses = 100

    /// 0: nothing is read.
    let blockBytes: Int
    private var second = NIODeadline.distantPast
    private var misses = 0
    private var isReading = false
    private var lacksMemory = false
    /// Of this second. Reads miss a block while it comes, and some tell of that later.
    private var lastBlock: UInt64?

    init(blockBytes: Int) { self.blockBytes = blockBytes }

    /// What lies at this offset of a file was not in memory. Returns where the block begins that is to be read, if one is; `end`
    /// must follow then.
    mutating func missed(_ offset: UInt64, at now: NIODeadline) -> UInt64? {
        if now >= second + .seconds(1) { (second, misses, lacksMemory, lastBlock) = (now, 0, false, nil) }
        misses += 1
        guard blockBytes > 0, misses > Self.toleratedMisses, !isReading, !lacksMemory else { return nil }
        let block = offset - offset % UInt64(blockBytes)
        guard block != lastBlock else { return nil }
        (isReading, lastBlock) = (true, block)
        return block
    }

    /// The block was read; or it was not, for want of free memory, and none is for the rest of the second.
    mutating func end(hadMemory: Bool) { (isReading, lacksMemory) = (false, !hadMemory) }
}
