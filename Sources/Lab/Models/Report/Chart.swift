// A chart as SVG. Points tell their figures to whoever comes near them with the mouse; lines differ by their dashes, by their
// lightness and by a name at their end, so that they can be told apart in grey and on paper.

/// One chart of lines and points.
struct Chart {
    struct Point {
        var x: Double
        var y: Double
        /// What is told about it.
        var text: String
        /// Written beside it.
        var label = ""
        var isHollow = false
        /// Between which values the true one lies.
        var interval: ClosedRange<Double>?
    }

    struct Series {
        var name: String
        var points: [Point]
        var hasLine = true
        var hasMarks = true
        /// Which tone and, unless it is said, which dashes.
        var style = 0
        var dashes: Int?
        var isFaint = false
    }

    var x: Axis
    var y: Axis
    var series: [Series]
    var width = 460.0
    var height = 270.0
    /// Room for the names at the ends of lines.
    var right = 70.0

    private static let dashes = ["", "7 4", "2 4", "10 3 2 3", "4 2", "1 3"]
    static let tones = ["#17324d", "#c2571a", "#3d7ea6", "#8a8a8a", "#6b4a8a", "#2f7d53"]
    private let left = 52.0, top = 14.0, bottom = 42.0

    private func across(_ value: Double) -> Double { left + x.position(of: value) * (width - left - right) }
    private func up(_ value: Double) -> Double { height - bottom - y.position(of: value) * (height - top - bottom) }
    private func text(_ place: Double) -> String { Figures.decimal(place, 1) }

    var svg: String {
        var text =
            "<svg viewBox=\"0 0 \(Int(width)) \(Int(height))\" role=\"img\" aria-label=\"\(HTML.escaped(y.title))\">"
        text += grid
        for one in series { text += drawn(one) }
        return text + names + labels + "</svg>"
    }

    private var grid: String {
        var drawn = ""
        let (start, end) = (text(across(x.from)), text(across(x.to)))
        let (low, high) = (text(up(y.from)), text(up(y.to)))
        for tick in y.ticks {
            let place = text(up(tick.value))
            drawn += "<path class=\"grid\" d=\"M\(start) \(place)H\(end)\"/>"
            drawn += "<text class=\"y\" x=\"\(text(left - 7))\" y=\"\(place)\">\(HTML.escaped(tick.text))</text>"
        }
        for tick in x.ticks {
            let place = text(across(tick.value))
            drawn += "<path class=\"grid\" d=\"M\(place) \(low)V\(high)\"/>"
            drawn += "<text class=\"x\" x=\"\(place)\" y=\"\(text(height - bottom + 15))\">"
            drawn += HTML.escaped(tick.text) + "</text>"
        }
        drawn += "<path class=\"axis\" d=\"M\(start) \(low)H\(end)\"/>"
        return drawn
            + "<text class=\"x title\" x=\"\(text((left + width - right) / 2))\" y=\"\(text(height - 7))\">"
            + HTML.escaped(x.title) + "</text>"
    }

    private func drawn(_ one: Series) -> String {
        let tone = Self.tones[one.style % Self.tones.count]
        let dash = Self.dashes[(one.dashes ?? one.style) % Self.dashes.count]
        var drawn = "<g stroke=\"\(tone)\" fill=\"\(tone)\"\(one.isFaint ? " opacity=\".55\"" : "")>"
        if one.hasLine, one.points.count > 1 {
            let places = one.points.map { "\(text(across($0.x))) \(text(up($0.y)))" }.joined(separator: "L")
            drawn += "<path class=\"line\" stroke-dasharray=\"\(dash)\" d=\"M\(places)\"/>"
        }
        for point in one.points {
            let (cx, cy) = (text(across(point.x)), text(up(point.y)))
            if let interval = point.interval {
                drawn += "<path class=\"whisker\" d=\"M\(cx) \(text(up(interval.lowerBound)))"
                drawn += "V\(text(up(interval.upperBound)))\"/>"
            }
            if one.hasMarks {
                let fill = point.isHollow ? " fill=\"#fff\"" : ""
                drawn += "<circle cx=\"\(cx)\" cy=\"\(cy)\" r=\"\(point.isHollow ? "3" : "3.6")\"\(fill)/>"
            }
            drawn += "<circle class=\"hit\" cx=\"\(cx)\" cy=\"\(cy)\" r=\"8\">"
            drawn += "<title>\(HTML.escaped(point.text))</title></circle>"
        }
        return drawn + "</g>"
    }

    /// Names at the ends of lines, none over another.
    private var names: String {
        var places = series.filter { !$0.name.isEmpty && !$0.points.isEmpty }.map { one in
            let last = one.points[one.points.count - 1]
            return (name: one.name, x: across(last.x) + 7, y: up(last.y) + 4, style: one.style)
        }
        places.sort { ($0.y, $0.name) < ($1.y, $1.name) }
        // From the top down, and back up where that ran out of the chart.
        for index in places.indices.dropFirst() { places[index].y = max(places[index].y, places[index - 1].y + 13) }
        var lowest = height - bottom + 4
        for index in places.indices.reversed() {
            places[index].y = min(places[index].y, lowest)
            lowest = places[index].y - 13
        }
        return places.map { place in
            "<text class=\"name\" x=\"\(text(place.x))\" y=\"\(text(place.y))\" "
                + "style=\"fill:\(Self.tones[place.style % Self.tones.count])\">" + HTML.escaped(place.name) + "</text>"
        }.joined()
    }

    /// Labels of points, each as low above its point as there is room.
    private var labels: String {
        var taken: [(x: ClosedRange<Double>, y: Double)] = []
        var drawn = ""
        let points = series.flatMap(\.points).filter { !$0.label.isEmpty }
        for point in points.sorted(by: { (across($0.x), up($0.y)) < (across($1.x), up($1.y)) }) {
            let start = across(point.x) + 5
            let span = start ... start + 6.2 * Double(point.label.count)
            var y = up(point.y) - 6
            while taken.contains(where: { $0.x.overlaps(span) && abs($0.y - y) < 11 }) { y -= 11 }
            taken.append((span, y))
            if y < up(point.y) - 7 {
                drawn +=
                    "<path class=\"leader\" d=\"M\(text(across(point.x))) \(text(up(point.y) - 5))V\(text(y - 3))\"/>"
            }
            drawn += "<text class=\"label\(point.isHollow ? " faint" : "")\" x=\"\(text(start))\" y=\"\(text(y))\">"
            drawn += HTML.escaped(point.label) + "</text>"
        }
        return drawn
    }
}
