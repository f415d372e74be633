// GET, POST and DELETE of a key of a replicated type, with Riak's conventions for data types.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore

extension BucketType {
    /// Whether its keys are of a type with operations of its own, not stored contents.
    var isTyped: Bool { !kind.holdsContents }
}

extension Routes {
    /// A bucket type whose keys have operations, and what reads its values.
    func typedBucketType(_ name: ByteBuffer) throws(Problem) -> (BucketType, AnyReplicatedType) {
        let type = try bucketType(name)
        guard type.isTyped else {
            throw Problem(
                ErrorCode.wrongType.httpStatus, ErrorCode.wrongType.description,
                "Bucket datatype '\(type.kind.rawValue)' is not a supported type: the bucket type \(type.name) keeps "
                    + "values, which are at …/keys/KEY; GET /admin/layout lists the bucket types")
        }
        do {
            return (type, try gateway.info.types[type.kind.rawValue])
        } catch {
            throw Problem(.internalServerError, ErrorCode.internalError.description, "\(error)")
        }
    }

    /// A bucket type whose keys are stored contents.
    func contentType(_ name: ByteBuffer) throws(Problem) -> BucketType {
        let type = try bucketType(name)
        guard !type.isTyped else {
            throw Problem(
                ErrorCode.wrongType.httpStatus, ErrorCode.wrongType.description,
                "the bucket type \(type.name) has the type \(type.kind.rawValue): its keys are read and updated at "
                    + "/types/\(type.name)/buckets/BUCKET/datatypes/KEY")
        }
        return type
    }

    // MARK: Reading

    func readTyped(_ call: Call, _ path: BucketPath, _ key: ByteBuffer, _ query: Query) throws -> Step {
        let (bucketType, type) = try typedBucketType(path.type)
        let includesContext = try RequestParameters.boolean(query, "include_context") ?? true
        let part = try PartQuery(query, of: type)
        let request = try typedRead(call, path, key, query, bucketType, part?.part)
        let (objectKey, timeout) = (request.key, request.options.timeout)
        let show: @Sendable ([String: JSONValue]?, CausalObject) -> Answer = { members, object in
            guard let members else { return Self.nothing(of: type, object, objectKey) }
            return Self.shown(members, object, objectKey, of: type, includesContext: includesContext)
        }
        return .perform(request) { [self] reply in
            if type.name == RedisUnion.name, case .object(let object) = reply.result {
                return try Self.withRedisValue(of: object, objectKey, timeout: timeout) { [self] value in
                    try answer(toRead: reply) { object throws(Problem) in
                        let value = try value.get()
                        return show(value.family == nil ? nil : RedisJSON.shown(value), object)
                    }
                }
            }
            return try answer(toRead: reply) { object throws(Problem) in
                if let count = part?.count(in: object) { return show(["count": .integer(count)], object) }
                if part == nil, object.siblings.isEmpty { return show(nil, object) }
                return show(["value": try Self.value(of: object, type, part)], object)
            }
        }
    }

    private func typedRead(
        _ call: Call, _ path: BucketPath, _ key: ByteBuffer, _ query: Query, _ bucketType: BucketType,
        _ part: CollectionPart? = nil
    ) throws(Problem) -> ClientRequest {
        let limits = gateway.limits
        let objectKey = ObjectKey(type: path.type, bucket: path.bucket, key: key)
        var options = try RequestParameters(query, n: bucketType.n, limits: limits, isDelete: false).options
        options.returnBody = false
        options.projection = part.flatMap(Projection.init(of:))
        options.floor = try call.headers.context(.minContext, of: objectKey, limits: limits)
        return ClientRequest(key: objectKey, operation: .get, options: options)
    }

    /// Shows the object that was read.
    private func answer(
        toRead reply: ClientReply, _ show: (CausalObject) throws(Problem) -> Answer
    ) throws(Problem) -> Step {
        let receipt = ReceiptText(reply.receipt, .read, in: gateway.layout)
        return .answer(
            try receipted(receipt) { () throws(Problem) in
                var shown = try show(Self.object(in: reply))
                if let expires = reply.receipt.expires { shown.headers.add(.expiry, expires.iso8601) }
                return shown
            })
    }

    /// `{"type":"set","value":["a"],"context":"…"}`.
    private static func shown(
        _ members: [String: JSONValue], _ object: CausalObject, _ key: ObjectKey, of type: AnyReplicatedType,
        includesContext: Bool
    ) -> Answer {
        let context = CausalContext(object.context, of: key).vclock
        var members = members
        members["type"] = .string(type.name)
        if includesContext, !typesWithoutContext.contains(type.name), !object.isEmpty {
            members["context"] = .string(context)
        }
        var answer = Answer(.ok, json: members)
        answer.headers[.vclock] = context
        return answer
    }

    /// What Riak shows no context of: nothing can be removed from them by what was seen, but by a counter's reset, which
    /// is ours and takes it from X-Riak-Vclock.
    private static let typesWithoutContext: Set<String> = [
        ReplicatedCounter.name, GrowOnlySet.name, DistinctCount.name, ReplicatedMaximum.name, ReplicatedMinimum.name,
    ]

    private static func value(of object: CausalObject, _ type: AnyReplicatedType, _ part: PartQuery? = nil)
        throws(Problem) -> JSONValue
    {
        do throws(TypeFault) {
            let value = if let part { try part.value(in: object) } else { try type.value(of: object) }
            return try TypeJSON.value(value, of: type.name)
        } catch {
            // An overflowed counter is intact, and an update mends it.
            if case .refused(let why) = error { throw Problem(.conflict, ErrorCode.operationRefused.description, why) }
            throw Problem(.internalServerError, ErrorCode.corrupt.description, "\(error)")
        }
    }

    /// 404, as Riak says it: never written, deleted, or all that was in it is removed.
    private static func nothing(of type: AnyReplicatedType, _ object: CausalObject, _ key: ObjectKey) -> Answer {
        var answer = Answer(.notFound, json: ["type": type.name, "error": "notfound"])
        answer.headers[.errorCode] = "not_found"
        if object.isTombstone { answer.headers[.vclock] = CausalContext(object.context, of: key).vclock }
        return answer
    }

    // MARK: Updating

    /// Updates a key; a generated one where `key` is nil.
    func updateTyped(_ call: Call, _ path: BucketPath, _ key: ByteBuffer?, _ query: Query) throws -> Step {
        let (bucketType, type) = try typedBucketType(path.type)
        let includesContext = try RequestParameters.boolean(query, "include_context") ?? true
        let sent = call.headers[.contentType] ?? ""
        guard MediaType(parsing: sent)?.essence == "application/json" else {
            throw Problem(
                .unsupportedMediaType, "unsupported_media_type",
                "updates are sent with Content-Type: application/json, "
                    + (sent.isEmpty ? "and there is none" : "not \"\(printable(sent))\""))
        }
        return .body(updateLimit) { [self] body in
            let sent: TypeUpdate
            do throws(TypeJSONError) {
                sent = try TypeJSON.update(body, of: type.name)
            } catch {
                throw Problem.bad(error.description)
            }
            let name = try key ?? generatedKey(call)
            let objectKey = ObjectKey(type: path.type, bucket: path.bucket, key: name)
            var context = try call.headers.context(.vclock, of: objectKey, limits: gateway.limits)
            if let text = sent.context, !text.isEmpty {
                context = try VersionVector(context: text, of: objectKey, from: "context", limits: gateway.limits)
            }
            let location = key == nil ? path.path(key: name.readableBytesView, kind: "datatypes") : nil
            return try update(call, objectKey, query, bucketType, sent.operation, context, createdAt: location) {
                object throws(Problem) in
                Self.shown(
                    ["value": try Self.value(of: object, type)], object, objectKey, of: type,
                    includesContext: includesContext)
            }
        }
    }

    var updateLimit: Call.BodyLimit {
        Call.BodyLimit(bytes: gateway.limits.maxValueBytes, what: "the update", name: "limits.maxValueBytes")
    }

    /// Reads the key for a removal whose client has not, and goes on with the context.
    private func withContext(
        for removal: BlindRemoval, of key: ObjectKey, _ options: RequestOptions,
        then next: @escaping @Sendable (VersionVector) -> Step
    ) -> Step {
        let read = removal.read(of: key, before: options)
        let take: @Sendable (ClientReply) throws -> Step = { [self] in next(try context(for: removal, in: $0)) }
        return .perform(read) { reply in
            guard let again = removal.confirmation(of: read, answeredBy: reply) else { return try take(reply) }
            return .perform(again, then: take)
        }
    }

    private func context(for removal: BlindRemoval, in reply: ClientReply) throws(Problem) -> VersionVector {
        var problem: Problem
        switch reply.result {
        case .object(let object):
            guard let refusal = removal.refusal(by: object) else { return object.context }
            problem = Problem(refusal, receipt: nil, kind: .write)
        case .failed(let failure): problem = Problem(failure, receipt: reply.receipt, kind: .read)
        case .stored: problem = Self.wrongReply("a read")
        }
        problem.outcome = .notApplied
        problem.headers[.receipt] = ReceiptText(reply.receipt, .read, in: gateway.layout).description
        throw problem
    }

    /// Performs an operation, and shows the object where the client wants it.
    /// - Parameter location: the path of a key that was generated.
    private func update(
        _ call: Call, _ key: ObjectKey, _ query: Query, _ bucketType: BucketType, _ operation: ByteBuffer,
        _ context: VersionVector?, createdAt location: String? = nil,
        _ show: @escaping @Sendable (CausalObject) throws(Problem) -> Answer
    ) throws(Problem) -> Step {
        let parameters = try RequestParameters(query, n: bucketType.n, limits: gateway.limits, isDelete: false)
        guard try Conditions(call.headers, key: key, limits: gateway.limits).ofWrite() == nil else {
            throw Problem.bad("an update of a data type takes no condition: it acts on what its context has seen")
        }
        var options = parameters.options
        options.operationID = try call.headers.operationID()
        let showsObject = parameters.returnBody != false
        let perform: @Sendable (VersionVector?) -> Step = { [self, options] context in
            let update = Operation.update(operation, context: context, id: nil)
            return .perform(ClientRequest(key: key, operation: update, options: options)) { [self] reply in
                var answer = try answer(toUpdate: reply, of: key, showsObject: showsObject, show)
                if let location { answer.markCreated(at: location) }
                return .answer(answer)
            }
        }
        // An update with an id may be a retry, whose first attempt has removed the element.
        guard context == nil, options.operationID == nil,
            let removal = BlindRemoval(operation, type: bucketType.kind.rawValue)
        else { return perform(context) }
        return withContext(for: removal, of: key, options, then: perform)
    }

    private func answer(
        toUpdate reply: ClientReply, of key: ObjectKey, showsObject: Bool,
        _ show: (CausalObject) throws(Problem) -> Answer
    ) throws(Problem) -> Answer {
        try receipted(ReceiptText(reply.receipt, .write, in: gateway.layout)) { () throws(Problem) in
            switch reply.result {
            case .failed(let failure): throw Problem(failure, receipt: reply.receipt, kind: .write)
            case .object: throw Self.wrongReply("an update")
            case .stored(let context, let object):
                var answer = if let object, showsObject { try show(object) } else { Answer(.noContent) }
                answer.addFloor(context, of: key, reply.receipt)
                return answer
            }
        }
    }
}

// MARK: - The old counters

extension Routes {
    /// The bucket type where counters live whose paths name none.
    private func counterType(_ path: BucketPath) throws(Problem) -> (BucketType, AnyReplicatedType) {
        guard let type = gateway.layout.bucketType(named: path.type), type.kind.rawValue == ReplicatedCounter.name
        else {
            throw Problem(
                .notFound, ErrorCode.unknownBucketType.description,
                "/buckets/BUCKET/counters/KEY means the bucket type \(RiakConventions.typeOfOldCounters) with the type counter, "
                    + "and this cluster has none; GET /admin/layout lists its bucket types")
        }
        return try typedBucketType(path.type)
    }

    /// A plain integer.
    func readCounter(_ call: Call, _ path: BucketPath, _ key: ByteBuffer, _ query: Query) throws -> Step {
        let (bucketType, type) = try counterType(path)
        let request = try typedRead(call, path, key, query, bucketType)
        return .perform(request) { [self, key = request.key] reply in
            try answer(toRead: reply) { object throws(Problem) in
                if object.siblings.isEmpty { throw Self.notFound(object, key) }
                return Answer(.ok, text: try Self.value(of: object, type).line)
            }
        }
    }

    /// Adds the integer in the body; `returnvalue=true` answers with the sum.
    func updateCounter(_ call: Call, _ path: BucketPath, _ key: ByteBuffer, _ query: Query) throws -> Step {
        let (bucketType, type) = try counterType(path)
        let returnsValue = try RequestParameters.boolean(query, "returnvalue") ?? false
        return .body(updateLimit) { [self] body in
            let text = String(buffer: body).trimmed()
            guard let amount = Int64(text) else {
                throw Problem.bad("the body is a whole number of 64 bits, such as 5 or -3, not \"\(printable(text))\"")
            }
            var query = query
            if returnsValue { query.set("returnbody", "true") }
            let objectKey = ObjectKey(type: path.type, bucket: path.bucket, key: key)
            let operation = CounterOperation.add(amount).canonicalBytes()
            return try update(call, objectKey, query, bucketType, operation, nil) { object throws(Problem) in
                Answer(.ok, text: try Self.value(of: object, type).line)
            }
        }
    }
}
