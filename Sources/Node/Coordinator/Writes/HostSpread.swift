// With several nodes on a host, an owner and a fallback can make a quorum whose copies all fail together. So a write that misses an
// owner and has its quorum goes on until W hosts have it, or no further host answers.
//
// What must hold: **the spread can delay a write, and never fails it.** The fallbacks in ring order are asked as ever, and reads
// find them there. Those on further hosts come on top.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Says whom a write with a quorum still needs for the sake of hosts.
final class HostSpread: NodePart {
    /// Both lists are empty if the write is to be answered.
    struct Need {
        /// Members that have been sent the write.
        var awaited: [MemberNumber] = []
        /// Fallbacks that are to be sent the write.
        var further: [MemberNumber] = []
    }

    let view: ClusterView
    private var known: (epoch: Epoch, hosts: [MemberNumber: String])?

    init(_ view: ClusterView) { self.view = view }

    /// Each member's host. Empty if all members share one or none do: every quorum is then spread as well as it can be.
    private var hosts: [MemberNumber: String] {
        if let known, known.epoch == layout.epoch { return known.hosts }
        var hosts = Dictionary(uniqueKeysWithValues: layout.members.map { ($0.number, $0.peer.placementHost) })
        if [1, hosts.count].contains(Set(hosts.values).count) { hosts = [:] }
        known = (layout.epoch, hosts)
        return hosts
    }

    /// O(members) if the write lacks a host.
    func need(of machine: WriteMachine, _ plan: RequestPlan, _ now: Now) -> Need {
        let (hosts, wanted) = (self.hosts, plan.options.asked.quorum)
        guard !hosts.isEmpty else { return Need() }
        var taken = Set(machine.responders.filter { $0.answer != .failed }.map { hosts[$0.member] })
        guard taken.count < wanted else { return Need() }
        func addsHost(_ member: MemberNumber) -> Bool {
            !taken.contains(hosts[member]) && !machine.late.contains(member)
                && (member == me || view.isResponsive(member, now))
        }
        // A local quorum waits for no other zone.
        let owners = machine.owners.indices.filter { plan.counts($0) && !machine.hasAnswered($0) }
        let asked = owners.map { machine.owners[$0] } + machine.standIns.filter { !$0.hasAnswered }.map(\.member)
        var need = Need(awaited: asked.filter(addsHost))
        taken.formUnion(need.awaited.map { hosts[$0] })
        guard taken.count < wanted else { return need }
        // After a silence all other hosts are tried at once, so that a host that is cut off does not wait for each in turn.
        let silent = Set(machine.late.filter(machine.isStandIn).map { hosts[$0] })
        for fallback in plan.fallbacks where taken.count < wanted || !machine.late.isEmpty {
            guard fallback != me, addsHost(fallback), !machine.isStandIn(fallback), !silent.contains(hosts[fallback])
            else { continue }
            need.further.append(fallback)
            taken.insert(hosts[fallback])
        }
        return need
    }
}
