// What is held up at a node, why, and since when, so that an operator never has to guess (INV 31).

import CoteriePrimitives

/// Something that waits.
public struct Waiting: Equatable, Sendable {
    /// What waits, in a few words, such as `layout 7`.
    public var what: String
    public var why: String
    /// For how long.
    public var span: TimeSpan
    /// The member that is waited for, if there is one.
    public var member: MemberNumber?

    /// - Parameter since: nil if the wait has just begun, or its beginning is unknown.
    package init(_ what: String, why: String, since: Instant?, at now: Instant, member: MemberNumber? = nil) {
        self.what = what
        self.why = why
        span = since.map { max(.zero, now - $0) } ?? .zero
        self.member = member
    }

    package static let readOnlyReason = "the store refuses them: its disk is full or failing"
}
