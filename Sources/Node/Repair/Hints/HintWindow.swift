// How many hints may be in flight to one target. The window grows while the target answers promptly, and shrinks when it slows down.
//
// A returning node gets hints from many members at once. None of them sees that node's request latency, but each sees its own hints wait.
// This is delay-based congestion control, as in TCP Vegas, with one target as one path.

import CoteriePrimitives

/// The window of one delivery. It starts small with each connection.
struct HintWindow: Equatable {
    private static let first = 16
    private static let least = 4
    /// This much extra delay is taken for noise.
    private static let unnoticed = TimeSpan.milliseconds(5)

    private(set) var size = first
    private var fastest: TimeSpan?
    private var narrowed: Instant?

    /// The target's disk is full, so one hint at a time probes for room.
    mutating func close() { size = 1 }

    /// A prompt answer widens the window by one. A slow answer halves it, once for all hints that were in flight together.
    mutating func answered(sentAt: Instant, at now: Instant, atMost most: Int) {
        let took = now - sentAt
        let fastest = min(self.fastest ?? took, took)
        self.fastest = fastest
        if took <= fastest * 2 + Self.unnoticed {
            size = min(most, size + 1)
        } else if narrowed.map({ sentAt > $0 }) ?? true {
            narrowed = now
            size = max(Self.least, size / 2)
        }
    }
}
