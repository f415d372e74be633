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
    /// What a key holds now. The key's holder is asked if the object that was read does not tell.
    func redisValue(of object: CausalObject, _ key: ObjectKey, timeout: TimeSpan?) async throws(Problem) -> RedisValue {
        do {
            if let value = try RedisValue(lasting: object) { return value }
        } catch {
            throw Problem(.internalServerError, ErrorCode.corrupt.description, "\(error)")
        }
        var options = RequestOptions()
        (options.procedure, options.ordered) = (Procedure(RedisProcedure(.dump).canonicalBytes()), .all)
        options.timeout = timeout
        let reply = await data.perform(ClientRequest(key: key, operation: .get, options: options))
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
