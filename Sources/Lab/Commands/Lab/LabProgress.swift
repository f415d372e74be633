// Where a run is, and how long it will go on: one line that moves on a terminal, elsewhere a line for each setting.

import CoterieCommandSupport
import CoterieLab

/// Tells what is measured, and the time left.
struct LabProgress {
    let output: Output
    /// Of how many settings.
    let count: Int
    /// How long one is measured, in seconds.
    let duration: Double
    /// What the settings that are done took in all, with their preparation.
    private var done: [Double] = []

    init(output: Output, count: Int, duration: Double) {
        (self.output, self.count, self.duration) = (output, count, duration)
    }

    /// What one setting takes, as far as it is known.
    private var each: Double { done.isEmpty ? duration + 3 : done.reduce(0, +) / Double(done.count) }

    /// Runs `body`, which measures the next setting; the moving line is gone when it ends.
    mutating func during<Result: Sendable>(
        _ title: String, _ body: @Sendable @escaping () async throws -> Result
    ) async throws -> Result {
        let (number, each, count, output) = (done.count + 1, each, count, output)
        let begin = ContinuousClock().now
        let line: @Sendable (Duration) -> String = { elapsed in
            let left = max(each - elapsed.seconds, 0) + each * Double(count - number)
            let share = (Double(number - 1) + min(elapsed.seconds / each, 1)) / Double(count)
            return Self.line(title, number, of: count, share: share, left: left, on: output)
        }
        let result: Result
        if output.isTerminal {
            result = try await LiveLines.draw(on: output, while: body) { elapsed, _ in [line(elapsed)] }
        } else {
            output.line(line(.zero))
            result = try await body()
        }
        done.append((ContinuousClock().now - begin).seconds)
        return result
    }

    static func line(
        _ title: String, _ number: Int, of count: Int, share: Double, left: Double, on output: Output
    ) -> String {
        let seconds = Int(left.rounded(.up))
        let time = seconds < 90 ? "\(seconds) s" : "\(seconds / 60) min \(seconds % 60) s"
        let filled = Int((share * 20).rounded(.down))
        let bar =
            output.isTerminal
            ? "  " + String(repeating: "█", count: filled) + String(repeating: "░", count: 20 - filled) : ""
        return "\(title)  \(number) of \(count)\(bar)  about \(time) left"
    }
}
