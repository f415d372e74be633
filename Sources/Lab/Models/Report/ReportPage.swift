// A run as one page of HTML that needs nothing else: no font, no picture, no script from outside. It reads on a screen, in grey and
// on paper; its own script only shows figures near the mouse.

import CoterieLatency

/// The page of one run, or of two side by side.
public struct ReportPage: Sendable {
    private let runs: [(name: String, results: LabResults)]

    public init(_ results: LabResults) { runs = [("", results)] }

    /// Two runs, under the names they are known by.
    public init(comparing one: (name: String, results: LabResults), with other: (name: String, results: LabResults)) {
        runs = [one, other]
    }

    public var html: String {
        let title = runs.count == 1 ? "Latency and staleness by quorum" : "Comparison of two runs"
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <title>\(title)</title>
            <style>\(Self.style)</style></head>
            <body class="runs\(runs.count)">
            <h1>\(title)</h1>
            \(runs.count == 2 ? comparison : "")
            <main>
            \(runs.map(article).joined(separator: "\n"))
            </main>
            <script>\(Self.script)</script>
            </body></html>

            """
    }

    private func article(_ run: (name: String, results: LabResults)) -> String {
        let results = run.results
        let sections = [choices, figures, freshness, latencies, faults, cost].map { section in
            results.settings.isEmpty ? "" : section(results)
        }
        // Side by side each section begins where the other run's does, also where one of them has none.
        let parts = ([head(run)] + sections + [repetition(results)])
            .map { $0.isEmpty && runs.count > 1 ? "<div></div>" : $0 }
        return "<article>" + parts.filter { !$0.isEmpty }.joined(separator: "\n") + "</article>"
    }

    private func head(_ run: (name: String, results: LabResults)) -> String {
        var parts = run.name.isEmpty ? [] : ["<h2 class=\"run\">\(HTML.escaped(run.name))</h2>"]
        parts += Verdict(results: run.results).sentences.enumerated().map { index, text in
            "<p class=\"\(index == 0 ? "lead" : "")\">\(HTML.escaped(text))</p>"
        }
        parts.append("<p class=\"note\">\(HTML.escaped(setup(of: run.results)))</p>")
        if run.results.settings.isEmpty { parts.append("<p>Nothing was measured.</p>") }
        return "<header>" + parts.joined(separator: "\n") + "</header>"
    }

    private func setup(of results: LabResults) -> String {
        let latency = results.latency.map { "messages between them delayed as \($0)" } ?? "no delays added"
        let seconds = results.settings.first.map { Figures.decimal($0.seconds, 0) } ?? "0"
        return "\(results.workload.name) at \(Figures.decimal(results.rate, 0)) requests a second on "
            + "\(Figures.count(results.nodes, "node")), \(latency), \(seconds) s for each setting"
            + (results.zones.map { ", in \($0)" } ?? "")
            + (results.faults.map { ", under faults: \($0)" } ?? "") + "."
            + (results.isComplete ? "" : " Ended early: \(results.settings.count) of \(results.planned) settings.")
    }

    // MARK: Sections

    private func choices(_ results: LabResults) -> String {
        var parts = QuorumMap.all(results).map { title, map in
            HTML.figure(
                "\(title): stale \(SettingResult.soonReads.title), and p99 latency (logarithmic bars). Framed: R + W > N",
                map.html)
        }
        if results.settings.count > 1 {
            parts.append(
                HTML.figure(
                    "Staleness against time. Hollow: another setting is as good in both, or better",
                    Charts.tradeOff(results).svg))
        }
        return HTML.section(
            "The choice",
            "A read is stale where it misses a write that was acknowledged before it began; counted here are only "
                + "\(SettingResult.soonReads.words). 95 % intervals are in brackets.", parts, kind: "two")
    }

    private func figures(_ results: LabResults) -> String {
        func time(_ value: Double?) -> String { value.map(Figures.milliseconds) ?? "–" }
        let hasLost = results.settings.contains { $0.lost != nil }
        let rows = results.settings.map { result in
            let most = result.behind.lastIndex { $0 > 0 } ?? 0
            return ["\(result.setting)", "\(result.reads.count)"] + [0.5, 0.99, 0.999].map { time(result.reads[$0]) }
                + ["\(result.writes.count)"] + [0.5, 0.99, 0.999].map { time(result.writes[$0]) }
                + [Figures.share(result.stale), most == 0 ? "–" : "\(most)"]
                + [result.oldestMissed > 0 ? "\(Figures.milliseconds(result.oldestMissed)) ms" : "–"]
                + ["\(Figures.percent(result.availability)) %"] + (hasLost ? [result.lost.map { "\($0)" } ?? "–"] : [])
        }
        let titles =
            [
                "", "Reads", "p50 ms", "p99", "p99.9", "Writes", "p50 ms", "p99", "p99.9",
                "Stale, \(SettingResult.allReads.title)", "Writes behind",
                "Missed for", "Answered",
            ] + (hasLost ? ["Keys with a lost write"] : [])
        return HTML.section(
            "Results", "The first table has only the workload's requests.",
            [HTML.table(titles, rows), staleness(results)])
    }

    /// Both figures of staleness side by side, each with the model's.
    private func staleness(_ results: LabResults) -> String {
        let (all, soon) = (SettingResult.allReads, SettingResult.soonReads)
        let rows = results.settings.map { result in
            ["\(result.setting)"]
                + [result.stale, result.predictedStale, result.staleSoon, result.predictedStaleSoon].map {
                    $0.map(Figures.share) ?? "–"
                }
        }
        return HTML.figure(
            "Staleness of \(all.words), and of \(soon.words). Few reads of a workload come so soon after a write"
                + (results.faults == nil ? "" : ". The model has no faults"),
            HTML.table(["", "Stale, \(all.title)", "Model", "Stale, \(soon.title)", "Model"], rows), kind: "full")
    }

    private func freshness(_ results: LabResults) -> String {
        let shown = results.settings.filter { (!$0.setting.quorumsMeet || $0.hasStaleReads) && !$0.curve.isEmpty }
        let parts = shown.map { result in
            HTML.figure("\(result.setting)", Charts.freshness(result).svg)
        }
        guard !parts.isEmpty else { return "" }
        return HTML.section(
            "Time until a write is visible",
            "Reads of what was just written, by how long before it had been acknowledged, with 95 % intervals. Where another read "
                + "came in between, it has repaired what it found stale. " + Verdict(results: results).agreement,
            parts, kind: "three")
    }

    private func latencies(_ results: LabResults) -> String {
        let reads = Charts.latencies(results, "R", { $0.r }, { $0.reads }, { $0.predictedReads })
        let writes = Charts.latencies(results, "W", { $0.w }, { $0.writes }, { $0.predictedWrites })
        let parts = [("Reads", reads), ("Writes", writes)].compactMap { name, chart in
            chart.map { HTML.figure(name, $0.svg) }
        }
        guard !parts.isEmpty else { return "" }
        let hasModel = results.settings.contains { $0.predictedReads != nil }
        return HTML.section(
            "Latency",
            "Measured from the time a request was due, so queueing behind a slow request counts."
                + (hasModel ? " Dotted: the model." : ""), parts, kind: "two")
    }

    private func faults(_ results: LabResults) -> String {
        guard results.faults != nil else { return "" }
        let map = FaultMap(results: results.settings)
        return HTML.section(
            "Availability under faults",
            "Each cell is half a second. Blue: all requests succeeded. Darker red: more failed.",
            [HTML.figure("", map.svg, kind: "full"), map.legend, map.phases])
    }

    private func cost(_ results: LabResults) -> String {
        let rows = results.settings.map { result in
            let cost = result.cost
            return ["\(result.setting)", Figures.decimal(cost.perRequest(cost.peerBytes), 0)]
                + [Figures.decimal(cost.perRequest(cost.microseconds), 0)]
                + ["\(Figures.percent(result.severalValues.value)) %", "\(result.mostValues)", "\(cost.readRepairs)"]
                + ["\(cost.hintsKept)", "\(cost.hintsDelivered)"]
                + [errors(result)]
        }
        let titles = [
            "", "Bytes between nodes", "CPU µs", "Reads with siblings", "Most siblings", "Read repairs", "Hints kept",
            "Delivered", "Errors",
        ]
        return HTML.section(
            "Cost and repairs",
            "Bytes and CPU time of all nodes, per request. Siblings are values written at the same time, kept until a "
                + "client that has seen them writes.", [HTML.table(titles, rows)])
    }

    private func errors(_ result: SettingResult) -> String {
        let all = result.errors.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        return all.isEmpty ? "none" : all.map { "\($0.value) \($0.key)" }.joined(separator: ", ")
    }

    private func repetition(_ results: LabResults) -> String {
        HTML.section(
            "Reproducing this run",
            "Seed \(results.seed) decides requests, arrivals and delays. results.json, results.csv and latencies.hlog "
                + "(HdrHistogram's log format) are in the same directory as this page.",
            ["<pre>\(HTML.escaped(results.command))</pre>"])
    }

    /// What both runs have measured, beside each other.
    private var comparison: String {
        let rows = runs[0].results.settings.compactMap { one -> [String]? in
            guard let other = runs[1].results.settings.first(where: { $0.setting == one.setting }) else { return nil }
            func change(_ before: Double?, _ after: Double?) -> String {
                guard let before, let after else { return "–" }
                let text = "\(Figures.milliseconds(before)) → \(Figures.milliseconds(after))"
                guard before > 0 else { return text }
                let percent = Figures.decimal((after / before - 1) * 100, 0)
                return text + " (\(after >= before ? "+" : "")\(percent) %)"
            }
            return [
                "\(one.setting)", change(one.reads[0.99], other.reads[0.99]),
                change(one.writes[0.99], other.writes[0.99]),
            ]
                + ["\(Figures.share(one.staleSoon)) → \(Figures.share(other.staleSoon))"]
                + ["\(Figures.percent(one.availability)) → \(Figures.percent(other.availability)) %"]
        }
        guard !rows.isEmpty else { return "<p>The two have no setting in common.</p>" }
        let titles = [
            "", "p99 of reads, ms", "p99 of writes, ms", "Stale, \(SettingResult.soonReads.title)", "Answered",
        ]
        return HTML.section("From \(runs[0].name) to \(runs[1].name)", "", [HTML.table(titles, rows)])
    }
}
