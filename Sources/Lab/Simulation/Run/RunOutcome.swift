// How a run ended, in a word or two: what a swarm counts and a shrinker keeps.

import CoterieHistory

/// A verdict without its details.
public enum RunOutcome: Hashable, Sendable, CustomStringConvertible {
    case ok
    /// Safe, and all that is pending is that members wait for their votes on the next layout: most voters have lost their stores and
    /// wait for each other, which nothing but an operator's decision ends. Not counted as good.
    case waitingForRefill
    /// The first law that was broken.
    case safety(Checker)
    case liveness(Stuck)

    /// What has not come about in time.
    public enum Stuck: String, Hashable, Sendable, CaseIterable {
        /// A member does not serve.
        case unserving
        /// Members are not connected, or take each other for dead.
        case unconnected
        /// A key answers no ordered command, or a batch is never settled.
        case unordered
        /// A key's owners do not hold the same.
        case unequal
        /// Pages that a key has given up are not removed.
        case uncollected
        /// All owners hold the same, and a bucket cannot be listed.
        case unlisted
        /// A blocking pop goes on waiting although its key has an element.
        case unserved
        /// A view that was built from the feed differs from the store.
        case unwatched
        /// The members' settings differ.
        case unshared
        /// All owners hold the same, and their clocks differ or they do not fall silent.
        case restless
    }

    /// `ok`, `waiting for refill`, `safety: LAW`, `liveness: WHAT`.
    public var description: String {
        switch self {
        case .ok: "ok"
        case .waitingForRefill: "waiting for refill"
        case .safety(let checker): "safety: \(checker.rawValue)"
        case .liveness(let stuck): "liveness: \(stuck.rawValue)"
        }
    }

    /// Whether something is wrong with the store.
    public var isFailure: Bool {
        switch self {
        case .ok, .waitingForRefill: false
        case .safety, .liveness: true
        }
    }
}
