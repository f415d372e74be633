// What an operator must know about members that share hosts.

import CoteriePrimitives

extension Layout {
    /// - Parameter capped: as in `SlotShares.Exact.cappedHosts`.
    func hostNotes(_ problem: PlacementProblem, capped: [Int]) -> [PlacementNote] {
        let hosts = problem.hosts
        var notes: [PlacementNote] = []
        // Nobody expects a local cluster to survive its machine.
        if hosts.limit > 1, members.contains(where: { $0.peer.placementHost != Endpoint.loopbackHost }) {
            notes.append(.tooFewHosts(hosts: hosts.count, replicas: replicas, most: hosts.limit))
        }
        if let crowdedHosts { notes.append(crowdedHosts) }
        let zones = hosts.zones(of: members)
        for (index, host) in hosts.shared.enumerated() {
            if capped.contains(index) {
                notes.append(.hostCapped(host: host.name, given: hosts.limit * partitionCount))
            }
            if host.members.contains(where: { members[$0].standing == .staying && members[$0].zone != zones[$0] }) {
                notes.append(.hostInSeveralZones(host: host.name, zone: zones[host.members[0]]))
            }
        }
        return notes
    }

    /// The note `hostsCrowded`; nil where no host has more slots of a partition than its limit. O(partitions × replicas²).
    var crowdedHosts: PlacementNote? {
        let limit = PlacementHosts(members, replicas: replicas).limit
        let hostOfNumber = Dictionary(uniqueKeysWithValues: members.map { ($0.number, $0.peer.placementHost) })
        var crowded: Set<String> = []
        let count = partitions.count { partition in
            let used = slots(of: partition).compactMap { hostOfNumber[$0] }
            let over = used.filter { host in used.count { $0 == host } > limit }
            crowded.formUnion(over)
            return !over.isEmpty
        }
        return count > 0 ? .hostsCrowded(partitions: count, of: partitionCount, hosts: crowded.sorted()) : nil
    }
}
