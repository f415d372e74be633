// `coterie export`.

import ArgumentParser
import CoterieCommandSupport

struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Write a bucket as JSON Lines or CSV.",
        discussion: """
            Each key is one row, which coterie import reads back. An export is no snapshot: what is written meanwhile \
            may be in it or not. The file appears only when it is complete. Without a file the rows go to standard \
            output, and the summary to standard error.

            Examples:
              coterie export carts carts.jsonl
              coterie export pages visits.csv --type counters
              coterie export redis --type redis | gzip > redis.jsonl.gz
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var flags: RequestFlags

    @Argument(help: "The bucket.") var bucket: String
    @Argument(help: "The file; - is standard output.", completion: .file()) var file = "-"

    @Option(name: .long, help: FileFormat.help) var format: FileFormat?

    func run() async throws {
        try await DataSession.run(cluster, flags, isWrite: false) { session in
            let source = try await TransferBucket(bucket, type: flags.type, flags, session)
            let progress = TransferProgress()
            let exporter = Exporter(source: source, format: format ?? FileFormat(of: file), progress: progress)
            let export: @Sendable () async throws -> Void = { [file] in
                var output = try ExportFile(file)
                defer { output.discard() }
                try await progress.watch(isShown: file != "-" || !Output.standard.isTerminal) {
                    try await exporter.run(into: output)
                    // A cancelled listing must not pass for a complete one.
                    try Task.checkCancellation()
                    try output.finish()
                }
            }
            do {
                // A signal must first remove the partial file. A write to a pipe can block, so there it ends the process.
                if ExportFile.isReplaced(file) {
                    try await SignalWatch().interrupting(export)
                } else {
                    try await export()
                }
            } catch is ExportFile.ReaderGone {
                return
            }
            try progress.finish("exported from \(source.name)", json: flags.json, on: file == "-" ? .error : .standard)
        }
    }
}
