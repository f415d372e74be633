// Where slots go when members join, leave, or change their weight, zone or host: as balanced as a first layout, spread over
// hosts and zones as far as they allow, and with the fewest possible moves.

import CoteriePrimitives

/// What becomes of a layout's slots with other members.
public struct NextPlacement: Hashable, Sendable {
    /// For `Layout.beginning`.
    public let moves: [SlotMove]
    /// No balanced layout of these members, spread as far as their zones allow, needs fewer moves: proved by `MoveBound`,
    /// whatever found the moves.
    public let leastMoves: Int
}

extension Layout {
    /// The moves that give each of `members` its share. A pure function: the same on every node.
    ///
    /// Each member has its weight's share of the slots, rounded down or up, and each partition has of each zone that zone's
    /// share of N, rounded down or up; members that leave or are lost have none. No host has more of a partition than
    /// `PlacementHosts` allows, whatever it has now. Among those layouts it takes one with the fewest moves, and among these one
    /// that is even in the rest (`SlotExchange`). Who stays in a partition keeps its slot.
    /// - Parameter members: as for `beginning`.
    /// - Throws: what makes no sound layout; too few members that stay, above all.
    public func placement(for members: [Member]) throws(LayoutError) -> NextPlacement {
        let members = members.sorted { $0.number < $1.number }
        try LayoutCheck.parts(
            clusterName: clusterName, partitionCount: partitionCount, replicas: replicas, members: members,
            bucketTypes: bucketTypes)
        var indices: [MemberNumber: Int] = [:]
        for (index, member) in members.enumerated() { indices[member.number] = index }
        var before: [Int] = []
        before.reserveCapacity(owners.count)
        for owner in owners {
            guard let index = indices[owner] else { throw .memberMissing(name: member(owner)?.name ?? "\(owner)") }
            before.append(index)
        }
        let problem = PlacementProblem(partitions: partitionCount, replicas: replicas, members: members)
        let (after, leastMoves) = problem.owners(following: before)
        let moves = after.indices.filter { after[$0] != before[$0] }.map { slot in
            SlotMove(
                partition: PartitionIndex(UInt16(slot / replicas)), slot: slot % replicas,
                to: members[after[slot]].number)
        }
        return NextPlacement(moves: moves, leastMoves: leastMoves)
    }
}

extension PlacementProblem {
    /// The owners of all slots after the fewest moves from `before`, and the proven bound of those moves.
    func owners(following before: [Int]) -> (owners: [Int], leastMoves: Int) {
        let network = ReplicaNetwork(self, owners: before)
        var flow = FewestMoves(network)
        var exchange = SlotExchange(
            self, before: before, rows: flow.solve(), generator: SeededGenerator(seed: 0x636f_7465_7269_6502))
        return (exchange.settle(), MoveBound.least(network, prices: flow.prices))
    }
}
