// A flow through a `ReplicaNetwork`: who has a replica of which partition, and where more or less may flow.

import CoteriePrimitives

struct ReplicaFlow {
    let network: ReplicaNetwork
    /// Who has a replica, at `partition * members + member`.
    private(set) var has: [Bool]
    /// What flows into each zone's and each shared host's part of each partition, from each member to its zone, and from each zone.
    private var inPart: [Int]
    private var inHostPart: [Int]
    private var ofMember: [Int]
    private var ofZone: [Int]
    /// What flows into a node, or begins there, beyond what flows out, or ends there.
    private(set) var excess: [Int]

    /// The present table, cut to the bounds arc by arc: what that leaves over or lacks is the nodes' excess.
    init(_ network: ReplicaNetwork) {
        let problem = network.problem
        self.network = network
        has = network.had
        inPart = Array(repeating: 0, count: problem.partitions * problem.zoneCount)
        inHostPart = Array(repeating: 0, count: network.firstMember - network.firstHostPart)
        ofMember = Array(repeating: 0, count: problem.memberCount)
        ofZone = Array(repeating: 0, count: problem.zoneCount)
        excess = Array(repeating: 0, count: network.nodeCount)
        for partition in 0 ..< problem.partitions {
            excess[partition] = problem.replicas
            let row = partition * problem.memberCount
            for member in 0 ..< problem.memberCount where has[row + member] {
                let source = network.source(of: member, in: partition)
                if source < network.firstHostPart {
                    inPart[source - network.firstPart] += 1
                } else {
                    inHostPart[source - network.firstHostPart] += 1
                }
                ofMember[member] += 1
                excess[source] -= 1
                excess[network.firstMember + member] += 1
            }
        }
        cutHostsToTheirLimit()
        excess[network.sink] = -problem.slotCount
        for part in inPart.indices {
            excess[network.firstPart + part] = -inPart[part]
            inPart[part] = inPart[part].clamped(to: network.ofZoneInPartition[part % problem.zoneCount])
            excess[part / problem.zoneCount] -= inPart[part]
            excess[network.firstPart + part] += inPart[part]
        }
        for (member, zone) in problem.zones.enumerated() {
            ofMember[member] = ofMember[member].clamped(to: network.ofMember[member])
            excess[network.firstMember + member] -= ofMember[member]
            excess[network.firstZone + zone] += ofMember[member]
            ofZone[zone] += ofMember[member]
        }
        for zone in ofZone.indices {
            ofZone[zone] = ofZone[zone].clamped(to: network.ofZone[zone])
            excess[network.firstZone + zone] -= ofZone[zone]
            excess[network.sink] += ofZone[zone]
        }
    }

    private mutating func cutHostsToTheirLimit() {
        let problem = network.problem
        for index in inHostPart.indices {
            let (partition, host) = index.quotientAndRemainder(dividingBy: problem.hosts.shared.count)
            inHostPart[index] = min(inHostPart[index], problem.hosts.limit)
            excess[network.firstHostPart + index] += inHostPart[index]
            inPart[partition * problem.zoneCount + zone(ofHost: host)] += inHostPart[index]
        }
    }

    private func zone(ofHost host: Int) -> Int { network.problem.zones[network.problem.hosts.shared[host].members[0]] }

    /// Calls `body` with each arc on which more can flow from `node`, or less to it: the arc's place among the node's, from
    /// `first` on, the other end, and what it costs. `body` answers whether to go on.
    @inline(__always)
    func forEachArc(from node: Int, startingAt first: Int, _ body: (Int, Int, Int) -> Bool) {
        if node < network.firstPart {
            for zone in first ..< max(first, ofZone.count)
            where inPart[node * ofZone.count + zone] < network.ofZoneInPartition[zone].upperBound {
                guard body(zone, network.part(node, zone), 0) else { return }
            }
        } else if node < network.firstHostPart {
            let (partition, zone) = (node - network.firstPart).quotientAndRemainder(dividingBy: ofZone.count)
            if first == 0, inPart[node - network.firstPart] > network.ofZoneInPartition[zone].lowerBound {
                guard body(0, partition, 0) else { return }
            }
            let (members, hosts) = (network.loneMembersOfZone[zone], network.sharedHostsOfZone[zone])
            guard forEachArc(to: members, in: partition, startingAt: first, body) else { return }
            let firstToHost = members.count + 1
            for index in max(first, firstToHost) ..< max(first, firstToHost + hosts.count) {
                let head = network.hostPart(partition, hosts[index - firstToHost])
                guard inHostPart[head - network.firstHostPart] < network.problem.hosts.limit else { continue }
                guard body(index, head, 0) else { return }
            }
        } else if node < network.firstMember {
            let hosts = network.problem.hosts.shared
            let (partition, host) = (node - network.firstHostPart).quotientAndRemainder(dividingBy: hosts.count)
            if first == 0, inHostPart[node - network.firstHostPart] > 0 {
                guard body(0, network.part(partition, zone(ofHost: host)), 0) else { return }
            }
            _ = forEachArc(to: hosts[host].members, in: partition, startingAt: first, body)
        } else if node < network.firstZone {
            let member = node - network.firstMember
            let zone = network.problem.zones[member]
            if first == 0, ofMember[member] < network.ofMember[member].upperBound {
                guard body(0, network.firstZone + zone, 0) else { return }
            }
            for index in max(first, 1) ..< max(first, network.problem.partitions + 1) {
                let place = (index - 1) * ofMember.count + member
                guard has[place] else { continue }
                guard body(index, network.source(of: member, in: index - 1), network.had[place] ? 0 : -1) else {
                    return
                }
            }
        } else {
            forEachArcOfZones(from: node, startingAt: first, body)
        }
    }

    /// The arcs to those of `members` that lack the partition, at the places from 1 on. False where `body` has stopped.
    @inline(__always)
    private func forEachArc(
        to members: [Int], in partition: Int, startingAt first: Int, _ body: (Int, Int, Int) -> Bool
    ) -> Bool {
        let row = partition * ofMember.count
        for index in max(first, 1) ..< max(first, members.count + 1) where !has[row + members[index - 1]] {
            let member = members[index - 1]
            guard body(index, network.firstMember + member, network.had[row + member] ? 0 : 1) else { return false }
        }
        return true
    }

    private func forEachArcOfZones(from node: Int, startingAt first: Int, _ body: (Int, Int, Int) -> Bool) {
        guard node < network.sink else {
            for zone in first ..< max(first, ofZone.count) where ofZone[zone] > network.ofZone[zone].lowerBound {
                guard body(zone, network.firstZone + zone, 0) else { return }
            }
            return
        }
        let zone = node - network.firstZone
        if first == 0, ofZone[zone] < network.ofZone[zone].upperBound {
            guard body(0, network.sink, 0) else { return }
        }
        let members = network.membersOfZone[zone]
        for index in max(first, 1) ..< max(first, members.count + 1) {
            let member = members[index - 1]
            guard ofMember[member] > network.ofMember[member].lowerBound else { continue }
            guard body(index, network.firstMember + member, 0) else { return }
        }
    }

    /// Sends one from the first node of a path to the last. Arcs lead from lower nodes to higher ones: the other way, less
    /// flows.
    mutating func send(along path: [Int]) {
        for (node, next) in zip(path, path.dropFirst()) {
            change(from: min(node, next), to: max(node, next), by: node < next ? 1 : -1)
        }
        guard let first = path.first, let last = path.last else { return }
        excess[first] -= 1
        excess[last] += 1
    }

    private mutating func change(from tail: Int, to head: Int, by amount: Int) {
        if tail < network.firstPart {
            inPart[head - network.firstPart] += amount
        } else if head < network.firstMember {
            inHostPart[head - network.firstHostPart] += amount
        } else if tail < network.firstMember {
            has[network.partition(ofPart: tail) * ofMember.count + head - network.firstMember] = amount > 0
        } else if tail < network.firstZone {
            ofMember[tail - network.firstMember] += amount
        } else {
            ofZone[tail - network.firstZone] += amount
        }
    }
}

extension Int {
    fileprivate func clamped(to bounds: ClosedRange<Int>) -> Int {
        Swift.min(Swift.max(self, bounds.lowerBound), bounds.upperBound)
    }
}
