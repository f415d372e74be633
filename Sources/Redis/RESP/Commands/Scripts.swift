// Scripts, as far as the listener deals with them.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import NIOCore

extension Command {
    /// A script may use keys that it has not declared, so it runs alone.
    static let scripts =
        DataCommand.all.filter { $0.group == .scripting }.map { Command($0, .runsAlone, RESPClient.eval) } + [
            Command(
                "SCRIPT", "LOAD|EXISTS|FLUSH|KILL|HELP [argument ...]", .scripting, .runsAlone,
                "The scripts of the whole cluster", RESPClient.script)
        ]
}

extension RESPClient {
    /// Goes on with the same commands, in which each known script stands as its source.
    func resolveScripts(in commands: [Arguments], _ then: @escaping @Sendable ([Arguments]) throws(RESPError) -> Step)
        throws(RESPError) -> Step
    {
        try ScriptResolution(commands, for: self, then: then).go()
    }

    func eval(_ arguments: Arguments) throws(RESPError) -> Step {
        try resolveScripts(in: [arguments]) { (resolved) throws(RESPError) in
            guard let command = DataCommand.named(resolved[0][0]) else {
                preconditionFailure("a script has no command")
            }
            return try DataCall(command, resolved[0], for: self).begin()
        }
    }

    func script(_ arguments: Arguments) throws(RESPError) -> Step {
        switch (arguments.word(1), arguments.count) {
        case ("LOAD", 3): try load(arguments[2])
        case ("EXISTS", 3...): try findScripts(arguments.dropFirst(2))
        case ("FLUSH", 2...): try flushScripts(arguments)
        // A script ends by its limits, and its node reads no command before that.
        case ("KILL", 2): throw RESPError("NOTBUSY No scripts in execution right now.")
        case ("HELP", 2):
            .answer(
                .help(for: "SCRIPT", ["EXISTS <sha1> [<sha1> ...]", "FLUSH [ASYNC|SYNC]", "KILL", "LOAD <script>"]))
        default: throw .subcommand(of: arguments, known: ["LOAD", "EXISTS", "KILL", "HELP"])
        }
    }

    private func load(_ source: ByteBuffer) throws(RESPError) -> Step {
        guard RedisRights(node.session.rights).writesSome else {
            throw RESPError("NOPERM loading a script needs the role write for some keys of a Redis database")
        }
        let script = try loop.scripts.script(of: source)
        return .call { [self] resume in
            ScriptStore(client: self).load(script, until: .now() + timeLimit.timeAmount) { error in
                resume { .answer(error.map { .error($0) } ?? .string(script.name)) }
            }
        }
    }

    /// - Parameter found: the answers for the words before these.
    private func findScripts(_ words: ArraySlice<ByteBuffer>, found: [RESPValue] = []) throws(RESPError) -> Step {
        guard words.count <= Self.mostScriptsAsked else {
            throw .bad("at most \(Self.mostScriptsAsked) scripts at once")
        }
        var (words, found) = (words, found)
        while let word = words.popFirst() {
            let name = ScriptStore.name(in: word)
            guard let name, loop.scripts.script(named: name) == nil else {
                found.append(.flag(name != nil))
                continue
            }
            return .call { [self, words, found] resume in
                ScriptStore(client: self).read(name, until: .now() + timeLimit.timeAmount) { result in
                    resume { () throws(RESPError) in
                        try self.findScripts(words, found: found + [.flag(result.get() != nil)])
                    }
                }
            }
        }
        return .answer(.array(found))
    }

    /// Each unknown script is one read, and they are made one after the other.
    private static let mostScriptsAsked = 1_000

    private func flushScripts(_ arguments: Arguments) throws(RESPError) -> Step {
        guard Flush.hasOnlyMode(arguments, from: 2) else { throw .bad("SCRIPT FLUSH only support SYNC|ASYNC option") }
        let flush = try Flush([RedisRights.scripts], for: self)
        guard Database.all.allSatisfy({ RedisRights(node.session.rights).writesAll(of: $0.bucket) }) else {
            throw RESPError("NOPERM removing all scripts needs the role write for all Redis databases")
        }
        return .call { [self] resume in
            flush.run { error in
                // Also after a failure: a cache must not hide that a script is gone.
                self.node.broadcast(ServerTopic.scriptsFlushed.broadcast()) { _ in
                    resume { .answer(error.map { .error($0) } ?? .ok) }
                }
            }
        }
    }
}
