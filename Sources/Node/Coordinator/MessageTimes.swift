// The response times of other owners as this node observes them, for predicting staleness (Bailis et al., "Probabilistically Bounded
// Staleness", VLDB 2012). Clocks of two hosts are not compared: a one-way delay is half of a read's round trip.
//
// Answers are sampled into two histograms for each peer, and old samples decay. No protocol decision depends on these figures.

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
    /// A histogram's counts are halved when it has this many samples.
    static let remembered = 4_096
    /// Longer times count as this one, which bounds a histogram's size.
    private static let longest = TimeSpan.seconds(120)

    /// Where each member's histograms begin: one for reads, then one for writes.
    private var rows: MemberTable<Int> = .init()
    private var histograms: [LatencyHistogram] = []
    /// Sampling is pseudo-random. Peers answer in turn, so a fixed stride could miss a peer.
    private var draw: UInt64 = 0

    /// The part of `members` that is in other zones.
    public internal(set) var distant: [MemberNumber] = []

    public init() {}

    public static func == (a: Self, b: Self) -> Bool { a.histograms == b.histograms && a.rows.keys == b.rows.keys }

    /// O(log members) for a sampled answer, and O(1) for the others.
    @inline(__always)
    mutating func note(_ kind: Kind, by member: MemberNumber, after span: TimeSpan) {
        draw = draw &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        if draw < UInt64.max / UInt64(Self.sampled) { record(kind, by: member, span) }
    }

    @inline(never)
    private mutating func record(_ kind: Kind, by member: MemberNumber, _ span: TimeSpan) {
        let row = rows[member] ?? histograms.count
        if row == histograms.count {
            rows[member] = row
            histograms += repeatElement(LatencyHistogram(), count: Kind.allCases.count)
        }
        let place = row + kind.rawValue
        if histograms[place].count >= Self.remembered { histograms[place].halve() }
        histograms[place].record(min(span, Self.longest))
    }

    // MARK: Results

    /// The members that have samples, ascending.
    public var members: [MemberNumber] { rows.keys }

    /// The number of samples of these members.
    public func count(_ kind: Kind, of members: [MemberNumber]) -> Int { sum(kind, of: members).count }

    /// `number` evenly spaced quantiles of these members' samples, in milliseconds and ascending; empty without samples.
    public func quantiles(_ kind: Kind, of members: [MemberNumber], _ number: Int = 200) -> [Double] {
        let sum = sum(kind, of: members)
        guard sum.count > 0 else { return [] }
        return (0 ..< number).map {
            Double(sum.estimate(ofPercentile: 100 * (Double($0) + 0.5) / Double(number))) / 1_000
        }
    }

    private func sum(_ kind: Kind, of members: [MemberNumber]) -> LatencyHistogram {
        members.compactMap { rows[$0] }.reduce(into: LatencyHistogram()) { $0.add(histograms[$1 + kind.rawValue]) }
    }
}
