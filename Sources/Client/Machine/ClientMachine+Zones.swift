// The client's zone. A node counts `local_quorum` in its own zone, so a call that asks for one must not go to another zone: its
// quorum would share no owner with the client's other calls.

import CoteriePrimitives
import CoterieRing
import CoterieWire

extension ClientMachine {
    /// Marks the nodes of the client's zone, after the nodes have become the layout's members.
    mutating func findZone(in layout: Layout) {
        func zoneOf(_ node: Node) -> String? { node.isRetired ? nil : node.member.flatMap(layout.member)?.zone }
        for seed in seeds where zone == nil {
            zone = nodes.lazy.filter { $0.addresses.contains(seed) }.compactMap(zoneOf).first
        }
        if zone == nil { zone = layout.members[0].zone }
        for index in nodes.indices { nodes[index].isNear = zoneOf(nodes[index]) == zone }
    }

    /// Whether the call may go only to nodes of the client's zone.
    func staysInZone(_ call: borrowing Call) -> Bool {
        settings.routing == .owners && (call.isWrite ? call.request.options.w : call.request.options.r) == .localQuorum
    }

    /// Why no node that may take the call is connected or being tried; nil if one is.
    func obstacle(to call: borrowing Call) -> (reason: Unanswered.Reason, text: String)? {
        if cannotReach || isLoginRefused { return (unreachableReason, unreachableText) }
        guard staysInZone(call), let layout, let zone, !nodes.contains(where: { $0.isNear && !$0.hasNoLink }) else {
            return nil
        }
        let zones = Set(layout.members.map(\.zone)).sorted()
        let why =
            zones.contains(zone)
            ? "none can be reached" : "the cluster has only the zones \(zones.joined(separator: ", "))"
        return (.unreachable, "local_quorum needs a node in the zone \(zone): \(why)")
    }
}
