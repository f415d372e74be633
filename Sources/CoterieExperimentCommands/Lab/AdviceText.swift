// Advice as a person reads it, and as a script does.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency

struct AdviceText {
    let output: Output
    let advice: Advice
    let ordered: [OrderedChoice]
    let wish: QuorumWish
    let showsAll: Bool

    func lines(title: String) -> [String] {
        var lines = [output.styled(title, .dim)]
        if advice.feasible.isEmpty {
            lines.append("nothing keeps all of it; nearest come:")
        } else {
            lines += table(advice.feasible) + [""]
            for choice in advice.feasible.prefix(showsAll ? .max : 4) { lines += words(choice) }
        }
        let others = showsAll ? advice.others[...] : advice.feasible.isEmpty ? advice.others.prefix(3) : []
        for choice in others {
            lines.append("\(output.styled(choice.parameters, .bold))  \(choice.misses.joined(separator: "; "))")
        }
        lines += OrderedText.lines(ordered.map(\.forecast), availability: ordered.map(\.available), on: output)
        return lines + ordered.flatMap { choice in choice.misses.map { "  - n=\(choice.forecast.n): \($0)" } }
    }

    private func table(_ choices: [QuorumChoice]) -> [String] {
        let stale = "STALE " + (wish.within == 0 ? "" : "after ") + Figures.time(wish.within)
        var columns = Columns([
            ("N", .right), ("R", .right), ("W", .right), ("sloppy", .left), ("p99 READ", .right), ("p99 WRITE", .right),
            (stale, .right), ("READABLE", .right), ("WRITABLE", .right),
        ])
        for choice in choices {
            columns.add(
                ["\(choice.n)", "\(choice.r)", "\(choice.w)", "\(choice.sloppy)"]
                    + [choice.read, choice.write].map { Figures.milliseconds($0.value) + " ms" }
                    + [choice.stale.value, choice.readable, choice.writable].map { Figures.percent($0) + " %" })
        }
        return columns.lines(on: output)
    }

    private func words(_ choice: QuorumChoice) -> [String] {
        [output.styled(choice.parameters, .bold), "  + \(choice.gives)"] + choice.doesNotGive.map { "  - \($0)" }
    }

    /// For scripts.
    struct Report: Encodable {
        struct Choice: Encodable {
            let n: Int
            let r: Int
            let w: Int
            let nodeConfirms: Int
            let sloppy: Bool
            let p99Read: Estimate
            let p99Write: Estimate
            let stale: Estimate
            let readable: Double
            let writable: Double
            let gives: String
            let doesNotGive: [String]
            let misses: [String]

            init(_ choice: QuorumChoice) {
                (n, r, w, sloppy) = (choice.n, choice.r, choice.w, choice.sloppy)
                nodeConfirms = choice.nodeConfirms
                (p99Read, p99Write, stale) = (choice.read, choice.write, choice.stale)
                (readable, writable) = (choice.readable, choice.writable)
                (gives, doesNotGive, misses) = (choice.gives, choice.doesNotGive, choice.misses)
            }
        }

        let latency: String
        let feasible: [Choice]
        let others: [Choice]
        let ordered: [OrderedChoice]

        init(_ latency: String, _ advice: Advice, _ ordered: [OrderedChoice]) {
            (self.latency, self.ordered) = (latency, ordered)
            feasible = advice.feasible.map(Choice.init)
            others = advice.others.map(Choice.init)
        }
    }
}
