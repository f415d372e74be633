// Members that do not answer, and what that means for a transition that needs them.

import CoteriePrimitives
import CoterieRing

/// The members that one node cannot reach now.
struct AbsentMembers {
    private let names: Set<String>

    init(_ status: NodeStatus) {
        names = Set(status.peers.filter { $0.state == .dead || !$0.connected }.map(\.name))
    }

    /// One sentence for each absent member without which the layout's transition cannot end. O(absent members × moves).
    func warnings(for layout: Layout) -> [String] {
        layout.members.filter { names.contains($0.name) && $0.standing != .lost }.compactMap { member in
            Self.part(of: member, in: layout).map { part in
                "\(member.name) does not answer, and \(part): the transition waits until it is back. If it is gone for "
                    + "ever, stage that with coterie cluster leave \(member.name) --lost, and commit: its slots are "
                    + "then rebuilt from the other owners"
            }
        }
    }

    /// What the member is needed for; nil: nothing.
    private static func part(of member: Member, in layout: Layout) -> String? {
        let sources = layout.moves.map { layout.owner(of: $0.partition, slot: $0.slot) }
        let gives = sources.count { $0 == member.number }
        if gives > 0 { return "\(gives) slots are copied from it" }
        let takes = layout.moves.count { $0.to == member.number }
        if takes > 0 { return "\(takes) slots are copied to it" }
        if sources.contains(where: { layout.member($0)?.standing == .lost }) {
            return "rebuilding the slots of a lost node needs every other member"
        }
        return member.standing == .leaving ? "it has to deliver its hints before it leaves" : nil
    }
}
