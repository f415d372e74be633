// `coterie backup`: saves a running cluster, checks a backup, and restores one.

import ArgumentParser
import CoterieBackup
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieDataCommands
import Foundation

struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Save a running cluster, and restore it into any other.",
        discussion: """
            Examples:
              coterie backup create backups/monday
              coterie backup create backups/tuesday --base backups/monday
              coterie backup verify backups/tuesday
              coterie backup restore backups/tuesday
            """,
        subcommands: [Create.self, Verify.self, RestoreCommand.self])

    struct Options: ParsableArguments {
        @Argument(help: ArgumentHelp("The backup's directory.", valueName: "dir"), completion: .directory)
        var directory: String
        @Flag(help: "Print one JSON object.") var json = false
    }

    struct Rate: ParsableArguments {
        @Option(help: ArgumentHelp("Bytes of keys and values a second, at most (default: 64MiB).", valueName: "size"))
        var rate: SizeFlag?

        var bytesPerSecond: Int { rate?.bytes ?? 64 << 20 }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Save all keys, bucket types, properties and users.",
            discussion: """
                The cluster goes on serving. The backup holds every write that was acknowledged before it began and that \
                a reachable node has. It fails if a partition has no read quorum.

                Examples:
                  coterie backup create backups/monday
                  coterie backup create backups/tuesday --base backups/monday
                """)

        @OptionGroup var options: Options
        @Option(
            help: ArgumentHelp("Save only what has changed since this backup.", valueName: "dir"),
            completion: .directory)
        var base: String?
        @Option(name: .customLong("skip-type"), help: ArgumentHelp("Leave out this bucket type.", valueName: "name"))
        var skippedTypes: [String] = []
        @OptionGroup var rate: Rate
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let (known, path, base, rate) = (try cluster.find(), options.directory, base, rate.bytesPerSecond)
            let summary = try await BackupProgress.shown { [skippedTypes] progress in
                try await known.withClient(afterFailure: "nothing was saved") {
                    try await BackupWriter.save(
                        known, through: $0, to: path, base: base, skipping: skippedTypes, bytesPerSecond: rate,
                        progress: progress)
                }
            }
            if options.json { return Output.standard.line(try JSONText.of(summary)) }
            let changes =
                base == nil ? "" : ", \(grouped(summary.changed)) changed and \(grouped(summary.deleted)) deleted"
            Output.standard.line(
                "saved \(counted(summary.keys, "key"))\(changes), in \(path.printable) (\(PlanText.size(summary.bytes)))"
            )
            for (name, reason) in summary.absent.sorted(by: { $0.key < $1.key }) {
                Output.error.line("note: what only \(name) has may be missing: \(reason)")
            }
            if !summary.typesWithoutQuorum.isEmpty {
                let names = summary.typesWithoutQuorum.joined(separator: ", ")
                Output.error.line("note: these bucket types have no quorum now, and seem to be unused: \(names)")
            }
            for name in summary.unrestorableTypes {
                Output.error.line(
                    "note: \(name) has a type of another program: it is saved, and this program cannot restore it")
            }
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check every file and record of a backup and of its bases.",
            discussion: """
                It needs no cluster. Damage ends it with the exit code 65.

                Examples:
                  coterie backup verify backups/tuesday
                """)

        @OptionGroup var options: Options

        private struct Report: Encodable, Sendable {
            let cluster: String
            let began: String
            let keys: Int
            let users: Int
            let bucketTypes: [String]
            /// The backups that a restore needs too, the newest first.
            let bases: [String]
        }

        func run() async throws {
            let path = options.directory
            let report = try await BackupProgress.shown { progress in
                let chain = try BackupChain(checking: path, progress: progress)
                let (survey, manifest) = (
                    try await BackupSurvey(of: chain, BackupSelection(), progress: progress), chain.manifest
                )
                return Report(
                    cluster: manifest.cluster, began: manifest.began.ISO8601Format(), keys: survey.keys,
                    users: survey.users.count,
                    bucketTypes: manifest.bucketTypes.map(\.name), bases: chain.links.dropFirst().map(\.path))
            }
            if options.json { return Output.standard.line(try JSONText.of(report)) }
            let content = "\(counted(report.keys, "key")) and \(counted(report.users, "user")) of \(report.cluster)"
            Output.standard.line("\(path) is whole: \(content), as of \(report.began)".printable)
            for base in report.bases { Output.standard.line("it builds on \(base.printable)") }
        }
    }
}

func counted(_ count: Int, _ noun: String) -> String { "\(grouped(count)) \(noun)\(count == 1 ? "" : "s")" }

extension KnownCluster {
    /// - Parameter consequence: the line that follows the error of a request.
    func withClient<Result>(afterFailure consequence: String, _ body: (CoterieClient) async throws -> Result)
        async throws -> Result
    {
        let client = try DataSession(self).client
        do {
            let result = try await body(client)
            await client.close()
            return result
        } catch {
            await client.close(grace: .zero)
            guard let error = error as? CoterieError else { throw error }
            throw CommandFailure(error.exitStatus, "\("\(error)".printable)\n\(consequence)")
        }
    }
}

extension BackupProgress {
    /// Runs the work until it ends or Ctrl-C is pressed. A terminal shows one moving line, and a log gets a line every ten seconds.
    static func shown<Result: Sendable>(_ work: @escaping @Sendable (BackupProgress) async throws -> Result)
        async throws -> Result
    {
        let progress = BackupProgress()
        let isLive = Output.error.isTerminal
        let reporter = Task {
            var lines = LiveLines(.error)
            while (try? await Task.sleep(for: isLive ? .milliseconds(250) : .seconds(10))) != nil {
                if isLive { lines.draw([progress.text]) } else { Output.error.line(progress.text) }
            }
            lines.erase()
            lines.leave()
        }
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await SignalWatch().interrupting { try await work(progress) }) } catch {
            result = .failure(error)
        }
        reporter.cancel()
        await reporter.value
        return try result.mapError {
            $0 is Interrupted ? CommandFailure(.interrupted, "interrupted while \(progress.text)") : $0
        }.get()
    }

    private var text: String {
        let state = state
        let figures = [
            state.groups.of > 0 ? "\(100 * state.groups.done / state.groups.of) %" : nil,
            state.keys > 0 ? counted(state.keys, "key") : nil, state.bytes > 0 ? PlanText.size(state.bytes) : nil,
        ]
        return ([state.step] + figures.compactMap(\.self)).joined(separator: ", ")
    }
}
