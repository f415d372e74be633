// What a run has shown, in two or three sentences: whoever reads nothing else reads these.

import CoterieLatency

/// The words at the head of a report.
struct Verdict {
    let results: LabResults

    private func name(_ setting: QuorumSetting) -> String {
        let replicas = Set(results.settings.map(\.setting.n)).count > 1 ? "N = \(setting.n), " : ""
        if setting.isOrdered { return replicas + "ordered=all" }
        return replicas + (setting.word ?? "R = \(setting.r), W = \(setting.w)")
            + (setting.sloppy.map { $0 ? " with fallbacks" : " of owners alone" } ?? "")
    }

    private func time(_ result: SettingResult) -> String {
        "99 % of reads take up to \(Figures.milliseconds(result.reads[0.99] ?? 0)) ms, of writes "
            + "\(Figures.milliseconds(result.writes[0.99] ?? 0)) ms"
            + (result.failures > 0 ? ", not counting \(Figures.count(result.failures, "request")) that failed" : "")
    }

    private func staleness(_ result: SettingResult) -> String {
        "\(Figures.share(result.stale)) of \(SettingResult.allReads.words) were stale"
    }

    /// Whether fallbacks can stand in for owners. The lab's bucket types allow that, and a cluster of N nodes has none.
    private func hasFallbacks(_ setting: QuorumSetting) -> Bool { setting.sloppy != false && results.nodes > setting.n }

    /// Whether the setting promises that every read meets every earlier write, and the run agrees: a lost disk can break the promise.
    private func alwaysOverlaps(_ result: SettingResult) -> Bool {
        result.setting.quorumsMeet && !hasFallbacks(result.setting) && !result.hasStaleReads
    }

    private func headline(_ result: SettingResult) -> String {
        let merit = alwaysOverlaps(result) ? "whose quorums always overlap" : "with R + W > N"
        return "\(name(result.setting)) is the quickest choice \(merit): \(time(result)); \(staleness(result))."
            + (hasFallbacks(result.setting)
                ? " Its quorums are sloppy: while an owner is unreachable, a read can miss an acknowledged write." : "")
    }

    var sentences: [String] {
        let measured = results.settings.filter { $0.reads.count > 0 && $0.writes.count > 0 }
        let quorums = measured.filter { !$0.setting.isOrdered }
        let meeting = quorums.filter(\.setting.quorumsMeet).sorted { $0.time < $1.time }
        let safe = meeting.first(where: alwaysOverlaps) ?? meeting.first
        let quick = quorums.min { $0.time < $1.time }
        var sentences: [String] = []
        if let safe { sentences.append(headline(safe)) }
        if let quick, quick.setting != safe?.setting {
            sentences.append(
                "\(name(quick.setting)) is \(safe == nil ? "the quickest" : "quicker") (\(time(quick))). "
                    + "\(staleness(quick)), and \(Figures.share(quick.staleSoon)) of \(SettingResult.soonReads.words).")
        }
        for result in measured where result.setting.isOrdered {
            sentences.append("With \(name(result.setting)), \(time(result)); \(staleness(result)).")
        }
        if results.faults != nil, let best = measured.max(by: { $0.availability < $1.availability }),
            let worst = measured.min(by: { $0.availability < $1.availability }), best.availability > worst.availability
        {
            sentences.append(
                "In this run with faults, \(name(best.setting)) answered \(Figures.percent(best.availability)) % of all requests, "
                    + "\(name(worst.setting)) \(Figures.percent(worst.availability)) %.")
        }
        for result in measured where (result.lost ?? 0) > 0 {
            sentences.append(
                "\(name(result.setting)) permanently lost the last acknowledged write of \(Figures.count(result.lost ?? 0, "key"))."
            )
        }
        return sentences
    }

    /// How far the model can be believed.
    var agreement: String {
        guard let agreement = results.agreement else { return "" }
        var text =
            "Model and measurement differ by \(Figures.decimal(agreement.freshness * 100, 1)) points (root of the mean square, "
            + "\(agreement.reads) reads). Chance alone would make it \(Figures.decimal(agreement.chance * 100, 1)); without that "
            + "\(Figures.decimal(agreement.excess * 100, 1)) are left."
        if let latencies = agreement.latencies {
            text += " Latencies up to the 90th percentile differ by \(Figures.decimal(latencies * 100, 0)) %."
        }
        return text
    }
}
