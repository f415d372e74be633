// Reads, stores and deletes of stored values.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension RiakProtocol {
    func get(_ request: GetRequest) throws(RiakError) -> Step {
        let type = try type(request.bucket.type)
        let key = try request.bucket.key(request.key)
        let known = try context(request.known, of: key)
        let question = ClientRequest(key: key, operation: .get, options: try request.options.resolved(for: type))
        return .ask(question) { (reply) throws(RiakError) in
            let object = try Self.object(of: reply, type)
            // Of a replicated type only what is not there can be said.
            if !object.siblings.isEmpty { try Self.check(type) }
            return try Self.answer(.get, object, key, type, withValues: !request.options.given.head) { out in
                // Of a key that is not there only a delete that is still known is told, and only to who asks.
                if object.siblings.isEmpty { return request.wantsDeleted && object.isTombstone }
                guard let known, known.unmarked == object.context.unmarked else { return true }
                out.writePresent(3, bool: true)
                return false
            }
        }
    }

    func put(_ request: PutRequest) throws(RiakError) -> Step {
        let type = try contentType(request.bucket.type)
        guard var content = request.content else { throw .bad("the field content is missing") }
        do throws(RiakConventions.Refusal) {
            content.indexes = try RiakConventions.indexes(content.indexes)
        } catch {
            throw .bad(error.text)
        }
        let generated = request.key == nil ? generatedKey(request.options) : nil
        let key = try request.bucket.key(request.key ?? generated)
        let context = try context(request.vclock, of: key)
        let operation = Operation.put(content, context: context, condition: request.condition(context))
        let question = ClientRequest(key: key, operation: operation, options: try request.options.resolved(for: type))
        return .ask(question) { (reply) throws(RiakError) in
            switch reply.result {
            case .failed(let failure): throw Self.error(failure, reply.receipt, isWrite: true, n: type.n)
            case .object: throw RiakError(.internalError, "a store was answered as a read")
            case .stored(_, let object):
                let shown = request.options.given.returnBody ? object ?? CausalObject() : CausalObject()
                return try Self.answer(.put, shown, key, type, withValues: !request.returnsHead) { out in
                    if let generated { out.writeField(3, bytes: generated) }
                    return !shown.isEmpty
                }
            }
        }
    }

    func delete(_ request: DeleteRequest) throws(RiakError) -> Step {
        let type = try type(request.bucket.type)
        let key = try request.bucket.key(request.key)
        let context = try context(request.vclock, of: key)
        let question = ClientRequest(
            key: key, operation: .delete(context: context, condition: nil),
            options: try request.options.resolved(for: type))
        return .ask(question) { (reply) throws(RiakError) in
            // A key that was not there is as good as deleted.
            if let failure = reply.result.failure {
                throw Self.error(failure, reply.receipt, isWrite: true, n: type.n)
            }
            return .answer(.delete)
        }
    }

    /// The key of a write that names none.
    func generatedKey(_ options: RiakOptions) -> ByteBuffer {
        ByteBuffer(string: options.given.operationID.map(RiakConventions.key(for:)) ?? drawName())
    }

    /// What a client says it has seen of the key; an empty context is none, as in Riak. It may be the text that HTTP gave:
    /// Riak's Python client keeps a data type's context as it came, whichever protocol sends it next.
    func context(_ bytes: ByteBuffer?, of key: ObjectKey) throws(RiakError) -> VersionVector? {
        guard let bytes, bytes.readableBytes > 0 else { return nil }
        do throws(ContextError) {
            let limits = CausalContext.Limits(frameBytes: node.limits.maxFrameBytes)
            return try CausalContext(bytesOrText: bytes, limits: limits).vector(for: key)
        } catch {
            throw .bad("vclock: \(error)")
        }
    }

    /// A bucket type whose keys are stored values.
    private func contentType(_ name: ByteBuffer) throws(RiakError) -> BucketType {
        let type = try type(name)
        try Self.check(type)
        return type
    }

    private static func check(_ type: BucketType) throws(RiakError) {
        guard type.kind.holdsContents else {
            throw RiakError(
                .wrongType,
                "the bucket type \(type.name) has the type \(type.kind): read it with DtFetchReq, change it "
                    + "with DtUpdateReq")
        }
    }

    /// The object that a read found.
    static func object(of reply: ClientReply, _ type: BucketType) throws(RiakError) -> CausalObject {
        switch reply.result {
        case .object(let object): return object
        case .failed(let failure): throw error(failure, reply.receipt, isWrite: false, n: type.n)
        case .stored: throw RiakError(.internalError, "a read was answered as a store")
        }
    }

    /// RpbGetResp or RpbPutResp: the contents, the context, and what `more` adds, which also says whether the object is
    /// shown at all.
    private static func answer(
        _ code: RequestCode, _ object: CausalObject, _ key: ObjectKey, _ type: BucketType, withValues: Bool,
        _ more: (inout ByteBuffer) -> Bool
    ) throws(RiakError) -> Step {
        var out = ByteBuffer(capacity: Step.usualBytes + (withValues ? object.payloadBytes : 0))
        try out.writeFrame(code.answer) { (body) throws(RiakError) in
            guard more(&body) else { return }
            let stored: StoredValues
            do throws(RiakConventions.Refusal) { stored = try StoredValues(object, of: key, kind: type.kind) } catch {
                throw RiakError(.corrupt, error.text)
            }
            for place in stored.values.indices {
                stored.values[place].writeRiak(field: 1, withValue: withValues, into: &body)
            }
            body.write(atMost: 20 + stored.context.mostBytes) { $0.present(2) { stored.context.encode(into: &$0) } }
        }
        return .answer(out)
    }
}
