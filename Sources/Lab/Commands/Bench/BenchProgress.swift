// One line on the terminal that moves while a run goes on.

import CoterieCommandSupport
import CoteriePrimitives
import Histogram

/// Shows what the crew has done twice a second.
struct BenchProgress {
    let isShown: Bool
    let crew: BenchCrew

    /// Runs `body`; the line is gone when it ends.
    func during<Result: Sendable>(
        _ title: String, goal: Int?, _ body: @Sendable @escaping () async throws -> Result
    ) async throws -> Result {
        guard isShown else { return try await body() }
        let crew = crew
        return try await LiveLines.draw(on: .error, every: .milliseconds(500), while: body) { elapsed, sinceLast in
            guard sinceLast > .zero, let interval = try? await crew.takeInterval() else { return [] }
            return [Self.line(title, interval, goal: goal, over: sinceLast, at: elapsed)]
        }
    }

    static func line(
        _ title: String, _ interval: BenchInterval, goal: Int?, over span: Duration, at elapsed: Duration
    ) -> String {
        let output = Output.error
        let rate = Double(interval.operations) / max(span.seconds, 0.001)
        var parts = ["\(Int(elapsed.seconds)) s", "\(grouped(Int(rate))) requests/s"]
        if interval.latencies.totalCount > 0 {
            let (p50, p99) = (interval.latencies.valueAtPercentile(50), interval.latencies.valueAtPercentile(99))
            parts.append("p50 \(BenchReport.milliseconds(p50)) ms, p99 \(BenchReport.milliseconds(p99)) ms")
        }
        if let goal { parts.append("\(min(100, interval.total * 100 / max(goal, 1))) %") }
        if interval.failures > 0 { parts.append(output.styled("\(grouped(interval.failures)) failed", .red)) }
        return output.styled(title, .dim) + "  " + parts.joined(separator: "  ")
    }
}
