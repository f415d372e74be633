// What a run has shown, for people and for scripts.

import CoterieCommandSupport
import CoterieLab
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Foundation
import Histogram

/// The result of `coterie bench`. Times in microseconds.
package struct BenchReport: Encodable {
    package struct Latencies: Encodable {
        package let operations: Int
        package let perSecond: Double
        let mean: Double
        let p50: Double
        let p90: Double
        package let p99: Double
        let p999: Double
        package let max: Double

        init(_ histogram: Histogram<UInt64>, late: Int, seconds: Double) {
            func at(_ percentile: Double) -> Double { Double(histogram.valueAtPercentile(percentile)) / 1_000 }
            operations = Int(histogram.totalCount)
            perSecond = Double(operations - late) / seconds
            let isEmpty = histogram.totalCount == 0
            mean = isEmpty ? 0 : histogram.mean / 1_000
            p50 = isEmpty ? 0 : at(50)
            p90 = isEmpty ? 0 : at(90)
            p99 = isEmpty ? 0 : at(99)
            p999 = isEmpty ? 0 : at(99.9)
            max = isEmpty ? 0 : Double(histogram.maxRecorded) / 1_000
        }
    }

    struct Outcomes: Encodable {
        let ok: Int
        let notFound: Int
        let notApplied: Int
        let unknown: Int
    }

    package struct ErrorCount: Encodable {
        let code: String
        package let count: Int
        let example: String
    }

    struct Processor: Encodable {
        let process: String
        let pid: Int32?
        let microseconds: Int
        let microsecondsPerOperation: Double
        /// Of one core.
        let percent: Double
    }

    struct Parameters: Encodable {
        let door: LoadProtocol
        let workload: RequestMix
        let keys: Int
        let theta: Double?
        let valueSize: Int
        let type: String
        let loop: String
        let rate: Double?
        let burst: Int
        let connections: Int
        let pipeline: Int
        let threads: Int
        let r: String?
        let w: String?
        let dw: String?
        let isBlind: Bool
        let seed: UInt64
        let warmupSeconds: Double
    }

    package let cluster: String?
    package let nodes: Int?
    let epoch: UInt64?
    let parameters: Parameters
    package let seconds: Double
    let isInterrupted: Bool
    package let total: Latencies
    package let get: Latencies?
    package let put: Latencies?
    let outcomes: Outcomes
    package let errors: [ErrorCount]
    /// Reads that found several values, and the most that one found.
    let readsWithSiblings: Int
    let maxSiblings: Int
    let processors: [Processor]
    package let machine: MachineShare?
    private let title: [String]

    init(plan: BenchPlan, layout: Layout?, processes: [NodeProcess], outcome: BenchOutcome) {
        let record = outcome.record
        cluster = layout?.clusterName
        nodes = layout?.members.count
        epoch = layout?.epoch.rawValue
        parameters = Parameters(plan)
        seconds = Double(outcome.record.span.nanoseconds) / 1e9
        isInterrupted = outcome.isInterrupted
        let (reads, writes, late) = (record.reads, record.writes, record.late)
        total = Latencies(record.latencies, late: late.reads + late.writes, seconds: seconds)
        get = reads.totalCount > 0 ? Latencies(reads, late: late.reads, seconds: seconds) : nil
        put = writes.totalCount > 0 ? Latencies(writes, late: late.writes, seconds: seconds) : nil
        outcomes = Outcomes(
            ok: record.succeeded, notFound: record.notFound, notApplied: record.notApplied, unknown: record.unknown)
        errors = record.errors.map { ErrorCount(code: $0.key, count: $0.value.count, example: $0.value.example) }
            .sorted { ($0.count, $1.code) > ($1.count, $0.code) }
        readsWithSiblings = record.readsWithSiblings
        maxSiblings = record.maxSiblings
        processors = Self.processors(
            processes, outcome, operations: record.succeeded - late.reads - late.writes + record.failed)
        machine = outcome.before.machine.flatMap { outcome.after.machine?.share(since: $0) }
        title = [plan.title, plan.loopTitle]
    }

    private static func processors(
        _ processes: [NodeProcess], _ outcome: BenchOutcome, operations: Int
    ) -> [Processor] {
        let elapsed = Double(outcome.record.span.microseconds)
        func one(_ name: String, _ pid: Int32?, _ used: Int) -> Processor {
            Processor(
                process: name, pid: pid, microseconds: used,
                microsecondsPerOperation: operations == 0 ? 0 : Double(used) / Double(operations),
                percent: Double(used) / max(elapsed, 1) * 100)
        }
        var found: [Processor] = []
        for (index, process) in processes.enumerated() {
            guard let before = outcome.before.nodes[index], let after = outcome.after.nodes[index] else { continue }
            found.append(one(process.name, process.pid, after - before))
        }
        found.append(one("client", nil, outcome.after.own - outcome.before.own))
        return found
    }

    private enum CodingKeys: String, CodingKey {
        case cluster, nodes, epoch, parameters, seconds, isInterrupted, total, get, put, outcomes, errors
        case readsWithSiblings, maxSiblings, processors, machine
    }
}

extension BenchReport.Parameters {
    init(_ plan: BenchPlan) {
        self.init(
            door: plan.door, workload: plan.mix, keys: plan.workload.keys.count,
            theta: plan.mix.popularity == .uniform ? nil : plan.theta, valueSize: plan.valueSize, type: plan.type,
            loop: plan.rate == nil ? "closed" : "open", rate: plan.rate, burst: plan.burst,
            connections: plan.connections,
            pipeline: plan.pipeline, threads: plan.threads, r: plan.workload.options.r?.description,
            w: plan.workload.options.w?.description, dw: plan.workload.options.dw?.description,
            isBlind: plan.workload.isBlind, seed: plan.seed,
            warmupSeconds: Double(plan.warmup.nanoseconds) / 1e9)
    }
}

extension BenchReport {
    /// The report as a person reads it.
    func lines(on output: Output) -> [String] {
        var lines = title.map { output.styled($0, .dim) }
        lines += latencyLines(on: output)
        lines.append("")
        lines.append(
            "outcomes  \(grouped(outcomes.ok)) ok"
                + (outcomes.notFound > 0 ? " (\(grouped(outcomes.notFound)) not found)" : "")
                + ", \(grouped(outcomes.notApplied)) not applied, \(grouped(outcomes.unknown)) unknown")
        for error in errors {
            lines.append(output.styled("error     \(error.code) × \(grouped(error.count)): \(error.example)", .red))
        }
        if readsWithSiblings > 0 {
            lines.append(
                "siblings  \(grouped(readsWithSiblings)) reads found several values, up to \(maxSiblings)")
        }
        if !processors.isEmpty { lines += ["", cpuLine] }
        if let machine { lines.append(machine.text) }
        if isInterrupted { lines.append(output.styled("interrupted after \(Self.decimal(seconds, 1)) s", .yellow)) }
        return lines
    }

    private func latencyLines(on output: Output) -> [String] {
        var columns = Columns([
            ("", .left), ("requests/s", .right), ("requests", .right), ("mean", .right), ("p50", .right),
            ("p90", .right), ("p99", .right), ("p99.9", .right), ("max ms", .right),
        ])
        let rows = [("get", get), ("put", put)].compactMap { name, row in row.map { (name, $0) } }
        for (name, row) in rows.count == 1 ? rows : rows + [("all", total)] {
            columns.add(
                [name, grouped(Int(row.perSecond.rounded())), grouped(row.operations)]
                    + [row.mean, row.p50, row.p90, row.p99, row.p999, row.max].map {
                        Self.milliseconds(UInt64($0 * 1_000))
                    })
        }
        return rows.isEmpty ? ["nothing succeeded in \(Self.decimal(seconds, 1)) s"] : columns.lines(on: output)
    }

    private var cpuLine: String {
        let nodes = processors.filter { $0.pid != nil }
        var parts = processors.map { "\($0.process) \(Self.decimal($0.microsecondsPerOperation, 1))" }
        if nodes.count > 1 {
            let sum = nodes.reduce(0) { $0 + $1.microsecondsPerOperation }
            parts.insert("all nodes \(Self.decimal(sum, 1))", at: nodes.count)
        }
        return "CPU µs per request  " + parts.joined(separator: ", ")
    }

    /// Nanoseconds as milliseconds, three digits or so.
    package static func milliseconds(_ nanoseconds: UInt64) -> String {
        let value = Double(nanoseconds) / 1e6
        return decimal(value, value < 10 ? 3 : value < 100 ? 2 : 1)
    }

    package static func decimal(_ value: Double, _ digits: Int) -> String { String(format: "%.\(digits)f", value) }
}
