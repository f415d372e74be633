// How likely a request finds enough members, by exact enumeration over a layout: for every partition, every combination of
// zones and members that are up. Zones fail as a whole and independently of each other, and members within a zone that is up
// independently too, so the number of members that are up is a sum of independent counts, one for each zone; adding their
// distributions up is the enumeration, without its 2^members steps.

import CoteriePrimitives
import CoterieRing

/// How often things are down: the share of time, 0 to 1.
public struct Outages: Hashable, Sendable {
    /// Of a member, while its zone is up.
    public var member: Double
    /// Of a whole zone.
    public var zone: Double

    public init(member: Double, zone: Double = 0) {
        self.member = member
        self.zone = zone
    }
}

/// The expected availability of a layout's keys whose bucket type has `n` replicas.
public struct Availability: Sendable {
    public let n: Int
    /// The probability that exactly i owners of a key are up, at index i; the mean over all keys.
    private let owners: [Double]
    /// And that exactly i members are up, owners or not.
    private let members: [Double]

    /// O(partitions × N² + members²).
    public init(of layout: Layout, n: Int, under outages: Outages) {
        self.n = n
        var owners = [Double](repeating: 0, count: n + 1)
        for partition in layout.partitions {
            let zones = layout.preferenceList(for: Group(partition: partition, n: UInt8(n))).primaries
                .compactMap { layout.member($0)?.zone }
            for (up, probability) in Self.counts(zones, outages).enumerated() {
                owners[up] += probability / Double(layout.partitionCount)
            }
        }
        self.owners = owners
        members = Self.counts(layout.members.map(\.zone), outages)
    }

    /// The share of keys that can be read: R owners are up. Sloppy quorums do not help a key that was not written since: a
    /// fallback that keeps nothing of it knows nothing.
    public func reads(r: Int) -> Double { Self.atLeast(r, owners) }

    /// The share of keys that can be written: W owners are up, or with sloppy quorums W members, one for each owner.
    public func writes(w: Int, sloppy: Bool) -> Double { Self.atLeast(w, sloppy ? members : owners) }

    static func atLeast(_ count: Int, _ distribution: [Double]) -> Double {
        // The few cases that fail are added up, not the many that succeed: rounding errors stay small.
        1 - distribution[..<min(count, distribution.count)].reduce(0, +)
    }

    /// The probability that exactly i of those in these zones are up, at index i.
    static func counts(_ zones: [String], _ outages: Outages) -> [Double] {
        var all = [1.0]
        let names = zones.sorted()
        var first = 0
        while first < names.count {
            let end = names[first...].firstIndex { $0 != names[first] } ?? names.count
            var ofZone = [1.0]
            for _ in first ..< end { ofZone = sum(ofZone, [outages.member, 1 - outages.member]) }
            ofZone = ofZone.map { $0 * (1 - outages.zone) }
            ofZone[0] += outages.zone
            all = sum(all, ofZone)
            first = end
        }
        return all
    }

    /// The distribution of the sum of two independent counts.
    private static func sum(_ one: [Double], _ other: [Double]) -> [Double] {
        var sums = [Double](repeating: 0, count: one.count + other.count - 1)
        for (i, p) in one.enumerated() {
            for (j, q) in other.enumerated() { sums[i + j] += p * q }
        }
        return sums
    }
}
