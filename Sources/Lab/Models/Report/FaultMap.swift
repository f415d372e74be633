// What was answered while the cluster was broken on purpose: a row for each setting, time to the right, the darker the less.

/// Availability over time.
struct FaultMap {
    let results: [SettingResult]

    private let width = 960.0, left = 130.0, top = 26.0, row = 22.0
    private var slices: Int { results.map(\.slices.count).max() ?? 0 }
    private var cell: Double { (width - left - 8) / Double(max(slices, 1)) }

    var svg: String {
        let height = top + row * Double(results.count) + 34
        var text =
            "<svg viewBox=\"0 0 \(Int(width)) \(Int(height))\" role=\"img\" aria-label=\"answered requests over time\">"
        for (index, result) in results.enumerated() { text += drawn(result, at: top + row * Double(index)) }
        return text + marks(to: top + row * Double(results.count)) + "</svg>"
    }

    private func drawn(_ result: SettingResult, at y: Double) -> String {
        var text = "<text class=\"y\" x=\"\(Int(left - 8))\" y=\"\(Int(y + 10))\">\(result.setting)</text>"
        for (index, slice) in result.slices.enumerated() {
            guard let availability = slice.availability else { continue }
            let begin = Figures.decimal(Double(index) * TimeSlice.length / 1_000, 1)
            let shade = availability == 1 ? 0.07 : 0.25 + 0.75 * (1 - availability)
            text += "<rect class=\"hit cell\" x=\"\(Figures.decimal(left + Double(index) * cell, 1))\" y=\"\(Int(y))\" "
            text += "width=\"\(Figures.decimal(max(cell - 1, 0.5), 1))\" height=\"18\" "
            text +=
                "fill=\"\(availability == 1 ? "#3d7ea6" : "#a33a12")\" fill-opacity=\"\(Figures.decimal(shade, 2))\">"
            text += "<title>\(result.setting), \(begin) s: \(slice.answered) of \(slice.requests) requests answered"
            text += "</title></rect>"
        }
        return text
    }

    /// When what was done, by numbers that the list below explains, and the seconds.
    private func marks(to bottom: Double) -> String {
        var text = ""
        for (index, fault) in (results.first?.faults ?? []).enumerated() {
            let x = Figures.decimal(left + fault.seconds * 1_000 / TimeSlice.length * cell, 1)
            text += "<path class=\"mark\" d=\"M\(x) \(Int(top - 6))V\(Int(bottom))\"/>"
            text += "<text class=\"x name\" x=\"\(x)\" y=\"\(Int(top - 10))\">\(index + 1)</text>"
        }
        let seconds = Double(slices) * TimeSlice.length / 1_000
        let step = seconds <= 12 ? 2.0 : seconds <= 40 ? 5 : 10
        for tick in stride(from: 0, through: seconds, by: step) {
            let x = Figures.decimal(left + tick * 1_000 / TimeSlice.length * cell, 1)
            text += "<text class=\"x\" x=\"\(x)\" y=\"\(Int(bottom + 16))\">\(Int(tick)) s</text>"
        }
        return text
    }

    /// What the numbers mean.
    var legend: String {
        let items = (results.first?.faults ?? []).map { fault in
            "<li>\(HTML.escaped(fault.text)) <small>after \(Figures.decimal(fault.seconds, 1)) s</small></li>"
        }
        return "<ol class=\"legend\">\(items.joined())</ol>"
    }

    /// The share that was answered from each fault to the next.
    var phases: String {
        let titles = results.first?.phases.indices.map { $0 == 0 ? "Before" : "After \($0)" } ?? []
        let rows = results.map { result in
            ["\(result.setting)"]
                + titles.indices.map { index in
                    guard index < result.phases.count, let share = result.phases[index].slice.availability else {
                        return "–"
                    }
                    return "\(Figures.percent(share)) %"
                }
        }
        return HTML.table(["Answered"] + titles, rows)
    }
}
