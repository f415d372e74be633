// `local_quorum` as r or w: a majority of the key's owners in the asker's zone. The *asker* is the node that took the request from its
// client. A forwarded request's asker is the member that sent it, which has the same layout (INV 19).
//
// What must hold:
//   - **Only answers from the asker's zone count towards a local quorum.** So two local quorums of one zone share an owner, as long as
//     the same slots lie in that zone and no fallback counted. A slot in handover lies in its owner's zone.
//   - A zone without an owner of the key takes a majority of all owners. Its reads and writes then overlap too.
//   - Only the zone's nodes are fallbacks, and only for the zone's owners. A hint for a distant owner would count while the zone's
//     owners are well, and a cut link would use up the zone's fallbacks. Anti-entropy brings distant owners what they have missed.
//   - pr, pw, dw and node_confirms count answers from all zones.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension ClusterView {
    /// Sizes a local quorum under the present layout, and keeps the fallbacks that may count towards it.
    func localize(
        _ options: inout ResolvedOptions, for asker: MemberNumber, owners: [MemberNumber],
        fallbacks: inout [MemberNumber]
    ) {
        let far = zones.places(of: owners, farFrom: asker)
        let near = owners.count - far.nonzeroBitCount
        options.asked.quorum = (near > 0 ? near : owners.count) / 2 + 1
        if options.asked.durable > 0, !options.durableOwnersOnly { options.asked.durable = options.asked.quorum }
        options.uncounted = near > 0 && node.settings.omitted != .localCounting ? far : 0
        if near > 0 { fallbacks.removeAll { !zones.areNear(asker, $0) } }
    }

    /// What a receipt says of a local quorum; nil for other requests, and if the asker has left the cluster.
    /// - Parameter met: the answers that counted towards r or w.
    func receiptZone(of plan: borrowing RequestPlan, met: Int) -> Receipt.Zone? {
        guard let asker = plan.options.localAsker, let name = layout.member(asker)?.zone else { return nil }
        let near = plan.owners.count - zones.places(of: plan.owners, farFrom: asker).nonzeroBitCount
        return Receipt.Zone(name: name, owners: near, met: near > 0 ? met : 0)
    }

    /// Whether some owners are nearer than others.
    var prefersZone: Bool { spansZones && node.settings.omitted != .preferringZone }

    /// The members of this node's zone first, and otherwise in their order.
    func nearestFirst(_ members: [MemberNumber]) -> [MemberNumber] {
        guard prefersZone else { return members }
        return members.filter { zones.areNear(node.me, $0) } + members.filter { !zones.areNear(node.me, $0) }
    }
}

extension RequestPlan {
    /// Whether the answer of the owner at this index counts towards r or w.
    func counts(_ place: Int) -> Bool { options.uncounted & 1 << place == 0 }

    /// Whether this member is an owner whose answer counts towards r or w.
    func counts(owner: MemberNumber) -> Bool { owners.firstIndex(of: owner).map(counts) ?? false }

    /// How many owners fit and count towards r or w.
    @inline(__always)
    func countedOwners(where fits: (MemberNumber) -> Bool) -> Int {
        owners.indices.count { counts($0) && fits(owners[$0]) }
    }
}

extension Coordination {
    /// Whether the owners that fit can meet all that the request asks.
    @inline(__always)
    func ownersSuffice(where fits: (MemberNumber) -> Bool) -> Bool {
        owners(where: fits) >= plan.options.asked.most
            && (plan.options.uncounted == 0 || plan.countedOwners(where: fits) >= plan.options.asked.quorum)
    }
}
