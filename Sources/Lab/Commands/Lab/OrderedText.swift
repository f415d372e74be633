// Predictions of ordered commands, on a terminal.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency

enum OrderedText {
    /// - Parameter availability: one share for each forecast, or none.
    static func lines(_ forecasts: [OrderedForecast], availability: [Double] = [], on output: Output) -> [String] {
        var columns = Columns(
            [("N", .right), ("THROUGH", .left), ("WRITE p50", .right), ("p99 ms", .right)]
                + [("FAILED CONDITION p50", .right), ("p99 ms", .right)]
                + (availability.isEmpty ? [] : [("AVAILABLE", .right)]))
        for (index, forecast) in forecasts.enumerated() {
            for (name, route) in [("the holder", forecast.atHolder), ("another node", forecast.forwarded)] {
                let times = [route.write, route.refusal].flatMap { [$0.p50, $0.p99.value] }.map(Figures.milliseconds)
                let share = availability.isEmpty ? [] : [Figures.percent(availability[index]) + " %"]
                columns.add(["\(forecast.n)", name] + times + share)
            }
        }
        return ["", output.styled("ordered commands: a majority of owners, never stale", .dim)]
            + columns.lines(on: output)
    }
}
