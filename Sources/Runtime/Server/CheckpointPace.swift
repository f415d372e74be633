// A checkpoint that is written as fast as the disk takes it keeps the log's fsyncs waiting from its first piece to its last.
// So there are pauses between its pieces, as in PostgreSQL's spread checkpoints.
//
// What must hold: it pauses only while it has written more than twice what the log has since it began. Compaction waits for it: with
// the next checkpoint due at the end of each, a busy log would grow for ever.

import CoterieFileDisk
import CoterieStorage
import NIOCore

/// The pauses of a checkpoint.
struct CheckpointPace {
    /// Bytes by which the one under way is ahead.
    private var lead: Int?
    private var lastLogged = NIODeadline.distantPast

    /// A pause is as long as so many pieces.
    private static let piecesInPause = 8
    private static let longestPause = TimeAmount.milliseconds(8)

    /// Any work that is begun.
    mutating func note(_ work: DiskWork, at now: NIODeadline) {
        if work.lane == .write {
            lead? -= 2 * work.appendedBytes
            lastLogged = now
        } else if work.lane == .background, !work.onlyReads {
            lead = work.appendedBytes > 0 ? (lead ?? 0) + work.appendedBytes : nil
        }
    }

    /// After a piece; nil: none.
    func pause(afterPieceFrom began: NIODeadline, to now: NIODeadline) -> TimeAmount? {
        guard let lead, lead > 0, began < lastLogged + FileDisk.busyAfterWrite else { return nil }
        return min(Self.piecesInPause * (now - began), Self.longestPause)
    }
}
