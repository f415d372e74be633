// The fewest moves against looking at every table, on clusters so small that this can be done; and the bound that proves them.

import CoteriePrimitives
import Testing

@testable import CoterieRing

@Suite struct FewestMovesTests {
    @Test func noBalancedTableMovesLess() throws {
        var moves = 0
        for seed in UInt64(0) ..< 400 {
            var generator = SeededGenerator(seed: seed)
            let members = draw(2 + generator.below(4), &generator)
            let replicas = 1 + generator.below(min(3, members.count))
            let before = try makeLayout(members: members, partitions: 1 + generator.below(4), replicas: replicas)
            var after = draw(members.count + generator.below(2), &generator)
            if after.count > replicas { after[generator.below(after.count)].standing = .leaving }
            let next = try before.placement(for: after)
            let tables = BalancedTables(before, members: after)
            let best = try #require(tables.fewestMoves(), "seed \(seed): no balanced table")
            #expect(next.moves.count == best, "seed \(seed): \(before.owners) to \(after)")
            #expect(next.leastMoves == best, "seed \(seed)")
            expectBound(before, after, best, &generator)
            moves += best
        }
        #expect(moves > 400)
    }

    /// Four hosts for up to six members, so that some are shared. Each host is in one zone.
    @Test func noTableWithinTheHostsLimitsMovesLess() throws {
        var (moves, compared) = (0, 0)
        for seed in UInt64(0) ..< 600 {
            var generator = SeededGenerator(seed: seed)
            let hosts = (0 ..< 6).map { _ in generator.below(4) }
            let after = makeMembers(5 + generator.below(2), zone: { "z\(hosts[$0] / 3)" }, host: { "h\(hosts[$0])" })
            let before = try makeLayout(
                members: makeMembers(3 + generator.below(3)), partitions: 1 + generator.below(3),
                replicas: 2 + generator.below(2))
            // The shares of a capped host are not those that `BalancedTables` knows.
            let problem = PlacementProblem(partitions: before.partitionCount, replicas: before.replicas, members: after)
            guard SlotShares.Exact(problem).cappedHosts.isEmpty else { continue }
            let best = try #require(BalancedTables(before, members: after).fewestMoves(), "seed \(seed)")
            #expect(try before.placement(for: after).moves.count == best, "seed \(seed)")
            expectBound(before, after, best, &generator)
            moves += best
            compared += 1
        }
        #expect(compared > 200 && moves > 200)
    }

    /// Whatever the prices, the bound is none above the optimum: it does not rest on the search that found the moves.
    private func expectBound(_ layout: Layout, _ members: [Member], _ best: Int, _ generator: inout SeededGenerator) {
        let problem = PlacementProblem(
            partitions: layout.partitionCount, replicas: layout.replicas, members: members)
        let network = ReplicaNetwork(problem, owners: layout.owners.map { Int($0.rawValue) - 1 })
        for _ in 0 ..< 20 {
            let prices = (0 ..< network.nodeCount).map { _ in generator.below(3) - 1 }
            #expect(MoveBound.least(network, prices: prices) <= best)
        }
    }

    private func draw(_ count: Int, _ generator: inout SeededGenerator) -> [Member] {
        let weights = (0 ..< count).map { _ in 1 + generator.below(3) }
        let zones = (0 ..< count).map { _ in generator.below(3) }
        return makeMembers(count, weight: { weights[$0] }, zone: { "z\(zones[$0])" })
    }
}

/// All tables in which each member, each zone, and each zone in each partition has its share rounded down or up, and
/// no host exceeds its limit.
private struct BalancedTables {
    let before: Layout
    let members: [Member]
    let allowed: [ClosedRange<Int>]
    let zones: [(numbers: Set<MemberNumber>, ofAll: ClosedRange<Int>, inPartition: ClosedRange<Int>)]

    init(_ before: Layout, members: [Member]) {
        let (partitions, replicas) = (before.partitionCount, before.replicas)
        self.before = before
        self.members = members
        allowed = exactShares(of: members, partitions: partitions, replicas: replicas).map {
            rounded($0.numerator, $0.denominator)
        }
        zones = exactZoneShares(of: members, partitions: partitions, replicas: replicas).map { share in
            (
                Set(members.filter { $0.zone == share.zone }.map(\.number)),
                rounded(share.numerator, share.denominator),
                rounded(share.numerator, share.denominator * partitions)
            )
        }
    }

    func fewestMoves() -> Int? {
        let limit = hostLimit(members, replicas: before.replicas)
        let rows = subsets(of: members.map(\.number), before.replicas).filter { row in
            zones.allSatisfy { zone in zone.inPartition.contains(row.count { zone.numbers.contains($0) }) }
                && mostOnOneHost(row, of: members) <= limit
        }
        var best: Int?
        func extend(_ table: [MemberNumber], _ moves: Int) {
            guard moves < best ?? .max else { return }
            let partition = table.count / before.replicas
            guard partition < before.partitionCount else {
                if isBalanced(table) { best = moves }
                return
            }
            let present = before.slots(of: PartitionIndex(UInt16(partition)))
            for row in rows { extend(table + row, moves + row.count { !present.contains($0) }) }
        }
        extend([], 0)
        return best
    }

    private func isBalanced(_ table: [MemberNumber]) -> Bool {
        zip(members, allowed).allSatisfy { member, allowed in allowed.contains(table.count { $0 == member.number }) }
            && zones.allSatisfy { zone in zone.ofAll.contains(table.count { zone.numbers.contains($0) }) }
    }

    private func subsets(of numbers: [MemberNumber], _ count: Int) -> [[MemberNumber]] {
        guard count > 0 else { return [[]] }
        return numbers.indices.flatMap { index in
            subsets(of: Array(numbers[(index + 1)...]), count - 1).map { [numbers[index]] + $0 }
        }
    }
}
