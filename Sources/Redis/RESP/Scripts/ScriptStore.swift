// Scripts are strings in a bucket of their own, each under its SHA-1. So every node finds them, also after a restart.
//
// A script that was loaded stays until `SCRIPT FLUSH`. One that only `EVAL` has seen expires, since some programs make a new script
// for each call.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieScripting
import CoterieTransport
import CoterieWire
import NIOCore

/// The stored scripts, as one client reaches them. Its functions call back later, on the client's event loop.
struct ScriptStore: Sendable {
    typealias Script = ScriptCache.Script

    let client: RESPClient

    private static let ttl = TimeSpan.seconds(86_400)
    private static let renewalInterval = TimeAmount.hours(6)
    private static let retryInterval = TimeAmount.seconds(10)

    /// Nil if the word is no SHA-1.
    static func name(in word: ByteBuffer) -> String? {
        word.readableBytes == 40 ? String(buffer: word).lowercased() : nil
    }

    private func key(_ name: String) -> ObjectKey { ObjectKey(in: RedisRights.scripts, key: ByteBuffer(string: name)) }

    /// Reads a script, and adds it to the cache.
    func read(
        _ name: String, until deadline: NIODeadline, _ done: @escaping @Sendable (Result<Script?, RESPError>) -> Void
    ) {
        let flushes = client.loop.scripts.flushes
        perform(client.requests.reading(key(name)), until: deadline) { reply in
            let value: RESPValue
            do throws(RESPError) { value = try client.requests.answer(in: reply, isWrite: false) } catch {
                return done(.failure(error))
            }
            // Other protocols can write this bucket too.
            guard case .bulk(let source) = value, source.readableBytes <= LuaEngine.longestSource,
                LuaEngine.name(of: source) == name
            else { return done(.success(nil)) }
            let script = Script(source, named: name)
            script.renewal = .now() + Self.renewalInterval
            if client.loop.scripts.flushes == flushes { client.loop.scripts.add(script) }
            done(.success(script))
        }
    }

    /// Stores a script without a TTL.
    func load(_ script: Script, until deadline: NIODeadline, _ done: @escaping @Sendable (RESPError?) -> Void) {
        write(script, [[word("SET"), word(script.name), script.source]], until: deadline, done)
    }

    /// Whether this client's call of the script is to `renew` it first.
    func isDue(_ script: Script) -> Bool {
        script.renewal <= .now() && RedisRights(client.node.session.rights).writesSome
    }

    /// Stores a script with a TTL, or extends that. A loaded script stays without one. After a failure a later call tries again.
    func renew(_ script: Script, until deadline: NIODeadline, _ done: @escaping @Sendable () -> Void) {
        let (name, ttl) = (word(script.name), word("\(Self.ttl.milliseconds)"))
        script.renewal = .now() + Self.retryInterval
        let commands = [
            [word("SET"), name, script.source, word("NX"), word("PX"), ttl], [word("PEXPIRE"), name, ttl, word("GT")],
        ]
        write(script, commands, until: deadline) { _ in done() }
    }

    private func word(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }

    private func write(
        _ script: Script, _ commands: [[ByteBuffer]], until deadline: NIODeadline,
        _ done: @escaping @Sendable (RESPError?) -> Void
    ) {
        let procedure = RedisProcedure(.commands(commands.map(Arguments.init)))
        perform(client.requests.running(procedure, at: key(script.name), isWrite: true, .always), until: deadline) {
            reply in
            do throws(RESPError) {
                for case .error(let error) in try Requests.orderedAnswer(reply, isWrite: true).replies { throw error }
            } catch {
                return done(error)
            }
            script.renewal = .now() + Self.renewalInterval
            done(nil)
        }
    }

    private func perform(
        _ request: ClientRequest, until deadline: NIODeadline, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        var request = request
        request.options.timeLimit = TimeSpan(nanoseconds: (deadline - .now()).nanoseconds)
        client.node.perform(onScript: request, done)
    }
}
