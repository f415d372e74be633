// `coterie map`.

import ArgumentParser
import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoterieTypes
import NIOCore

struct MapCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "map", abstract: "Update and remove fields that are replicated types themselves.",
        discussion: """
            Keys are in the bucket type maps unless --type names another. A field's name ends in its type: _counter, \
            _set, _register, _flag, _map, _gset, _hll, _max, _min. An update is FIELD=VALUE, which adds to counters \
            and sets, or JSON, as over HTTP. What is written to a field while it is removed stays.

            Examples:
              coterie map update users alice visits_counter=1 groups_set=staff
              coterie map update users alice '{"groups_set": {"remove": "staff"}}'
              coterie map get users alice
              coterie map get users alice visits_counter
              coterie map remove users alice groups_set
            """,
        subcommands: [Update.self, Remove.self, Get.self, Count.self])

    static func request(_ arguments: TypedKeyArguments) -> TypedRequest<ReplicatedMap> {
        TypedRequest(arguments, ReplicatedMap.self, bucketType: "maps")
    }

    /// An operation from its JSON; a wrong one is wrong use.
    static func operation(_ json: String) throws -> MapOperation {
        do {
            return try MapOperation(
                decoding: TypeJSON.update(ByteBuffer(string: json), of: "map").operation, as: "the operation")
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    struct Update: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "update", abstract: "Update fields of a map.",
            discussion: """
                Examples:
                  coterie map update users alice visits_counter=1 news_flag=enable
                  coterie map update users alice '{"m_map": {"update": {"n_counter": 1}}}'
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @Argument(
            help: ArgumentHelp(
                "Fields and what is added or assigned: visits_counter=1; or one JSON object: {\"visits_counter\": 1}.",
                valueName: "field=value"))
        var fields: [String]

        func run() async throws {
            let update = try MapCommand.operation("{\"update\": \(try MapWords.json(fields))}")
            let count = update.updates.count
            let done = count == 1 ? "updated 1 field" : "updated \(count) fields"
            try await MapCommand.request(arguments).update(updating, done: done) {
                try await $0.update(update, id: $1, options: $2)
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Remove fields from a map.",
            discussion: """
                Examples:
                  coterie map remove users alice visits_counter m_map
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var updating: UpdateFlags
        @OptionGroup var seen: SeenFlag
        @Argument(help: "The fields, such as n_counter.") var fields: [String]

        func run() async throws {
            let operation = try MapCommand.operation("{\"remove\": \(try JSONText.of(fields))}")
            try await MapCommand.request(arguments).remove(fields, "field", updating, seen, operation) { name, value in
                value.entries.contains { "\(String(buffer: $0.field.name))_\($0.field.type)" == name }
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Print a map, or one field of it, as JSON.",
            discussion: """
                Examples:
                  coterie map get users alice
                  coterie map get users alice visits_counter
                """)

        @OptionGroup var arguments: TypedKeyArguments
        @OptionGroup var page: PageFlag
        @Argument(help: "The field, such as n_counter.") var field: String?

        func run() async throws {
            let named = try? field.map { try MapCommand.operation("{\"remove\": \(try JSONText.of([$0]))}").removes }
            try await MapCommand.request(arguments).read(hasNothing: true, names: named?.map(\.name), page: page) {
                value in
                if value.entries.isEmpty { return field == nil ? [] : nil }
                let json = try TypeJSON.value(value.canonicalBytes(), of: "map")
                guard let field else { return [json.line] }
                guard case .object(let members) = json, let found = members[field] else { return nil }
                return [found.line]
            }
        }
    }

    struct Count: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "count", abstract: "Print how many fields a map has, without those within its fields.",
            discussion: """
                Examples:
                  coterie map count users alice
                """)

        @OptionGroup var arguments: TypedKeyArguments

        func run() async throws { try await MapCommand.request(arguments).count() }
    }
}
