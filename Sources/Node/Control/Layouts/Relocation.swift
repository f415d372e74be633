// How the layout comes to have the addresses at which members were started (Rules, section 12).
//
// What must hold:
//   - **An address enters the layout only on the word of its member.** A claim counts only on that member's own connection, which
//     has passed the handshake, and only for as long as the connection stands.
//   - **A move changes nothing but addresses**, and is a version of the chain like any other.
//
// A member that has moved proposes the claims of all that it hears. So members that move together need one version, and two members
// can exchange their addresses, which no version for one of them could say.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Owns the addresses that members claim.
final class Relocation: NodePart {
    let view: ClusterView
    /// Of this member, and of connected members that were started at other addresses than their layouts had.
    private var claims: [MemberNumber: Member.Addresses] = [:]
    private var refusal: LayoutError?
    private var since: Instant?

    /// - Parameter addresses: where this node listens; nil: where the layout says.
    init(_ view: ClusterView, at addresses: Member.Addresses?) {
        self.view = view
        claims[view.node.me] = addresses
    }

    /// This member's addresses, unless the layout has them.
    private var ownClaim: Member.Addresses? { claims[me].flatMap { $0 == layout.member(me)?.addresses ? nil : $0 } }

    /// A claim may be lost, so it is repeated until the layout has it.
    func tick(_ now: Now, _ effects: inout Effects) {
        guard let ownClaim else { return (refusal, since) = (nil, nil) }
        since = since ?? now.monotonic
        for member in view.otherMembers where view.isConnected(member) { tell(member, &effects) }
        do throws(LayoutError) {
            _ = try version(with: ownClaim)
            refusal = nil
        } catch {
            if exchange(&refusal, with: error) != error { effects.append(.note(.addressesRefused("\(error)"))) }
        }
    }

    func tell(_ member: MemberNumber, _ effects: inout Effects) {
        guard let ownClaim else { return }
        effects.append(.send(.joinRequest(JoinRequest(member: view.name(of: me), at: ownClaim)), to: member))
    }

    func receive(_ request: JoinRequest, from member: MemberNumber) {
        guard view.isConnected(member), request.change.node == layout.member(member)?.name else { return }
        claims[member] = request.addresses
    }

    /// The member's next connection may be that of another process.
    func forget(_ member: MemberNumber) { claims[member] = nil }

    /// Nil unless this member has moved.
    var nextVersion: Layout? { ownClaim.flatMap { try? version(with: $0) } }

    /// Another member's claim that cannot be met must not hold up this one's.
    private func version(with own: Member.Addresses) throws(LayoutError) -> Layout {
        if let together = try? layout.relocating(claims) { return together }
        return try layout.relocating([me: own])
    }

    func waiting(at now: Instant) -> [Waiting] {
        guard let ownClaim else { return [] }
        let why = refusal?.description ?? "a majority of the voters has yet to decide it"
        return [Waiting("the move to \(ownClaim)", why: why, since: since, at: now)]
    }
}
