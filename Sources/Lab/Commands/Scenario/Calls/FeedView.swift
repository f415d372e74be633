// A consumer of the change feed: a copy of a bucket, built from what `coterie watch` prints.

import CoterieCommandSupport
import CoterieServer
import Foundation
import Synchronization

/// The first value of each key, as text. It outlives the watchers that fill it.
final class FeedView: Sendable {
    /// A line of `coterie watch` or of `coterie export`.
    private struct Row: Decodable {
        struct Sibling: Decodable { let value: String }

        let key: String
        let deleted: Bool?
        let value: String?
        let siblings: [Sibling]?

        init(_ line: String) throws { self = try JSONDecoder().decode(Row.self, from: Data(line.utf8)) }

        var text: String? { deleted == true ? nil : value ?? siblings?.first?.value }
    }

    private let values = Mutex<[String: String]>([:])

    subscript(_ key: String) -> String? { values.withLock { $0[key] } }

    /// Runs a watcher until its step is ended, which kills it. A line that the kill cuts short comes again, since its cursor
    /// was not saved.
    func watch(_ words: [String], _ program: ScenarioProgram, _ progress: CallPlay.Progress) async throws -> CallAnswer
    {
        let ending = try await program.run(["coterie", "watch", "--json"] + words, endedBy: SIGKILL) { line in
            let row = try Row(line)
            values.withLock { $0[row.key] = row.text }
            progress.rounds.add(1, ordering: .relaxed)
        }
        guard ending.code == 128 + SIGKILL, progress.isEnding.load(ordering: .relaxed) else {
            throw CommandFailure(.failed, "the watcher has ended by itself, with \(ending.code): \(ending.errors)")
        }
        return CallAnswer(text: "")
    }

    func compare(withExportOf words: [String], _ program: ScenarioProgram) async throws -> CallAnswer {
        var stored: [String: String] = [:]
        let ending = try await program.run(["coterie", "export"] + words, endedBy: SIGINT) { line in
            let row = try Row(line)
            stored[row.key] = row.text
        }
        guard ending.code == 0 else { throw CommandFailure(.failed, ending.errors) }
        let view = values.withLock { $0 }
        let differing = Set(view.keys).union(stored.keys).filter { view[$0] != stored[$0] }
        guard let key = differing.min() else { return CallAnswer(text: "", figures: ["rows": "\(view.count)"]) }
        throw CommandFailure(
            .failed,
            "\(differing.count) keys differ: \(key) is \(stored[key] ?? "nil"), in the view \(view[key] ?? "nil")")
    }
}
