// One Redis key of a cluster, as a native client uses it: through procedures that its group's holder runs.

import CoterieClient
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

/// Why one key cannot be read or written whole. Other keys may still be.
package struct RedisKeyFault: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    static let unexpected = Self("the node's answer has an unexpected form")
}

/// Its methods throw a `RedisKeyFault`, or the `CoterieError` of a request. After the latter they may be called again.
package struct RemoteKey: Sendable {
    typealias Send = @Sendable (RedisProcedure, _ isWrite: Bool) async throws -> ProcedureAnswer

    let name: ByteBuffer
    let send: Send
    /// What one request should carry at most, so that the holder's other commands do not wait for long.
    var part = (elements: 5_000, bytes: 1 << 20)
    /// What is still read in one atomic step.
    var atOnce = (elements: 50_000, bytes: 16 << 20)

    /// A value is held in memory, and is one record of a backup.
    package static let mostBytes = Limits.maxMessageBytes - (1 << 20)

    /// The replies to commands, each given by its name and what follows the key.
    func ask(_ commands: [(String, [ByteBuffer])]) async throws -> [RESPValue] {
        guard let replies = try await run(task(commands)), replies.count == commands.count else {
            throw RedisKeyFault.unexpected
        }
        return replies
    }

    func task(_ commands: [(String, [ByteBuffer])]) -> RedisProcedure.Task {
        .commands(commands.map { Arguments([ByteBuffer(string: $0), name] + $1) })
    }

    /// Nil if the key no longer has the version; nothing was done then.
    @discardableResult
    func run(_ task: RedisProcedure.Task, isWrite: Bool = false, at version: ByteBuffer? = nil) async throws
        -> [RESPValue]?
    {
        let answer = try await send(
            RedisProcedure(task, watching: version.map { [RedisPair(name, $0)] } ?? []), isWrite)
        if answer.ending == .changed { return nil }
        for case .error(let error) in answer.replies { throw RedisKeyFault(error.description) }
        guard answer.ending == .done else { throw RedisKeyFault.unexpected }
        return answer.replies
    }

    /// As `WATCH` takes it.
    func version() async throws -> ByteBuffer {
        guard case .bulk(let version)? = try await run(.versions([name]))?.first else { throw RedisKeyFault.unexpected }
        return version
    }
}

extension RemoteKey {
    package init(_ key: ObjectKey, through client: CoterieClient, timeout: TimeSpan? = nil) {
        self.init(name: key.key) { procedure, isWrite in
            var options = RequestOptions()
            (options.procedure, options.ordered) = (Procedure(procedure.canonicalBytes()), .all)
            options.timeout = timeout ?? .seconds(30)
            let operation: CoterieWire.Operation =
                isWrite ? .update(RedisOperation.procedure(.conditional).canonicalBytes(), context: nil, id: nil) : .get
            let reply = try await client.perform(ClientRequest(key: key, operation: operation, options: options))
            guard let answer = reply.answer.flatMap({ try? ProcedureAnswer(decoding: $0, as: "an answer") }) else {
                throw CoterieError(
                    .ownerLost, "the reply for \(key) lacks the command's answer",
                    outcome: isWrite ? .unknown : .notApplied)
            }
            return answer
        }
    }
}

extension RESPValue {
    func number() throws(RedisKeyFault) -> Int {
        guard case .integer(let number) = self else { throw .unexpected }
        return Int(number)
    }

    /// The strings of an array, also those of the arrays in it.
    func strings() throws(RedisKeyFault) -> [ByteBuffer] {
        switch self {
        case .bulk(let bytes): return [bytes]
        case .simple(let text): return [ByteBuffer(string: text)]
        case .array(let parts):
            var all: [ByteBuffer] = []
            for part in parts { all += try part.strings() }
            return all
        default: throw .unexpected
        }
    }
}
