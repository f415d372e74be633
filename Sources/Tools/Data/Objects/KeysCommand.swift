// `coterie keys`.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieRing
import CoterieWire
import NIOCore

struct KeysCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "List the keys of a bucket, one a line.",
        discussion: """
            Keys are printed as they are found, each once and in no order. A key with control characters is printed as \
            a JSON string, and one that is not UTF-8 as {"base64":"…"}. A listing that cannot be completed ends with \
            an error.

            With --index, the keys are found by a secondary index, and sorted by term and key. With --limit, a full \
            page ends with a continuation for the next: on standard error, or as the last object of --json.

            Examples:
              coterie keys carts
              coterie keys carts --prefix a | sort
              coterie keys redis --type redis --prefix session: --json
              coterie keys people --index city_bin --term London
              coterie keys people --index born_int --from 1800 --through 1899 --terms
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The bucket.") var bucket: String

    @Option(name: .long, help: ArgumentHelp("The bucket type.", valueName: "type"))
    var type = "default"

    @Option(name: .long, help: ArgumentHelp("List only the keys that begin with this text.", valueName: "text"))
    var prefix: String?

    @Option(
        help: ArgumentHelp(
            "Replicas that must answer: a number, one, quorum or all. One may lack recent writes.", valueName: "quorum")
    )
    var r: QuorumFlag?

    @Flag(name: .long, help: "Print one JSON object for each key.")
    var json = false

    @OptionGroup(title: "Secondary indexes") var query: IndexFlags

    /// A query without a limit holds this many entries at a time.
    private static let entriesPerPage = 10_000

    func validate() throws {
        if prefix != nil, query.index != nil { throw ValidationError("--prefix and --index exclude each other.") }
    }

    func run() async throws {
        let range = try query.range()
        try await DataSession.run(cluster, json: json) { session in
            let handle = session.client.bucket(bucket, type: type)
            var output = try ExportFile("-")
            defer { output.discard() }
            do {
                var continuation: String?
                if let range {
                    continuation = try await list(range, of: handle, to: &output)
                } else {
                    for try await key in handle.keys(prefix: prefix ?? "", r: r?.quorum) { try output.write(line(key)) }
                }
                if json, let continuation {
                    try output.write(JSONValue.object(["continuation": .string(continuation)]).line + "\n")
                }
                try output.finish()
                if !json, let continuation { Output.error.line("more with --continuation \(continuation)") }
            } catch is ExportFile.ReaderGone {
                return
            }
        }
    }

    /// Returns the continuation, if the limit was reached.
    private func list(_ range: IndexRange, of bucket: Bucket, to output: inout ExportFile) async throws -> String? {
        var continuation = query.continuation
        repeat {
            let page = try await bucket.query(
                String(buffer: range.index), from: range.least, through: range.greatest,
                limit: query.limit ?? Self.entriesPerPage, after: continuation, r: r?.quorum)
            for entry in page.entries { try output.write(line(entry.key, term: query.terms ? entry.term : nil)) }
            continuation = page.continuation
        } while continuation != nil && query.limit == nil
        return continuation
    }

    private func line(_ key: ByteBuffer, term: ByteBuffer? = nil) -> String {
        guard json else { return (term.map { $0.shownLine + "\t" } ?? "") + key.shownLine + "\n" }
        var fields = ["key": JSONValue(bytes: key)]
        fields["term"] = term.map { JSONValue(bytes: $0) }
        return JSONValue.object(fields).line + "\n"
    }
}
