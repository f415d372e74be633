// The last that is asked of a cluster whose owners hold the same: that their clocks become equal, and that they fall silent. Equal
// objects do not show an exchange that never ends, nor two members that keep each other busy for ever.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire

extension World {
    /// What members say however long nothing happens: probes, and the scrub.
    private static let idleTalk: Set<MessageKind> = [.heartbeat, .gossip, .compare, .comparison]

    /// Listens for some ticks of anti-entropy, again and again, and once at least. Ends the run once nothing was said in them and all
    /// clocks are equal, or the time is over.
    func awaitRest() {
        // What is lost for good is asked for without end, and so is a layout that nobody can decide.
        guard plan.awaitsRest, convergence?.lost.isEmpty == true, !votersWaitForEachOther else {
            return finish(stuck: false)
        }
        if let traffic {
            // Who cannot get its vote back goes on asking.
            let excused = Self.idleTalk.union(tooFewVotersRemember ? [.prepare, .promised] : [])
            let said = MessageKind.allCases.filter { traffic[$0] != nil && !excused.contains($0) }
            let unrest = said.map { "\($0) is still sent" } + unequalClocks
            convergence?.unrest = unrest
            if unrest.isEmpty || livenessIsOverdue { return finish(stuck: !unrest.isEmpty) }
        }
        traffic = [:]
        convergence?.lookAgainAt = now + 3 * plan.replication.exchangeInterval.nanoseconds
    }

    private var unequalClocks: [String] {
        let groups = Set(keys.indices.compactMap { place(of: $0)?.group })
        let states = members.map { node in
            var state = ReplicaState(member: node.member.number)
            for group in groups { state.clocks[group] = node.machine?.clock(of: group) }
            return state
        }
        return Convergence.check(states, owners: { _ in [] }, holders: { newest.preferenceList(for: $0).primaries })
            .map(\.text)
    }
}
