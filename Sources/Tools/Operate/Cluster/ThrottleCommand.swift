// `coterie cluster throttle`: how fast handovers, refills and repairs may go, while they go on.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import Foundation
import NIOCore
import NIOHTTP1

struct ClusterThrottleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "throttle", abstract: "Show or set the rate limit of handovers, rebuilds and repairs.",
        discussion: """
            Each node has its own budget for background work, and uses less of it while requests are slow. A limit \
            set here lasts until the node restarts; the setting background.bytesPerSecond is permanent.

            Examples:
              coterie cluster throttle                   what holds now
              coterie cluster throttle --bytes 8MiB      at most 8 MiB a second, each node
              coterie cluster throttle --node n3 --bytes 1GiB --operations 1000000
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(help: ArgumentHelp("Bytes a second.", valueName: "size")) var bytes: SizeFlag?
    @Option(help: ArgumentHelp("Records a second, read or sent.", valueName: "count")) var operations: Int?
    @Flag(help: "Print one JSON object.") var json = false

    func validate() throws {
        try require("operations", operations, atLeast: 1)
    }

    func run() async throws {
        let known = try cluster.find()
        let change = BackgroundRateDescription(operationsPerSecond: operations, bytesPerSecond: bytes?.bytes)
        var columns = Columns([("NODE", .left), ("BYTES/S", .right), ("RECORDS/S", .right)])
        var answers: [String: BackgroundRateDescription] = [:]
        var silent: [String] = []
        for (name, rate) in try await known.setBackgroundRate(change) {
            guard let rate else {
                silent.append(name)
                continue
            }
            answers[name] = rate
            let size = rate.bytesPerSecond.map { SettingText.text(ofSize: $0) } ?? "-"
            columns.add([name, size, rate.operationsPerSecond.map(grouped) ?? "-"])
        }
        if json {
            Output.standard.line(try JSONText.of(answers))
        } else {
            for line in columns.lines(on: .standard) { Output.standard.line(line) }
        }
        guard silent.isEmpty else {
            throw CommandFailure(.unreachable, "no answer of \(silent.joined(separator: ", ")): what holds there stays")
        }
    }
}

extension KnownCluster {
    /// Changes how fast background work may go at the node that was chosen, or at every member.
    /// - Returns: what holds there now, by the node's name; nil where it did not answer.
    package func setBackgroundRate(
        _ change: BackgroundRateDescription
    ) async throws -> [(name: String, rate: BackgroundRateDescription?)] {
        var answers: [(String, BackgroundRateDescription?)] = []
        for (name, node) in try await chosenOrAll() { answers.append((name, try await node.ask(change))) }
        return answers
    }

    @inline(never)
    private func ask(_ change: BackgroundRateDescription) async throws -> BackgroundRateDescription? {
        try await AdminClient(cluster: self).unlessSilent { client in
            // To look needs only the role monitor.
            guard change != BackgroundRateDescription() else {
                return try await client.get("/admin/background", as: BackgroundRateDescription.self).answer
            }
            return try await client.send(.PUT, "/admin/background", change, as: BackgroundRateDescription.self)
        }
    }
}

/// `64MiB` on the command line.
struct SizeFlag: ExpressibleByArgument, Hashable, Sendable {
    let bytes: Int

    init?(argument: String) {
        guard let bytes = try? SettingText.size(argument), bytes > 0 else { return nil }
        self.bytes = bytes
    }
}
