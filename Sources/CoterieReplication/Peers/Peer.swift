// What a node knows of another member: whether there is a connection, to which of its lives, and how the membership
// sees it.

import CoterieMembership
import CoteriePrimitives

/// One other member.
struct Peer: Equatable {
    /// Its start nonce, while connected (and the last one afterwards).
    var nonce: UInt64 = 0
    /// Which version of the protocol is spoken with it, while connected.
    var version: UInt32 = 1
    var isConnected = false
    /// As the membership has it: kept here so that a request looks in one place.
    var status = MemberStatus.alive
    /// When it last answered something, if the membership has not been told yet.
    var answeredAt: Instant?
    /// A request waited for it in vain, and the membership has not been told yet.
    var hasTimedOut = false
    /// A read has waited for it and asked others, and it has answered nothing since: until when others are asked first.
    var lateUntil: Instant?
    /// When it was first asked something that nobody else is asked, if it has answered nothing since.
    var askedSince: Instant?

    /// Grows with each write that it held up, shrinks with the others; and until when none counts on it (Haste.swift).
    var writesHeldUp = 0
    var slowUntil: Instant?
    /// When the last write ended that was counted as held up, and the last that was counted at all.
    var heldUpUntil = Instant(nanoseconds: 0)
    var lookedAt = Instant(nanoseconds: 0)

    var isAlive: Bool { status == .alive }
    var isDead: Bool { status == .dead }

    mutating func answers(at now: Instant) {
        answeredAt = now
        lateUntil = nil
        askedSince = nil
    }
}
