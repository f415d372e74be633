// A lower bound of the moves that a later layout needs, which holds whatever found the layout: the duality of linear
// programs. For any prices of the nodes, a flow costs as much as the sum over its arcs of flow × (cost + price of the tail
// - price of the head), plus what the prices make of the sources and the sink; and no arc can make that less than its
// better bound does. With the prices of a cheapest flow the bound is that flow's cost: then nothing can move less.

import CoteriePrimitives

enum MoveBound {
    /// No balanced table that is spread over hosts and zones has fewer new replicas, whatever the prices. O(slots + partitions ×
    /// members).
    static func least(_ network: ReplicaNetwork, prices: [Int]) -> Int {
        func least(from tail: Int, to head: Int, cost: Int, _ flow: ClosedRange<Int>) -> Int {
            let reduced = cost + prices[tail] - prices[head]
            return reduced * (reduced > 0 ? flow.lowerBound : flow.upperBound)
        }
        let problem = network.problem
        var bound = problem.slotCount * prices[network.sink]
        for partition in 0 ..< problem.partitions {
            bound -= problem.replicas * prices[partition]
            for zone in 0 ..< problem.zoneCount {
                let part = network.part(partition, zone)
                bound += least(from: partition, to: part, cost: 0, network.ofZoneInPartition[zone])
                for host in network.sharedHostsOfZone[zone] {
                    bound += least(
                        from: part, to: network.hostPart(partition, host), cost: 0, 0 ... problem.hosts.limit)
                }
                for member in network.membersOfZone[zone] {
                    let isNew = !network.had[partition * problem.memberCount + member]
                    let source = network.source(of: member, in: partition)
                    bound += least(from: source, to: network.firstMember + member, cost: isNew ? 1 : 0, 0 ... 1)
                }
            }
        }
        for (member, zone) in problem.zones.enumerated() {
            bound += least(
                from: network.firstMember + member, to: network.firstZone + zone, cost: 0, network.ofMember[member])
        }
        for zone in 0 ..< problem.zoneCount {
            bound += least(from: network.firstZone + zone, to: network.sink, cost: 0, network.ofZone[zone])
        }
        return max(bound, 0)
    }
}
