// `coterie type`: the bucket types of a cluster.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes

struct TypeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "type", abstract: "List, show, create, change and drop bucket types.",
        discussion: """
            Examples:
              coterie type list
              coterie type show sets
            """,
        subcommands: [List.self, Show.self, Create.self, Change.self, DropTypeCommand.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the bucket types of a cluster.",
            discussion: """
                Examples:
                  coterie type list
                  coterie type list --json
                """)

        @OptionGroup var cluster: ClusterOptions
        @Flag(name: .long, help: "Print one JSON object.")
        var json = false

        func run() async throws {
            let types = try await TypeCommand.types(cluster)
            if json { return Output.standard.line(try JSONText.of(["types": types])) }
            for line in TypeCommand.lines(types, on: .standard) { Output.standard.line(line) }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show one bucket type: its replicas, its type, its properties.",
            discussion: """
                Examples:
                  coterie type show sets
                  coterie type show sets --json
                """)

        @OptionGroup var cluster: ClusterOptions
        @Argument(help: "The bucket type.") var name: String
        @Flag(name: .long, help: "Print one JSON object.")
        var json = false

        func run() async throws {
            let remote = try await TypeProperties(of: name, on: cluster)
            let (type, properties) = (remote.type, try await remote.read())
            if json { return Output.standard.line(try JSONText.of(["props": properties])) }
            Output.standard.line("\(type.name): \(type.type), n=\(type.n)")
            Output.standard.line("  \(PictureText.rule(of: type.type))")
            for (name, value) in properties.sorted(by: { $0.key < $1.key }) {
                Output.standard.line("  \(Output.standard.styled(name, .dim)) \(value.line)")
            }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set properties of a bucket type, such as its default quorums.",
            discussion: """
                They hold for all its buckets that do not set their own. The value null removes a property's override.

                Examples:
                  coterie type set default r=2 w=2 sloppy_quorum=false
                  coterie type set lww r=local_quorum w=local_quorum
                """)

        @OptionGroup var cluster: ClusterOptions
        @Argument(help: "The bucket type.") var name: String
        @Argument(help: ArgumentHelp("Properties, as coterie type show names them.", valueName: "name=value"))
        var properties: [String]

        func run() async throws {
            try await TypeProperties(of: name, on: cluster).set(properties)
            Output.standard.line("\(name) has \(properties.joined(separator: " ").printable)")
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create a bucket type.",
            discussion: """
                How many replicas its keys have and what concurrent writes become are fixed from then on. The members decide \
                it like any change of the layout; where another one must end first, this waits.

                Examples:
                  coterie type create votes type=counter
                  coterie type create wishes type=map n=3
                  coterie type create locks type=lww ordered=all
                """)

        @OptionGroup var cluster: ClusterOptions
        @Argument(help: "The bucket type.") var name: String
        @Argument(
            help: ArgumentHelp(
                "type: what concurrent writes become, such as siblings, lww, counter, set or map; n: how many replicas "
                    + "(default: the cluster's); ordered: which requests are ordered commands (all, default or off).",
                valueName: "name=value"))
        var properties: [String]

        func validate() throws { _ = try description() }

        func run() async throws {
            let wanted = try description()
            let known = try cluster.find()
            _ = try await Deciding(cluster: known).decide("/admin/types", wanted)
            guard let type = try await TypeCommand.types(cluster).first(where: { $0.name == name }) else {
                return Output.standard.line("\(name) is decided, and this node has yet to learn it")
            }
            Output.standard.line("\(type.name) is there: \(type.type), n=\(type.n)")
        }

        private func description() throws -> BucketTypeDescription {
            var wanted = BucketTypeDescription(name: name, type: "siblings")
            let names = properties.map { $0.prefix { $0 != "=" } }
            guard Set(names).count == names.count else {
                throw ValidationError("each of type, n and ordered is given once")
            }
            for property in properties {
                let parts = property.split(separator: "=", maxSplits: 1).map(String.init)
                switch (parts.first, parts.count) {
                // Which types there are the nodes know, whose program may have added its own.
                case ("type", 2): wanted.type = parts[1]
                case ("n", 2):
                    guard let n = Int(parts[1]) else { throw ValidationError("\(property): n is a number of replicas") }
                    wanted.n = n
                case ("ordered", 2): wanted.ordered = parts[1]
                default: throw ValidationError("\(property): give type=TYPE, n=COUNT or ordered=MODE")
                }
            }
            return wanted
        }
    }

    /// The bucket types as a node tells them.
    static func types(_ options: ClusterOptions) async throws -> [LayoutDescription.BucketType] {
        try await AdminClient(cluster: options.find()).get("/admin/layout", as: LayoutDescription.self).answer
            .bucketTypes
    }

    static func lines(_ types: [LayoutDescription.BucketType], on output: Output) -> [String] {
        var columns = Columns([("NAME", .left), ("TYPE", .left), ("N", .right), ("CONCURRENT WRITES", .left)])
        for type in types {
            columns.add([
                type.name, type.type, "\(type.n)", output.styled(summary(of: type.type), .dim),
            ])
        }
        return columns.lines(on: output)
    }

    /// What concurrent writes become, in a few words.
    private static func summary(of type: String) -> String {
        switch type {
        case ReplicatedSiblings.name: "are all kept, side by side"
        case LastWriterWins.name, ReplicatedRegister.name: "the later one is shown"
        case ReplicatedCounter.name: "add up"
        case ReplicatedSet.name: "an addition survives a remove that has not seen it"
        case GrowOnlySet.name: "all elements are there"
        case ReplicatedFlag.name: "on wins"
        case ReplicatedMaximum.name: "the greatest number counts"
        case ReplicatedMinimum.name: "the least number counts"
        case DistinctCount.name: "all elements are counted, each once"
        case ReplicatedMap.name: "each field by its own type"
        case BoundedCounter.name: "add up, and never take more than there is"
        case RedisUnion.name: "what Redis' commands make of them"
        default: "what the type's program makes of them"
        }
    }

    static func unknown(_ name: String, _ types: [LayoutDescription.BucketType]) -> CommandFailure {
        let names = types.map(\.name)
        return CommandFailure(
            .notFound,
            "there is no bucket type \(name)\(NearestName.suggestion(for: name, among: names)) "
                + "(there are: \(names.joined(separator: ", ")))")
    }
}
