// What a worker of a swarm says of a seed is what the swarm hears.

import CoterieSimulation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands

@Suite struct SeedLineTests {
    private func line() throws -> SeedLine {
        var options = SimulationRun.Options()
        options.operations = 40
        let line = SeedLine(try SimulationRun(seed: 3, options: options).run(), nanoseconds: 1_234_567)
        try #require(line.statistics.faults.count > 1 && !line.workloads.isEmpty && !line.probes.byName.isEmpty)
        return line
    }

    @Test func aLineIsReadAsItWasWritten() throws {
        var line = try line()
        #expect(try SeedLine(text: line.text()) == line)
        (line.seed, line.kind, line.outcome, line.ranTwice) = (.max, .safety, "safety: lost-writes", true)
        line.findings = ["a\ttab", "two\nlines", ""]
        #expect(try !line.text().contains("\n"))
        #expect(try SeedLine(text: line.text()) == line)
    }

    @Test func everyFigureOfARunIsTold() throws {
        var line = SeedLine(crashed: 1, [])
        for (place, counter) in RunStatistics.counters.enumerated() { line.statistics[keyPath: counter] = place + 1 }
        let heard = try SeedLine(text: line.text())
        for figure in Mirror(reflecting: heard.statistics).children {
            #expect(figure.value as? Int != 0, "\(figure.label ?? "") is not among the counters")
        }
    }

    /// As from a worker of another build.
    @Test func aListOfAnotherLengthIsRefused() throws {
        let fields = try line().text().split(separator: "\t", omittingEmptySubsequences: false)
        for place in 4 ..< fields.count {
            var longer = fields
            longer[place] += " 7"
            #expect(throws: CommandFailure.self, "\(place)") { try SeedLine(text: longer.joined(separator: "\t")) }
        }
        #expect(throws: CommandFailure.self) { try SeedLine(text: fields.dropLast().joined(separator: "\t")) }
    }
}
