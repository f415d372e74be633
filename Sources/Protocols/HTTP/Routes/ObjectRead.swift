// GET and HEAD of a key.
//
// HEAD carries the whole object to this node and leaves the body out only here: its answer has the very headers of GET,
// Content-Length among them, which a read that leaves the values out could not tell.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieWire
import HTTPTypes
import NIOCore

extension Routes {
    func read(_ call: Call, _ path: BucketPath, _ objectKey: ObjectKey, _ query: Query) throws -> Step {
        let type = try bucketType(path.type)
        let limits = gateway.limits

        let parameters = try RequestParameters(query, n: type.n, limits: limits, isDelete: false)
        let conditions = try Conditions(call.headers, key: objectKey, limits: limits)
        var options = parameters.options
        options.returnBody = false
        options.floor = try call.headers.context(.minContext, of: objectKey, limits: limits)
        let (vtag, wantsFreshness) = (parameters.vtag, parameters.wantsFreshness)
        return .perform(ClientRequest(key: objectKey, operation: .get, options: options)) { [self] reply in
            try receipted(reply.receipt, .read, path, wantsFreshness: wantsFreshness) { () throws(Problem) in
                let object = try Self.object(in: reply)
                // Of a replicated type only what is not there can be said.
                if type.isTyped, !object.siblings.isEmpty { _ = try contentType(path.type) }
                var values = try Self.values(of: object, objectKey, type)
                if let vtag, !values.values.isEmpty { values = try Self.sibling(vtag, of: values) }
                // Conditions count only where the request would succeed without them (RFC 9110, section 13.2.1).
                guard !values.values.isEmpty else { throw Self.notFound(object, objectKey) }
                let accept = accept(of: call)
                let isEnvelope = accept.prefersEnvelope
                if !isEnvelope { try ObjectRendering.check(values, accept: accept) }
                var tag: String { (values.tag ?? "") + (isEnvelope ? ObjectJSON.tagSuffix : "") }
                switch conditions.verdict(tag: tag, date: values.date) {
                case .proceed where isEnvelope:
                    return Self.json(values, objectKey, reply.receipt, .read, gateway.layout)
                case .proceed: return ObjectRendering(path: path, boundary: drawName).answer(values, accept: accept)
                case .notModified: return Self.notModified(values, isEnvelope: isEnvelope)
                case .failed(let header):
                    throw Problem(
                        .preconditionFailed, ErrorCode.preconditionFailed.description,
                        "\(header) is not met: the entity tag is \"\(tag)\"")
                }
            }
        }
    }

    /// What a read has found.
    static func object(in reply: ClientReply) throws(Problem) -> CausalObject {
        switch reply.result {
        case .object(let object): return object
        case .failed(let failure): throw Problem(failure, receipt: reply.receipt, kind: .read)
        case .stored: throw wrongReply("a read")
        }
    }

    /// The siblings that a client sees.
    static func values(of object: CausalObject, _ key: ObjectKey, _ type: BucketType) throws(Problem) -> StoredValues {
        do {
            return try StoredValues(object, of: key, kind: type.kind)
        } catch {
            throw Problem(.internalServerError, ErrorCode.corrupt.description, error.text)
        }
    }

    private static func sibling(_ vtag: String, of values: StoredValues) throws(Problem) -> StoredValues {
        if let sibling = values.only(vtag) { return sibling }
        throw .notFound(
            "not found: no sibling has the vtag \"\(printable(vtag))\"; there "
                + (values.values.count == 1 ? "is " : "are ") + values.values.map(\.vtag).joined(separator: ", "))
    }

    /// The key as one JSON value, with the headers of any other form.
    static func json(
        _ values: StoredValues, _ key: ObjectKey, _ receipt: Receipt, _ kind: RequestKind, _ layout: Layout,
        status: HTTPResponse.Status = .ok
    ) -> Answer {
        let receipt = ReceiptJSON(receipt, isWrite: kind == .write, names: MemberNames(layout))
        let envelope = ObjectJSON(values, key: key, receipt: receipt)
        var answer = Answer(status, json: envelope, contentType: ObjectJSON.mediaType)
        answer.describe(values, isEnvelope: true)
        return answer
    }

    private static func notModified(_ values: StoredValues, isEnvelope: Bool) -> Answer {
        var answer = Answer(.notModified)
        answer.describe(values, isEnvelope: isEnvelope)
        return answer
    }

    /// 404; where a delete is still known, with its context, so that a store can follow it causally.
    static func notFound(_ object: CausalObject, _ key: ObjectKey) -> Problem {
        var problem = Problem.notFound()
        if object.isTombstone {
            let context = CausalContext(object.context, of: key)
            problem.deletedContext = context.text
            problem.headers[.vclock] = context.vclock
            problem.headers[.deleted] = "true"
        }
        return problem
    }

    static func wrongReply(_ request: String) -> Problem {
        Problem(
            .internalServerError, ErrorCode.internalError.description,
            "the node answered \(request) with a result of another kind")
    }

    /// Gives an answer its receipt, a problem too.
    func receipted(_ receipt: ReceiptText, _ body: () throws(Problem) -> Answer) throws(Problem) -> Answer {
        do {
            var answer = try body()
            answer.add(receipt)
            return answer
        } catch {
            var problem = error
            problem.headers[.receipt] = receipt.description
            throw problem
        }
    }
}
