// `coterie bcounter`.

import ArgumentParser
import CoterieClient
import CoterieConfig
import CoterieTypes

struct BoundedCounterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bcounter",
        abstract: "Use a bounded counter, which stays at or above zero even in a network partition.",
        discussion: """
            Keys are in the bucket type bcounters unless --type names another. What is taken is taken once. Where \
            nobody that can be reached has a right to so many units, nothing is taken: exit code 6. A take whose \
            outcome is unknown may have happened.

            Examples:
              coterie bcounter add stock lamps 10
              coterie bcounter take stock lamps
              coterie bcounter get stock lamps
            """,
        subcommands: [Add.self, Take.self, Get.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<BoundedCounter> {
        TypedRequest(arguments, BoundedCounter.self, bucketType: "bcounters")
    }

    /// Amounts are positive.
    static func check(_ amount: Int64) throws {
        guard amount > 0 else { throw ValidationError("an amount is 1 or more, not \(amount)") }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Add units.",
            discussion: """
                Examples:
                  coterie bcounter add stock lamps 10
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "How many.") var amount: Int64 = 1

        func validate() throws { try BoundedCounterCommand.check(amount) }

        func run() async throws {
            try await BoundedCounterCommand.request(arguments).update(updating, done: "+\(amount)") {
                try await $0.add(amount, id: $1, options: $2)
            }
        }
    }

    struct Take: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "take", abstract: "Take units if enough are available.",
            discussion: """
                Examples:
                  coterie bcounter take stock lamps 2
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "How many.") var amount: Int64 = 1

        func validate() throws { try BoundedCounterCommand.check(amount) }

        func run() async throws {
            try await BoundedCounterCommand.request(arguments).update(updating, done: "taken \(amount)") {
                try await $0.take(amount, id: $1, options: $2)
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Print how many units there are.",
            discussion: """
                Examples:
                  coterie bcounter get stock lamps
                  coterie bcounter get stock lamps --json
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws { try await BoundedCounterCommand.request(arguments).read { ["\($0.amount)"] } }
    }
}
