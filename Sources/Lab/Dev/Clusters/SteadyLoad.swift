// Load at a steady rate, measured in phases: reads and writes of many keys, each counted from the moment it was due.

import CoterieCommandSupport
import CoterieExperimentCommands
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import Histogram
import NIOCore
import NIOPosix

/// What a load is to be.
struct SteadyLoad: Sendable {
    let cluster: LocalCluster
    let keys: Int
    let valueSizes: ClosedRange<Int>
    /// Requests a second; nil: three tenths of the most.
    let rate: Double?
    /// How long a calm phase is. The most is looked for as long, up to ten seconds.
    let calm: TimeSpan

    /// Last writer wins: nobody has to know what is there.
    private func plan(rate: Double?, preloads: Bool) throws -> BenchPlan {
        let arguments = [
            "--workload", "mixed", "--reads", "50", "--keys", "\(keys)", "--value-size", "\(valueSizes.upperBound)",
            "--type", "lww", "--bucket", "rebalance", "--r", "2", "--w", "2", "--blind", "--pipeline", "8",
            "--warmup", "1s", "--duration", SettingText.text(of: min(calm, .seconds(10))),
        ]
        let known = KnownCluster(file: cluster.file, path: cluster.directory.clusterFile)
        var plan = try BenchPlan(arguments: arguments, known)
        plan.rate = rate
        plan.preloads = preloads
        plan.leastValueSize = valueSizes.lowerBound
        return plan
    }

    /// Writes all keys, and finds what the cluster can do with them; requests a second.
    func findMost() async throws -> Double {
        let report = try await BenchRun(plan: plan(rate: nil, preloads: true), processes: [], showsProgress: false)
            .perform()
        guard report.total.operations > 0 else { throw CommandFailure(.failed, "no request succeeded") }
        return report.total.perSecond
    }

    /// Connects workers that make so many requests a second, as long as they are measured.
    func workers(at rate: Double, on group: MultiThreadedEventLoopGroup) async throws -> BenchCrew {
        let plan = try plan(rate: rate, preloads: false)
        let space = KeySpace(plan)
        let loop = group.next()
        let worker = try await loop.submit { BenchWorker(plan, space, number: 0, on: loop) }.get()
        let crew = BenchCrew(workers: [worker])
        _ = try await crew.connect(atMost: plan.connectionPatience)
        return crew
    }
}

/// What requests of a phase took.
struct SteadyPhase: Sendable {
    let record: BenchRecord
    let span: TimeSpan
    let seconds: SecondWatch.Seconds
    let machine: MachineShare?

    private func at(_ percentile: Double) -> Double {
        var all = record.gets
        all.add(record.puts)
        return Double(all.valueAtPercentile(percentile)) / 1_000_000
    }

    var p99: Double { at(99) }

    /// When requests took how long; nil of a phase of a few seconds.
    var course: String? {
        let p99s = seconds.p99s
        guard p99s.count >= 5, let worst = p99s.max() else { return nil }
        let highest = LocalStatusTable.decimal(worst, digits: 0)
        return "  p99 of its \(p99s.count) seconds, the highest \(highest) ms: \(Sparkline.text(of: p99s))"
    }

    /// What requests took while the move went on, against what they took while it was held; nil where it never was.
    var comparison: String? {
        guard seconds.held.totalCount > 0, seconds.moving.totalCount > 0 else { return nil }
        let p99s = [seconds.moving, seconds.held].map { Double($0.valueAtPercentile(99)) / 1_000_000 }
        let texts = (p99s + [p99s[0] / p99s[1]]).map { LocalStatusTable.decimal($0, digits: 1) }
        return "  p99 \(texts[0]) ms while it went on, \(texts[1]) ms while it was held (\(texts[2]) ×)"
    }

    /// One line; `before`: the phase to compare with.
    func line(_ title: String, over before: SteadyPhase? = nil) -> String {
        func text(_ number: Double) -> String { LocalStatusTable.decimal(number, digits: 1) }
        let rate = Double(record.operations) / (Double(span.nanoseconds) / 1e9)
        var line = title.padding(toLength: 18, withPad: " ", startingAt: 0)
        line += "\(LocalStatusTable.uptime(span.nanoseconds / 1_000_000)), "
        line += "\(grouped(Int(rate))) requests/s, p50 \(text(at(50))) ms, p99 \(text(p99)) ms"
        if let before, before.p99 > 0 { line += " (\(text(p99 / before.p99)) × before)" }
        line += "; \(grouped(record.notApplied)) refused, \(grouped(record.unknown)) unknown"
        return line
    }
}
