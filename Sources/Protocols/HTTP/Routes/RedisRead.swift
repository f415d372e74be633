// The value of a Redis key, for a read over HTTP.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import HTTPTypes

extension Routes {
    /// Goes on with what a key holds now. The key's holder is asked if the object that was read does not tell.
    static func withRedisValue(
        of object: CausalObject, _ key: ObjectKey, timeout: TimeSpan?,
        then next: @escaping @Sendable (Result<RedisValue, Problem>) throws -> Step
    ) throws -> Step {
        let lasting: RedisValue?
        do {
            lasting = try RedisValue(lasting: object)
        } catch {
            return try next(.failure(Problem(.internalServerError, ErrorCode.corrupt.description, "\(error)")))
        }
        if let lasting { return try next(.success(lasting)) }
        var options = RequestOptions()
        (options.procedure, options.ordered) = (Procedure(RedisProcedure(.dump).canonicalBytes()), .all)
        options.timeout = timeout
        return .perform(ClientRequest(key: key, operation: .get, options: options)) { reply in
            try next(Result { () throws(Problem) in try dumpedValue(in: reply) })
        }
    }

    private static func dumpedValue(in reply: ClientReply) throws(Problem) -> RedisValue {
        if case .failed(let failure) = reply.result { throw Problem(failure, receipt: reply.receipt, kind: .read) }
        switch reply.answer.flatMap({ try? ProcedureAnswer(decoding: $0, as: "an answer") })?.replies.last {
        case .bulk(let bytes):
            guard let value = try? RedisValue(decoding: bytes, as: "a value") else { throw Self.wrongReply("a read") }
            return value
        case .error(let error): throw Problem(.conflict, ErrorCode.operationRefused.description, error.description)
        default: throw Self.wrongReply("a read")
        }
    }
}
