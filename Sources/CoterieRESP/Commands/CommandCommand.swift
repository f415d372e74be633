// COMMAND: the table as Redis' clients want it.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

extension RESPClient {
    func command(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count > 1 else { return .answer(.array(Command.all.map(\.description))) }
        let names = arguments.dropFirst(2)
        switch arguments.word(1) {
        case "COUNT": return .answer(.count(Command.all.count))
        case "LIST": return .answer(.array(Command.all.map { .string($0.name.lowercased()) }))
        case "INFO":
            if names.isEmpty { return .answer(.array(Command.all.map(\.description))) }
            return .answer(.array(names.map { Command.named($0)?.description ?? .nullArray }))
        case "DOCS":
            let wanted = names.isEmpty ? Command.all : names.compactMap { Command.named($0) }
            return .answer(.map(wanted.flatMap { [.string($0.name.lowercased()), $0.documentation] }))
        default:
            throw .bad(
                "unknown subcommand '\(arguments.text(1).prefix(64))'. COMMAND has COUNT, LIST, INFO and DOCS")
        }
    }
}

extension Command {
    /// Name, arity, flags and places of keys; what Redis adds behind them is empty.
    fileprivate var description: RESPValue {
        let places = keys
        return .array([
            .string(name.lowercased()), .count(arity), .set([.simple(isWrite ? "write" : "readonly")]),
            .count(places.first), .count(places.last), .count(places.step), .set([]), .array([]), .array([]),
            .array([]),
        ])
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
