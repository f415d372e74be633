// Members that share hosts: in first layouts, through changes, and in layouts that were placed without regard to hosts.

import CoteriePrimitives
import CoterieTestSupport
import Testing

@testable import CoterieRing

@Suite struct HostPlacementTests {
    private static let seeds = UInt64(0) ..< UInt64(200 * seedsFactor)

    @Test func firstLayoutsKeepEveryHostWithinItsLimit() throws {
        var restricted = 0
        for seed in Self.seeds {
            let cluster = DrawnCluster(seed: seed)
            let members = HostDraw(seed: seed).settle(cluster.members)
            let layout = try makeLayout(members: members, partitions: cluster.partitions, replicas: cluster.replicas)
            try expectPlaced(layout, "\(cluster) \(members.map(\.peer.host))")
            let reversed = try makeLayout(
                members: members.reversed(), partitions: cluster.partitions, replicas: cluster.replicas)
            #expect(reversed == layout, "\(cluster)")
            if !PlacementHosts(members, replicas: cluster.replicas).shared.isEmpty { restricted += 1 }
        }
        #expect(restricted > Self.seeds.count / 4)
    }

    /// Each history begins with a layout that knew no hosts, so its first change also mends that.
    @Test func changesKeepEveryHostWithinItsLimitAlsoWhileSlotsMove() throws {
        for seed in Self.seeds {
            var history = try RingHistory(seed: seed)
            for _ in 0 ..< 4 {
                let (before, members) = (history.layout, HostDraw(seed: seed).settle(history.change()))
                let (next, label) = (try before.placement(for: members), history.description)
                #expect(next.moves.count == next.leastMoves, "\(label)")
                let limit = hostLimit(members, replicas: before.replicas)
                let allowed = before.partitions.map { max(limit, mostOnOneHost(before.slots(of: $0), of: members)) }
                try history.finish(next.moves, members: members) { version in
                    let found = version.partitions.map { mostOnOneHost(version.slots(of: $0), of: members) }
                    #expect(zip(found, allowed).allSatisfy(<=), "\(label): \(version)")
                }
                try expectPlaced(history.layout, label)
            }
        }
    }

    @Test func distinctHostsAndOneHostArePlacedAlike() throws {
        for seed in Self.seeds.prefix(60) {
            var history = try RingHistory(seed: seed)
            let layout = history.layout
            let apart = try makeLayout(
                members: moved(layout.members) { "h\($0)" }, partitions: layout.partitionCount,
                replicas: layout.replicas)
            #expect(apart.owners == layout.owners, "seed \(seed)")
            let members = history.change()
            #expect(try apart.placement(for: moved(members) { "h\($0)" }) == layout.placement(for: members))
        }
    }

    /// Every node computes the first layout for itself, whatever its release.
    @Test func theFirstLayoutOfSharedHostsNeverChanges() throws {
        let digests = try [1, 2].map { zones in
            let members = makeMembers(9, weight: { 1 + $0 % 2 }, zone: { "z\($0 % 4 % zones)" }, host: { "h\($0 % 4)" })
            return try makeLayout(members: members, types: [BucketType(name: "default", n: 3, kind: .siblings)]).digest
        }
        #expect(digests == [10_802_613_504_918_520_864, 5_594_954_121_784_718_461])
    }

    @Test func aHeavyHostGetsOneSlotOfEachPartitionAndItsMembersShareThoseByWeight() throws {
        let members = makeMembers(5, weight: { [3, 1, 1, 1, 2][$0] }, host: { $0 < 2 ? "big" : "h\($0)" })
        let layout = try makeLayout(members: members)
        #expect(layout.balance().members.map(\.owned) == [192, 64, 128, 128, 256])
        #expect(layout.placementNotes == [.hostCapped(host: "big", given: 256)])
    }

    @Test func tooFewHostsAreWarnedOfInThePlan() throws {
        let members = makeMembers(6, host: { "h\($0 % 2)" })
        let plan = try Plan(of: makeLayout(members: Array(members.prefix(5))), members: members)
        #expect(plan.report().notes == [PlacementNote.tooFewHosts(hosts: 2, replicas: 3, most: 2).description])
        let alone = try makeLayout(members: makeMembers(3, host: { _ in "10.0.0.1" }))
        #expect(alone.placementNotes == [.tooFewHosts(hosts: 1, replicas: 3, most: 3)])
    }

    @Test func allLoopbackAddressesAreOneHostOfWhichNothingIsSaid() throws {
        let hosts = ["127.0.0.1", "127.0.0.2", "::1", "LocalHost", "n5.localhost", "::ffff:127.0.0.1"]
        let layout = try makeLayout(members: makeMembers(6, host: { hosts[$0] }))
        #expect(PlacementHosts(layout.members, replicas: 3).count == 1)
        #expect(layout.placementNotes.isEmpty)
        let others = ["DB1.example.", "127.example"].map { Endpoint(host: $0, port: 1).placementHost }
        #expect(others == ["db1.example", "127.example"])
    }

    @Test func aHostInSeveralZonesIsPlacedInThatOfItsOldestMember() throws {
        let members = makeMembers(6, zone: { $0 == 3 ? "b" : ["a", "b", "c"][$0 % 3] }, host: { "h\($0 % 3)" })
        #expect(try makeLayout(members: members).placementNotes == [.hostInSeveralZones(host: "h0", zone: "a")])
    }

    @Test func aLayoutThatKnewNoHostsIsValidIsWarnedOfAndIsMendedByAPlanWithoutChanges() throws {
        let members = makeMembers(6, host: { "h\($0 / 2)" })
        let stored = try makeLayout(members: makeMembers(6)).beginning([], members: members)
        let crowded = stored.partitions.count { mostOnOneHost(stored.slots(of: $0), of: members) > 1 }
        #expect(stored.placementNotes == [.hostsCrowded(partitions: crowded, of: 256, hosts: ["h0", "h1", "h2"])])
        let plan = try Plan(of: stored, members: members)
        #expect(plan.report().notes.map { $0.hasSuffix("this plan moves them apart") } == [true])
        #expect(plan.after.placementNotes.isEmpty)
        try expectPlaced(plan.after, "mended")
    }

    /// Hosts are within their limit, members and zones have their shares, and a plan would move nothing.
    private func expectPlaced(_ layout: Layout, _ label: String) throws {
        layout.checkInvariants()
        let limit = hostLimit(layout.members, replicas: layout.replicas)
        let most = layout.partitions.map { mostOnOneHost(layout.slots(of: $0), of: layout.members) }.max() ?? 0
        #expect(most <= limit, "\(label)")
        let shares = poured(into: layout, limit: limit)
        for (member, share) in zip(layout.members, shares) {
            #expect(abs(Double(layout.owners.count { $0 == member.number }) - share) < 1, "\(label): \(member)")
        }
        let zones = PlacementHosts(layout.members, replicas: layout.replicas).zones(of: layout.members)
        for zone in Set(zones) {
            let inside = zones.indices.filter { zones[$0] == zone }
            let share = inside.map { shares[$0] }.reduce(0, +) / Double(layout.partitionCount)
            let numbers = inside.map { layout.members[$0].number }
            let counts = layout.partitions.map { layout.slots(of: $0).count(where: numbers.contains) }
            #expect(counts.allSatisfy { abs(Double($0) - share) < 1 }, "\(label): \(zone)")
        }
        #expect(try layout.placement(for: layout.members).moves.isEmpty, "\(label)")
    }

    /// The shares by another method: all members fill up at the pace of their weights, until they or their hosts are full.
    private func poured(into layout: Layout, limit: Int) -> [Double] {
        let (members, full) = (layout.members, Double(layout.partitionCount))
        let hosts = Dictionary(grouping: members.indices) { members[$0].peer.host }.values
        var shares = members.map { _ in 0.0 }
        var open = Set(members.indices.filter { members[$0].standing == .staying })
        let vessels =
            members.indices.map { ([$0], full) } + hosts.map { ($0, full * Double(limit)) }
            + [(Array(members.indices), full * Double(layout.replicas))]
        while !open.isEmpty {
            let times = vessels.map { inside, room -> Double in
                let pace = inside.filter(open.contains).map { members[$0].weight }.reduce(0, +)
                return pace == 0 ? .infinity : (room - inside.map { shares[$0] }.reduce(0, +)) / Double(pace)
            }
            let first = times.indices.min { times[$0] < times[$1] }!
            for member in open { shares[member] += times[first] * Double(members[member].weight) }
            open.subtract(vessels[first].0)
        }
        return shares
    }
}

private func moved(_ members: [Member], to host: (UInt32) -> String) -> [Member] {
    members.map { member in
        var member = member
        member.peer = Endpoint(host: host(member.number.rawValue), port: member.peer.port)
        return member
    }
}

/// Two to six hosts. A member's host follows from its number, so it stays the same through a history.
private struct HostDraw {
    let seed: UInt64

    /// Of three draws one has a single zone, one has zones of whole hosts, and one keeps zones that cut across hosts.
    func settle(_ members: [Member]) -> [Member] {
        moved(members) { "h\(host(of: $0))" }.map { member in
            var member = member
            if seed % 3 < 2 { member.zone = seed % 3 == 0 ? "z" : "z\(host(of: member.number.rawValue) / 2)" }
            return member
        }
    }

    private func host(of number: UInt32) -> Int {
        var generator = SeededGenerator(seed: seed << 16 + UInt64(number))
        return generator.below(2 + Int(seed % 5))
    }
}
