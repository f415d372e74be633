// Reads and updates of replicated types, and of counters as Riak had them before there were types.

import CoterieCausality
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension RiakProtocol {
    func fetch(_ request: FetchRequest) throws(RiakError) -> Step {
        let (bucketType, type) = try typedBucketType(request.bucket.type)
        let key = try request.bucket.key(request.key)
        let question = ClientRequest(key: key, operation: .get, options: try request.options.resolved(for: bucketType))
        return .ask(question) { (reply) throws(RiakError) in
            let object = try Self.object(of: reply, bucketType)
            var value = ByteBuffer(capacity: Step.usualBytes)
            if !object.siblings.isEmpty { try Self.write(object, type, field: 1, into: &value) }
            return .answer(.fetchTyped) {
                if request.includesContext, !object.isEmpty {
                    $0.writeField(1, bytes: CausalContext(object.context, of: key).encoded())
                }
                $0.writePresent(2, varint: UInt64(type.rawValue))
                if !object.siblings.isEmpty { $0.writeField(3, bytes: value) }
            }
        }
    }

    func update(_ request: UpdateRequest) throws(RiakError) -> Step {
        let (bucketType, type) = try typedBucketType(request.bucket.type)
        guard let operation = request.operation else { throw .bad("the field op is missing, or has no operation") }
        guard operation.type == type.name else {
            throw RiakError(
                .wrongType,
                "Operation on a \(operation.type), and the bucket type \(bucketType.name) has the type "
                    + type.name)
        }
        let generated = request.key == nil ? generatedKey(request.options) : nil
        let key = try request.bucket.key(request.key ?? generated)
        let context = try context(request.context, of: key)
        let then: @Sendable (ClientReply) throws(RiakError) -> Step = { (reply) throws(RiakError) in
            try Self.updated(reply, request, key, bucketType, type, generated)
        }
        let (encoded, options) = (operation.encoded, try request.options.resolved(for: bucketType))
        let update: @Sendable (VersionVector?) -> Step = { context in
            let update = Operation.update(encoded, context: context, id: nil)
            return .ask(ClientRequest(key: key, operation: update, options: options), then: then)
        }
        // An update with an id may be a retry, whose first attempt has removed the element.
        guard context == nil, options.operationID == nil, let removal = BlindRemoval(encoded, type: type.name) else {
            return update(context)
        }
        let decide: @Sendable (ClientReply) throws(RiakError) -> Step = { (reply) throws(RiakError) in
            let object = try Self.object(of: reply, bucketType)
            if let refusal = removal.refusal(by: object) { throw RiakError(refusal.code, refusal.message) }
            return update(object.context)
        }
        let read = removal.read(of: key, before: options)
        return .ask(read) { (reply) throws(RiakError) in
            guard let again = removal.confirmation(of: read, answeredBy: reply) else { return try decide(reply) }
            return .ask(again, then: decide)
        }
    }

    /// DtUpdateResp.
    private static func updated(
        _ reply: ClientReply, _ request: UpdateRequest, _ key: ObjectKey, _ bucketType: BucketType, _ type: RiakType,
        _ generated: ByteBuffer?
    ) throws(RiakError) -> Step {
        switch reply.result {
        case .failed(let failure): throw error(failure, reply.receipt, isWrite: true, n: bucketType.n)
        case .object: throw RiakError(.internalError, "an update was answered as a read")
        case .stored(_, let object):
            var body = ByteBuffer()
            if let generated { body.writeField(1, bytes: generated) }
            if request.options.given.returnBody, let object {
                if request.includesContext {
                    body.writeField(2, bytes: CausalContext(object.context, of: key).encoded())
                }
                try write(object, type, field: 3, into: &body)
            }
            return .answer(.updateTyped) { $0.writeImmutableBuffer(body) }
        }
    }

    static func write(
        _ object: CausalObject, _ type: RiakType, field: Int, into out: inout ByteBuffer
    ) throws(RiakError) {
        do throws(TypeFault) {
            try type.write(object, field: field, into: &out)
        } catch {
            throw RiakError(.corrupt, "\(error)")
        }
    }

    private func typedBucketType(_ name: ByteBuffer) throws(RiakError) -> (BucketType, RiakType) {
        let type = try type(name)
        guard let known = RiakType(named: type.kind.rawValue) else {
            throw RiakError(
                .wrongType,
                "the bucket type \(type.name) has the type \(type.kind), which this protocol cannot say; it has "
                    + RiakType.allCases.map(\.name).joined(separator: ", "))
        }
        return (type, known)
    }

    // MARK: The old counters

    func oldCounter(_ code: RequestCode, _ body: ByteBuffer) throws(RiakError) -> Step {
        let name = ByteBuffer(string: RiakConventions.typeOfOldCounters)
        let (bucketType, type) = try typedBucketType(name)
        guard type == .counter else {
            throw RiakError(
                .wrongType, "the bucket type \(bucketType.name) has the type \(bucketType.kind), not counter")
        }
        if code == .getCounter {
            let request = try Self.decoded(code) { () throws(ProtobufError) in
                try FetchRequest(counter: body, type: name)
            }
            let question = ClientRequest(
                key: try request.bucket.key(request.key), operation: .get,
                options: try request.options.resolved(for: bucketType))
            return .ask(question) { (reply) throws(RiakError) in
                try Self.count(code, Self.object(of: reply, bucketType))
            }
        }
        let request = try Self.decoded(code) { () throws(ProtobufError) in try UpdateRequest(counter: body, type: name)
        }
        guard let operation = request.operation else { throw .bad("the field amount is missing") }
        let question = ClientRequest(
            key: try request.bucket.key(request.key),
            operation: .update(operation.encoded, context: nil, id: nil),
            options: try request.options.resolved(for: bucketType))
        return .ask(question) { (reply) throws(RiakError) in
            guard case .stored(_, let object) = reply.result else {
                throw Self.failure(of: reply, bucketType)
            }
            return try Self.count(code, request.options.given.returnBody ? object ?? CausalObject() : CausalObject())
        }
    }

    private static func failure(of reply: ClientReply, _ type: BucketType) -> RiakError {
        guard let failure = reply.result.failure else {
            return RiakError(.internalError, "an update was answered as a read")
        }
        return error(failure, reply.receipt, isWrite: true, n: type.n)
    }

    /// RpbCounterGetResp and RpbCounterUpdateResp: empty where there is no counter.
    private static func count(_ code: RequestCode, _ object: CausalObject) throws(RiakError) -> Step {
        var body = ByteBuffer()
        if !object.siblings.isEmpty { try write(object, .counter, field: 1, into: &body) }
        return .answer(code) { $0.writeImmutableBuffer(body) }
    }
}
