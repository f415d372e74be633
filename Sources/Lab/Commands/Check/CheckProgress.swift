// How far a run on a real cluster is, on a terminal.

import CoterieCommandSupport
import CoterieLoad
import Foundation

/// One line on the terminal that tells how far a run is.
struct CheckProgress: Sendable {
    let output: Output?
    let load: Load

    /// Runs `body`; the line is gone when it ends.
    func during<Result: Sendable>(
        _ title: String, seconds: Int?, _ body: @Sendable @escaping () async throws -> Result
    ) async throws -> Result {
        guard let output else { return try await body() }
        return try await LiveLines.draw(on: output, while: body) { elapsed, _ in
            [line(title, seconds, elapsed, output, await load.record)]
        }
    }

    private func line(_ title: String, _ seconds: Int?, _ elapsed: Duration, _ output: Output, _ tally: LoadRecord)
        -> String
    {
        var parts = [seconds.map { "\(Int(elapsed.seconds)) of \($0) s" } ?? "\(Int(elapsed.seconds)) s"]
        if let seconds {
            let done = min(20, Int(elapsed.seconds * 20 / Double(seconds)))
            parts.append(String(repeating: "█", count: done) + String(repeating: "░", count: 20 - done))
        }
        parts.append("\(grouped(tally.requests)) requests")
        if tally.refused > 0 { parts.append("\(grouped(tally.refused)) refused") }
        if tally.unknown > 0 { parts.append(output.styled("\(grouped(tally.unknown)) unknown", .yellow)) }
        return output.styled(title, .dim) + "  " + parts.joined(separator: "  ")
    }
}

extension LoadRecord {
    var unmetConditions: Int { errors["precondition_failed"]?.count ?? 0 }
    /// Not applied for another reason than a condition.
    var refused: Int { notApplied - unmetConditions }
}
