// CLIENT: this connection, and the others of its node.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import NIOCore

extension RESPClient {
    func client(_ arguments: Arguments) throws(RESPError) -> Step {
        // A word that is no subcommand could break the line of `CLIENT LIST`.
        if Self.subcommands.contains(arguments.word(1)) { lastCommand = "CLIENT|" + arguments.text(1) }
        switch (arguments.word(1), arguments.count) {
        case ("ID", 2): return .answer(.count(id))
        case ("GETNAME", 2): return .answer(name.readableBytes == 0 ? .null : .bulk(name))
        case ("SETNAME", 3): try setName(arguments[2])
        case ("SETINFO", 4): try setLibrary(arguments)
        // Nothing is evicted here, and no key has a time of last use.
        case ("NO-EVICT", 3), ("NO-TOUCH", 3): guard ["ON", "OFF"].contains(arguments.word(2)) else { throw .syntax }
        case ("INFO", 2): return .answer(.text(try statistics.clients.connection(of: self).line))
        case ("LIST", _): return try listClients(arguments)
        case ("HELP", 2):
            let subcommands = [
                "GETNAME", "ID", "INFO", "LIST [TYPE NORMAL|MASTER|REPLICA|PUBSUB] [ID <id> ...]", "NO-EVICT ON|OFF",
                "NO-TOUCH ON|OFF",
                "SETINFO LIB-NAME|LIB-VER <value>", "SETNAME <name>",
            ]
            return .answer(.help(for: "CLIENT", subcommands))
        default:
            throw .subcommand(of: arguments, known: Self.subcommands)
        }
        return .answer(.ok)
    }

    private static let subcommands: [Word] = [
        "ID", "GETNAME", "SETNAME", "SETINFO", "NO-EVICT", "NO-TOUCH", "INFO", "LIST", "HELP",
    ]

    func setName(_ name: ByteBuffer) throws(RESPError) { self.name = try Self.label(name, "Client names") }

    private func setLibrary(_ arguments: Arguments) throws(RESPError) {
        let connection = try statistics.clients.connection(of: self)
        switch arguments.word(2) {
        case "LIB-NAME": connection.library.name = String(buffer: try Self.label(arguments[3], "lib-name"))
        case "LIB-VER": connection.library.version = String(buffer: try Self.label(arguments[3], "lib-ver"))
        default: throw .bad("Unrecognized option '\(arguments.text(2).prefix(64))'")
        }
    }

    /// A word that can stand in a line of `CLIENT LIST`.
    private static func label(_ word: ByteBuffer, _ what: String) throws(RESPError) -> ByteBuffer {
        guard word.readableBytes <= 256, word.readableBytesView.allSatisfy({ (33 ... 126).contains($0) }) else {
            throw .bad("\(what) cannot contain spaces, newlines or special characters.")
        }
        return word.detached
    }

    /// Without the role monitor, a user sees its own connections.
    private func listClients(_ arguments: Arguments) throws(RESPError) -> Step {
        let isWanted = try Self.filter(of: arguments)
        let (seesAll, user) = (node.session.rights.allows(.monitor), node.session.user)
        let eventLoop = try statistics.clients.connection(of: self).eventLoop
        return .call { [self] resume in
            let lines = statistics.clients.lines(on: eventLoop) {
                (seesAll || $0.node.session.user == user) && isWanted($0)
            }
            lines.whenComplete { result in
                resume {
                    .answer((try? result.get()).map { .text($0) } ?? .error(RESPError("TRYAGAIN the node is stopping")))
                }
            }
        }
    }

    private static func filter(of arguments: Arguments) throws(RESPError) -> @Sendable (RESPClient) -> Bool {
        guard arguments.count > 2 else { return { _ in true } }
        switch (arguments.word(2), arguments.count) {
        case ("TYPE", 4):
            switch arguments.word(3) {
            case "NORMAL": return { $0.subscriber == nil }
            case "PUBSUB": return { $0.subscriber != nil }
            case "MASTER", "REPLICA", "SLAVE": return { _ in false }
            default: throw .bad("Unknown client type '\(arguments.text(3).prefix(64))'")
            }
        case ("ID", 4...):
            let ids = arguments.dropFirst(3).compactMap(\.wholeNumber)
            guard ids.count == arguments.count - 3 else { throw .bad("Invalid client ID") }
            return { [ids = Set(ids)] in ids.contains(Int64($0.id)) }
        default: throw .syntax
        }
    }
}
