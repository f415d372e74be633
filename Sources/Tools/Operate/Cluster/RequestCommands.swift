// `coterie cluster slow` and `coterie cluster hot`: the slow requests and the busy keys of all members together.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig

struct RequestListOptions: ParsableArguments {
    @Option(help: ArgumentHelp("At most so many lines.", valueName: "count")) var limit = 20
    @Flag(help: "Print one JSON array.") var json = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws { try require("limit", limit, atLeast: 1) }

    /// Of the node that was chosen, or of all that answer.
    func reports() async throws -> [RequestReport] {
        var (reports, failure) = ([RequestReport](), CommandFailure?.none)
        for (name, node) in try await cluster.find().chosenOrAll() {
            do {
                reports.append(
                    try await AdminClient(cluster: node).get("/admin/requests", as: RequestReport.self).answer)
            } catch let error as CommandFailure where error.status == .unreachable {
                Output.error.line("note: \(name) does not answer")
                failure = error
            }
        }
        if reports.isEmpty, let failure { throw failure }
        return reports
    }

    func print<Row: Encodable>(
        _ rows: [Row], none: String, _ titles: [(String, Columns.Alignment)], _ cells: (Row) -> [String]
    ) throws {
        let rows = Array(rows.prefix(limit))
        if json { return Output.standard.line(try JSONText.of(rows)) }
        var columns = Columns(titles)
        for row in rows { columns.add(cells(row).map(\.printable)) }
        for line in rows.isEmpty ? [none] : columns.lines(on: .standard) { Output.standard.line(line) }
    }
}

struct ClusterSlowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "slow", abstract: "Show the latest slow requests.",
        discussion: """
            Each node remembers its last 128 requests that took replication.slowRequest or longer. REPLICAS are those \
            that had answered by the end.

            Examples:
              coterie cluster slow
              coterie cluster slow --node n3 --json
            """)

    @OptionGroup var options: RequestListOptions

    func run() async throws {
        try options.print(
            try await options.reports().flatMap(\.slow).sorted { $0.agoMilliseconds < $1.agoMilliseconds },
            none: "no request was slow",
            [
                ("AGO", .right), ("TOOK", .right), ("NODE", .left), ("REQUEST", .left), ("OUTCOME", .left),
                ("REPLICAS", .left), ("KEY", .left),
            ]
        ) {
            [
                LocalStatusTable.uptime($0.agoMilliseconds), "\(grouped(Int($0.microseconds / 1_000))) ms", $0.node,
                $0.operation,
                $0.outcome, $0.replicas.isEmpty ? "-" : $0.replicas.joined(separator: ","), $0.key.path,
            ]
        }
    }
}

struct ClusterHotCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hot", abstract: "Show the most requested keys.",
        discussion: """
            The rates are estimated from one request in 32 of about the last minute.

            Examples:
              coterie cluster hot
              coterie cluster hot --limit 3 --json
            """)

    @OptionGroup var options: RequestListOptions

    func run() async throws {
        let rates = Dictionary(
            try await options.reports().flatMap(\.hot).map { ($0.key, $0.requestsPerSecond) }, uniquingKeysWith: +)
        try options.print(
            rates.map(RequestReport.Hot.init).sorted {
                ($1.requestsPerSecond, $0.key.path) < ($0.requestsPerSecond, $1.key.path)
            },
            none: "no key stands out", [("REQUESTS/S", .right), ("KEY", .left)]
        ) { [grouped(Int($0.requestsPerSecond.rounded(.up))), $0.key.path] }
    }
}

extension RequestReport.Key {
    fileprivate var path: String { "\(type)/\(bucket)/\(key)" }
}
