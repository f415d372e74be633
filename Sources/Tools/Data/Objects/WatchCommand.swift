// `coterie watch`.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import Foundation
import NIOCore

struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Print a bucket's keys as they change, until Ctrl-C.",
        discussion: """
            Each line has a key in its state after a change: its value, its siblings, or "deleted", which includes \
            expiry. A state may come twice, and one that was overwritten at once may be left out. The first watcher \
            switches the bucket's feed on.

            Examples:
              coterie watch carts
              coterie watch pages --type counters --prefix blog/
              coterie watch carts --snapshot --cursor-file carts.cursor --json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The bucket.") var bucket: String

    @Option(name: .long, help: ArgumentHelp("The bucket type.", valueName: "type"))
    var type = "default"

    @Option(name: .long, help: ArgumentHelp("Watch only the keys that begin with this text.", valueName: "text"))
    var prefix: String?

    @Flag(name: .long, help: "Begin with every key that exists, unless there is a cursor to resume from.")
    var snapshot = false

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Resume from the cursor in this file if it exists, and keep the newest one there.", valueName: "path"),
        completion: .file())
    var cursorFile: String?

    @Flag(name: .long, help: "End when no further change is known.")
    var once = false

    @Flag(name: .long, help: "Print one JSON object for each change.")
    var json = false

    func run() async throws {
        let start = try savedCursor().map(FeedStart.cursor) ?? (snapshot ? .snapshot : .now)
        try await DataSession.run(cluster, json: json) { session in
            var output = try ExportFile("-")
            defer { output.discard() }
            do {
                try await follow(from: start, session.client, &output)
            } catch is ExportFile.ReaderGone {
                return
            }
        }
    }

    /// Once a batch has come, trouble that may pass is waited out.
    private func follow(from start: FeedStart, _ client: CoterieClient, _ output: inout ExportFile) async throws {
        var (start, hasBegun, isWaiting) = (start, false, false)
        while !Task.isCancelled {
            let retryFor: Duration = hasBegun && once ? .seconds(60) : .seconds(2)
            do {
                for try await batch in client.bucket(bucket, type: type).changes(
                    prefix: prefix ?? "", from: start, retryFor: retryFor)
                {
                    if !once, !json, !hasBegun || isWaiting { Output.error.line("watching \(name)") }
                    (hasBegun, isWaiting) = (true, false)
                    for change in batch.changes {
                        let line = try await line(of: change, client)
                        try output.write(line + "\n")
                    }
                    // The cursor must not pass changes that have not left this process.
                    try output.finish()
                    try save(batch.cursor)
                    start = .cursor(batch.cursor)
                    if once, batch.isCaughtUp { return }
                }
            } catch let error as CoterieError where hasBegun && !once && error.passesForWatchers {
                if !exchange(&isWaiting, with: true) { Output.error.line("waiting: \(error.description.printable)") }
                // A collection that cannot be fetched fails at once.
                try? await Task.sleep(for: .milliseconds(500))
            }
        }
    }

    private var name: String { ((type == "default" ? "" : "\(type)/") + bucket).printable }

    private func line(of change: Change, _ client: CoterieClient) async throws -> String {
        let kind = client.layout?.bucketType(named: type)?.kind ?? .siblings
        if json { return try await report(change, kind).line }
        let state: String
        if change.isDeleted {
            state = "deleted"
        } else if kind.holdsContents {
            state = try change.values.map { JSONValue(bytes: $0.value).line }.joined(separator: " | ")
        } else {
            let typed = try await report(change, kind)
            state = typed.value?.line ?? typed.error ?? "deleted"
        }
        return "\(change.key.shownLine)\t\(state.printable)"
    }

    private func report(_ change: Change, _ kind: TypeKind) async throws -> ChangeJSON {
        var report = ChangeJSON(change.object, of: change.objectKey, kind: kind, types: .standard)
        guard report.fetch == true else { return report }
        do {
            report.show(try await change.redisValue())
        } catch {
            guard error.code == .unreadableContent else { throw error }
            report.show(problem: error.description)
        }
        return report
    }

    private func savedCursor() throws -> FeedCursor? {
        guard let cursorFile, FileManager.default.fileExists(atPath: cursorFile) else { return nil }
        let text: String
        do {
            text = try UserFile.text(at: cursorFile, limit: 8 << 20).filter { !$0.isWhitespace }
        } catch {
            throw CommandFailure(.badData, "--cursor-file: \(cursorFile.printable): \(error)")
        }
        if text.isEmpty { return nil }
        guard let cursor = FeedCursor(text) else {
            throw CommandFailure(
                .badData, "--cursor-file: \(cursorFile.printable) holds no cursor; name a new file to begin anew")
        }
        return cursor
    }

    private func save(_ cursor: FeedCursor) throws {
        guard let cursorFile else { return }
        var file = try ExportFile(cursorFile)
        defer { file.discard() }
        try file.write("\(cursor)\n")
        try file.finish()
    }
}
