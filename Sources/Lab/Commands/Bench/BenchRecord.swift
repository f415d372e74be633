// What a run has counted.

import CoteriePrimitives
import CoterieWire
import Histogram

/// Counts of one thread; added up they are those of the run.
package struct BenchRecord: Sendable {
    /// Latencies of what succeeded, in nanoseconds.
    package var gets = BenchRecord.histogram
    package var puts = BenchRecord.histogram
    /// Of those, how many were answered after the measured time: they add to no rate.
    var lateGets = 0
    var latePuts = 0
    var notFound = 0
    /// Reads that found several values.
    var siblings = 0
    var maxSiblings = 0
    package var notApplied = 0
    package var unknown = 0
    /// By code, with the first message of each.
    package var errors: [String: (count: Int, example: String)] = [:]

    package init() {}

    /// From a nanosecond to a minute, three digits; grows where need be.
    private static var histogram: Histogram<UInt64> {
        var histogram = Histogram<UInt64>(
            lowestDiscernibleValue: 100, highestTrackableValue: 60_000_000_000, numberOfSignificantValueDigits: .three)
        histogram.autoResize = true
        return histogram
    }

    package var operations: Int { Int(gets.totalCount + puts.totalCount) }
    var late: Int { lateGets + latePuts }
    var failures: Int { notApplied + unknown }

    mutating func succeeded(isRead: Bool, nanoseconds: Int64, isLate: Bool) {
        let value = UInt64(max(nanoseconds, 0))
        if isRead { gets.record(value) } else { puts.record(value) }
        guard isLate else { return }
        if isRead { lateGets += 1 } else { latePuts += 1 }
    }

    /// A read has found so many values.
    mutating func found(_ values: Int) {
        if values == 0 { notFound += 1 }
        if values > 1 { siblings += 1 }
        maxSiblings = max(maxSiblings, values)
    }

    package mutating func failed(_ failure: BenchFailure) {
        switch failure.outcome {
        case .notApplied: notApplied += 1
        case .unknown: unknown += 1
        }
        let code = failure.code
        errors[code] = ((errors[code]?.count ?? 0) + 1, errors[code]?.example ?? failure.message)
    }

    package mutating func add(_ other: BenchRecord) {
        gets.add(other.gets)
        puts.add(other.puts)
        lateGets += other.lateGets
        latePuts += other.latePuts
        notFound += other.notFound
        siblings += other.siblings
        maxSiblings = max(maxSiblings, other.maxSiblings)
        notApplied += other.notApplied
        unknown += other.unknown
        for (code, error) in other.errors {
            errors[code] = ((errors[code]?.count ?? 0) + error.count, errors[code]?.example ?? error.example)
        }
    }
}

/// What a thread has done since it was last asked: for the line that shows progress.
package struct BenchInterval: Sendable {
    package var operations = 0
    var failures = 0
    package var total = 0
    package var latencies = Histogram<UInt32>(
        lowestDiscernibleValue: 1_000, highestTrackableValue: 60_000_000_000, numberOfSignificantValueDigits: .two)

    package init() {}

    package mutating func add(_ other: BenchInterval) {
        operations += other.operations
        failures += other.failures
        total += other.total
        latencies.add(other.latencies)
    }
}
