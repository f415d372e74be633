// `coterie cluster write-off`: records and ordered commands that are lost, and that no other owner can bring back.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import NIOCore
import NIOHTTP1

struct ClusterWriteOffCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "write-off", abstract: "List unrecoverable records, and optionally accept their loss.",
        discussion: """
            An unreadable record is restored from the other owners automatically. That fails if it was the only copy \
            or two owners lost it: the key then returns errors, and can block tombstone collection. With \
            --accept-loss what the other owners have takes its place, or nothing; all of them must answer. Writes and \
            deletes that only the lost records had are then gone for ever, ordered commands too, so a condition on \
            such a key may be won twice. A node lists what it has found since its start, by reads and by its scrub.

            A group of keys is suspended when most of its owners have lost their state, as with wiped disks. It refuses \
            ordered commands, because a lock could be won twice. --accept-loss resumes all such groups; stop the holders \
            of locks first.

            Examples:
              coterie cluster write-off                  what is lost, and where
              coterie cluster write-off --accept-loss
              coterie cluster write-off --node n3 --accept-loss
            """)

    @OptionGroup var cluster: ClusterOptions
    @Flag(help: "Accept the loss of data that only these records had.") var acceptLoss = false
    @Flag(help: "Print one JSON array.") var json = false

    private struct Row: Encodable {
        let node: String
        /// A row has either a record or the node's suspended groups.
        var record: LostRecord?
        var suspendedGroups: Int?
        var isWrittenOff = false
        /// Why it is not.
        var refusal: String?
    }

    func run() async throws {
        let known = try cluster.find()
        var rows: [Row] = []
        var silent: [String] = []
        for (name, node) in try await known.chosenOrAll() {
            let lost = try await AdminClient(cluster: node).unlessSilent {
                (
                    try await $0.get("/admin/lost", as: [LostRecord].self).answer,
                    try await $0.get(LostOrdering.path, as: LostOrdering.self).answer.suspendedGroups
                )
            }
            guard let (records, suspended) = lost else {
                silent.append(name)
                continue
            }
            let groups = suspended > 0 ? [Row(node: name, suspendedGroups: suspended)] : []
            for var row in records.map({ Row(node: name, record: $0) }) + groups {
                if acceptLoss { try await writeOff(&row, at: node) }
                rows.append(row)
            }
        }
        if json { Output.standard.line(try JSONText.of(rows)) } else { show(rows, allHaveAnswered: silent.isEmpty) }
        guard silent.isEmpty else {
            throw CommandFailure(.unreachable, "no answer of \(silent.joined(separator: ", "))")
        }
        guard rows.allSatisfy({ $0.refusal == nil }) else { throw CommandFailure(.failed, "not all is written off") }
    }

    private func writeOff(_ row: inout Row, at node: KnownCluster) async throws {
        do {
            // Longer than the node waits for the other owners.
            let client = AdminClient(cluster: node, timeout: .seconds(30))
            _ = try await client.send(.DELETE, row.record?.path ?? LostOrdering.path, nil)
            row.isWrittenOff = true
        } catch let refused as RefusedChange {
            row.refusal = refused.failure.message
        }
    }

    private func show(_ rows: [Row], allHaveAnswered: Bool) {
        guard !rows.isEmpty else {
            if allHaveAnswered { Output.standard.line("no record is known to be lost") }
            return
        }
        var columns = Columns([("NODE", .left), ("TYPE", .left), ("BUCKET", .left), ("KEY", .left), ("STATE", .left)])
        for row in rows {
            guard let record = row.record else { continue }
            let state = row.isWrittenOff ? "written off" : row.refusal.map { "stays lost: \($0)" } ?? "lost"
            columns.add([row.node, record.type, record.bucket, record.key, state])
        }
        if rows.contains(where: { $0.record != nil }) {
            for line in columns.lines(on: .standard) { Output.standard.line(line) }
        }
        for row in rows {
            guard let groups = row.suspendedGroups else { continue }
            let state =
                row.isWrittenOff
                ? "resumed"
                : row.refusal.map { "still suspended: \($0)" } ?? "suspended, because most owners had lost their state"
            Output.standard.line("\(row.node): ordered commands in \(counted(groups, "group")) are \(state)")
        }
        if !acceptLoss { Output.standard.line("\nto give up what is lost, for ever, add --accept-loss") }
    }
}
