// Advice as a person reads it: the recommendation first, then the figures behind it.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoterieRing

struct AdviceText {
    let site: AdviceModel.Site
    let plan: LabPlan
    let wish: QuorumWish
    let type: AdvisedType
    let advice: Advice
    let ordered: [OrderedChoice]
    /// The command that measures the recommendation.
    let measuring: String?
    var isApplied = false

    func lines(showingAll showsAll: Bool, on output: Output) -> [String] {
        var lines = decision(on: output) + [""] + title.map { output.styled($0, .dim) }
        let hasCurrent = advice.feasible.contains { $0.isSame(as: advice.current) }
        lines += table(hasCurrent ? advice.feasible : advice.feasible + [advice.current], on: output)
        lines += legend.map { output.styled($0, .dim) }
        if showsAll { lines += [""] + advice.feasible.flatMap { [output.styled($0.parameters, .bold)] + words($0) } }
        if advice.feasible.isEmpty { lines += ["", "nearest come:"] }
        for choice in showsAll ? advice.others[...] : advice.feasible.isEmpty ? advice.others.prefix(3) : [] {
            lines.append("\(output.styled(choice.parameters, .bold))  \(choice.misses.joined(separator: "; "))")
        }
        lines += OrderedText.lines(ordered.map(\.forecast), availability: ordered.map(\.available), on: output)
        return lines + ordered.flatMap { choice in choice.misses.map { "  - n=\(choice.forecast.n): \($0)" } }
    }

    private func decision(on output: Output) -> [String] {
        let current = advice.current
        let present =
            ["current default of the bucket type \(type.name): \(current.parameters)"]
            + (current.misses + (current.isStrict && !current.isNeverStale ? current.doesNotGive.prefix(1) : [])).map {
                "  - \($0)"
            }
        guard let choice = advice.recommendation else {
            return [output.styled("no recommendation", .bold) + ": \(advice.reason)"] + present
        }
        let isKept = choice.isSame(as: current)
        return ["recommended: " + output.styled(choice.parameters, .bold) + (isKept ? ", the current default" : "")]
            + ["  because \(advice.reason)"] + words(choice) + (isKept ? [] : present)
            + [application(of: choice)] + (measuring.map { ["to measure: \($0)"] } ?? [])
    }

    private func application(of choice: QuorumChoice) -> String {
        guard let command = type.command(applying: choice) else { return type.limitOfReplicas }
        return "\(isApplied ? "applied:" : "to apply:")   \(command)"
    }

    private var title: [String] {
        let zones = LabNetwork.words(zones: site.zones, delay: site.zoneDelay, clientZone: wish.clientZone)
        return [
            "latencies of \(site.latency), \(site.remark)",
            "\(plan.workload.name) at \(Figures.short(plan.rate)) requests a second over \(plan.keys) keys, on "
                + "\(Figures.count(site.layout.members.count, "node")) in \(zones)",
        ]
    }

    private var staleTitle: String { "STALE " + (wish.within == 0 ? "" : "after ") + Figures.time(wish.within) }

    private var legend: [String] {
        [
            "\(staleTitle): of the \(QuorumChoice.countedReads(within: wish.within))",
            "\(LabText.staleOverall): of \(SettingResult.allReads.words). Both while all owners are up, with 95 % intervals",
        ]
    }

    private func table(_ choices: [QuorumChoice], on output: Output) -> [String] {
        var columns = Columns([
            ("N", .right), ("R", .right), ("W", .right), ("sloppy", .left), ("p99 READ", .right), ("p99 WRITE", .right),
            (staleTitle, .right), (LabText.staleOverall, .right), ("READABLE", .right), ("WRITABLE", .right),
            ("", .left),
        ])
        for choice in choices {
            let marks = [
                advice.recommendation?.isSame(as: choice) == true ? "recommended" : nil,
                advice.current.isSame(as: choice) ? "current default" : nil,
                choice.isOrdered ? "ordered" : nil, choice.misses.isEmpty ? nil : "misses a limit",
            ]
            var cells = ["\(choice.quorums.n)", "\(choice.quorums.r)", "\(choice.quorums.w)", "\(choice.sloppy)"]
            cells += [choice.read, choice.write].map { Figures.milliseconds($0.value) + " ms" }
            cells += [choice.stale, choice.staleOverall].map {
                choice.isNeverStale ? "never" : choice.isStrict ? "only in failures" : Figures.share($0)
            }
            cells += [choice.readable, choice.writable].map { Figures.percent($0) + " %" }
            columns.add(cells + [marks.compactMap(\.self).joined(separator: ", ")])
        }
        return columns.lines(on: output)
    }

    private func words(_ choice: QuorumChoice) -> [String] {
        ["  + \(choice.gives)"] + choice.doesNotGive.map { "  - \($0)" }
    }
}
