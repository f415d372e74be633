// All settings of one N at a glance: R downwards, W to the right, the staler the darker.

import CoterieLatency

/// A table of settings as a picture.
struct QuorumMap {
    private let results: [SettingResult]
    /// Over all maps: bars are logarithmic between the two.
    private let shortest: Double
    private let longest: Double

    /// One for each N and each answer to whether fallbacks count, where there is more than a row or a column of them.
    static func all(_ results: LabResults) -> [(title: String, map: QuorumMap)] {
        var groups: [(key: QuorumSetting, results: [SettingResult])] = []
        for result in results.settings where result.setting.word == nil {
            let key = QuorumSetting(n: result.setting.n, r: 0, w: 0, sloppy: result.setting.sloppy)
            if let place = groups.firstIndex(where: { $0.key == key }) {
                groups[place].results.append(result)
            } else {
                groups.append((key, [result]))
            }
        }
        let times = results.settings.flatMap { [$0.reads[0.99], $0.writes[0.99]] }.compactMap(\.self).filter { $0 > 0 }
        return groups.compactMap { key, results in
            let map = QuorumMap(results: results, shortest: times.min() ?? 1, longest: times.max() ?? 1)
            guard map.rows.count > 1, map.columns.count > 1 else { return nil }
            let strictness = key.sloppy.map { $0 ? ", fallbacks count" : ", owners alone count" } ?? ""
            return ("N = \(key.n)\(strictness)", map)
        }
    }

    private var rows: [Int] { Set(results.map(\.setting.r)).sorted() }
    private var columns: [Int] { Set(results.map(\.setting.w)).sorted() }

    var html: String {
        let head = columns.map { "<th scope=\"col\">W = \($0)</th>" }.joined()
        let body = rows.map { r in
            let cells = columns.map { w in
                results.first { $0.setting.r == r && $0.setting.w == w }.map(cell) ?? "<td></td>"
            }
            return "<tr><th scope=\"row\">R = \(r)</th>\(cells.joined())</tr>"
        }
        return "<table class=\"map\"><thead><tr><th></th>\(head)</tr></thead><tbody>\(body.joined())</tbody></table>"
    }

    /// From a twentieth for the shortest to 1 for the longest.
    private func length(of time: Double) -> Double {
        guard time > shortest, longest > shortest else { return 0.05 }
        return 0.05 + 0.95 * Elementary.ln(time / shortest) / Elementary.ln(longest / shortest)
    }

    private func cell(_ result: SettingResult) -> String {
        let stale = result.staleSoon.value
        let shade = stale > 0 ? 0.12 + 0.55 * stale.squareRoot() : 0
        var text = "<td class=\"\(result.setting.quorumsMeet ? "meets" : "")\" "
        text += "style=\"background:rgba(214,104,34,\(Figures.decimal(shade, 2)))\">"
        text += "<b>\(Figures.percent(stale)) %</b> <small>(\(Figures.interval(result.staleSoon))) stale</small>"
        for (kind, latencies) in [("read", result.reads), ("write", result.writes)] {
            let time = latencies[0.99] ?? 0
            let width = Figures.decimal(100 * length(of: time), 0)
            text +=
                "<span class=\"bar\"><i style=\"width:\(width)%\"></i>\(kind) \(Figures.milliseconds(time)) ms</span>"
        }
        return text + "</td>"
    }
}
