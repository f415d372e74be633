// The connection, and what a node tells of itself.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Synchronization

extension Command {
    static let connection: [Command] = [
        .init(
            "HELLO", "[version [AUTH user password] [SETNAME name]]", .connection, .needsNoLogin,
            "Chooses the protocol's version: 2 or 3", RESPClient.hello),
        .init("AUTH", "[user] password", .connection, .needsNoLogin, "Logs in", RESPClient.auth),
        .init("ACL", "WHOAMI [argument ...]", .connection, .mayQueue, "The user of this connection", RESPClient.acl),
        .init("SELECT", "index", .connection, [.runsAlone, .endsReadAhead], "Chooses a database, 0 to 15", RESPClient.select),
        .init("CLIENT", "ID|GETNAME|SETNAME|SETINFO|INFO [value ...]", .connection, .mayQueue, "Of this connection", RESPClient.client),
        .init("QUIT", "", .connection, [.needsNoLogin, .neverQueues], "Ends the connection", RESPClient.quit),
        .init(
            "RESET", "", .connection, [.needsNoLogin, .neverQueues, .runsAlone, .endsReadAhead],
            "Leaves the connection as it was when it began", RESPClient.reset),
    ]

    static let server: [Command] = [
        .init("INFO", "[section ...]", .server, .mayQueue, "Of this node", RESPClient.info),
        .init("COMMAND", "[COUNT|LIST|INFO|DOCS [name ...]]", .server, .mayQueue, "This table", RESPClient.command),
        .init(
            "CONFIG", "GET pattern ...", .server, .mayQueue, "Some settings by the names that Redis' clients ask for",
            RESPClient.config),
    ]
}

extension RESPClient {
    /// Clients switch features on it.
    static let redisVersion = "7.0.0"

    func hello(_ arguments: Arguments) throws(RESPError) -> Step {
        var chosen = version
        if arguments.count > 1 {
            guard let number = arguments[1].wholeNumber else {
                throw .bad("Protocol version is not an integer or out of range")
            }
            guard let version = RESPVersion(rawValue: Int(number)) else {
                throw RESPError("NOPROTO unsupported protocol version")
            }
            chosen = version
        }
        var (login, name): (Login?, ByteBuffer?)
        var place = 2
        while place < arguments.count {
            switch arguments.word(place) {
            case "AUTH" where place + 2 < arguments.count:
                login = Login(user: arguments.text(place + 1), password: arguments.text(place + 2))
                place += 3
            case "SETNAME" where place + 1 < arguments.count:
                name = arguments[place + 1]
                place += 2
            default: throw .bad("Syntax error in HELLO option '\(arguments.text(place).prefix(64))'")
            }
        }
        guard let login else { return try greet(in: chosen, name: name) }
        return try logIn(login) { [chosen, name] () throws(RESPError) in try self.greet(in: chosen, name: name) }
    }

    private func greet(in chosen: RESPVersion, name: ByteBuffer?) throws(RESPError) -> Step {
        do throws(Failure) { try node.session.check(.connect) } catch { throw RESPError(error) }
        if let name { try setName(name) }
        version = chosen
        return .answer(
            .map([
                .string("server"), .string("redis"), .string("version"), .string(Self.redisVersion), .string("proto"),
                .count(version.rawValue), .string("id"), .count(id), .string("mode"), .string("standalone"),
                .string("role"), .string("master"), .string("modules"), .array([]),
            ]))
    }

    func select(_ arguments: Arguments) throws(RESPError) -> Step {
        let number = try arguments.whole(1)
        guard (0 ..< Int64(Database.all.count)).contains(number) else { throw .bad("DB index is out of range") }
        database = Database.all[Int(number)]
        return .answer(.ok)
    }

    func quit(_ arguments: Arguments) throws(RESPError) -> Step { .end(.ok) }

    func reset(_ arguments: Arguments) throws(RESPError) -> Step {
        reset()
        return .answer(.simple("RESET"))
    }

    // MARK: CLIENT

    func client(_ arguments: Arguments) throws(RESPError) -> Step {
        switch (arguments.word(1), arguments.count) {
        case ("ID", 2): return .answer(.count(id))
        case ("GETNAME", 2): return .answer(name.readableBytes == 0 ? .null : .bulk(name))
        case ("SETNAME", 3): try setName(arguments[2])
        case ("SETINFO", 4):
            guard ["LIB-NAME", "LIB-VER"].contains(arguments.word(2)) else {
                throw .bad("Unrecognized option '\(arguments.text(2).prefix(64))'")
            }
            if arguments.word(2) == "LIB-NAME" { library = arguments[3] }
        case ("INFO", 2):
            return .answer(
                .text(
                    "id=\(id) addr=\(node.session.address) name=\(String(buffer: name)) db=\(database.number) lib-name=\(String(buffer: library)) "
                        + "resp=\(version.rawValue)\n"))
        default:
            throw .bad(
                "unknown subcommand or wrong number of arguments for '\(arguments.text(1).prefix(64))'. CLIENT has ID, "
                    + "GETNAME, SETNAME, SETINFO and INFO")
        }
        return .answer(.ok)
    }

    private func setName(_ name: ByteBuffer) throws(RESPError) {
        guard name.readableBytes <= 256, name.readableBytesView.allSatisfy({ (33 ... 126).contains($0) }) else {
            throw .bad("Client names cannot contain spaces, newlines or special characters.")
        }
        self.name = name
    }

    // MARK: The node

    func info(_ arguments: Arguments) throws(RESPError) -> Step {
        let uptime = (NIODeadline.now() - statistics.startedAt).nanoseconds / 1_000_000_000
        let layout = node.layout
        let sections: [(name: String, fields: [(String, String)])] = [
            (
                "Server",
                [
                    ("redis_version", Self.redisVersion), ("redis_mode", "standalone"),
                    ("coterie_version", node.info.version),
                    ("coterie_node", node.info.name), ("coterie_cluster", layout.clusterName),
                    ("coterie_epoch", "\(layout.epoch.rawValue)"), ("coterie_members", "\(layout.members.count)"),
                    ("uptime_in_seconds", "\(uptime)"),
                ]
            ),
            ("Clients", [("connected_clients", "\(statistics.connections())")]),
            (
                "Stats",
                [
                    ("total_connections_received", "\(statistics.accepted.load(ordering: .relaxed))"),
                    ("total_commands_processed", "\(statistics.commands.load(ordering: .relaxed))"),
                ]
            ),
            ("Replication", [("role", "master"), ("connected_slaves", "0")]),
        ]
        let wanted = Set(arguments.dropFirst(1).map { Word($0) }).subtracting(["ALL", "DEFAULT", "EVERYTHING"])
        let shown = sections.filter { wanted.isEmpty || wanted.contains(Word($0.name)) }
        return .answer(
            .text(
                shown.map { section in
                    "# \(section.name)\r\n" + section.fields.map { "\($0):\($1)\r\n" }.joined()
                }.joined(separator: "\r\n")))
    }

    /// What clients ask for at the start; there is nothing to be set.
    func config(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.word(1) == "GET" else {
            throw .bad("settings are the node's own: 'coterie serve --help-settings' tells them. CONFIG has GET")
        }
        let settings = [
            ("appendonly", "yes"), ("databases", "\(Database.all.count)"), ("maxmemory", "0"),
            ("proto-max-bulk-len", "\(node.limits.maxValueBytes)"), ("save", ""), ("timeout", "0"),
        ]
        // They count as one, with a space behind each.
        try Pattern.checkLength(arguments.dropFirst(2).reduce(0) { $0 + $1.readableBytes + 1 })
        let patterns = try arguments.dropFirst(2).map { (word) throws(RESPError) in
            try Pattern(ByteBuffer(string: String(buffer: word).lowercased()))
        }
        let fitting = settings.filter { setting in
            patterns.contains { $0.matches(ByteBuffer(string: setting.0)) }
        }
        return .answer(.map(fitting.flatMap { [.string($0.0), .string($0.1)] }))
    }
}
