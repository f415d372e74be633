// COMMAND: the table as Redis' clients want it. Cluster clients find a command's keys by it.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

extension RESPClient {
    func command(_ arguments: Arguments) throws(RESPError) -> Step {
        let names = arguments.dropFirst(2)
        switch (arguments.count > 1 ? arguments.word(1) : "INFO", names.count) {
        case ("COUNT", 0): return .answer(.count(Command.all.count))
        case ("LIST", _): return .answer(.array(try Self.listed(by: arguments).map { .string($0.name.lowercased()) }))
        case ("INFO", 0): return .answer(.array(Command.all.map(\.description)))
        case ("INFO", _): return .answer(.array(try Self.named(names).map { $0?.description ?? .null }))
        case ("DOCS", _):
            let wanted = names.isEmpty ? Command.all : try Self.named(names).compactMap(\.self)
            return .answer(.map(wanted.flatMap { [.string($0.name.lowercased()), $0.documentation] }))
        case ("GETKEYS", 1...): return .answer(.array(try Self.keys(of: Arguments(Array(names)))))
        case ("HELP", 0):
            let subcommands = [
                "COUNT", "DOCS [<name> ...]", "GETKEYS <command> [<argument> ...]", "INFO [<name> ...]",
                "LIST [FILTERBY MODULE <name>|ACLCAT <category>|PATTERN <pattern>]",
            ]
            return .answer(.help(for: "COMMAND", subcommands))
        default: throw .subcommand(of: arguments, known: ["COUNT", "GETKEYS", "HELP"])
        }
    }

    /// A short name stands for a long answer, so their number is bounded.
    private static func named(_ names: ArraySlice<ByteBuffer>) throws(RESPError) -> [Command?] {
        guard names.count <= 1_000 else { throw .bad("at most 1000 commands at once") }
        return names.map(Command.named)
    }

    private static func listed(by arguments: Arguments) throws(RESPError) -> [Command] {
        if arguments.count == 2 { return Command.all }
        guard arguments.count == 5, arguments.word(2) == "FILTERBY" else { throw .syntax }
        let wanted = arguments.text(4).lowercased()
        switch arguments.word(3) {
        case "MODULE": return []
        case "ACLCAT": return Command.all.filter { $0.categories.contains(wanted) }
        case "PATTERN":
            let pattern = try Pattern(ByteBuffer(string: wanted))
            return Command.all.filter { pattern.matches(ByteBuffer(string: $0.name.lowercased())) }
        default: throw .syntax
        }
    }

    private static func keys(of arguments: Arguments) throws(RESPError) -> [RESPValue] {
        guard let command = Command.named(arguments[0]) else { throw .bad("Invalid command specified") }
        guard command.keys != .none else { throw .bad("The command has no key arguments") }
        guard command.words.contains(arguments.count) else {
            throw .bad("Invalid number of arguments specified for command")
        }
        let places = command.keys.places(in: arguments)
        guard !places.isEmpty || command.group == .scripting else {
            throw .bad("Invalid arguments specified for command")
        }
        return places.map { .bulk(arguments[$0]) }
    }
}

extension Command {
    /// It has no tips and no subcommands. Without tips a client sends a command to one node, which answers for the whole cluster.
    fileprivate var description: RESPValue {
        .array([
            .string(name.lowercased()), .count(arity), .set(flags.map { .simple($0) }), .count(keys.first),
            .count(keys.last),
            .count(keys.step), .set(categories.map { .simple("@" + $0) }), .set([]), .set(keySpecifications), .set([]),
        ])
    }

    private var onlyReads: Bool {
        !isWrite && (keys != .none && group != .transactions || Self.listing.contains { $0 === self })
    }
    private var blocks: Bool { data?.timeout != nil }

    private var flags: [String] {
        let flags: KeyValuePairs = [
            "write": isWrite, "readonly": onlyReads, "pubsub": group == .pubsub,
            "noscript": data == nil || group == .scripting,
            "blocking": blocks, "no_auth": !needsLogin, "movablekeys": keys.counter != nil,
        ]
        return flags.filter(\.value).map(\.key)
    }

    /// Redis' ACL categories, as far as the table tells them.
    fileprivate var categories: [String] {
        let family: String? =
            switch group {
            case .generic: "keyspace"
            case .sortedSet: "sortedset"
            case .transactions: "transaction"
            case .server, .cluster, .coterie: nil
            default: group.rawValue
            }
        return [isWrite ? "write" : onlyReads ? "read" : nil, family, blocks ? "blocking" : nil].compactMap(\.self)
    }

    private var keySpecifications: [RESPValue] {
        func specification(from place: Int, writes: Bool, _ type: String, _ search: RESPValue) -> RESPValue {
            .fields([
                "flags": .set([.simple(writes ? "RW" : "RO")]),
                "begin_search": .fields(["type": .string("index"), "spec": .fields(["index": .count(place)])]),
                "find_keys": .fields(["type": .string(type), "spec": search]),
            ])
        }
        var all: [RESPValue] = []
        if keys.first > 0 {
            let last = keys.last < 0 ? keys.last : keys.last - keys.first
            let range = RESPValue.fields(["lastkey": .count(last), "keystep": .count(keys.step), "limit": .count(0)])
            all.append(specification(from: keys.first, writes: isWrite, "range", range))
        }
        if let counter = keys.counter {
            let counted = RESPValue.fields(["keynumidx": .count(0), "firstkey": .count(1), "keystep": .count(1)])
            all.append(
                specification(from: counter, writes: data?.writes(keyAt: counter + 1) ?? isWrite, "keynum", counted))
        }
        return all
    }

    /// What redis-cli shows while one types. The syntax stands as one argument.
    fileprivate var documentation: RESPValue {
        var fields: [RESPValue] = [
            .string("summary"), .string(summary), .string("since"), .string("1.0.0"), .string("group"),
            .string(group.rawValue),
        ]
        if !syntax.isEmpty {
            let argument: RESPValue = .map([
                .string("name"), .string(syntax), .string("type"), .string("string"), .string("display_text"),
                .string(syntax),
            ])
            fields += [.string("arguments"), .array([argument])]
        }
        return .map(fields)
    }
}
