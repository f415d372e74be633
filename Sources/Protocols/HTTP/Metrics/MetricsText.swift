// Prometheus' text format, version 0.0.4.

/// A page of metric families, each written at once.
struct MetricsText {
    typealias Labels = KeyValuePairs<String, String>

    enum Kind: String {
        case counter, gauge, histogram
    }

    static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    private(set) var text = ""

    /// A family of one sample; nothing if there is no value.
    mutating func add(
        _ kind: Kind, _ name: String, _ help: String, _ value: (some Numeric & LosslessStringConvertible)?
    ) {
        if let value { add(kind, name, help, [([:] as Labels, value)]) }
    }

    mutating func add(
        _ kind: Kind, _ name: String, _ help: String, _ samples: [(Labels, some Numeric & LosslessStringConvertible)]
    ) {
        begin(kind, name, help)
        for (labels, value) in samples { sample(name, Array(labels), value.description) }
    }

    mutating func add(histograms name: String, _ help: String, _ samples: [(Labels, DurationHistogram)]) {
        begin(.histogram, name, help)
        for (labels, histogram) in samples {
            var below = 0
            for (bound, count) in zip(DurationHistogram.bounds.map(Self.seconds) + ["+Inf"], histogram.counts) {
                below += count
                sample(name + "_bucket", labels + [(key: "le", value: bound)], "\(below)")
            }
            sample(name + "_sum", Array(labels), Self.seconds(histogram.microseconds))
            sample(name + "_count", Array(labels), "\(below)")
        }
    }

    private static func seconds(_ microseconds: Int64) -> String { "\(Double(microseconds) / 1e6)" }

    private mutating func begin(_ kind: Kind, _ name: String, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind.rawValue)\n"
    }

    private mutating func sample(_ name: String, _ labels: [Labels.Element], _ value: String) {
        let pairs = labels.map { "\($0.key)=\"\(Self.escaped($0.value))\"" }.joined(separator: ",")
        text += labels.isEmpty ? "\(name) \(value)\n" : "\(name){\(pairs)} \(value)\n"
    }

    private static func escaped(_ value: String) -> String {
        value.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\\" || $0 == "\"" ? "\\\($0)" : "\($0)" }.joined()
    }
}
