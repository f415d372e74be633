// How a run ended, in a word or two: what a swarm counts and a shrinker keeps.

import CoterieHistory
import CoteriePrimitives
import CoterieNodeMachine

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

extension World {
    /// Whether members have waited for each other's content for long and nothing has moved. It would be so for ever, and
    /// their timers would take most of a swarm's time.
    var waitsForRefillInVain: Bool {
        // An answer that was lost is asked for again after some retries.
        let patience = plan.bounds.refill + plan.replication.retryInterval * 12
        return now - max(stageBegan, refillNews) > patience.nanoseconds && members.contains { !$0.isServing }
            && lookWhatIsPending() == .waitingForRefill
    }

    /// What the run hangs on, where it has not come to rest; to be asked while the nodes still stand.
    func lookWhatIsPending() -> RunOutcome {
        let silent = members.filter { !$0.isServing }
        if silent.isEmpty {
            if !allMembersAreConnected || !allMembersAreAlive { return .liveness(.unconnected) }
            let isUnanswered = (commands?.unanswered.isEmpty == false || transactions?.failure != nil) && layoutIsAtRest
            if isUnanswered || !orderingIsAtRest { return .liveness(.unordered) }
            if convergence?.unrest.isEmpty == false { return .liveness(.restless) }
            if convergence != nil, !uncollected.isEmpty { return .liveness(.uncollected) }
            return .liveness(unlisted == nil ? .unequal : .unlisted)
        }
        // Who is gone for good is dismissed by a layout that nobody can decide.
        if votersWaitForEachOther, silent.allSatisfy(\.isDestroyed) { return .waitingForRefill }
        return .liveness(.unserving)
    }
}
