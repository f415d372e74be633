// A seed's result as text: fields between tabs, lists between blanks. To write and read a hundred numbers as JSON took a
// fortieth of a swarm's time.
//
//     line := seed, kind, outcome, digest, figures, counters, names of faults, their counts, probes, workloads, findings as JSON or nothing

import CoterieCommandSupport
import CoterieServer
import CoterieSimulation
import Foundation

extension SeedLine {
    /// Without a line break.
    func text() throws -> String {
        let figures = [
            faultsDrawn, Int(nanoseconds), ranTwice ? 1 : 0, Int(statistics.safetyTime), Int(statistics.virtualTime),
        ]
        return [
            "\(seed)", kind.rawValue, outcome, digest, Self.text(of: figures),
            Self.text(of: RunStatistics.counters.map { statistics[keyPath: $0] }),
            statistics.faults.keys.joined(separator: " "), Self.text(of: statistics.faults.values),
            Self.text(of: probes.counts), workloads.map(\.rawValue).joined(separator: " "),
            findings.isEmpty ? "" : try JSONText.of(findings),
        ].joined(separator: "\t")
    }

    /// Throws where it is no such line, or one of another build.
    init(text: String) throws {
        let fields = text.utf8.split(separator: UInt8(ascii: "\t"), omittingEmptySubsequences: false).map(
            Substring.init)
        guard fields.count == 11, let seed = UInt64(fields[0]), let kind = Kind(rawValue: String(fields[1])),
            let figures = Self.numbers(in: fields[4]), figures.count == 5,
            let counters = Self.numbers(in: fields[5]), counters.count == RunStatistics.counters.count,
            case let names = Self.words(of: fields[6]), let faults = Self.numbers(in: fields[7]),
            faults.count == names.count, let probes = Self.numbers(in: fields[8]).flatMap(ProbeCounts.init(counts:)),
            case let workloads = Self.words(of: fields[9]).map({ WorkloadKind(rawValue: String($0)) }),
            !workloads.contains(nil),
            let findings = fields[10].isEmpty
                ? [] : try? JSONDecoder().decode([String].self, from: Data(fields[10].utf8))
        else { throw CommandFailure(.internalFault, "a worker of the simulator says what nobody understands: \(text)") }
        var statistics = RunStatistics()
        (statistics.safetyTime, statistics.virtualTime) = (Int64(figures[3]), Int64(figures[4]))
        for (counter, count) in zip(RunStatistics.counters, counters) { statistics[keyPath: counter] = count }
        for (name, count) in zip(names, faults) { statistics.faults[String(name)] = count }
        self.init(
            seed: seed, outcome: String(fields[2]), kind: kind, digest: String(fields[3]), statistics: statistics,
            probes: probes, faultsDrawn: figures[0], nanoseconds: Int64(figures[1]), ranTwice: figures[2] == 1,
            workloads: workloads.compactMap(\.self), findings: findings)
    }

    private static func text(of numbers: some Sequence<Int>) -> String {
        numbers.map { String($0) }.joined(separator: " ")
    }

    private static func words(of field: Substring) -> [Substring] {
        field.utf8.split(separator: UInt8(ascii: " ")).map(Substring.init)
    }

    private static func numbers(in field: Substring) -> [Int]? {
        let words = words(of: field)
        let numbers = words.compactMap { Int($0) }
        return numbers.count == words.count ? numbers : nil
    }
}
