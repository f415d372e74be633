// Availability against the enumeration of every combination of what is up, member by member.

import CoterieLatency
import CoteriePrimitives
import CoterieRing
import Testing

@testable import CoterieLab

@Suite struct AvailabilityTests {
    /// Every combination of zones and members that are up, with its probability.
    private func states(_ layout: Layout, _ outages: Outages) -> [(up: Set<MemberNumber>, probability: Double)] {
        let zones = Set(layout.members.map(\.zone)).sorted()
        var states: [(Set<MemberNumber>, Double)] = []
        for zoneBits in 0 ..< 1 << zones.count {
            for memberBits in 0 ..< 1 << layout.members.count {
                var up: Set<MemberNumber> = []
                var probability = 1.0
                for index in zones.indices {
                    probability *= zoneBits >> index & 1 == 1 ? 1 - outages.zone : outages.zone
                }
                for (index, member) in layout.members.enumerated() {
                    let isUp = memberBits >> index & 1 == 1
                    probability *= isUp ? 1 - outages.member : outages.member
                    let zone = zones.firstIndex(of: member.zone) ?? 0
                    if isUp, zoneBits >> zone & 1 == 1 { up.insert(member.number) }
                }
                states.append((up, probability))
            }
        }
        return states
    }

    @Test(arguments: [(5, 1), (5, 2), (6, 3), (4, 4)]) func itIsTheSumOverEveryCombination(_ nodes: Int, _ zones: Int)
        throws
    {
        let layout = try Layout.ofEqualNodes(nodes, zones: zones, replicas: 3, partitions: 16)
        let outages = Outages(member: 0.1, zone: 0.05)
        let states = states(layout, outages)
        for n in 1 ... 3 {
            let availability = Availability(of: layout, n: n, under: outages)
            for quorum in 1 ... n {
                var (reads, sloppy) = (0.0, 0.0)
                for (up, probability) in states {
                    let readable = layout.partitions.count { partition in
                        layout.preferenceList(for: Group(partition: partition, n: UInt8(n))).primaries
                            .count(where: up.contains) >= quorum
                    }
                    reads += probability * Double(readable) / Double(layout.partitionCount)
                    if up.count >= quorum { sloppy += probability }
                }
                #expect(abs(availability.reads(r: quorum) - reads) < 1e-12, "n=\(n) r=\(quorum)")
                #expect(abs(availability.writes(w: quorum, sloppy: false) - reads) < 1e-12)
                #expect(abs(availability.writes(w: quorum, sloppy: true) - sloppy) < 1e-12)
            }
        }
    }

    @Test func aLocalQuorumNeedsTheOwnersOfItsOwnZoneOnly() throws {
        func reach(replicas: Int) throws -> QuorumReach {
            let layout = try Layout.ofEqualNodes(6, zones: 2, replicas: replicas, partitions: 16)
            return QuorumReach(.localQuorum, n: replicas, on: layout, clientZone: nil)
        }
        let (three, six, outages) = (try reach(replicas: 3), try reach(replicas: 6), Outages(member: 0.1, zone: 0.5))
        // Half of the requests need the one owner of their zone, and half need both.
        #expect(three.least == 1 && abs(three.availability(sloppy: false, under: outages) - 0.855) < 1e-9)
        #expect(three.survives(.zone, sloppy: false) && !three.survives(.node, sloppy: false))
        #expect(three.survives(.node, sloppy: true))
        #expect(six.least == 2 && abs(six.availability(sloppy: false, under: outages) - 0.972) < 1e-9)
        #expect(six.survives(.node, sloppy: false) && !six.survives(.twoNodes, sloppy: false))
    }

    @Test func threeZonesSurviveTheLossOfOne() throws {
        let spread = try Layout.ofEqualNodes(6, zones: 3, replicas: 3)
        #expect(Survival(of: spread, n: 3, after: .zone).owners == 2)
        #expect(Survival(of: spread, n: 3, after: .zone).members == 4)
        #expect(Survival(of: spread, n: 3, after: .twoNodes).owners == 1)
        #expect(Survival(of: spread, n: 3, after: .nothing).owners == 3)
        let together = try Layout.ofEqualNodes(5, zones: 1, replicas: 3)
        #expect(Survival(of: together, n: 3, after: .zone).owners == 0)
        #expect(Survival(of: together, n: 3, after: .node).owners == 2)
        let alone = try Layout.ofEqualNodes(1, zones: 1, replicas: 1)
        #expect(Survival(of: alone, n: 1, after: .twoNodes).owners == 0)
        #expect(Survival(of: alone, n: 1, after: .twoNodes).members == 0)
        let halves = try Layout.ofEqualNodes(6, zones: 2, replicas: 3)
        #expect(!Survival(of: halves, n: 3, after: .zone).writes(w: 2, sloppy: false))
        #expect(Survival(of: halves, n: 3, after: .zone).writes(w: 2, sloppy: true))
    }
}
