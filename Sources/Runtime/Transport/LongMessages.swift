// Messages that are longer than a frame and wait to be sent (see `MessagePieces`).
//
// They wait beside a connection's backlog and leave one piece at a time, when the socket has room. Other messages overtake
// them, so heartbeats and requests for other keys neither wait for them nor find the backlog full.

import CoterieWire
import NIOCore

/// The long messages of one connection, oldest first.
struct LongMessages {
    private var waiting: [(pieces: MessagePieces, bytes: Int)] = []
    /// Memory that they hold: each keeps all its bytes until its last piece has left.
    private(set) var bytes = 0

    /// Others wait for one piece at most.
    private static let pieceBytes = 1 << 20
    /// Beside a single one of any length, so many times the connection's backlog limit may wait.
    private static let backlogs = 4

    var isEmpty: Bool { waiting.isEmpty }

    /// False, and nothing taken, where too much waits.
    mutating func add(_ pieces: MessagePieces, maxBacklogBytes: Int) -> Bool {
        guard isEmpty || bytes + pieces.remainingBytes <= Self.backlogs * maxBacklogBytes else { return false }
        waiting.append((pieces, pieces.remainingBytes))
        bytes += pieces.remainingBytes
        return true
    }

    mutating func writeNextPiece(into out: inout ByteBuffer, maxFrameBytes: Int) {
        waiting[0].pieces.writeNext(into: &out, frameBytes: min(Self.pieceBytes, maxFrameBytes))
        guard waiting[0].pieces.remainingBytes == 0 else { return }
        bytes -= waiting.removeFirst().bytes
    }
}
