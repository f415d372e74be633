// Detects that clients' requests have become slow, by comparing a latency quantile of a short window with a baseline. Delay-based
// congestion control works the same way (TCP Vegas; LEDBAT, RFC 6817; Netflix's gradient limiter).
//
// The baseline, or *calm* latency, follows lower values at once and higher values within minutes. So it is about the minimum of the last
// minutes, and a workload that stays slower becomes the new baseline.
//
// What must hold: the verdict changes only the speed of background work. It never stops that work, and no safety property depends on it.

import CoterieNodeBase
import CoteriePrimitives

/// The latency of the reads and of the writes that a node coordinates.
struct ForegroundWatch: Equatable {
    /// A window ends after `window` if it has `requestsPerWindow` requests, and after `longestWindow` in any case.
    static let window = ForegroundVerdict.window
    static let requestsPerWindow = 32
    static let longestWindow = TimeSpan.seconds(1)
    /// Fewer requests of one kind give no verdict.
    static let leastRequests = 16
    /// The percentile that is compared. It ignores the rare pause of a disk.
    static let quantile = 90.0
    /// An increase of up to this many microseconds is never slow.
    static let unnoticed = 500

    /// One kind of request.
    struct Track: Equatable {
        fileprivate var histogram = LatencyHistogram()
        /// The latency in the last window that gave a verdict, in microseconds.
        fileprivate(set) var latency: Int?
        /// The baseline, in thousandths of a microsecond.
        fileprivate var calmThousandths: Int?

        /// The baseline in microseconds; nil until it is known.
        var calm: Int? { calmThousandths.map { $0 / 1_000 } }
    }

    private(set) var reads = Track()
    private(set) var writes = Track()
    private let slowPercent: Int
    private var began: Instant?
    private var hasRefused = false

    init(slowPercent: Int) { self.slowPercent = slowPercent }

    /// Records the duration of a request that was answered or timed out.
    mutating func record(_ duration: TimeSpan, isWrite: Bool) {
        if isWrite { writes.histogram.record(duration) } else { reads.histogram.record(duration) }
    }

    /// Records that a request was refused for overload.
    mutating func refused() { hasRefused = true }

    /// Returns the window's verdict and length if the window is over. O(1) otherwise.
    mutating func look(at now: Instant) -> (verdict: ForegroundVerdict, span: TimeSpan)? {
        guard let began else {
            self.began = now
            return nil
        }
        let span = now - began
        guard span >= Self.window else { return nil }
        let count = reads.histogram.count + writes.histogram.count
        guard count >= Self.requestsPerWindow || span >= Self.longestWindow else { return nil }
        self.began = now
        let verdicts = [Self.judge(&reads, span, slowPercent), Self.judge(&writes, span, slowPercent)]
        defer { hasRefused = false }
        if hasRefused || verdicts.contains(.slow) { return (.slow, span) }
        return (verdicts.contains(.calm) ? .calm : .quiet, span)
    }

    /// Too few requests give no verdict. They carry over to the next window, unless this one has had the longest length.
    private static func judge(_ track: inout Track, _ span: TimeSpan, _ slowPercent: Int) -> ForegroundVerdict {
        guard track.histogram.count >= Self.leastRequests else {
            if span >= Self.longestWindow { track.histogram.reset() }
            return .quiet
        }
        let latency = track.histogram.percentile(Self.quantile)
        track.histogram.reset()
        track.latency = latency
        let thousandths = latency * 1_000
        guard let calm = track.calmThousandths else {
            track.calmThousandths = thousandths
            return .calm
        }
        // The baseline falls by a quarter of the difference, and takes minutes to rise.
        let step = thousandths < calm ? (thousandths - calm) / 4 : (thousandths - calm) / 4_096
        track.calmThousandths = calm + step
        let most = max(calm / 1_000 * slowPercent / 100, calm / 1_000 + Self.unnoticed)
        return latency > most ? .slow : .calm
    }
}
