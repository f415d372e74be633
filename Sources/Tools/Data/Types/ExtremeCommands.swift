// `coterie max` and `coterie min`.

import ArgumentParser
import CoterieClient
import CoterieConfig
import CoterieTypes

struct MaxCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "max", abstract: "Keep the greatest number that anybody offers.",
        discussion: """
            Keys are in the bucket type maxima unless --type names another. Before the first offer there is none: \
            exit code 3.

            Examples:
              coterie max offer records throughput 23300
              coterie max get records throughput
            """,
        subcommands: [Offer.self, Get.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<ReplicatedMaximum> {
        TypedRequest(arguments, ReplicatedMaximum.self, bucketType: "maxima")
    }

    struct Offer: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "offer", abstract: "Offer a number.",
            discussion: """
                Examples:
                  coterie max offer records throughput 23300
                  coterie max offer records temperature -- -4
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "The number.") var number: Int64

        func run() async throws {
            try await MaxCommand.request(arguments).update(updating, done: "offered \(number)") {
                try await $0.update(number, id: $1, options: $2)
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Print the greatest number.",
            discussion: """
                Examples:
                  coterie max get records throughput
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws {
            try await MaxCommand.request(arguments).read(hasNothing: true) { $0.map { ["\($0)"] } ?? [] }
        }
    }
}

struct MinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "min", abstract: "Keep the least number that anybody offers.",
        discussion: """
            Keys are in the bucket type minima unless --type names another. Before the first offer there is none: \
            exit code 3.

            Examples:
              coterie min offer records latency 12
              coterie min get records latency
            """,
        subcommands: [Offer.self, Get.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<ReplicatedMinimum> {
        TypedRequest(arguments, ReplicatedMinimum.self, bucketType: "minima")
    }

    struct Offer: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "offer", abstract: "Offer a number.",
            discussion: """
                Examples:
                  coterie min offer records latency 12
                  coterie min offer records temperature -- -4
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "The number.") var number: Int64

        func run() async throws {
            try await MinCommand.request(arguments).update(updating, done: "offered \(number)") {
                try await $0.update(number, id: $1, options: $2)
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Print the least number.",
            discussion: """
                Examples:
                  coterie min get records latency
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws {
            try await MinCommand.request(arguments).read(hasNothing: true) { $0.map { ["\($0)"] } ?? [] }
        }
    }
}
