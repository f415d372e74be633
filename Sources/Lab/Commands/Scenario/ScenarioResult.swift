// What came of one play, whichever stage played it: the same words, the same exit codes.

import CoterieCommandSupport
import CoteriePrimitives
import CoterieServer
import CoterieSimulation

/// One scenario, played once.
struct ScenarioResult {
    let scenario: Scenario
    let stage: ScenarioStage
    let seed: UInt64
    /// Promises that were broken, each with the operations that show it.
    var violations: [String] = []
    /// What has not come to rest.
    var pending: [String] = []
    var unmet: [UnmetExpectation] = []
    var requests = 0
    var ok = 0
    /// Definitely not applied.
    var refused = 0
    var unknown = 0
    /// How long it took by the clock of its stage.
    var time = TimeSpan.zero
    var measurements = Measurements()
    /// Lines, where they were asked for.
    var trace: [String] = []

    /// A broken promise is worse than an expectation that was not met.
    var status: ExitStatus {
        if !violations.isEmpty { return .promiseBroken }
        if !pending.isEmpty { return .notAtRest }
        return unmet.isEmpty ? .ok : .expectationFailed
    }

    /// Prints the trace and the verdict; or one JSON object.
    func tell(on output: Output, asJSON: Bool) {
        for line in asJSON ? [json] : trace + lines(output) { output.line(line) }
    }

    /// One line on what was played, and what was found wrong.
    private func lines(_ output: Output) -> [String] {
        let mark = status == .ok ? output.styled("ok", .green) : output.styled("FAILED", .bold, .red)
        let seconds = "\(time.milliseconds / 1_000).\(time.milliseconds % 1_000 / 100)"
        let clock = stage == .simulator ? "s of virtual time" : "s"
        var lines = [
            "\(mark)  \(scenario.title.printable): seed \(seed), \(requests) requests (\(ok) ok, \(refused) refused, "
                + "\(unknown) unknown), \(seconds) \(clock)"
        ]
        let rows = measurements.rows
        let width = rows.map(\.label.count).max() ?? 0
        lines += rows.map {
            "    \($0.label)\(String(repeating: " ", count: width - $0.label.count))  \($0.text)".printable
        }
        guard status != .ok else { return lines }
        lines += violations.map { "  property violated: \($0)" }
        lines += pending.map { "  not converged: \($0)" }
        lines += unmet.map { "  \(scenario.path):\($0)".printable }
        lines.append(
            "  replay: \(ProgramName.text) scenario run \(scenario.path.shellQuoted) "
                + "--on \(stage.rawValue) --seed \(seed) --trace"
                + scenario.parameters.map { " --set " + "\($0)=\($1)".shellQuoted }.sorted().joined().printable)
        return lines
    }

    /// One JSON object on one line.
    private var json: String {
        let texts: ([String]) -> String = { "[\($0.map(\.quoted).joined(separator: ","))]" }
        let fields = [
            "\"file\":\(scenario.path.quoted)", "\"title\":\(scenario.title.quoted)",
            "\"stage\":\(stage.rawValue.quoted)", "\"seed\":\(seed)", "\"status\":\(status.rawValue)",
            "\"verdict\":\("\(status)".quoted)", "\"requests\":\(requests)", "\"ok\":\(ok)",
            "\"refused\":\(refused)", "\"unknown\":\(unknown)", "\"milliseconds\":\(time.milliseconds)",
            "\"violations\":\(texts(violations))", "\"pending\":\(texts(pending))",
            "\"unmet\":\(texts(unmet.map(\.description)))",
            "\"measurements\":{\(measurements.rows.map { "\($0.label.quoted):\($0.text.quoted)" }.joined(separator: ","))}",
        ]
        return "{\(fields.joined(separator: ","))}"
    }
}
