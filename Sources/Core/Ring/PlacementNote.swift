// What a layout's members, hosts and zones do not allow, in words for its operator. A note is no error: the layout is
// sound, but not what they ask for.

import CoteriePrimitives

/// A shortfall of a layout.
public enum PlacementNote: Hashable, Sendable, CustomStringConvertible {
    /// The member's weight asks for more than one slot of each partition; it has just one.
    /// `wanted` and `given` are slots out of `partitions`.
    case memberCapped(name: String, weight: Int, wanted: Int, given: Int)
    /// So many partitions have their slots in fewer than min(N, zones) zones.
    case zonesTooUneven(partitions: Int, of: Int, zonesWanted: Int)
    /// There are more members than slots, or their weights are too small for one.
    case membersWithoutSlots(names: [String])
    /// There are fewer hosts than replicas, so one host has up to `most` slots of a partition.
    case tooFewHosts(hosts: Int, replicas: Int, most: Int)
    /// So many partitions have more slots on one of these hosts than need be, as after a change of address. A plan mends it.
    case hostsCrowded(partitions: Int, of: Int, hosts: [String])
    /// The weights of the host's members ask for more slots than a host may have.
    case hostCapped(host: String, given: Int)
    /// The host's members name several zones, and are all placed in `zone`.
    case hostInSeveralZones(host: String, zone: String)

    public var description: String {
        switch self {
        case .memberCapped(let name, let weight, let wanted, let given):
            "member \(name)'s weight \(weight) asks for \(wanted) slots; it has \(given), one of each partition, because "
                + "a partition's slots are on distinct members: the others carry the rest"
        case .zonesTooUneven(let partitions, let all, let zones):
            "\(partitions) of \(all) partitions have slots in fewer than \(zones) zones, because the zones' weights are "
                + "too uneven: give the light zones more weight or more members"
        case .membersWithoutSlots(let names):
            "\(names.joined(separator: ", ")): no slots, because there are too few of them for the weights; only more "
                + "partitions, fixed at the cluster's creation, would give them some"
        case .tooFewHosts(let hosts, let replicas, let most):
            "the members are on \(hosts) \(hosts == 1 ? "host" : "hosts"), too few for \(replicas) replicas: a host that "
                + "fails takes up to \(most) replicas of a partition with it; use at least \(replicas) hosts"
        case .hostsCrowded(let partitions, let all, let hosts):
            "\(partitions) of \(all) partitions have more replicas on one host than need be "
                + "(\(hosts.joined(separator: ", "))): the next plan moves them apart, also with nothing staged"
        case .hostCapped(let host, let given):
            "the members on \(host) have \(given) slots, less than their weights ask for, because a partition's slots "
                + "are spread over the hosts: the others carry the rest"
        case .hostInSeveralZones(let host, let zone):
            "the members on \(host) name several zones, but fail together: all are placed as if in zone \(zone); give "
                + "them one zone"
        }
    }
}

extension Layout {
    /// What the members' weights, hosts and zones do not allow. Empty where every member has its share and every partition is
    /// spread over N hosts and min(N, zones) zones. O(partitions × replicas²).
    public var placementNotes: [PlacementNote] {
        let problem = PlacementProblem(partitions: partitionCount, replicas: replicas, members: members)
        let shares = SlotShares.Exact(problem)
        let weight = problem.weights.reduce(0, +)
        var notes = hostNotes(problem, capped: shares.cappedHosts)
        for (index, member) in members.enumerated() where shares.isCapped[index] {
            notes.append(
                .memberCapped(
                    name: member.name, weight: member.weight, wanted: member.weight * problem.slotCount / weight,
                    given: partitionCount))
        }
        let balance = balance()
        if balance.crowdedPartitions > 0 {
            notes.append(
                .zonesTooUneven(
                    partitions: balance.crowdedPartitions, of: partitionCount,
                    zonesWanted: min(replicas, problem.usedZones)))
        }
        let idle = balance.members.filter { $0.owned == 0 }.map(\.name)
        if !idle.isEmpty { notes.append(.membersWithoutSlots(names: idle)) }
        return notes
    }
}
