// PUT, POST and DELETE of a key.
//
// The answer to a store that does not show the object has no X-Riak-Vclock, as in Riak: sent back with another store,
// it would replace siblings that the client has never seen. It has X-Coterie-Min-Context instead, which is a floor for
// reads (read-your-writes) and replaces nothing.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore

extension Routes {
    /// Stores a value; under a generated key where `key` is nil.
    func store(_ call: Call, _ path: BucketPath, _ key: ObjectKey?, _ query: Query) throws -> Step {
        let type = try contentType(path.type)
        let limits = gateway.limits
        let stored = try StoredHeaders(
            call.headers, bucket: path.bucket, hasInvalidUTF8: call.hasInvalidUTF8, parse: mediaType)
        let parameters = try RequestParameters(query, n: type.n, limits: limits, isDelete: false)
        let objectKey = try key ?? ObjectKey(type: path.type, bucket: path.bucket, key: generatedKey(call))
        let context = try call.headers.context(.vclock, of: objectKey, limits: limits)
        let condition = try Conditions(call.headers, key: objectKey, limits: limits).ofWrite()
        let operationID = try call.headers.operationID()
        let limit = Call.BodyLimit(bytes: limits.maxValueBytes, what: "the value", name: "limits.maxValueBytes")
        let (isGenerated, returnBody, wantsFreshness) = (key == nil, parameters.returnBody, parameters.wantsFreshness)
        return .body(limit) { [self] value in
            var options = parameters.options
            options.operationID = operationID
            let operation = Operation.put(stored.content(value), context: context, condition: condition)
            let request = ClientRequest(key: objectKey, operation: operation, options: options)
            return perform(write: request, type) { [self] reply in
                try receipted(reply.receipt, .write, path, wantsFreshness: wantsFreshness) { () throws(Problem) in
                    switch reply.result {
                    case .failed(let failure): throw Self.refused(failure, reply.receipt, condition)
                    case .object: throw Self.wrongReply("a store")
                    case .stored(let context, let object):
                        var answer =
                            if let object, returnBody != false {
                                try shown(
                                    Self.values(of: object, objectKey, type), call, path, objectKey, reply.receipt)
                            } else {
                                Answer(.noContent)
                            }
                        answer.addFloor(context, of: objectKey, reply.receipt)
                        if isGenerated { answer.markCreated(at: path.path(key: objectKey.key.readableBytesView)) }
                        return answer
                    }
                }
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
    ) -> Answer {
        if values.values.isEmpty { return Answer(.noContent) }
        let accept = accept(of: call)
        if accept.prefersEnvelope {
            return Self.json(values, key, receipt, .write, gateway.layout)
        }
        // The write is done: what the client does not accept in its answer is no reason to call it refused.
        let isAcceptable = (try? ObjectRendering.check(values, accept: accept)) != nil
        return ObjectRendering(path: path, boundary: drawName).answer(
            values, accept: isAcceptable ? accept : Accept(nil))
    }

    func delete(_ call: Call, _ path: BucketPath, _ key: ByteBuffer, _ query: Query) throws -> Step {
        let type = try bucketType(path.type)
        let limits = gateway.limits
        let parameters = try RequestParameters(query, n: type.n, limits: limits, isDelete: true)
        let objectKey = ObjectKey(type: path.type, bucket: path.bucket, key: key)
        let context = try call.headers.context(.vclock, of: objectKey, limits: limits)
        let condition = try Conditions(call.headers, key: objectKey, limits: limits).ofWrite()
        var options = parameters.options
        options.returnBody = false
        options.operationID = try call.headers.operationID()
        let request = ClientRequest(
            key: objectKey, operation: .delete(context: context, condition: condition), options: options)
        let answer: @Sendable (ClientReply) throws -> Step = {
            [self, wantsFreshness = parameters.wantsFreshness] reply in
            try receipted(reply.receipt, .write, path, wantsFreshness: wantsFreshness) { () throws(Problem) in
                switch reply.result {
                case .failed(let failure): throw Self.refused(failure, reply.receipt, condition)
                case .object(let object) where object.siblings.isEmpty: throw Self.notFound(object, objectKey)
                case .object: throw Self.wrongReply("a delete")
                case .stored(let context, _):
                    var answer = Answer(.noContent)
                    answer.addFloor(context, of: objectKey, reply.receipt)
                    return answer
                }
            }
        }
        guard context == nil, call.headers.contains(.ifMatch) else {
            return perform(write: request, type, then: answer)
        }
        // The delete of an absent key is 404 with a condition as without (RFC 9110, section 13.2.1).
        (options.operationID, options.decidesWrite) = (nil, true)
        let read = ClientRequest(key: objectKey, operation: .get, options: options)
        return .perform(request) { reply in
            guard reply.result.failure?.code == .preconditionFailed else { return try answer(reply) }
            return .perform(read) { found in
                var reply = reply
                if case .object(let object) = found.result, object.siblings.isEmpty { reply.result = found.result }
                return try answer(reply)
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

extension Answer {
    /// Adds what a later read sends to see this write.
    mutating func addFloor(_ context: VersionVector, of key: ObjectKey, _ receipt: Receipt) {
        headers.add(.minContext, CausalContext(receipt.floor(context), of: key), .url)
    }

    /// For a write under a generated key.
    mutating func markCreated(at location: String) {
        status = .created
        headers.add(.location, location)
    }
}
