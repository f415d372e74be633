// Placement over histories of joins, leaves, weights and zones (INV 32): each layout is as good as a first one, and none
// moves more than it must.

import CoteriePrimitives
import CoterieRing
import CoterieTestSupport
import Testing

@Suite struct NextPlacementTests {
    @Test(arguments: 0 ..< 8)
    func everyLayoutOfAHistoryIsBalancedAndMovesNoMoreThanItMust(block: Int) throws {
        for seed in (0 ..< 10 * seedsFactor).map({ UInt64(block + 8 * $0) }) {
            var history = try RingHistory(seed: seed)
            for _ in 0 ..< 4 {
                let members = history.change()
                let next = try history.layout.placement(for: members)
                #expect(next.moves.count == next.leastMoves, "\(history.description)")
                try history.finish(next.moves, members: members) { $0.checkInvariants() }
                expectShares(of: history.layout, history.description)
                expectZones(of: history.layout, history.description)
                #expect(try history.layout.placement(for: history.layout.members).moves.isEmpty)
            }
        }
    }

    /// All slots, and the partitions in which a member is the preferred owner: its share rounded down or up.
    private func expectShares(of layout: Layout, _ history: String) {
        let shares = exactShares(of: layout.members, partitions: layout.partitionCount, replicas: layout.replicas)
        let lists = layout.partitions.map {
            layout.preferenceList(for: Group(partition: $0, n: UInt8(layout.replicas))).primaries
        }
        for (member, share) in zip(layout.members, shares) {
            let owned = lists.count { $0.contains(member.number) }
            #expect(rounded(share.numerator, share.denominator).contains(owned), "\(member.name): \(owned), \(history)")
            let first = lists.count { $0[0] == member.number }
            #expect(
                rounded(share.numerator, share.denominator * layout.replicas).contains(first),
                "\(member.name) is first \(first) times, \(history)")
        }
    }

    private func expectZones(of layout: Layout, _ history: String) {
        let shares = exactZoneShares(of: layout.members, partitions: layout.partitionCount, replicas: layout.replicas)
        for (zone, numerator, denominator) in shares {
            let numbers = Set(layout.members.filter { $0.zone == zone }.map(\.number))
            let allowed = rounded(numerator, denominator * layout.partitionCount)
            for partition in layout.partitions {
                let count = layout.slots(of: partition).count { numbers.contains($0) }
                #expect(allowed.contains(count), "\(partition) has \(count) in \(zone), \(history)")
            }
        }
    }

    /// What a dead member carried is still carried by many after forty changes, not by a few neighbours.
    @Test func aLongHistoryLeavesMembersEvenlyMixed() throws {
        var layout = try makeLayout(members: makeMembers(8))
        var generator = SeededGenerator(seed: 7)
        for _ in 0 ..< 40 {
            var members = layout.members
            if members.count > 6, generator.chance(1, in: 2) {
                members[generator.below(members.count)].standing = .leaving
            } else if members.count < 11 {
                let number = layout.nextMember.rawValue
                members.append(
                    Member(
                        number: MemberNumber(number), name: "n\(number)", peer: Endpoint(host: "h", port: Int(number)),
                        http: Endpoint(host: "g", port: Int(number))))
            }
            layout = try layout.beginning(layout.placement(for: members).moves, members: members)
            while !layout.moves.isEmpty { layout = layout.finalising() }
            layout = layout.dismissing()
        }
        let figures = Spread(layout)
        #expect(figures.shared.most <= figures.shared.even * 1.25 + 2, "\(figures)")
        #expect(figures.followed.most <= figures.followed.even * 1.5 + 3, "\(figures)")
        #expect(figures.fallback.most <= figures.fallback.even * 1.5 + 3, "\(figures)")
        for member in layout.balance().members {
            for (owned, share) in zip(member.ownedOfFirst, member.shareOfFirst) {
                #expect(abs(owned * 1000 - share) <= 2000, "\(member)")
            }
        }
    }

    @Test func whoJoinsTakesItsShareAndNothingElseMoves() throws {
        let five = try makeLayout(members: makeMembers(5))
        let next = try five.placement(for: makeMembers(6))
        #expect(next.moves.count == 128)
        #expect(next.moves.allSatisfy { $0.to == MemberNumber(6) })
        // Each of the others gives up about as much of each slot.
        for slot in 0 ..< 3 {
            let given = next.moves.filter { $0.slot == slot }.map { five.owner(of: $0.partition, slot: slot) }
            for member in five.members { #expect((7 ... 10).contains(given.count { $0 == member.number })) }
        }
    }

    @Test func theLargestClusterIsPlannedWithTheFewestMoves() throws {
        let layout = try makeLayout(members: makeMembers(990, zone: { "z\($0 % 5)" }), partitions: 4_096)
        var members = makeMembers(1_000, zone: { "z\($0 % 5)" })
        members[3].standing = .leaving
        let next = try layout.placement(for: members)
        // Ten that join take 12 or 13 slots each.
        #expect(next.moves.count == next.leastMoves && (120 ... 143).contains(next.moves.count))
    }

    @Test func whoReplacesAnotherTakesItsVerySlots() throws {
        let layout = try makeLayout(members: makeMembers(6, zone: { "z\($0 % 3)" }))
        var members = makeMembers(7, zone: { "z\($0 % 3)" })
        members[3].standing = .leaving
        let moves = try layout.placement(for: members).moves
        let owned = layout.partitions.filter { layout.slots(of: $0).contains(MemberNumber(4)) }
        #expect(moves.map(\.partition) == Array(owned))
        #expect(
            moves.allSatisfy {
                $0.to == MemberNumber(7) && layout.owner(of: $0.partition, slot: $0.slot) == MemberNumber(4)
            })
    }

    @Test func tooFewThatStayAreRefused() throws {
        let layout = try makeLayout(members: makeMembers(3))
        var members = makeMembers(3)
        members[0].standing = .lost
        #expect(throws: LayoutError.tooFewStay(staying: 2, replicas: 3)) { try layout.placement(for: members) }
    }
}
