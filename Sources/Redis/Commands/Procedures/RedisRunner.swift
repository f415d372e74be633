// Runs the procedures of one node, or of one event loop's listeners.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// Confined to one thread.
package final class RedisRunner: ProcedureRunner {
    package let collection = RedisProcedure(.collect).canonicalBytes()
    package let needsHolder = ProcedureAnswer(ending: .needsHolder).canonicalBytes()
    private let scripts: (any ScriptEngine)?
    private let rankings: Rankings?
    private let pace: (any ProcedurePace)?

    /// The answer of a procedure that was not begun, and may be sent again soon.
    package static let busy = ProcedureAnswer(ending: .failed, replies: [.error(.busy)]).canonicalBytes()

    /// - Parameter pace: nil: procedures take as long as they do.
    package init(scripts: (any ScriptEngine)? = nil, rankings: Rankings? = nil, pace: (any ProcedurePace)? = nil) {
        (self.scripts, self.rankings, self.pace) = (scripts, rankings, pace)
    }

    package func run(_ procedure: Procedure, isWrite: Bool, in space: any ObjectSpace) throws(ProcedureHalt)
        -> ProcedureResult
    {
        let body: RedisProcedure
        do throws(TypeFault) { body = try RedisProcedure(decoding: procedure.body, as: "a procedure") } catch {
            throw .fault(error)
        }
        // Only listeners state rights, and only they send a procedure again.
        let pace = procedure.rights != nil && space.terms.occasion.minter.isOrdered ? self.pace : nil
        if let pace, case .commands(let commands) = body.task,
            pace.isExhausted || pace.isResting && commands.contains(where: Self.isScript)
        {
            return ProcedureResult(Self.busy, isVoid: true)
        }
        pace?.begin()
        defer { pace?.end() }
        let answer = try run(body, rights: procedure.rights, isWrite: isWrite, in: space)
        return ProcedureResult(answer.canonicalBytes(), isVoid: answer.ending != .done)
    }

    private static func isScript(_ arguments: Arguments) -> Bool {
        DataCommand.named(arguments[0])?.group == .scripting
    }

    /// - Parameter rights: nil: only the space's home key.
    package func run(
        _ procedure: RedisProcedure, rights: Procedure.Rights?, isWrite: Bool, in space: any ObjectSpace
    ) throws(ProcedureHalt) -> ProcedureAnswer {
        let records = Records(space, pace: pace)
        let keys = Keyspace(records, isWrite: isWrite, seed: procedure.seed, rankings: rankings)
        let execution = Execution(keys, rights: rights, isWrite: isWrite, scripts: scripts)
        var answer: ProcedureAnswer
        do throws(RESPError) {
            answer = try execution.run(procedure)
        } catch {
            if let halt = records.halt { throw halt }
            answer = ProcedureAnswer(ending: .failed, replies: [.error(error)])
        }
        answer.hasUsedPages = records.hasUsedPages
        return answer
    }
}

extension RedisRunner {
    /// Runs a command over values that were gathered from several slots.
    /// - Returns: the reply, and what is to replace the destination; nil if that stays as it is.
    package func run(
        _ arguments: Arguments, over given: [(name: ByteBuffer, value: RedisValue)], destination: ByteBuffer?,
        _ terms: SpaceTerms, seed: UInt64
    ) throws(RESPError) -> (reply: RESPValue, result: RedisValue?) {
        var terms = terms
        terms.occasion.minter = terms.occasion.minter.ordered
        let space = MemorySpace([:], terms, .all)
        let keys = Keyspace(Records(space, pace: pace), isWrite: true, seed: seed)
        for (name, value) in given { try keys.store(value, as: name) }
        try keys.closeAll()
        let before = space.nextDot
        let reply = try Execution(keys, rights: .all, isWrite: true, scripts: nil).run(
            RedisProcedure(.commands([arguments]))
        )
        .replies[0]
        if case .error(let error) = reply { throw error }
        guard let destination, space.nextDot != before || !given.contains(where: { $0.name == destination }) else {
            return (reply, nil)
        }
        return (reply, try keys.value(of: destination))
    }
}
