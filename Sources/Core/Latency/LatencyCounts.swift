// Many latencies in little memory, without sorting them: an octave has 1024 buckets of equal width, as in an HdrHistogram,
// and the bucket of a number is the top of its bit pattern. Counts add up in any order to the same sums, so that it does not
// matter how trials are spread over threads.

/// How often each latency came, to within a thousandth of it.
public struct LatencyCounts: Hashable, Sendable {
    /// 2^-20 to 2^27 milliseconds: a nanosecond to 37 hours. What lies outside counts at the edge.
    private static let lowestExponent = -20
    private static let octaves = 47
    /// Bits of the mantissa that choose the bucket.
    private static let precision = 10
    private static let shift = UInt64(52 - precision)
    private static let offset = (1023 + lowestExponent) << precision
    private static let bucketCount = octaves << precision

    private var buckets = ContiguousArray<UInt32>(repeating: 0, count: bucketCount)
    /// Exactly 0.
    public private(set) var zeros = 0
    private var others = 0

    public init() {}

    public var count: Int { zeros + others }

    /// Counts a latency of at least 0 milliseconds. O(1).
    @inline(__always)
    public mutating func record(_ latency: Double) {
        guard latency > 0 else {
            zeros += 1
            return
        }
        others += 1
        let index = Int(truncatingIfNeeded: latency.bitPattern >> Self.shift) - Self.offset
        buckets[min(max(index, 0), Self.bucketCount - 1)] += 1
    }

    public mutating func add(_ other: LatencyCounts) {
        zeros += other.zeros
        others += other.others
        for index in buckets.indices { buckets[index] += other.buckets[index] }
    }

    /// Where a bucket begins, in milliseconds.
    private static func start(of bucket: Int) -> Double {
        Double(bitPattern: UInt64(bucket + offset) << shift)
    }

    // MARK: Questions. Each walks over the buckets.

    /// What was recorded, the least first: the middle of each bucket that holds something, in milliseconds, and how many it holds.
    public var recorded: [(latency: Double, count: Int)] {
        var found = zeros > 0 ? [(latency: 0.0, count: zeros)] : []
        for (bucket, held) in buckets.enumerated() where held > 0 {
            found.append(((Self.start(of: bucket) + Self.start(of: bucket + 1)) / 2, Int(held)))
        }
        return found
    }

    /// The latency that a share of all, 0 to 1, do not exceed; 0 of none.
    public func quantile(_ share: Double) -> Double { value(at: rank(share)) }

    /// The quantile with its confidence interval, from the ranks between which it lies.
    public func quantileEstimate(_ share: Double) -> Estimate {
        let spread = Estimate.deviations * (Double(count) * share * (1 - share)).squareRoot()
        let middle = Double(count) * share
        return Estimate(
            quantile(share), low: value(at: Int((middle - spread).rounded(.down))),
            high: value(at: Int((middle + spread).rounded(.up)) + 1))
    }

    /// How many are at most so long, in milliseconds. A bucket that `latency` parts counts by its part.
    public func count(upTo latency: Double) -> Int {
        guard latency > 0 else { return latency < 0 ? 0 : zeros }
        let position = Int(truncatingIfNeeded: latency.bitPattern >> Self.shift) - Self.offset
        guard position >= 0 else { return zeros }
        guard position < Self.bucketCount else { return count }
        var sum = zeros
        for bucket in 0 ..< position { sum += Int(buckets[bucket]) }
        let start = Self.start(of: position)
        let part = (latency - start) / (Self.start(of: position + 1) - start)
        return sum + Int((part * Double(buckets[position])).rounded())
    }

    /// The share of all that is at most so long, in milliseconds.
    public func share(upTo latency: Double) -> Estimate { .share(count(upTo: latency), of: count) }

    private func rank(_ share: Double) -> Int { Int((Double(count) * share).rounded(.up)) }

    /// The latency of this rank, counted from 1; within a bucket as if evenly spread.
    private func value(at rank: Int) -> Double {
        let rank = min(max(rank, 1), count)
        guard rank > zeros else { return 0 }
        var before = zeros
        for (bucket, held) in buckets.enumerated() where held > 0 {
            if before + Int(held) >= rank {
                let start = Self.start(of: bucket)
                let part = (Double(rank - before) - 0.5) / Double(held)
                return start + part * (Self.start(of: bucket + 1) - start)
            }
            before += Int(held)
        }
        return 0
    }
}
