// What the calls of a play report.

import CoterieCommandSupport
import CoterieSimulation

/// Reported texts by their labels, in the order of their first reports.
struct Measurements: Sendable {
    private var labels: [String] = []
    private var texts: [String: [String]] = [:]

    mutating func add(_ text: String, to label: String) {
        if texts[label] == nil { labels.append(label) }
        texts[label, default: []].append(text)
    }

    /// Several numbers under one label are summarised. Other texts are listed.
    var rows: [(label: String, text: String)] {
        labels.map { label in
            let all = texts[label] ?? []
            let numbers = all.compactMap { Double($0) }.sorted()
            guard numbers.count == all.count, all.count > 1 else { return (label, all.joined(separator: "; ")) }
            let figures = [numbers[all.count / 2], numbers.reduce(0, +) / Double(all.count), numbers[all.count - 1]]
            let named = zip(["median", "mean", "most"], figures).map { "\($0) \(Template.text(of: $1))" }
            return (label, "\(named.joined(separator: ", ")) of \(grouped(all.count))")
        }
    }
}
