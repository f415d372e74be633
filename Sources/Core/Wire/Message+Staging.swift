// How changes of the members come about: a process offers itself, operators stage what they want, and every node shows the
// same list.

import CoteriePrimitives
import CoterieRing

/// "Take me in." From a process that is no member yet, on a client's connection. Answered with the layout: once that names
/// the process, it is a member.
///
/// From a member it means "I am here now": on a client's connection it says where to dial, and on the member's own connection it
/// claims the addresses for the layout (Rules, section 12).
public struct JoinRequest: Hashable, Sendable {
    /// `joining` is set.
    public var change: StagedChange

    public init(change: StagedChange) { self.change = change }

    /// Of a member that has moved.
    public init(member name: String, at addresses: Member.Addresses) {
        change = StagedChange(node: name, joining: StagedChange.Joining(peer: addresses.peer, http: addresses.http))
    }

    /// Nil if the request is malformed.
    public var addresses: Member.Addresses? {
        change.objection == nil ? change.joining.map { Member.Addresses(peer: $0.peer, http: $0.http) } : nil
    }
}
