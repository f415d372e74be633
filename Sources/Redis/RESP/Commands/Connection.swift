// The commands with which a client sets up its connection.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieWire
import NIOCore

extension Command {
    static let connection: [Command] = [
        .init(
            "HELLO", "[version [AUTH user password] [SETNAME name]]", .connection, .needsNoLogin,
            "Chooses the protocol's version: 2 or 3", RESPClient.hello),
        .init("AUTH", "[user] password", .connection, .needsNoLogin, "Logs in", RESPClient.auth),
        .init("ACL", "WHOAMI [argument ...]", .connection, .mayQueue, "The user of this connection", RESPClient.acl),
        .init(
            "SELECT", "index", .connection, [.runsAlone, .endsReadAhead], "Chooses a database, 0 to 15",
            RESPClient.select),
        .init(
            "CLIENT", "ID|GETNAME|SETNAME|SETINFO|INFO|LIST|NO-EVICT|NO-TOUCH [argument ...]", .connection, .mayQueue,
            "The connections of this node", RESPClient.client),
        .init("QUIT", "", .connection, [.needsNoLogin, .neverQueues], "Ends the connection", RESPClient.quit),
        .init(
            "RESET", "", .connection, [.needsNoLogin, .neverQueues, .runsAlone, .endsReadAhead],
            "Leaves the connection as it was when it began", RESPClient.reset),
    ]
}

extension RESPClient {
    /// Clients switch features on it.
    static let redisVersion = "7.0.0"
    /// What `HELLO` and `INFO` say. Clients that hear "cluster" refuse `SELECT` and commands across slots, so only the port for cluster clients says it.
    var redisMode: String { servesOwnSlots ? "cluster" : "standalone" }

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
                .count(version.rawValue), .string("id"), .count(id), .string("mode"), .string(redisMode),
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
}
