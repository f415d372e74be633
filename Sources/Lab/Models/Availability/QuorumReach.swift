// How often a read's or a write's quorum is found, and after which losses. A local quorum is found among the owners in its client's
// zone, and clients fail together with their zone.

import CoteriePrimitives
import CoterieRing

/// One quorum on one layout.
struct QuorumReach {
    /// What a local quorum of one key needs in one zone.
    private struct Case {
        let zone: [Member]
        /// The share of all requests.
        let weight: Double
        let owners: [Member]
        /// The members that count if fallbacks do.
        let members: [Member]
        /// False if the zone has no owner, so that all owners count.
        let isLocal: Bool

        var needed: Int { Quorum.localQuorum.resolved(n: owners.count) }
    }

    private let layout: Layout
    private let n: Int
    private let quorum: Quorum
    /// Empty unless the quorum is local.
    private let cases: [Case]

    /// - Parameter clientZone: nil if each zone has clients, in proportion to its nodes.
    init(_ quorum: Quorum, n: Int, on layout: Layout, clientZone: String?) {
        (self.layout, self.n, self.quorum) = (layout, n, quorum)
        let names = quorum != .localQuorum ? [] : clientZone.map { [$0] } ?? Set(layout.members.map(\.zone)).sorted()
        cases = names.flatMap { name in
            let zone = layout.members.filter { $0.zone == name }
            let share = clientZone == nil ? Double(zone.count) / Double(layout.members.count) : 1
            return layout.partitions.map { partition in
                let owners = layout.preferenceList(for: Group(partition: partition, n: UInt8(n))).primaries
                    .compactMap(layout.member)
                let near = owners.filter { $0.zone == name }
                return Case(
                    zone: zone, weight: share / Double(layout.partitionCount), owners: near.isEmpty ? owners : near,
                    members: near.isEmpty ? layout.members : zone, isLocal: !near.isEmpty)
            }
        }
    }

    /// The fewest replicas that it ever waits for.
    var least: Int { cases.map(\.needed).min() ?? quorum.resolved(n: n) }

    /// The expected share of keys for which it is found.
    func availability(sloppy: Bool, under outages: Outages) -> Double {
        guard !cases.isEmpty else {
            return Availability(of: layout, n: n, under: outages).writes(w: least, sloppy: sloppy)
        }
        return cases.reduce(0) { sum, one in
            let outages = one.isLocal ? Outages(member: outages.member) : outages
            let counts = Availability.counts((sloppy ? one.members : one.owners).map(\.zone), outages)
            return sum + one.weight * Availability.atLeast(one.needed, counts)
        }
    }

    /// Whether it is found for every key after every such loss.
    func survives(_ loss: ToleratedLoss, sloppy: Bool) -> Bool {
        guard !cases.isEmpty else { return Survival(of: layout, n: n, after: loss).writes(w: least, sloppy: sloppy) }
        return Survival.losses(loss, layout.members).allSatisfy { lost in
            cases.allSatisfy { one in
                loss == .zone && lost.contains(one.zone[0].number)
                    || (sloppy ? one.members : one.owners).count { !lost.contains($0.number) } >= one.needed
            }
        }
    }
}
