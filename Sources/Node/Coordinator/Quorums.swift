// Counts the answers to one request (after riak_kv_get_core and riak_kv_put_core). Success depends on acknowledgements of the right class,
// never on who was reachable beforehand (INV 16).

import CoterieRing
import CoterieWire

extension UInt32 {
    /// The set of one owner, by its place in a preference list.
    @inline(__always)
    static func bit(_ place: Int) -> UInt32 { 1 &<< UInt32(truncatingIfNeeded: place) }
}

/// Where a request stands.
enum Verdict: Equatable {
    case waiting
    case enough
    /// The quorum cannot be met, whoever else answers.
    case failed
}

/// The owners whose answers do not count towards r or w, because they are outside the zone of a local quorum.
struct Uncounted: Equatable {
    /// One bit for each, by its index among the owners.
    let places: UInt32
    /// How many of them have not answered.
    private(set) var left: Int
    /// How many have the key, or have stored the write.
    var positive = 0
    var notFound = 0

    init(_ places: UInt32) { (self.places, left) = (places, places.nonzeroBitCount) }

    func contains(_ place: Int) -> Bool { places & .bit(place) != 0 }

    /// Takes any owner's answer.
    mutating func add(_ answer: Responder.Answer, at place: Int) {
        guard contains(place) else { return }
        left -= 1
        switch answer {
        case .value, .stored, .durable: positive += 1
        case .notFound: notFound += 1
        case .failed: break
        }
    }

    /// Ends the text of a shortfall.
    var remark: String { places == 0 ? "" : " (only the asker's zone counts)" }
}

/// Counts the answers to a read.
struct ReadQuorum: Equatable {
    let asked: AskedQuorum
    let notfoundOK: Bool
    let basicQuorum: Bool
    private(set) var found = 0
    private(set) var notFound = 0
    private(set) var failed = 0
    /// The part of `found` that came from fallbacks.
    private(set) var fallbacks = 0
    /// The part of `met` that came from owners. Each member answers once, so `met` also counts distinct members.
    private(set) var primary = 0
    private var primariesLeft: Int
    private var fallbacksLeft = 0
    private(set) var uncounted: Uncounted

    init(asked: AskedQuorum, notfoundOK: Bool, basicQuorum: Bool, uncounted: UInt32 = 0) {
        self.uncounted = Uncounted(uncounted)
        self.asked = asked
        self.notfoundOK = notfoundOK
        self.basicQuorum = basicQuorum
        primariesLeft = asked.n
    }

    /// Records that one more fallback is asked.
    mutating func expectFallback() { fallbacksLeft += 1 }

    /// Answers that count, from any zone.
    var met: Int { found + (notfoundOK ? notFound : 0) }
    /// The part of `met` that counts towards r.
    var counted: Int { met - uncounted.positive - (notfoundOK ? uncounted.notFound : 0) }
    private var outstanding: Int { primariesLeft + fallbacksLeft }

    /// A fallback without a hint counts as neither "not found" nor a failure.
    /// - Parameter place: an owner's index.
    mutating func add(_ answer: Responder.Answer, role: Responder.Role, at place: Int = 0) {
        switch role {
        case .primary:
            uncounted.add(answer, at: place)
            primariesLeft -= 1
            switch answer {
            case .value, .stored, .durable: found += 1
            case .notFound: notFound += 1
            case .failed: failed += 1
            }
        case .fallback:
            fallbacksLeft -= 1
            precondition(fallbacksLeft >= 0, "a fallback answers that was not asked")
            if answer == .value {
                found += 1
                fallbacks += 1
            }
        }
        if role == .primary, answer == .value || (answer == .notFound && notfoundOK) { primary += 1 }
    }

    var verdict: Verdict {
        if counted >= asked.quorum, primary >= asked.primary, met >= asked.nodeConfirms { return .enough }
        if !notfoundOK, found == 0 {
            // "Not found" is believed only when no replica is left that might have the key, or from a majority under basic_quorum.
            let hasQuorum = notFound - uncounted.notFound >= asked.quorum
            if basicQuorum, notFound > asked.n / 2, hasQuorum || uncounted.places == 0 { return .enough }
            if outstanding == 0 { return hasQuorum ? .enough : .failed }
        }
        let short =
            counted + outstanding - uncounted.left < asked.quorum || primary + primariesLeft < asked.primary
            || met + outstanding < asked.nodeConfirms
        if !short { return .waiting }
        if !notfoundOK, found == 0, outstanding > 0 { return .waiting }
        return .failed
    }
}

/// Counts the acknowledgements of a write.
struct WriteQuorum: Equatable {
    let asked: AskedQuorum
    /// Whether dw was set explicitly, so that only owners count towards it. If dw follows w, fallbacks count too.
    let durableOwnersOnly: Bool
    /// Acknowledgements of owners and fallbacks.
    private(set) var stored = 0
    /// The part of `stored` that was fsynced.
    private(set) var durable = 0
    private(set) var primary = 0
    private var durablePrimary = 0
    private var primariesLeft: Int
    private var fallbacksLeft = 0
    private var uncounted: Uncounted

    /// The part of `stored` that counts towards w.
    var counted: Int { stored - uncounted.positive }

    init(asked: AskedQuorum, durableOwnersOnly: Bool = false, uncounted: UInt32 = 0) {
        self.uncounted = Uncounted(uncounted)
        self.asked = asked
        self.durableOwnersOnly = durableOwnersOnly
        primariesLeft = asked.n
    }

    /// Records that one more fallback is sent the write, for an unreachable owner.
    mutating func expectFallback() { fallbacksLeft += 1 }

    private var outstanding: Int { primariesLeft + fallbacksLeft }

    /// - Parameter place: an owner's index.
    mutating func add(_ answer: Responder.Answer, role: Responder.Role, at place: Int = 0) -> Verdict {
        let isStored = answer == .stored || answer == .durable
        if isStored { stored += 1 }
        if answer == .durable { durable += 1 }
        switch role {
        case .primary:
            primariesLeft -= 1
            uncounted.add(answer, at: place)
            if isStored { primary += 1 }
            if answer == .durable { durablePrimary += 1 }
        case .fallback:
            fallbacksLeft -= 1
            precondition(fallbacksLeft >= 0, "a fallback answers that was sent nothing")
        }
        return verdict
    }

    /// Turns an owner's earlier acknowledgement into a failure.
    mutating func withdraw(_ answer: Responder.Answer, at place: Int) {
        guard answer == .stored || answer == .durable else { return }
        if uncounted.contains(place) { uncounted.positive -= 1 }
        stored -= 1
        primary -= 1
        guard answer == .durable else { return }
        durable -= 1
        durablePrimary -= 1
    }

    /// The fsynced copies that count towards dw.
    private var durableCounted: Int { durableOwnersOnly ? durablePrimary : durable }

    var verdict: Verdict {
        if counted >= asked.quorum, primary >= asked.primary, durableCounted >= asked.durable,
            stored >= asked.nodeConfirms
        {
            return .enough
        }
        if counted + outstanding - uncounted.left < asked.quorum || stored + outstanding < asked.nodeConfirms
            || primary + primariesLeft < asked.primary
            || durableCounted + (durableOwnersOnly ? primariesLeft : outstanding) < asked.durable
        {
            return .failed
        }
        return .waiting
    }

    /// The first quorum that was not met, in Riak's wording.
    var shortfall: String {
        if counted < asked.quorum { return "W-value unsatisfied: \(counted)/\(asked.quorum)\(uncounted.remark)" }
        if primary < asked.primary { return "PW-value unsatisfied: \(primary)/\(asked.primary)" }
        if durableCounted < asked.durable { return "DW-value unsatisfied: \(durableCounted)/\(asked.durable)" }
        return "node_confirms unsatisfied: \(stored)/\(asked.nodeConfirms)"
    }
}

extension ReadQuorum {
    /// The first quorum that was not met, in Riak's wording.
    var shortfall: String {
        if counted < asked.quorum { return "R-value unsatisfied: \(counted)/\(asked.quorum)\(uncounted.remark)" }
        if primary < asked.primary { return "PR-value unsatisfied: \(primary)/\(asked.primary)" }
        return "node_confirms unsatisfied: \(met)/\(asked.nodeConfirms)"
    }
}
