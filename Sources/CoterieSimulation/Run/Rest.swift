// The last that is asked of a cluster whose owners hold the same: that their clocks become equal, and that they fall silent. Equal
// objects do not show an exchange that never ends, nor two members that keep each other busy for ever.

import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieWire

extension World {
    /// What members say however long nothing happens: probes, and the scrub.
    private static let idleTalk: Set<MessageKind> = [.heartbeat, .gossip, .compare, .comparison]

    /// Listens for some ticks of anti-entropy, again and again; true once nothing was said in them, and all clocks are equal.
    func hasComeToRest() -> Bool {
        // What is lost for good is asked for without end, and so is a layout that nobody can decide.
        guard plan.awaitsRest, convergence?.lost.isEmpty == true, !votersWaitForEachOther else { return true }
        if let traffic {
            // Who cannot get its vote back goes on asking.
            let excused = Self.idleTalk.union(tooFewVotersRemember ? [.prepare, .promised] : [])
            let said = MessageKind.allCases.filter { traffic[$0] != nil && !excused.contains($0) }
            let unrest = said.map { "\($0) is still sent" } + unequalClocks
            convergence?.unrest = unrest
            if unrest.isEmpty { return true }
        }
        traffic = [:]
        convergence?.lookAgainAt = now + 3 * plan.replication.exchangeInterval.nanoseconds
        return false
    }

    private var unequalClocks: [String] {
        Set(keys.indices.compactMap { place(of: $0)?.group }).sorted().compactMap { group in
            let owners = newest.preferenceList(for: group).primaries
            let clocks = owners.map { node($0)?.machine?.clock(of: group) }
            guard clocks.contains(where: { $0 != clocks[0] }) else { return nil }
            let each = zip(owners, clocks).map { "\($0): \($1.map { "\($0)" } ?? "-")" }
            return "the clocks of \(group) differ: \(each.joined(separator: "; "))"
        }
    }
}
