// From which latencies a command reasons, and how many trials it makes of them, on how many threads.

import ArgumentParser
import CoterieCommandSupport
import CoterieHTTP
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieServer
import Foundation

/// How much is drawn.
struct TrialOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Trials, rounded up to ten thousands (default: 1000000; for advise 50000 requests a setting).",
            valueName: "count"))
    var trials: Int?
    @Option(help: ArgumentHelp("The random seed.", valueName: "number")) var seed: UInt64 = 1
    @Option(help: ArgumentHelp("Threads (default: one for each core).", valueName: "count")) var threads: Int?

    /// A billion: counts are of 32 bits.
    static let allowedTrials = 1 ... 1_000_000_000

    func validate() throws {
        try require("trials", trials, in: Self.allowedTrials)
        try require("threads", threads, in: 1 ... 1_024)
    }

    /// Of the WARS model.
    var crew: TrialCrew { TrialCrew(trials: trials ?? 1_000_000, seed: seed, threads: threads) }

    func run(_ profile: LatencyProfile, n: Int) async throws -> QuorumTrials { try await crew.run(profile, n: n) }

    func runOrdered(_ profile: LatencyProfile, n: Int) async throws -> OrderedTrials {
        try await crew.run(OrderedTrials(profile, n: n, seed: seed), ofPart: QuorumTrials.trialsOfPart)
    }

    /// Of the model under load, whose trials take far longer.
    func run(_ plan: LoadedTrials.Plan) async throws -> LoadedTrials {
        try await TrialCrew(trials: trials ?? 50_000, seed: seed, threads: threads).run(plan)
    }
}

/// Threads that share the trials of a model.
struct TrialCrew: Sendable {
    var trials: Int
    var seed: UInt64
    /// Nil: one for each core.
    var threads: Int?

    func run(_ profile: LatencyProfile, n: Int) async throws -> QuorumTrials {
        try await run(QuorumTrials(profile, n: n, seed: seed), ofPart: QuorumTrials.trialsOfPart)
    }

    func run(_ plan: LoadedTrials.Plan) async throws -> LoadedTrials {
        var plan = plan
        plan.requestsOfPart = min(plan.requestsOfPart, trials)
        return try await run(LoadedTrials(plan, seed: seed), ofPart: plan.requestsOfPart)
    }

    /// The result does not depend on the number of threads.
    func run<Trials: PartedTrials>(_ none: Trials, ofPart trialsOfPart: Int) async throws -> Trials {
        let parts = (trials + trialsOfPart - 1) / trialsOfPart
        let threads = min(threads ?? ProcessInfo.processInfo.activeProcessorCount, parts)
        return try await withThrowingTaskGroup(of: Trials.self) { group in
            for thread in 0 ..< threads {
                group.addTask {
                    var share = none
                    for part in stride(from: thread, to: parts, by: threads) {
                        try Task.checkCancellation()
                        share.run(part: part)
                    }
                    return share
                }
            }
            var all = none
            for try await share in group { all.add(share) }
            return all
        }
    }
}

/// Which latencies.
struct LatencyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "How long messages take: \(LatencyOptions.names), or a file.",
            discussion: """
                The names are fits to production systems (Bailis et al., 2012). A file is a JSON object: "w" and "a" are \
                how long a write and its acknowledgement travel, "r" and "s" (default: as "a") a read and its answer, \
                in milliseconds: {"constant": 2}, {"uniform": [1, 4]}, {"exponential": {"mean": 5}}, \
                {"pareto": {"scale": 1, "shape": 4}}, {"samples": [0.8, 1.1]}, {"sum": […, …]}, \
                {"mixture": [{"weight": 9, "delay": …}, …]}. "distance": 75 puts each coordinator beside one replica, \
                and all others so much farther. Only lab model uses all of that: for advise, run and simulate, every message \
                between nodes takes "w", and "distance" is the delay between zones.
                """, valueName: "name|file"),
        completion: .list(LatencyProfile.published.map(\.name)))
    var latency = LatencyProfile.lnkdDisk.name

    static let names = LatencyProfile.published.map(\.name).joined(separator: ", ")

    func profile() throws -> LatencyProfile { try Self.profile(latency) }

    /// The latencies of a name or a file; fails with what is allowed, or with what is wrong in the file.
    static func profile(_ latency: String) throws -> LatencyProfile {
        let published = LatencyProfile.published
        if let known = published.first(where: { $0.name == latency.lowercased() }) { return known }
        guard FileManager.default.fileExists(atPath: latency) else {
            throw CommandFailure(
                .usage,
                "--latency \(latency): neither a file nor one of \(names)"
                    + NearestName.suggestion(for: latency, among: published.map(\.name)))
        }
        let file = try JSONFile(latency)
        var profile = try file.decode(LatencyProfile.self)
        if case .object(let members) = file.root {
            for name in members.keys.sorted() where !LatencyProfile.fieldNames.contains(name) {
                let suggestion = NearestName.suggestion(for: name, among: LatencyProfile.fieldNames)
                Output.error.line("\(latency): \(name.quoted) is not known and is ignored\(suggestion)")
            }
        }
        if profile.name == "given" { profile.name = URL(fileURLWithPath: latency).lastPathComponent }
        profile.name = profile.name.printable
        if let problem = profile.problem { throw CommandFailure(.badData, "\(latency): \(problem)") }
        return profile
    }
}
