// `coterie set`.

import ArgumentParser
import CoterieClient
import CoterieConfig
import CoterieTypes
import NIOCore

struct SetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Add and remove elements of a set; an addition wins over a concurrent removal.",
        discussion: """
            Keys are in the bucket type sets unless --type names another. Elements that are given together are added \
            or removed in one event. contains ends with exit code 3 where the element is not there.

            Examples:
              coterie set add users online alice bob
              coterie set members users online
              coterie set contains users online alice
              coterie set remove users online bob
              coterie set remove users online bob --context AQEB…
            """,
        subcommands: [Add.self, Remove.self, Members.self, Contains.self, Count.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<ReplicatedSet> {
        TypedRequest(arguments, ReplicatedSet.self, bucketType: "sets")
    }

    private static func count(_ elements: [String]) -> String {
        elements.count == 1 ? "1 element" : "\(elements.count) elements"
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Add elements to a set.",
            discussion: """
                Examples:
                  coterie set add users online alice bob
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(help: "The elements.") var elements: [String]

        func run() async throws {
            let operation = SetOperation(adds: elements.map { ByteBuffer(string: $0) })
            try await SetCommand.request(arguments).update(updating, done: "added \(SetCommand.count(elements))") {
                try await $0.update(operation, id: $1, options: $2)
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Remove elements from a set.",
            discussion: """
                Examples:
                  coterie set remove users online bob
                  coterie set remove users online bob --context AQEB…
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @OptionGroup var seen: SeenFlag
        @Argument(help: "The elements.") var elements: [String]

        func run() async throws {
            let operation = SetOperation(removes: elements.map { ByteBuffer(string: $0) })
            try await SetCommand.request(arguments).remove(elements, "element", updating, seen, operation) {
                $1.contains(ByteBuffer(string: $0))
            }
        }
    }

    struct Members: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "members", abstract: "Print the elements of a set, one a line, in the order of their bytes.",
            discussion: """
                Examples:
                  coterie set members users online
                  coterie set members users online --page 3/100
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var page: PageFlag

        func run() async throws { try await SetCommand.request(arguments).read(page: page) { $0.map(\.shownLine) } }
    }

    struct Count: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "count", abstract: "Print how many elements a set has.",
            discussion: """
                Examples:
                  coterie set count users online
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws { try await SetCommand.request(arguments).count() }
    }

    struct Contains: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "contains", abstract: "Check whether an element is in a set.",
            discussion: """
                Examples:
                  coterie set contains users online alice
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @Argument(help: "The element.") var element: String

        func run() async throws {
            let wanted = ByteBuffer(string: element)
            try await SetCommand.request(arguments).read(names: [wanted]) { $0.contains(wanted) ? ["yes"] : nil }
        }
    }
}
