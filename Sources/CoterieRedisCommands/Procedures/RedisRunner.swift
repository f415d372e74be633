// Runs the procedures of one node, or of one event loop's listeners.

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

    package init(scripts: (any ScriptEngine)? = nil, rankings: Rankings? = nil) {
        (self.scripts, self.rankings) = (scripts, rankings)
    }

    package func run(_ procedure: Procedure, isWrite: Bool, in space: any ObjectSpace) throws(ProcedureHalt) -> ProcedureResult {
        let body: RedisProcedure
        do throws(TypeFault) { body = try RedisProcedure(decoding: procedure.body, as: "a procedure") } catch { throw .fault(error) }
        let answer = try run(body, rights: procedure.rights, isWrite: isWrite, in: space)
        return ProcedureResult(answer.canonicalBytes(), isVoid: answer.ending != .done)
    }

    /// - Parameter rights: nil: only the space's home key.
    package func run(
        _ procedure: RedisProcedure, rights: Procedure.Rights?, isWrite: Bool, in space: any ObjectSpace
    ) throws(ProcedureHalt) -> ProcedureAnswer {
        let records = Records(space)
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
