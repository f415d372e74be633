// `coterie delete`.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieWire

struct DeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete a key.",
        discussion: """
            With --context, deletes the values that the context covers; without it, those that a quorum read finds. \
            Concurrent writes stay. Deleting an absent key is not an error.

            Examples:
              coterie delete carts alice
              context=$(coterie get carts alice --print-context)
              coterie delete carts alice --context $context
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var flags: RequestFlags

    @Argument(help: "The bucket.") var bucket: String
    @Argument(help: "The key.") var key: String

    @Option(name: .long, help: ArgumentHelp("Delete the values that this context covers.", valueName: "context"))
    var context: String?

    @Flag(name: .long, help: "Show the values that are there afterwards.")
    var returnBody = false

    @OptionGroup var operation: OperationFlag

    @Option(
        name: .long, help: ArgumentHelp("Delete only if the key still has exactly this context.", valueName: "context"))
    var ifUnmodified: String?

    func run() async throws {
        try await DataSession.run(cluster, flags, isWrite: true) { try await perform($0) }
    }

    private func perform(_ session: DataSession) async throws {
        let handle = session.client.bucket(bucket, type: flags.type)
        guard flags.ttl == nil else { throw CommandFailure(.usage, "--ttl: a delete takes none, it deletes at once") }
        var options = flags.options
        options.returnBody = returnBody
        let stored = try await handle.delete(
            key, context: try context.map { try handle.context($0, for: key) },
            condition: try ifUnmodified.map { .unchanged(since: try handle.context($0, for: key)) },
            id: try operation.id, options: options)
        try WriteOutput(
            name: KeyName(type: flags.type, bucket: bucket, key: key), flags: flags, cluster: cluster,
            names: MemberNames(session.client.layout)
        ).show(stored, verb: "deleted")
    }
}
