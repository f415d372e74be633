// `coterie backup restore`.

import ArgumentParser
import CoterieBackup
import CoterieClient
import CoterieCommandSupport
import CoterieConfig

extension ExistingKeys: ExpressibleByArgument {}

struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Write a backup into a running cluster of any size.",
        discussion: """
            The whole backup is checked before anything is written. A cluster that has keys in one of the backup's \
            buckets is refused, unless --existing says what becomes of them. Keys that the backup does not have stay.

            Examples:
              coterie backup restore backups/tuesday
              coterie backup restore backups/tuesday --bucket carts --as carts-tuesday
              coterie backup restore backups/tuesday --existing keep
            """)

    @OptionGroup var options: BackupCommand.Options
    @Option(help: ArgumentHelp("Restore only this bucket type.", valueName: "name")) var type: String?
    @Option(help: ArgumentHelp("Restore only this bucket, of --type or else of default.", valueName: "name"))
    var bucket: String?
    @Option(name: .customLong("as"), help: ArgumentHelp("The bucket's new name.", valueName: "name")) var newName:
        String?
    @Option(name: .customLong("skip-type"), help: ArgumentHelp("Leave out this bucket type.", valueName: "name"))
    var skippedTypes: [String] = []
    @Option(help: "What becomes of keys that the cluster has too.") var existing: ExistingKeys?
    @OptionGroup var rate: BackupCommand.Rate
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if newName != nil, bucket == nil {
            throw ValidationError("--as needs --bucket: one bucket can get a new name.")
        }
        if newName == "" { throw ValidationError("--as needs a name that is not empty.") }
    }

    private var selection: BackupSelection {
        var selection = BackupSelection()
        selection.type = type ?? (bucket == nil ? nil : "default")
        (selection.bucket, selection.newName, selection.skippedTypes) = (bucket, newName, skippedTypes)
        return selection
    }

    func run() async throws {
        let (known, path, selection, existing, rate) = (
            try cluster.find(), options.directory, selection, existing, rate.bytesPerSecond
        )
        let summary = try await BackupProgress.shown { progress in
            let chain = try BackupChain(checking: path, progress: progress)
            return try await known.withClient(
                afterFailure: "the restore is not complete: repeat it with --existing replace"
            ) {
                try await Restore(
                    chain, selection, into: known, through: $0, existing: existing, bytesPerSecond: rate,
                    progress: progress
                ).run()
            }
        }
        if options.json { Output.standard.line(try JSONText.of(summary)) } else { print(summary) }
        guard summary.refused == 0 else {
            throw CommandFailure(.failed, options.json ? "" : "the cluster refused \(counted(summary.refused, "key"))")
        }
    }

    private func print(_ summary: RestoreSummary) {
        let users = summary.usersAdded.isEmpty ? "" : " and \(counted(summary.usersAdded.count, "user"))"
        let kept = summary.kept == 0 ? "" : "; kept \(grouped(summary.kept)) that the cluster had"
        Output.standard.line("restored \(counted(summary.restored, "key"))\(users)\(kept)")
        func note(_ text: String, _ names: [String]) {
            if !names.isEmpty { Output.error.line("note: \(text): \(names.joined(separator: ", ").printable)") }
        }
        note("not added, since the name is taken or the cluster has no credentials", summary.usersLeftOut)
        note("with fewer replicas than in the backup", summary.typesWithFewerReplicas)
        for line in summary.refusals { Output.error.line(line) }
    }
}
