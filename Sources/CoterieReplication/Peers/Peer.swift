// What a node knows of another member: whether there is a connection, to which of its lives, and how the membership
// sees it.

import CoterieMembership
import CoteriePrimitives

/// One other member.
struct Peer: Equatable {
    /// Its start nonce, while connected (and the last one afterwards).
    var nonce: UInt64 = 0
    var isConnected = false
    /// As the membership has it: kept here so that a request looks in one place.
    var status = MemberStatus.alive
    /// When it last answered something, if the membership has not been told yet.
    var answeredAt: Instant?
    /// A request waited for it in vain, and the membership has not been told yet.
    var hasTimedOut = false
    /// A read has waited for it and asked others: until when others are asked first.
    var lateUntil: Instant?
    /// Since when it is known to owe an answer, if it has given none since.
    var silentSince: Instant?
    var pace = WritePace()

    var isAlive: Bool { status == .alive }
    var isDead: Bool { status == .dead }

    /// Whether writes may count on it.
    func isQuick(at now: Instant) -> Bool { isConnected && isAlive && pace.isQuick(at: now) }

    /// How a peer has answered reads of late, the best first.
    enum Promptness: Comparable {
        case prompt
        /// That it answers does not make it prompt: one behind a slow link does so all the time.
        case late(until: Instant)
        case silent
    }

    func promptness(at now: Instant) -> Promptness {
        guard let lateUntil, now < lateUntil else { return .prompt }
        return silentSince == nil ? .late(until: lateUntil) : .silent
    }

    mutating func answers(at now: Instant) {
        answeredAt = now
        silentSince = nil
    }
}
