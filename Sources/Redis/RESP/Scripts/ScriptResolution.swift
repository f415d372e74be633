// A script travels to the holder of its keys as its source. This turns each `EVALSHA` of a known script into an `EVAL`, and stores the
// scripts that `EVAL` brings.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieScripting
import CoterieTransport
import CoterieWire
import NIOCore

/// The way through the commands of one call or one transaction. Confined to the event loop.
final class ScriptResolution: @unchecked Sendable {
    typealias Then = @Sendable ([Arguments]) throws(RESPError) -> Step

    private var commands: [Arguments]
    private var place = 0
    /// The sources so far. A short `EVALSHA` may stand for a long one.
    private var bytes = 0
    private let store: ScriptStore
    private let then: Then
    /// Storing is a courtesy, and must leave the script time before its client gives up.
    private let deadlines: (reading: NIODeadline, storing: NIODeadline)

    init(_ commands: [Arguments], for client: RESPClient, then: @escaping Then) {
        (self.commands, store, self.then) = (commands, ScriptStore(client: client), then)
        let (now, limit) = (NIODeadline.now(), client.timeLimit.nanoseconds)
        deadlines = (now + .nanoseconds(limit), now + .nanoseconds(limit / 5))
    }

    func go() throws(RESPError) -> Step {
        let cache = store.client.loop.scripts
        while place < commands.count {
            let arguments = commands[place]
            var script: ScriptCache.Script?
            switch arguments.word(0) {
            // The holder reports a source that does not compile, in its place among the replies.
            case "EVAL", "EVAL_RO": script = try? cache.script(of: arguments[1])
            case "EVALSHA", "EVALSHA_RO":
                guard let name = ScriptStore.name(in: arguments[1]) else { break }
                script = cache.script(named: name)
                if script == nil { return read(name) }
            default: break
            }
            try advance(with: script)
            if let script, store.isDue(script), .now() < deadlines.storing {
                return .call { [self] resume in store.renew(script, until: deadlines.storing) { resume(self.go) } }
            }
        }
        return try then(commands)
    }

    private func read(_ name: String) -> Step {
        .call { [self] resume in
            store.read(name, until: deadlines.reading) { result in
                resume { () throws(RESPError) in
                    try self.advance(with: try result.get())
                    return try self.go()
                }
            }
        }
    }

    /// - Parameter script: that of the current command; nil leaves the command as it is.
    private func advance(with script: ScriptCache.Script?) throws(RESPError) {
        defer { place += 1 }
        guard let script else { return }
        bytes += script.source.readableBytes
        let limit = store.client.node.limits.maxFrameBytes
        guard bytes <= limit else {
            throw .bad("the scripts have more than \(limit) bytes together (limits.maxFrameBytes)")
        }
        let name = commands[place].word(0)
        let isReadOnly = name == "EVAL_RO" || name == "EVALSHA_RO" || LuaEngine.isReadOnly(script.source)
        commands[place] = Arguments(
            [ByteBuffer(string: isReadOnly ? "EVAL_RO" : "EVAL"), script.source] + commands[place].dropFirst(2))
    }
}
