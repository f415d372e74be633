// A row of numbers as a line of small bars: how something went, at a glance.

/// Draws numbers beside each other, each as high as it is large.
package enum Sparkline {
    private static let bars = Array("▁▂▃▄▅▆▇█")

    /// At most `width` bars; where there are more numbers, each bar is the largest of its part. The tallest is the largest of all.
    package static func text(of numbers: [Double], width: Int = 60) -> String {
        precondition(width > 0, "a line of \(width) bars")
        guard let largest = numbers.max(), largest > 0 else { return "" }
        let count = min(width, numbers.count)
        return String(
            (0 ..< count).map { column in
                let part = numbers[column * numbers.count / count ..< (column + 1) * numbers.count / count]
                let share = max(0, part.max() ?? 0) / largest
                return bars[min(bars.count - 1, Int(share * Double(bars.count)))]
            })
    }
}
