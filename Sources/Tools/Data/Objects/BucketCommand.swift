// `coterie bucket`: what concerns a whole bucket.

import ArgumentParser
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing

struct BucketCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bucket", abstract: "Drop buckets.",
        discussion: """
            Examples:
              coterie bucket drop carts
            """,
        subcommands: [Drop.self])

    struct Drop: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drop", abstract: "Delete every key of a bucket.",
            discussion: """
                Lists the keys at every member that can be reached, and deletes them, until no member lists any. Stop the \
                bucket's writers first. An interrupted drop can be run again. The bucket's properties stay.

                Examples:
                  coterie bucket drop carts
                  coterie bucket drop pages --type counters --yes
                """)

        @OptionGroup var cluster: ClusterOptions
        @Argument(help: "The bucket.") var bucket: String
        @Option(name: .long, help: ArgumentHelp("The bucket type.", valueName: "type"))
        var type = BucketType.defaultName
        @OptionGroup var confirmation: Confirmation

        func run() async throws {
            let name = "\(type)/\(bucket)".printable
            try await DataSession.run(cluster, try RequestFlags.parse([]), isWrite: true) { session in
                let drop = try await BucketDrop(session, type: type, bucket: bucket)
                try confirmation.require("this deletes every key of \(name) for ever", byTyping: bucket)
                let unasked = try await drop.run()
                for member in unasked {
                    Output.error.line(
                        "warning: \(member) could not list its keys; drop the bucket again when it can, for writes that only it has"
                    )
                }
                Output.standard.line("\(name): deleted \(drop.tally)")
            }
        }
    }
}
