// A sweep on a real cluster: every setting loaded, measured, held against the model, and written down at once, so that whatever ends
// the run leaves what it has found.

import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieServer
import Foundation
import Synchronization

/// One run.
final class LabRun: Sendable {
    private struct Found {
        var results: LabResults
        var log = HistogramLog(start: Date().timeIntervalSince1970)
        let begin = ContinuousClock().now
    }

    private let plan: LabPlan
    private let sweep: Sweep
    private let folder: LabFolder
    private let output: Output
    private let found: Mutex<Found>

    init(
        _ plan: LabPlan, _ sweep: Sweep, results: LabResults, folder: LabFolder,
        output: Output
    ) {
        self.plan = plan
        self.sweep = sweep
        self.folder = folder
        self.output = output
        found = Mutex(Found(results: results))
    }

    var results: LabResults { found.withLock { $0.results } }

    /// What cannot be written is found before anything starts.
    func prepare() throws { try folder.check() }

    func perform(on cluster: LabCluster) async throws {
        output.line("\(Figures.count(results.nodes, "node")) start")
        try await cluster.start()
        var model = cluster.network.addsDelays ? try await LabModel(plan, sweep, on: cluster) : nil
        let seconds = Double(plan.duration.nanoseconds) / 1e9
        var progress = LabProgress(output: output, count: sweep.settings.count, duration: seconds)
        for (index, setting) in sweep.settings.enumerated() {
            try Task.checkCancellation()
            let (plan, known) = (plan, model)
            let (record, result, learnt) = try await progress.during("\(setting)") {
                let record = try await cluster.measure(setting, plan, bucket: "lab-\(index)")
                var model = known
                model?.learn(from: record, of: setting)
                let measured = min(Double(record.slices.count) * TimeSlice.length / 1_000, seconds)
                return (record, try await SettingResult(setting, record, seconds: measured, model), model)
            }
            model = learnt
            try note(result, record)
        }
    }

    private func note(_ result: SettingResult, _ record: LabRecord) throws {
        if let history = record.history { try folder.write(history, of: result.setting) }
        try found.withLock { found in
            found.results.settings.append(result)
            let begin = (ContinuousClock().now - found.begin).seconds - result.seconds
            let tag = "\(result.setting)".replacingOccurrences(of: " ", with: "-")
            found.log.add(record.reads, tag: "read-\(tag)", begin: begin, seconds: result.seconds)
            found.log.add(record.writes, tag: "write-\(tag)", begin: begin, seconds: result.seconds)
            try folder.write(found.results, found.log)
        }
    }
}

extension SettingResult {
    init(_ setting: QuorumSetting, _ record: LabRecord, seconds: Double, _ model: LabModel?) async throws {
        let trials = try await model?.trials(setting, record)
        self.init(
            setting: setting, seconds: seconds, reads: MeasuredLatencies(record.reads),
            writes: MeasuredLatencies(record.writes), behind: record.behind, oldestMissed: record.oldestMissed,
            errors: record.errors, curve: record.curve.points(predictedBy: trials?.curve))
        repairedCurve = record.repairedCurve.points()
        (siblings, lost) = (record.siblings, record.lost)
        if let trials { note(predicted: trials) }
        (cost, slices, faults) = (record.cost, record.slices, record.faults)
    }
}
