// Lines in a terminal: enough to see a shape, without leaving the shell.

import CoterieLatency

/// A plot of characters.
public struct TextPlot: Sendable {
    public struct Series: Sendable {
        public var name: String
        /// In the order of their x.
        public var points: [(x: Double, y: Double)]

        public init(_ name: String, _ points: [(x: Double, y: Double)]) { (self.name, self.points) = (name, points) }
    }

    public var series: [Series]
    /// What stands below.
    public var title: String
    public var y: ClosedRange<Double>
    /// Whether each doubling of x is as wide; all x are more than 0 then.
    public var isLogarithmic = true
    public var text: @Sendable (_ x: Double) -> String = { Figures.short($0) }
    public var textOfY: @Sendable (_ y: Double) -> String = { Figures.decimal($0 * 100, 0) + " %" }

    private static let marks: [Character] = ["●", "○", "▲", "△", "■", "□"]
    private static let (width, height) = (60, 12)

    public init(_ series: [Series], title: String, y: ClosedRange<Double> = 0 ... 1) {
        (self.series, self.title, self.y) = (series, title, y)
    }

    /// From the top down; empty where there is nothing to draw.
    public var lines: [String] {
        let values = series.flatMap { $0.points.map(\.x) }
        guard let least = values.min(), let greatest = values.max(), least < greatest else { return [] }
        func place(_ x: Double) -> Double {
            isLogarithmic
                ? Elementary.ln(x / least) / Elementary.ln(greatest / least) : (x - least) / (greatest - least)
        }
        var cells = [[Character]](repeating: Array(repeating: " ", count: Self.width), count: Self.height)
        for (index, one) in series.enumerated() {
            let mark = Self.marks[index % Self.marks.count]
            for column in 0 ..< Self.width {
                let across = Double(column) / Double(Self.width - 1)
                guard let value = Self.value(of: one.points.map { (place($0.x), $0.y) }, at: across) else { continue }
                let up = min(max((value - y.lowerBound) / (y.upperBound - y.lowerBound), 0), 1)
                cells[Self.height - 1 - Int((up * Double(Self.height - 1)).rounded())][column] = mark
            }
        }
        let labels = [0: textOfY(y.upperBound), Self.height - 1: textOfY(y.lowerBound)]
        let margin = labels.values.map(\.count).max() ?? 0
        var lines = cells.enumerated().map { row, cells in
            Self.padded(labels[row] ?? "", to: margin) + " │" + String(cells)
        }
        let (first, last) = (text(least), text(greatest))
        lines.append(String(repeating: " ", count: margin) + " └" + String(repeating: "─", count: Self.width))
        let room = Self.width - first.count - last.count
        let middle = title.count <= room - 2 ? title : ""
        let left = (room - middle.count) / 2
        lines.append(
            String(repeating: " ", count: margin + 2) + first + String(repeating: " ", count: left) + middle
                + String(repeating: " ", count: room - middle.count - left) + last)
        let legend = series.enumerated().map { "\(Self.marks[$0.offset % Self.marks.count]) \($0.element.name)" }
        return lines + [String(repeating: " ", count: margin + 2) + legend.joined(separator: "   ")]
    }

    /// Between two points, on the line that joins them; nil outside of all.
    private static func value(of points: [(x: Double, y: Double)], at x: Double) -> Double? {
        for (one, other) in zip(points, points.dropFirst()) where x >= one.x - 1e-9 && x <= other.x + 1e-9 {
            guard other.x > one.x else { return other.y }
            return one.y + (other.y - one.y) * (x - one.x) / (other.x - one.x)
        }
        return nil
    }

    private static func padded(_ text: String, to width: Int) -> String {
        String(repeating: " ", count: width - text.count) + text
    }
}
