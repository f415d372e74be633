// `coterie explain`: the replicas of one key, event by event.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieDataCommands
import CoterieRing
import Foundation
import NIOCore

struct ExplainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Show what each replica of a key holds, and the events behind it.",
        discussion: """
            Queries each owner of the key directly, without a quorum or read repair. Each event (a write, an update, \
            a delete) has a row: the node that created it, its content, which replicas have it, and what it replaced. \
            The key's recent merges follow: concurrent states that met, and values that a type's rule discarded. \
            Exits with 3 if no replica knows the key, and with 69 if none can be reached.

            Examples:
              coterie explain carts alice
              coterie explain users alice --type sets
              coterie explain carts alice --dot | dot -Tsvg > alice.svg
              coterie explain carts alice --json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The bucket.") var bucket: String
    @Argument(help: "The key.") var key: String

    @Option(name: .customLong("type"), help: ArgumentHelp("The bucket type (default: default).", valueName: "type"))
    var givenType: String?

    private var type: String { givenType ?? "default" }

    @Flag(name: .long, help: "Print one JSON object.")
    var json = false

    @Flag(name: .long, help: "A graph for Graphviz.")
    var dot = false

    @Flag(name: .long, help: "Draw with ASCII characters only.")
    var ascii = false

    func validate() throws {
        if json, dot { throw ValidationError("--json and --dot exclude each other.") }
    }

    func run() async throws {
        let query =
            "?type=\(AdminClient.encoded(type))&bucket=\(AdminClient.encoded(bucket))&key=\(AdminClient.encoded(key))"
        let client = AdminClient(cluster: try cluster.find())
        let lookup = try await client.get("/admin/ring" + query, as: RingLookup.self).answer
        let answers = try await Self.ask(lookup.primaries, "/admin/explain" + query, as: client)
        let reports = answers.compactMap(\.told)
        let picture = KeyPicture(
            answers, bucketType: type, datatype: reports.first?.datatype ?? "?", bucket: bucket, key: key)
        let output = Output.standard
        if json {
            output.line(try JSONText.of(picture))
        } else if dot {
            for line in PictureDOT.lines(picture) { output.line(line) }
        } else {
            for line in PictureText(picture: picture, output: output, isASCII: ascii).lines { output.line(line) }
        }
        guard !reports.isEmpty else {
            throw CommandFailure(.unreachable, json || dot ? "" : "no owner of the key answered")
        }
        guard picture.events.isEmpty else { return }
        var text = ""
        if givenType == nil, !json, !dot {
            try await DataSession.run(cluster, RequestFlags.parse([]), isWrite: false) { session in
                // The layout comes with the first answer.
                _ = try? await session.client.bucket(bucket).get(key)
                text = await Namesakes.hint(bucket, key, besides: type, session.client)
            }
        }
        throw CommandFailure(
            .notFound, text.isEmpty ? "" : "nothing is known of \(bucket.printable)/\(key.printable)\(text)")
    }

    /// All owners at once, in their order.
    private static func ask(
        _ owners: [RingLookup.Place], _ path: String, as client: AdminClient
    ) async throws -> [ReplicaAnswer] {
        try await withThrowingTaskGroup(of: (Int, ReplicaAnswer).self) { group in
            for (index, owner) in owners.enumerated() {
                group.addTask { (index, try await ask(owner, path, as: client)) }
            }
            var answers: [Int: ReplicaAnswer] = [:]
            for try await (index, answer) in group { answers[index] = answer }
            return owners.indices.compactMap { answers[$0] }
        }
    }

    private static func ask(
        _ owner: RingLookup.Place, _ path: String, as client: AdminClient
    ) async throws -> ReplicaAnswer {
        guard let endpoint = try? Endpoint.parse(owner.http) else {
            return .silent(node: owner.name, why: "its address \(owner.http) cannot be read")
        }
        do {
            let answer = try await HTTPCall(
                endpoint: endpoint, path: path, timeout: client.timeout, security: client.cluster.security
            ).perform()
            if let denial = answer.denial { throw denial }
            guard answer.status == 200 else {
                let text = answer.text.trimmingCharacters(in: .whitespacesAndNewlines)
                return .silent(node: owner.name, why: "status \(answer.status): \(text)")
            }
            return .report(
                try JSONDecoder().decode(ReplicaReport.self, from: Data(answer.body.readableBytesView)))
        } catch let error as HTTPCallError {
            return .silent(node: owner.name, why: "\(error)")
        } catch is DecodingError {
            return .silent(node: owner.name, why: "it answers what this version does not understand")
        }
    }
}
