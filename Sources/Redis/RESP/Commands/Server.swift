// The commands about the node: its settings, its slow commands, and how far a connection's writes have come.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieWire
import NIOCore

extension Command {
    static let server: [Command] = [
        .init("INFO", "[section ...]", .server, [.runsAlone, .mayQueue], "Of this node", RESPClient.info),
        .init(
            "COMMAND", "[COUNT|LIST|INFO|DOCS|GETKEYS [argument ...]]", .server, .mayQueue, "This table",
            RESPClient.command),
        .init(
            "CONFIG", "GET [pattern ...]", .server, .mayQueue, "Some settings by the names that Redis' clients ask for",
            RESPClient.config),
        .init(
            "SLOWLOG", "GET|LEN|RESET [count]", .server, .mayQueue, "The slow commands of this node", RESPClient.slowlog
        ),
        .init(
            "WAIT", "numreplicas timeout", .generic, [.runsAlone, .mayQueue],
            "Waits until so many further copies have this connection's writes", RESPClient.wait),
        .init(
            "WAITAOF", "numlocal numreplicas timeout", .generic, [.runsAlone, .mayQueue], "The same for fsynced copies",
            RESPClient.waitaof),
    ]
}

extension RESPClient {
    // MARK: CONFIG

    /// What clients ask for at the start; there is nothing to be set.
    func config(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.word(1) == "GET" else {
            throw .bad("settings are the node's own: 'coterie serve --help-settings' tells them. CONFIG has GET")
        }
        guard arguments.count > 2 else { throw .wrongCount(for: "config|get") }
        // They count as one, with a space behind each.
        try Pattern.checkLength(arguments.dropFirst(2).reduce(0) { $0 + $1.readableBytes + 1 })
        let patterns = try arguments.dropFirst(2).map { (word) throws(RESPError) in
            try Pattern(ByteBuffer(string: String(buffer: word).lowercased()))
        }
        let fitting = configuration.filter { setting in
            patterns.contains { $0.matches(ByteBuffer(string: setting.key)) }
        }
        return .answer(.map(fitting.flatMap { [.string($0), .string($1)] }))
    }

    private var configuration: KeyValuePairs<String, String> {
        let (settings, isDurable) = (loop.settings, node.info.isDurable)
        return [
            "appendfsync": isDurable ? "always" : "no", "appendonly": isDurable ? "yes" : "no",
            "cluster-enabled": isClusterEnabled ? "yes" : "no", "databases": "\(Database.all.count)",
            "maxclients": "\(settings.maxConnections)", "maxmemory": "0", "maxmemory-policy": "noeviction",
            "notify-keyspace-events": "", "port": "\(port)",
            "proto-max-bulk-len": "\(node.limits.maxValueBytes)",
            "save": "", "slowlog-log-slower-than": "\(settings.slowCommand.microseconds)",
            "slowlog-max-len": "\(SlowLog.capacity)", "timeout": "\((settings.idleTimeout.milliseconds + 999) / 1_000)",
        ]
    }

    // MARK: SLOWLOG

    /// Without the role monitor, a user sees and resets its own entries.
    func slowlog(_ arguments: Arguments) throws(RESPError) -> Step {
        let (log, user, seesAll) = (statistics.slowLog, node.session.user, node.session.rights.allows(.monitor))
        func isVisible(_ entry: SlowLog.Entry) -> Bool { seesAll || entry.user == user }
        switch (arguments.word(1), arguments.count) {
        case ("LEN", 2): return .answer(.count(log.entries.count(where: isVisible)))
        case ("GET", 2 ... 3):
            guard let count = arguments.count == 2 ? 10 : try? arguments.whole(2), count >= -1 else {
                throw .bad("count should be greater than or equal to -1")
            }
            return .answer(.array(log.entries.filter(isVisible).prefix(count < 0 ? .max : Int(count)).map(reply)))
        case ("RESET", 2):
            log.remove(where: isVisible)
            return .answer(.ok)
        case ("HELP", 2): return .answer(.help(for: "SLOWLOG", ["GET [<count>]", "LEN", "RESET"]))
        default: throw .subcommand(of: arguments, known: ["LEN", "GET", "RESET", "HELP"])
        }
    }

    /// Arguments hold values, which the role monitor alone may not read.
    private func reply(for entry: SlowLog.Entry) -> RESPValue {
        let seesArguments = entry.user == node.session.user || RedisRights(node.session.rights).readsAll
        return .array([
            .count(entry.id), .integer(entry.time.milliseconds / 1_000), .integer(entry.duration.microseconds),
            .array(entry.words.prefix(seesArguments ? .max : 1).map { .bulk($0) }), .string(entry.address),
            .bulk(entry.clientName),
        ])
    }

    // MARK: WAIT

    /// The first copy stands for the primary's, wherever it lies.
    func wait(_ arguments: Arguments) throws(RESPError) -> Step {
        let wanted = Copies(stored: try Self.copies(withReplicas: arguments.whole(1)), durable: 0)
        return CopyWait.begin(for: self, until: wanted, timeout: try Self.timeout(of: arguments)) {
            .count(max($0.stored - 1, 0))
        }
    }

    func waitaof(_ arguments: Arguments) throws(RESPError) -> Step {
        let local = try arguments.whole(1)
        guard local == 0 || local == 1 else { throw .bad("value is out of range, value must between 0 and 1") }
        let wanted = Copies(stored: 0, durable: max(Int(local), try Self.copies(withReplicas: arguments.whole(2))))
        let timeout = try Self.timeout(of: arguments)
        guard local == 0 || node.info.isDurable else {
            throw .bad("WAITAOF cannot be used when numlocal is set but appendonly is disabled.")
        }
        return CopyWait.begin(for: self, until: wanted, timeout: timeout) {
            .array([.flag($0.durable > 0), .count(max($0.durable - 1, 0))])
        }
    }

    private static func copies(withReplicas replicas: Int64) -> Int {
        replicas > 0 ? Int(min(replicas, 1 << 16)) + 1 : 0
    }

    private static func timeout(of arguments: Arguments) throws(RESPError) -> Int64 {
        guard let timeout = try? arguments.whole(arguments.count - 1) else {
            throw .bad("timeout is not an integer or out of range")
        }
        guard timeout >= 0 else { throw .bad("timeout is negative") }
        return timeout
    }
}
