// What a run has found, on a terminal.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency

struct LabRunText {
    let results: LabResults
    let folder: LabFolder

    func lines(on output: Output) -> [String] {
        var columns = Columns([
            ("N", .right), ("R", .right), ("W", .right), ("", .left), ("READ p50", .right), ("p99 ms", .right),
            ("WRITE p50", .right), ("p99 ms", .right), ("SIBLINGS", .right), ("FAILED", .right),
            ("ANSWERED", .right),
        ])
        for result in results.settings {
            let latencies = [result.reads, result.writes].flatMap { [$0[0.5], $0[0.99]] }
            let setting = result.setting
            let kind = setting.isOrdered ? "ordered" : setting.sloppy.map { $0 ? "sloppy" : "strict" } ?? ""
            columns.add(
                ["\(setting.n)", "\(setting.quorums.r)", "\(setting.quorums.w)", kind]
                    + latencies.map { $0.map(Figures.milliseconds) ?? "-" }
                    + ["\(result.mostValues)", "\(result.failures)"]
                    + ["\(Figures.percent(result.availability)) %"])
        }
        var lines =
            results.settings.isEmpty
            ? ["nothing was measured"] : columns.lines(on: output) + [""] + staleness(on: output)
        if !results.isComplete { lines.append("ended after \(results.settings.count) of \(results.planned) settings") }
        if let agreement = results.agreement {
            lines.append(
                "model and measurement: \(Figures.decimal(agreement.freshness * 100, 2)) points apart over "
                    + "\(grouped(agreement.reads)) reads, \(Figures.decimal(agreement.excess * 100, 2)) without what is chance"
                    + (agreement.latencies.map { ", latencies \(Figures.decimal($0 * 100, 1)) %" } ?? ""))
        }
        return lines + ["look at \(folder.page)"]
    }

    private func staleness(on output: Output) -> [String] {
        let (all, soon) = (SettingResult.allReads, SettingResult.soonReads)
        var columns = Columns([
            ("", .left), (LabText.staleOverall, .right), ("MODEL", .right), ("STALE, \(soon.title)", .right),
            ("MODEL", .right),
        ])
        for result in results.settings {
            let shares = [result.stale, result.predictedStale, result.staleSoon, result.predictedStaleSoon]
            columns.add(["\(result.setting)"] + shares.map { $0.map(Figures.share) ?? "-" })
        }
        let caveat = results.faults == nil ? "" : ". The model has no faults"
        return columns.lines(on: output) + [
            output.styled("of \(all.words), and of \(soon.words); with 95 % intervals" + caveat, .dim)
        ]
    }
}
