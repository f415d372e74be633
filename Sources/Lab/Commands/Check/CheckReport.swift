// What came of a run on a real cluster, for people and for scripts.

import CoterieCommandSupport
import CoterieHistory
import CoterieLoad
import Foundation

extension CheckRun.Report {
    /// For scripts.
    struct Summary: Encodable {
        let seed: UInt64
        let keys: Int
        let seconds: Double
        let requests: Int
        let ok: Int
        let conditions: Int
        let refused: Int
        let unknown: Int
        let mostSiblings: Int
        let racesWon: Int
        let racesLost: Int
        let numbersDrawn: Int?
        let verdict: String
        let violations: [String]
        let pending: [String]
    }

    var summary: Summary {
        Summary(
            seed: seed, keys: keys, seconds: elapsed.seconds, requests: tally.requests, ok: tally.succeeded,
            conditions: tally.unmetConditions, refused: tally.refused, unknown: tally.unknown,
            mostSiblings: tally.maxSiblings, racesWon: races.won, racesLost: races.lost, numbersDrawn: numbers?.answers,
            verdict: word, violations: verdict.findings, pending: verdict.pending)
    }

    private var word: String {
        if !verdict.findings.isEmpty { return "law broken" }
        return verdict.pending.isEmpty ? "ok" : "not at rest"
    }

    /// For people.
    func lines(on output: Output) -> [String] {
        let rate = Int(Double(tally.requests) / max(elapsed.seconds, 0.001))
        var lines = [
            "\(grouped(tally.requests)) requests on \(keys) keys in \(Int(elapsed.seconds.rounded())) s "
                + "(\(grouped(rate))/s, seed \(seed)): \(grouped(tally.succeeded)) ok, \(grouped(tally.unmetConditions)) "
                + "conditions not met, \(grouped(tally.refused)) refused, \(grouped(tally.unknown)) unknown",
            "at most \(tally.maxSiblings) siblings of a key were seen",
            "\(grouped(races.rounds)) races of conditional writes: \(grouped(races.won)) won, \(grouped(races.lost)) lost",
            numbers.map { "\(grouped($0.answers)) numbers drawn by \(grouped($0.calls)) calls of INCR" }
                ?? "INCR was not checked: that takes a local cluster with the bucket type redis",
        ]
        if let failure = tally.firstFailure { lines.append("the first failure: \(failure)") }
        if verdict.history.dropped > 0 {
            lines.append("\(grouped(verdict.history.dropped)) operations were not kept (--keep), and were not checked")
        }
        if verdict.isOK {
            lines.append(output.styled("All properties hold, and the owners of every key agree.", .bold, .green))
        } else if !verdict.findings.isEmpty {
            let count = verdict.findings.count
            lines.append(output.styled("\(count) \(count == 1 ? "violation" : "violations"):", .bold, .red))
            lines += verdict.lines
        } else {
            lines.append(output.styled("The cluster has not converged:", .bold, .red))
            lines += verdict.lines.map { "  \($0)" }
        }
        return lines
    }
}
