// `coterie keys`.

import ArgumentParser
import CoterieClient
import CoterieCommandSupport
import CoterieHTTP
import CoterieServer
import NIOCore

struct KeysCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "List the keys of a bucket, one a line.",
        discussion: """
            Keys are printed as they are found, each once and in no order. A key with control characters is printed as \
            a JSON string, and one that is not UTF-8 as {"base64":"…"}. A listing that cannot be completed ends with \
            an error.

            Examples:
              coterie keys carts
              coterie keys carts --prefix a | sort
              coterie keys redis --type redis --prefix session: --json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The bucket.") var bucket: String

    @Option(name: .long, help: ArgumentHelp("The bucket type.", valueName: "type"))
    var type = "default"

    @Option(name: .long, help: ArgumentHelp("List only the keys that begin with this text.", valueName: "text"))
    var prefix: String?

    @Flag(name: .long, help: "Print one JSON object for each key.")
    var json = false

    func run() async throws {
        try await DataSession.run(cluster, json: json) { session in
            var output = try ExportFile("-")
            defer { output.discard() }
            do {
                for try await key in session.client.bucket(bucket, type: type).keys(prefix: prefix ?? "") {
                    try output.write(
                        (json ? JSONValue.object(["key": JSONValue(bytes: key)]).line : key.shownLine) + "\n")
                }
                try output.finish()
            } catch is ExportFile.ReaderGone {
                return
            }
        }
    }
}
