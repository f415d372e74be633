// Request latencies. Recording is cheap enough for every request.

import CoteriePrimitives
import CoterieWire
import Histogram

/// Durations in an HdrHistogram of microseconds. Each doubling has 16 buckets, so a percentile is off by at most one part in 16.
public struct LatencyHistogram: Equatable, Sendable {
    /// Grows to the doubling that contains the longest duration.
    private var counts = Histogram<UInt64>(numberOfSignificantValueDigits: .one)

    public init() {}

    public var count: Int { Int(counts.totalCount) }
    /// The longest duration, in microseconds.
    public var max: Int { Int(counts.maxRecorded) }

    /// O(1).
    public mutating func record(_ duration: TimeSpan) { counts.record(UInt64(clamping: duration.microseconds)) }

    /// The upper end of the bucket that contains the percentile, in microseconds; 0 if nothing was recorded.
    public func percentile(_ percent: Double) -> Int { Int(counts.valueAtPercentile(percent)) }

    /// The middle of that bucket, which is not biased upwards.
    func estimate(ofPercentile percent: Double) -> Int {
        Int(counts.medianEquivalentForValue(counts.valueAtPercentile(percent)))
    }

    mutating func add(_ other: LatencyHistogram) { counts.add(other.counts) }
    mutating func reset() { counts.reset() }

    /// Halves each bucket, rounding down.
    mutating func halve() {
        let before = counts
        counts.reset()
        for bucket in before.recordedValues() where bucket.count > 1 {
            counts.record(bucket.value, count: bucket.count / 2)
        }
    }
}

/// The histograms of each kind of request.
public struct Latencies: Equatable, Sendable {
    public private(set) var gets = LatencyHistogram()
    public private(set) var puts = LatencyHistogram()
    public private(set) var deletes = LatencyHistogram()
    public private(set) var updates = LatencyHistogram()

    mutating func record(_ duration: TimeSpan, of operation: Operation) {
        switch operation {
        case .get: gets.record(duration)
        case .put: puts.record(duration)
        case .delete: deletes.record(duration)
        case .update: updates.record(duration)
        }
    }

    /// The histograms, with the names that `/stats` shows.
    public var named: [(name: String, histogram: LatencyHistogram)] {
        [("get", gets), ("put", puts), ("delete", deletes), ("update", updates)]
    }
}
