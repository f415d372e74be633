// Which chart shows what.

import CoterieLatency

/// The charts of a run.
enum Charts {
    /// What each setting costs, and how stale it is; a line joins those that nothing beats.
    static func tradeOff(_ results: LabResults) -> Chart {
        let dominated = results.dominated
        let points = results.settings.map { result in
            let stale = result.staleSoon
            return Chart.Point(
                x: result.time, y: stale.value,
                text: "\(result.setting): \(Figures.share(stale)) of \(SettingResult.soonReads.words) were stale. "
                    + "A read and a write take \(Figures.milliseconds(result.time)) ms together."
                    + (dominated.contains(result.setting) ? " Another setting is at least as good in both." : ""),
                label: label(result.setting, in: results), isHollow: dominated.contains(result.setting),
                interval: stale.value > 0 ? stale.low ... stale.high : nil)
        }
        let greatest = points.map { $0.interval?.upperBound ?? $0.y }.max() ?? 0
        let top = [0.001, 0.01, 0.05, 0.1, 0.25, 0.5].first { $0 >= greatest } ?? 1
        let ticks = (0 ... 4).map { (Double($0) * top / 4, Figures.short(Double($0) * top * 25) + " %") }
        let best = points.filter { !$0.isHollow }.sorted { $0.x < $1.x }
        return Chart(
            x: .times("99 % of reads and 99 % of writes take, added up", points.map(\.x)),
            y: Axis(title: "stale \(SettingResult.soonReads.title)", from: 0, to: top, ticks: ticks),
            series: [
                Chart.Series(name: "", points: points.filter(\.isHollow), hasLine: false, style: 3),
                Chart.Series(name: "", points: best, hasLine: best.count > 1, style: 0, dashes: 2),
            ], height: 330, right: 40)
    }

    /// As short as it can be without meaning another setting.
    private static func label(_ setting: QuorumSetting, in results: LabResults) -> String {
        let replicas = Set(results.settings.map(\.setting.n))
        return (replicas.count > 1 ? "N\(setting.n) " : "")
            + (setting.word ?? "R\(setting.r) W\(setting.w)")
            + (setting.sloppy.map { $0 ? " sloppy" : " strict" } ?? "")
    }

    /// The latencies for each R or W, of the first setting that has it, and the model's in the same tone; nil where there is none.
    static func latencies(
        _ results: LabResults, _ name: String, _ quorum: (QuorumSetting) -> Int,
        _ measured: (SettingResult) -> MeasuredLatencies, _ model: (SettingResult) -> MeasuredLatencies?
    ) -> Chart? {
        var series: [Chart.Series] = []
        var styles = 0
        let replicas = Set(results.settings.map(\.setting.n))
        for result in results.settings {
            let kind = result.setting.word ?? "\(name) = \(quorum(result.setting))"
            let title = kind + (replicas.count > 1 ? ", N = \(result.setting.n)" : "")
            guard measured(result).count > 0, !series.contains(where: { $0.name == title }), styles < 6 else {
                continue
            }
            if let model = model(result) {
                series.append(
                    Chart.Series(
                        name: "", points: points(model, "\(title), model"), hasMarks: false, style: styles, dashes: 2,
                        isFaint: true))
            }
            series.append(
                Chart.Series(
                    name: title, points: points(measured(result), title), hasMarks: false, style: styles, dashes: 0))
            styles += 1
        }
        guard !series.isEmpty else { return nil }
        return Chart(
            x: .percentiles("share of requests that take at most so long"),
            y: .times("latency", series.flatMap(\.points).map(\.y)), series: series)
    }

    private static func points(_ latencies: MeasuredLatencies, _ title: String) -> [Chart.Point] {
        latencies.percentiles.filter { $0.share <= 0.999 }.map { percentile in
            Chart.Point(
                x: percentile.share, y: percentile.latency,
                text: "\(title): \(Figures.percent(percentile.share)) % take up to "
                    + "\(Figures.milliseconds(percentile.latency)) ms")
        }
    }

    /// How soon a write is seen: measured, predicted, and where another read came before.
    static func freshness(_ result: SettingResult) -> Chart {
        func points(
            _ curve: [FreshnessCurve.Point], _ who: String, hasInterval: Bool = false,
            _ share: (FreshnessCurve.Point) -> Double?
        ) -> [Chart.Point] {
            curve.filter { $0.reads >= 10 }.compactMap { point in
                share(point).map {
                    Chart.Point(
                        x: point.upTo * 0.75, y: $0,
                        text:
                            "\(who): \(hasInterval ? Figures.share(point.estimate) : Figures.percent($0) + " %") of \(point.reads) reads, "
                            + "\(Figures.time(point.upTo / 2)) to \(Figures.time(point.upTo)) after the write",
                        interval: hasInterval ? point.estimate.low ... point.estimate.high : nil)
                }
            }
        }
        let measured = points(result.curve, "measured", hasInterval: true) { $0.share }
        let model = points(result.curve, "model") { $0.predictedShare }
        let repaired = points(result.repairedCurve, "after another read") { $0.share }
        let least = (measured + model + repaired).map(\.y).min() ?? 0
        var series = [Chart.Series(name: "measured", points: measured, hasLine: model.isEmpty)]
        if !model.isEmpty { series.append(Chart.Series(name: "model", points: model, hasMarks: false, dashes: 0)) }
        if repaired.count > 1 {
            series.append(Chart.Series(name: "after a read", points: repaired, hasMarks: false, style: 1))
        }
        return Chart(
            x: .times("time since the write was acknowledged", (measured + model + repaired).map(\.x)),
            y: .shares("fresh reads", from: least >= 0.5 ? 0.5 : 0), series: series, width: 350, height: 235, right: 74)
    }
}
