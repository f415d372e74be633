// PUT, POST and DELETE of a key.
//
// The answer to a store that does not show the object has no X-Riak-Vclock, as in Riak: sent back with another store,
// it would replace siblings that the client has never seen. It has X-Coterie-Min-Context instead, which is a floor for
// reads (read-your-writes) and replaces nothing.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRiakConventions
import CoterieRing
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore

extension Routes {
    /// Stores a value; under a generated key where `key` is nil.
    func store(_ call: Call, _ path: BucketPath, _ key: ByteBuffer?, _ query: Query) async throws -> Answer {
        let type = try contentType(path.type)
        let limits = gateway.limits
        let stored = try StoredHeaders(call.headers, bucket: path.bucket, hasInvalidUTF8: call.hasInvalidUTF8)
        let parameters = try RequestParameters(query, n: type.n, limits: limits, isDelete: false)
        let name = try key ?? generatedKey(call)
        let objectKey = ObjectKey(type: path.type, bucket: path.bucket, key: name)
        let context = try call.headers.context(.vclock, of: objectKey, limits: limits)
        let condition = try Conditions(call.headers, key: objectKey, limits: limits).ofWrite()
        var options = parameters.options
        options.operationID = try call.headers.operationID()
        let value = try await call.body(
            Call.BodyLimit(bytes: limits.maxValueBytes, what: "the value", name: "limits.maxValueBytes"))

        let operation = Operation.put(stored.content(value), context: context, condition: condition)
        let reply = await data.perform(ClientRequest(key: objectKey, operation: operation, options: options))
        let receipt = await receiptText(reply.receipt, .write, path, parameters)
        return try receipted(receipt, call) { () throws(Problem) in
            switch reply.result {
            case .failed(let failure): throw Self.refused(failure, reply.receipt, condition)
            case .object: throw Self.wrongReply("a store")
            case .stored(let context, let object):
                var answer: Answer
                if let object, parameters.returnBody != false {
                    let values = try Self.values(of: object, objectKey, type)
                    answer = try shown(values, call, path, objectKey, reply.receipt)
                } else {
                    answer = Answer(.noContent)
                }
                answer.headers[.minContext] = CausalContext(reply.receipt.floor(context), of: objectKey).text
                if key == nil {
                    answer.status = .created
                    answer.headers[.location] = path.path(key: name.readableBytesView)
                }
                return answer
            }
        }
    }

    /// The key of a POST that names none. A retry under one operation id must get the key of its first attempt.
    func generatedKey(_ call: Call) throws(Problem) -> ByteBuffer {
        ByteBuffer(string: try call.headers.operationID().map(RiakConventions.key(for:)) ?? drawName())
    }

    /// The object behind a store, in the form of a read.
    private func shown(
        _ values: StoredValues, _ call: Call, _ path: BucketPath, _ key: ObjectKey, _ receipt: Receipt
    ) throws(Problem) -> Answer {
        if values.values.isEmpty { return Answer(.noContent) }
        let accept = Accept(call.headers[.accept])
        if accept.prefersEnvelope {
            return Self.json(values, key, receipt, .write, ReceiptText(layout: gateway.layout))
        }
        let rendering = ObjectRendering(path: path, boundary: drawName)
        do {
            return try rendering.answer(values, accept: accept)
        } catch  where error.status == .notAcceptable {
            // The write is done: what the client does not accept in its answer is no reason to call it refused.
            return try rendering.answer(values, accept: Accept(nil))
        }
    }

    func delete(_ call: Call, _ path: BucketPath, _ key: ByteBuffer, _ query: Query) async throws -> Answer {
        let type = try bucketType(path.type)
        let limits = gateway.limits
        let parameters = try RequestParameters(query, n: type.n, limits: limits, isDelete: true)
        let objectKey = ObjectKey(type: path.type, bucket: path.bucket, key: key)
        let context = try call.headers.context(.vclock, of: objectKey, limits: limits)
        let condition = try Conditions(call.headers, key: objectKey, limits: limits).ofWrite()
        var options = parameters.options
        options.returnBody = false
        options.operationID = try call.headers.operationID()
        var reply = await data.perform(
            ClientRequest(key: objectKey, operation: .delete(context: context, condition: condition), options: options))
        if context == nil, call.headers.contains(.ifMatch), reply.result.failure?.code == .preconditionFailed {
            // The delete of an absent key is 404 with a condition as without (RFC 9110, section 13.2.1).
            (options.operationID, options.decidesWrite) = (nil, true)
            let read = await data.perform(ClientRequest(key: objectKey, operation: .get, options: options))
            if case .object(let object) = read.result, object.siblings.isEmpty { reply.result = read.result }
        }
        let receipt = await receiptText(reply.receipt, .write, path, parameters)
        return try receipted(receipt, call) { () throws(Problem) in
            switch reply.result {
            case .failed(let failure): throw Self.refused(failure, reply.receipt, condition)
            case .object(let object) where object.siblings.isEmpty: throw Self.notFound(object, objectKey)
            case .object: throw Self.wrongReply("a delete")
            case .stored(let context, _):
                var answer = Answer(.noContent)
                answer.headers[.minContext] = CausalContext(reply.receipt.floor(context), of: objectKey).text
                return answer
            }
        }
    }

    /// A write that was not carried out. X-Riak-If-Not-Modified is a conflict (409), as in Riak; the headers of HTTP
    /// itself are preconditions (412).
    private static func refused(_ failure: Failure, _ receipt: Receipt, _ condition: Condition?) -> Problem {
        var problem = Problem(failure, receipt: receipt, kind: .write)
        if failure.code == .preconditionFailed, case .unmodified = condition { problem.status = .conflict }
        return problem
    }
}
