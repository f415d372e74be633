// The clusters that the tests speak of.

import CoteriePrimitives
import CoterieRing

/// `count` members n1, n2, … numbered from 1, with weights, zones and hosts by index.
func makeMembers(
    _ count: Int, weight: (Int) -> Int = { _ in 1 }, zone: (Int) -> String = { _ in Member.defaultZone },
    host: (Int) -> String = { _ in "127.0.0.1" }
) -> [Member] {
    (0 ..< count).map { index in
        Member(
            number: MemberNumber(UInt32(index + 1)), name: "n\(index + 1)", zone: zone(index), weight: weight(index),
            peer: Endpoint(host: host(index), port: 10_001 + index),
            http: Endpoint(host: "127.0.0.1", port: 20_001 + index))
    }
}

/// A layout of equal members, or of those given. Tests pin its digest.
func makeLayout(
    members: [Member], partitions: Int = 256, replicas: Int = 3, name: String = "test", types: [BucketType]? = nil,
    placesRedisBySlot: Bool = false
) throws -> Layout {
    var definition = ClusterDefinition(
        name: name, partitions: partitions, replicas: replicas, members: members, bucketTypes: types)
    definition.placesRedisBySlot = placesRedisBySlot
    return try Layout(first: definition)
}

/// A cluster drawn from a seed: small numbers, so that ties, tight capacities and empty shares are common.
struct DrawnCluster: CustomStringConvertible {
    let seed: UInt64
    let partitions: Int
    let replicas: Int
    let members: [Member]

    init(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        self.seed = seed
        partitions = generator.pick([1, 2, 3, 5, 7, 16, 16, 31, 64, 64, 100, 256]) ?? 1
        let count = 1 + generator.below(12)
        replicas = 1 + generator.below(min(count, 5))
        let heaviest = generator.pick([1, 1, 2, 5, 50]) ?? 1
        let zones = 1 + generator.below(5)
        let isEvenlyZoned = generator.chance(1, in: 2)
        let weights = (0 ..< count).map { _ in 1 + generator.below(heaviest) }
        let zoneOf = (0 ..< count).map { isEvenlyZoned ? $0 % zones : generator.below(zones) }
        members = makeMembers(count, weight: { weights[$0] }, zone: { "z\(zoneOf[$0])" })
    }

    var zoneNames: [String] { Set(members.map(\.zone)).sorted() }

    var shares: [(numerator: Int, denominator: Int)] {
        exactShares(of: members, partitions: partitions, replicas: replicas)
    }

    func layout() throws -> Layout { try makeLayout(members: members, partitions: partitions, replicas: replicas) }

    var description: String {
        "seed \(seed): Q=\(partitions) N=\(replicas) weights \(members.map(\.weight)) zones \(members.map(\.zone))"
    }
}

/// The least number of a partition's slots that some host must have.
func hostLimit(_ members: [Member], replicas: Int) -> Int {
    let sizes = Dictionary(grouping: members.filter { $0.standing == .staying }, by: \.peer.host).values.map(\.count)
    var limit = 1
    while sizes.map({ min($0, limit) }).reduce(0, +) < replicas { limit += 1 }
    return limit
}

/// How many of these owners the fullest host has.
func mostOnOneHost(_ owners: [MemberNumber], of members: [Member]) -> Int {
    Dictionary(grouping: members.filter { owners.contains($0.number) }, by: \.peer.host).values.map(\.count).max() ?? 0
}

/// `numerator / denominator` rounded down, and up.
func rounded(_ numerator: Int, _ denominator: Int) -> ClosedRange<Int> {
    numerator / denominator ... (numerator + denominator - 1) / denominator
}

/// Every member's share of all slots, as a fraction: by weight, at most one slot of each partition; nothing for who goes.
func exactShares(of members: [Member], partitions: Int, replicas: Int) -> [(numerator: Int, denominator: Int)] {
    let weights = members.map { $0.standing == .staying ? $0.weight : 0 }
    var capped: Set<Int> = []
    while true {
        let slots = partitions * (replicas - capped.count)
        let weight = members.indices.reduce(0) { capped.contains($1) ? $0 : $0 + weights[$1] }
        let heavy = members.indices.filter { !capped.contains($0) && weights[$0] * slots > partitions * weight }
        if heavy.isEmpty {
            return members.indices.map { capped.contains($0) ? (partitions, 1) : (weights[$0] * slots, max(weight, 1)) }
        }
        capped.formUnion(heavy)
    }
}

/// For each zone, by name, the share of its members: each one's numerator over the common denominator.
func exactZoneShares(
    of members: [Member], partitions: Int, replicas: Int
) -> [(zone: String, numerator: Int, denominator: Int)] {
    let shares = exactShares(of: members, partitions: partitions, replicas: replicas)
    // Shares have one denominator, or are whole.
    let denominator = shares.map(\.denominator).max() ?? 1
    return Set(members.map(\.zone)).sorted().map { zone in
        let numerator = members.indices.filter { members[$0].zone == zone }.reduce(0) {
            $0 + shares[$1].numerator * (denominator / shares[$1].denominator)
        }
        return (zone, numerator, denominator)
    }
}
