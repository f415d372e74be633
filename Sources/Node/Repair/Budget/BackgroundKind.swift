// The kinds of work that share the background budget.

/// A kind of background work. Waiting work resumes in this order.
public enum BackgroundKind: Int, Hashable, Sendable, CaseIterable {
    /// Delivering hints to owners that are back.
    case hints
    /// Read repairs.
    case repairs
    /// Anti-entropy: answering other owners' pulls.
    case exchange
    /// Sending whole groups, for rebuilds and handovers.
    case refill
    /// Finding and removing tombstones and expired keys.
    case reclaim
    /// Reading and comparing ranges.
    case scrub

    /// The kind's reserved share of the budget, out of `wholeWeight`.
    var weight: Int64 {
        switch self {
        case .hints, .repairs, .exchange: 4
        case .refill: 2
        case .reclaim, .scrub: 1
        }
    }

    static let wholeWeight: Int64 = 16
}
