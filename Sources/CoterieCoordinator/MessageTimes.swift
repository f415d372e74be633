// The response times of other owners as this node observes them, for predicting staleness (Bailis et al., "Probabilistically Bounded
// Staleness", VLDB 2012). Clocks of two hosts are not compared: a one-way delay is half of a read's round trip.
//
// Answers are sampled into a fixed-size table for each peer, and old samples decay. No protocol decision depends on these figures.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing

/// Round-trip times to each peer, and the times of the local replica's acknowledgements.
public struct MessageTimes: Equatable, Sendable {
    public enum Kind: Int, Hashable, Sendable, CaseIterable {
        /// From a fetch to its reply.
        case read
        /// From a store to its acknowledgement, including the fsync if the durability policy requires one.
        case write
    }

    /// On average, one of this many answers is sampled.
    static let sampled = 4
    /// A table's counts are halved when it has this many samples.
    static let remembered = 4_096
    /// Eight steps to each doubling, up to two minutes.
    private static let steps = 8
    private static let buckets = 26 * steps

    private var rows: MemberTable<Int> = .init()
    /// For each row a table for reads, then one for writes.
    private var counts: ContiguousArray<UInt16> = []
    private var totals: ContiguousArray<Int> = []
    /// Sampling is pseudo-random. Peers answer in turn, so a fixed stride could miss a peer.
    private var draw: UInt64 = 0

    public init() {}

    public static func == (a: Self, b: Self) -> Bool { a.counts == b.counts && a.rows.keys == b.rows.keys }

    /// O(log members) for a sampled answer, and O(1) for the others.
    @inline(__always)
    mutating func note(_ kind: Kind, by member: MemberNumber, after span: TimeSpan) {
        draw = draw &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        if draw < UInt64.max / UInt64(Self.sampled) { record(kind, by: member, span) }
    }

    @inline(never)
    private mutating func record(_ kind: Kind, by member: MemberNumber, _ span: TimeSpan) {
        let row: Int
        if let known = rows[member] {
            row = known
        } else {
            row = rows.count
            rows[member] = row
            counts.append(contentsOf: repeatElement(0, count: Kind.allCases.count * Self.buckets))
            totals.append(contentsOf: repeatElement(0, count: Kind.allCases.count))
        }
        let table = row * Kind.allCases.count + kind.rawValue
        if totals[table] >= Self.remembered { fade(table) }
        counts[table * Self.buckets + Self.bucket(of: Int(max(0, span.microseconds)))] += 1
        totals[table] += 1
    }

    private mutating func fade(_ table: Int) {
        totals[table] = 0
        for place in table * Self.buckets ..< (table + 1) * Self.buckets {
            counts[place] /= 2
            totals[table] += Int(counts[place])
        }
    }

    private static func bucket(of microseconds: Int) -> Int {
        guard microseconds >= steps else { return microseconds }
        let exponent = Int.bitWidth - 1 - microseconds.leadingZeroBitCount
        return min((exponent - 2) * steps + (microseconds >> (exponent - 3)) - steps, buckets - 1)
    }

    /// Where a bucket begins and how wide it is, in microseconds.
    private static func span(of bucket: Int) -> (start: Double, width: Double) {
        guard bucket >= steps else { return (Double(bucket), 1) }
        let scale = bucket / steps - 1
        return (Double((bucket % steps + steps) << scale), Double(1 << scale))
    }

    // MARK: Results

    /// The members that have samples, ascending.
    public var members: [MemberNumber] { rows.keys }

    /// The number of samples of these members.
    public func count(_ kind: Kind, of members: [MemberNumber]) -> Int {
        members.reduce(0) { $0 + (rows[$1].map { totals[$0 * Kind.allCases.count + kind.rawValue] } ?? 0) }
    }

    /// `number` evenly spaced quantiles of these members' samples, in milliseconds and ascending; empty without samples.
    public func quantiles(_ kind: Kind, of members: [MemberNumber], _ number: Int = 200) -> [Double] {
        var sums = [Int](repeating: 0, count: Self.buckets)
        for member in members {
            guard let row = rows[member] else { continue }
            let first = (row * Kind.allCases.count + kind.rawValue) * Self.buckets
            for bucket in sums.indices { sums[bucket] += Int(counts[first + bucket]) }
        }
        let total = Double(sums.reduce(0, +))
        guard total > 0 else { return [] }
        var found: [Double] = []
        var before = 0.0
        for (bucket, held) in sums.enumerated() where held > 0 {
            let (start, width) = Self.span(of: bucket)
            while found.count < number {
                let rank = (Double(found.count) + 0.5) / Double(number) * total
                guard rank <= before + Double(held) else { break }
                found.append((start + width * (rank - before) / Double(held)) / 1_000)
            }
            before += Double(held)
        }
        return found
    }
}
