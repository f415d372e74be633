// Advice as a script reads it.

import CoterieHTTP
import CoterieLab
import CoterieLatency
import CoterieRing

/// What `lab advise --json` prints.
struct AdviceReport: Encodable {
    struct Choice: Encodable {
        let n: Int
        /// A number, or `local_quorum`.
        let r: JSONValue
        let w: JSONValue
        let pr: Int
        let pw: Int
        let nodeConfirms: Int
        let sloppy: Bool
        /// Whether every request is an ordered command.
        let ordered: Bool
        let p99Read: Estimate
        let p99Write: Estimate
        let stale: Estimate
        let staleOverall: Estimate
        let neverStale: Bool
        let readable: Double
        let writable: Double
        let gives: String
        let doesNotGive: [String]
        let misses: [String]

        init(_ choice: QuorumChoice) {
            func value(_ quorum: Quorum) -> JSONValue {
                if case .count(let count) = quorum { .integer(count) } else { .string(quorum.description) }
            }
            (n, r, w) = (choice.quorums.n, value(choice.quorums.r), value(choice.quorums.w))
            (pr, pw, nodeConfirms) = (choice.floors.pr, choice.floors.pw, choice.floors.nodeConfirms)
            (sloppy, ordered) = (choice.sloppy, choice.isOrdered)
            (p99Read, p99Write) = (choice.read, choice.write)
            (stale, staleOverall, neverStale) = (choice.stale, choice.staleOverall, choice.isNeverStale)
            (readable, writable) = (choice.readable, choice.writable)
            (gives, doesNotGive, misses) = (choice.gives, choice.doesNotGive, choice.misses)
        }
    }

    let latency: String
    let recommendation: Choice?
    let reason: String
    /// What applies the recommendation; absent if the cluster cannot take it.
    let command: String?
    let applied: Bool
    let current: Choice
    /// Which reads `stale` and `staleOverall` count.
    let staleCounts: String
    let staleOverallCounts = SettingResult.allReads.words
    /// The choices whose `r` and `w` are numbers. Scripts rely on that, so `local` has the others.
    let feasible: [Choice]
    let others: [Choice]
    let local: [Choice]
    let ordered: [OrderedChoice]

    init(_ text: AdviceText) {
        let advice = text.advice
        (latency, ordered, applied) = (text.site.latency, text.ordered, text.isApplied)
        (recommendation, reason) = (advice.recommendation.map(Choice.init), advice.reason)
        command = advice.recommendation.flatMap(text.type.command)
        current = Choice(advice.current)
        staleCounts = QuorumChoice.countedReads(within: text.wish.within)
        feasible = advice.feasible.filter { !$0.quorums.isLocal }.map(Choice.init)
        others = advice.others.filter { !$0.quorums.isLocal }.map(Choice.init)
        local = (advice.feasible + advice.others).filter(\.quorums.isLocal).map(Choice.init)
    }
}
