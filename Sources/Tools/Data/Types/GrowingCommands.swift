// `coterie gset` and `coterie hll`: elements that are only added, kept or counted.

import ArgumentParser
import CoterieClient
import CoterieConfig
import CoterieTypes
import NIOCore

struct GrowOnlySetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gset", abstract: "Add elements to a set from which none is ever removed.",
        discussion: """
            Keys are in the bucket type gsets unless --type names another.

            Examples:
              coterie gset add badges alice first-login
              coterie gset members badges alice
            """,
        subcommands: [Add.self, Members.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<GrowOnlySet> {
        TypedRequest(arguments, GrowOnlySet.self, bucketType: "gsets")
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Add elements, all in one event.",
            discussion: """
                Examples:
                  coterie gset add badges alice first-login
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "The elements.") var elements: [String]

        func run() async throws {
            let done = elements.count == 1 ? "added 1 element" : "added \(elements.count) elements"
            try await GrowOnlySetCommand.request(arguments).update(updating, done: done) {
                try await $0.update(ElementList(elements.map { ByteBuffer(string: $0) }), id: $1, options: $2)
            }
        }
    }

    struct Members: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "members", abstract: "Print the elements, one a line, in the order of their bytes.",
            discussion: """
                Examples:
                  coterie gset members badges alice
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws {
            try await GrowOnlySetCommand.request(arguments).read { $0.map(\.shownLine) }
        }
    }
}

struct DistinctCountCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hll", abstract: "Estimate the number of distinct elements in at most 12 kB (HyperLogLog).",
        discussion: """
            Keys are in the bucket type hlls unless --type names another.

            Examples:
              coterie hll add visitors today alice bob
              coterie hll get visitors today
            """,
        subcommands: [Add.self, Get.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<DistinctCount> {
        TypedRequest(arguments, DistinctCount.self, bucketType: "hlls")
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Count elements; one that was counted before changes nothing.",
            discussion: """
                Examples:
                  coterie hll add visitors today alice bob
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "The elements.") var elements: [String]

        func run() async throws {
            let done = elements.count == 1 ? "counted 1 element" : "counted \(elements.count) elements"
            try await DistinctCountCommand.request(arguments).update(updating, done: done) {
                try await $0.update(
                    DistinctAddition(ElementList(elements.map { ByteBuffer(string: $0) })), id: $1, options: $2)
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Print the estimated number of distinct elements.",
            discussion: """
                Examples:
                  coterie hll get visitors today
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws { try await DistinctCountCommand.request(arguments).read { ["\($0)"] } }
    }
}
