// Which members may have a replica of which partition in a later layout, as a flow from partitions to members:
//
//     partition → its slots in a zone → its slots on a shared host → member → the member's zone → all
//
// A shared host takes at most its limit from each partition (`PlacementHosts`); other members are reached from the zone directly.
// Each partition sends N; a member takes at most one from each; and what flows over an arc is the share of a member, of a
// zone, or of a zone in one partition, rounded down or up (`SlotShares`, `ZoneBounds`). Such a flow always exists: the
// shares themselves are one, and where the bounds are whole there is a whole one too (Ford and Fulkerson, 1962). A replica
// that a member has now costs nothing, a new one costs 1. `FewestMoves` finds a flow of least cost; `MoveBound` proves it.

import CoteriePrimitives

struct ReplicaNetwork {
    let problem: PlacementProblem
    /// Least and most replicas of a member, and of a zone.
    let ofMember: [ClosedRange<Int>]
    let ofZone: [ClosedRange<Int>]
    /// Least and most replicas of one partition in a zone.
    let ofZoneInPartition: [ClosedRange<Int>]
    /// The members of each zone.
    let membersOfZone: [[Int]]
    /// The same in two parts: the shared hosts of each zone, and its other members.
    let sharedHostsOfZone: [[Int]]
    let loneMembersOfZone: [[Int]]
    /// Who has a replica now, at `partition * members + member`.
    let had: [Bool]

    /// - Parameter owners: each slot's present owner, by index into the problem's members.
    init(_ problem: PlacementProblem, owners: [Int]) {
        self.problem = problem
        let shares = SlotShares(problem)
        let bounds = ZoneBounds(problem, shares)
        func around(_ exact: Int) -> ClosedRange<Int> {
            let (whole, rest) = exact.quotientAndRemainder(dividingBy: shares.divisor)
            return whole ... whole + (rest > 0 ? 1 : 0)
        }
        ofMember = shares.exactOfMember.map(around)
        ofZone = shares.exactOfZone.map(around)
        ofZoneInPartition = (0 ..< problem.zoneCount).map { zone in
            bounds.least(zone, first: problem.replicas) ... bounds.most(zone, first: problem.replicas)
        }
        var membersOfZone: [[Int]] = Array(repeating: [], count: problem.zoneCount)
        for (member, zone) in problem.zones.enumerated() { membersOfZone[zone].append(member) }
        self.membersOfZone = membersOfZone
        let hosts = problem.hosts
        loneMembersOfZone = membersOfZone.map { $0.filter { hosts.sharedOfMember[$0] == nil } }
        sharedHostsOfZone = membersOfZone.map { Set($0.compactMap { hosts.sharedOfMember[$0] }).sorted() }
        var had = Array(repeating: false, count: problem.partitions * problem.memberCount)
        for (position, owner) in owners.enumerated() {
            had[position / problem.replicas * problem.memberCount + owner] = true
        }
        self.had = had
    }

    // Nodes: partitions, then each partition's part of each zone and of each shared host, members, zones, and all.

    var firstPart: Int { problem.partitions }
    var firstHostPart: Int { firstPart + problem.partitions * problem.zoneCount }
    var firstMember: Int { firstHostPart + problem.partitions * problem.hosts.shared.count }
    var firstZone: Int { firstMember + problem.memberCount }
    var sink: Int { firstZone + problem.zoneCount }
    var nodeCount: Int { sink + 1 }
    func part(_ partition: Int, _ zone: Int) -> Int { firstPart + partition * problem.zoneCount + zone }
    func hostPart(_ partition: Int, _ host: Int) -> Int {
        firstHostPart + partition * problem.hosts.shared.count + host
    }

    /// The node from which a partition's replica flows to a member.
    func source(of member: Int, in partition: Int) -> Int {
        problem.hosts.sharedOfMember[member].map { hostPart(partition, $0) } ?? part(partition, problem.zones[member])
    }

    /// The partition of a zone's or a host's part.
    func partition(ofPart node: Int) -> Int {
        node < firstHostPart
            ? (node - firstPart) / problem.zoneCount : (node - firstHostPart) / problem.hosts.shared.count
    }
}
