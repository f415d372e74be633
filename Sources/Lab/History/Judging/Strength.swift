// How many owners an answer stands on: two answers whose numbers exceed n together have an owner in common, so the
// later one has seen the earlier (Gifford, "Weighted Voting for Replicated Data", 1979).

import CoteriePrimitives
import CoterieRing
import CoterieWire

extension Record {
    /// How many owners the answer promises, in the sense of `promise`: what was asked, where only owners count, and
    /// what its receipt claims beyond it. 0 for what promises nothing: a failed operation, an unknown one.
    func strength(_ promise: Promise, _ rule: BucketRule) -> Int {
        switch outcome {
        case .ok: break
        case .nothingToDelete: return min(rule.n, max(rule.n / 2 + 1, countedOwners(promise)))
        case .notApplied, .unknown, .open: return 0
        }
        let owners = owners(promise, rule)
        // A member whose disk was lost serves again when it has been refilled from the others: then what one of them
        // had stands on as many owners as before, and what none of them had on none.
        guard action.isWrite else {
            return promise.hasOrderedWrites && !asksMajority(rule) ? min(owners, rule.majority - 1) : owners
        }
        let strength = owners <= promise.lostDisks ? 0 : max(0, owners - promise.silentLosses)
        // Owners acknowledge an ordered write before they apply it, and only a majority read waits for that.
        return isOrdered ? min(strength, rule.n - rule.majority + 1) : strength
    }

    /// The zone and layout in which the answer stands on a majority of the zone's owners; nil if it promises none.
    func localMajority(_ promise: Promise, _ rule: BucketRule) -> LocalMajority? {
        guard outcome == .ok, let receipt, let zone = receipt.zone, zone.owners > 0, promise.silentLosses == 0,
            !receipt.responders.contains(where: { $0.role == .fallback }), strength(promise, rule) > 0
        else { return nil }
        // A write needs a majority of the zone on disks that keep it: only that majority counts, whoever else has answered.
        if action.isWrite {
            let isKept = receipt.responders.allSatisfy { $0.answer == .failed || $0.answer.counts(promise) }
            guard isKept, zone.met > promise.lostDisks else { return nil }
        }
        return LocalMajority(zone: zone.name, epoch: receipt.epoch)
    }

    private func asksMajority(_ rule: BucketRule) -> Bool {
        (receipt?.asked.most ?? (asked.quorum ?? rule.r).least(of: rule.n)) >= rule.majority
    }

    private func owners(_ promise: Promise, _ rule: BucketRule) -> Int {
        min(rule.n, max(askedOwners(promise, rule), countedOwners(promise)))
    }

    /// How many copies are known to stand behind an acknowledged write, fallbacks included where the promise says so.
    func copies(_ promise: Promise, _ rule: BucketRule) -> Int {
        guard outcome == .ok else { return 0 }
        var copies = owners(promise, rule)
        if promise.countsFallbacks, let receipt {
            let acknowledged = receipt.responders.filter { $0.answer.counts(promise) }
            let fallbacks = acknowledged.count { $0.role == .fallback }
            // A hint ends at its owner, who may have acknowledged the write, too: then the two are one copy.
            let kept = promise.lostDisks == 0 ? acknowledged.count : max(acknowledged.count - fallbacks, fallbacks)
            copies = max(copies, kept)
        }
        return copies - promise.lostDisks
    }

    /// Whether what an acknowledged write did must be there in the end.
    func isKept(_ promise: Promise, _ rule: BucketRule) -> Bool { copies(promise, rule) >= 1 }

    private func askedOwners(_ promise: Promise, _ rule: BucketRule) -> Int {
        let resolved = receipt?.asked
        if action.isWrite {
            let durable = resolved?.durable ?? (asked.durable ?? rule.dw).least(of: rule.n)
            // Where dw follows w, fallbacks count towards it as they do towards w.
            let durableOwners = isStrict(rule) || asked.durable != nil ? durable : 0
            if promise.copies == .durable { return durableOwners }
            let primary = resolved?.primary ?? asked.primary?.least(of: rule.n) ?? 0
            let quorum = resolved?.quorum ?? (asked.quorum ?? rule.w).least(of: rule.n)
            return max(durableOwners, primary, isStrict(rule) ? quorum : 0)
        }
        let primary = resolved?.primary ?? asked.primary?.least(of: rule.n) ?? 0
        // Without `notfound_ok`, a not-found is answered by other numbers than r.
        if asked.notfoundOK == false, reply?.siblings?.isEmpty ?? true { return 0 }
        let quorum = resolved?.quorum ?? (asked.quorum ?? rule.r).least(of: rule.n)
        return max(primary, isStrict(rule) ? quorum : 0)
    }

    private func countedOwners(_ promise: Promise) -> Int {
        guard let receipt else { return 0 }
        var owners = 0
        for (index, responder) in receipt.responders.enumerated() where responder.role == .primary {
            let counts = action.isWrite && outcome == .ok ? responder.answer.counts(promise) : responder.answer.isRead
            // A member that is named twice is one owner.
            if counts, !receipt.responders[..<index].contains(where: { $0.member == responder.member }) { owners += 1 }
        }
        return owners
    }

    /// Whether only owners counted towards the quorum.
    private func isStrict(_ rule: BucketRule) -> Bool {
        if asked.sloppy == false { return true }
        if let receipt { return !receipt.responders.contains { $0.role == .fallback } }
        return !(asked.sloppy ?? rule.sloppy)
    }
}

/// What the acknowledgement of a write promises, for checks that keep no history.
package enum Assurance: Comparable {
    case none
    /// The write is there in the end.
    case kept
    /// Every later majority read has it, too.
    case majority

    package init(of request: ClientRequest, _ reply: ClientReply, rules: [String: BucketRule], _ promise: Promise) {
        var history = History(rules: rules)
        let time = Instant(nanoseconds: 0)
        history.complete(history.call(request, by: ProcessNumber(0), at: time), with: reply, at: time)
        let (record, rule) = (history.records[0], history.rule(of: request.key))
        self =
            record.strength(promise, rule) >= rule.majority ? .majority : record.isKept(promise, rule) ? .kept : .none
    }
}

/// Two answers with the same one have an owner in common.
struct LocalMajority: Hashable {
    let zone: String
    let epoch: Epoch
}

extension Quorum {
    /// How many owners it is sure to stand on. Only a receipt tells the size of a local quorum.
    fileprivate func least(of n: Int) -> Int { self == .localQuorum ? 1 : resolved(n: n) }
}

extension BucketRule {
    var majority: Int { n / 2 + 1 }
}

extension Responder.Answer {
    /// Whether it is an acknowledgement of the promised class.
    fileprivate func counts(_ promise: Promise) -> Bool {
        self == .durable || (self == .stored && promise.copies == .stored)
    }

    fileprivate var isRead: Bool { self == .value || self == .notFound }
}
