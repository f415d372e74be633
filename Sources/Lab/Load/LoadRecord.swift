// What the engine has counted: outcomes, errors, and latencies in HDR histograms.

import CoteriePrimitives
import CoterieWire
import Histogram

/// The measured requests of a run, a phase or an interval.
package struct LoadRecord: Sendable {
    /// Those that were sent, answered or not. Not counted for an interval.
    package internal(set) var requests = 0
    /// The latencies of those that succeeded, in nanoseconds.
    package private(set) var reads = LoadRecord.histogram
    package private(set) var writes = LoadRecord.histogram
    /// How many of those were answered after the measured time. They add to no rate.
    package private(set) var late = (reads: 0, writes: 0)
    package private(set) var notFound = 0
    package private(set) var readsWithSiblings = 0
    package private(set) var maxSiblings = 0
    /// Failures by their outcome, and those of them that were reads.
    package private(set) var notApplied = 0
    package private(set) var unknown = 0
    package private(set) var failedReads = 0
    /// By code, with the first message of each.
    package private(set) var errors: [String: (count: Int, example: String)] = [:]
    /// An unmet condition does not count here.
    package private(set) var firstFailure: LoadFailure?
    /// The measured time, once a run has ended.
    package internal(set) var span = TimeSpan.zero

    package init() {}

    package init(sumOf records: some Collection<LoadRecord>) {
        self = records.first ?? LoadRecord()
        for record in records.dropFirst() { add(record) }
    }

    /// Up to a minute with three digits, and grows if it must.
    private static var histogram: Histogram<UInt64> {
        var histogram = Histogram<UInt64>(
            lowestDiscernibleValue: 100, highestTrackableValue: 60_000_000_000, numberOfSignificantValueDigits: .three)
        histogram.autoResize = true
        return histogram
    }

    package var succeeded: Int { Int(reads.totalCount + writes.totalCount) }
    package var failed: Int { notApplied + unknown }

    /// Of reads and writes together.
    package var latencies: Histogram<UInt64> {
        var all = reads
        all.add(writes)
        return all
    }

    mutating func count(_ reply: LoadReply, isRead: Bool, latency: TimeSpan, isLate: Bool) {
        if let failure = reply.failure { return count(failure, isRead: isRead) }
        let nanoseconds = UInt64(max(latency.nanoseconds, 0))
        if isRead { reads.record(nanoseconds) } else { writes.record(nanoseconds) }
        if isLate, isRead { late.reads += 1 } else if isLate { late.writes += 1 }
        guard isRead, let found = reply.found else { return }
        if found == 0 { notFound += 1 }
        if found > 1 { readsWithSiblings += 1 }
        maxSiblings = max(maxSiblings, found)
    }

    private mutating func count(_ failure: LoadFailure, isRead: Bool) {
        if failure.outcome == .unknown { unknown += 1 } else { notApplied += 1 }
        if isRead { failedReads += 1 }
        errors[failure.code, default: (0, failure.message)].count += 1
        if firstFailure == nil, !failure.isUnmetCondition { firstFailure = failure }
    }

    private mutating func add(_ other: LoadRecord) {
        requests += other.requests
        reads.add(other.reads)
        writes.add(other.writes)
        late = (late.reads + other.late.reads, late.writes + other.late.writes)
        notFound += other.notFound
        readsWithSiblings += other.readsWithSiblings
        maxSiblings = max(maxSiblings, other.maxSiblings)
        notApplied += other.notApplied
        unknown += other.unknown
        failedReads += other.failedReads
        errors.merge(other.errors) { ($0.count + $1.count, $0.example) }
        firstFailure = firstFailure ?? other.firstFailure
        span = max(span, other.span)
    }
}
