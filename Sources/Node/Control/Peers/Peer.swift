// What a node knows of another member.

import CoterieMembership
import CoteriePrimitives

/// One other member.
package struct Peer: Equatable {
    /// The start nonce of its present incarnation, or of the last one that was connected.
    package internal(set) var nonce: UInt64 = 0
    package internal(set) var isConnected = false
    /// A copy of what the membership holds, so that a request looks in one place.
    package internal(set) var status = MemberStatus.alive
    /// Since when it owes an answer, if it has given none since.
    package internal(set) var silentSince: Instant?
    /// When it last answered, until the membership is told.
    var answeredAt: Instant?

    package var isDead: Bool { status == .dead }
    package var isWell: Bool { isConnected && status == .alive }
}

/// Members dial a restarted node each in their own time. Its first writes wait a moment for all owners. Otherwise those writes would
/// bypass owners that are well, and that have no reason to doubt what they hold.
package struct StartUpGrace {
    /// Members that have not connected since the start.
    var unmet: Set<MemberNumber>
    /// No write waits longer: `hintAfter` behind the start.
    package let until: Instant
}
