// `Last-Modified`, and writes under `If-Unmodified-Since` or `If-Modified-Since`.
//
// What must hold: a date that a client has read names one value of its key. A value that replaced another within one second has the next
// second as its date (`Content.date`), and that date is sent only once it has come.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import HTTPTypes

extension StoredValues {
    /// The whole second that conditions compare with.
    var date: WallTime? { values.lazy.compactMap(\.content.date).max() }

    /// The date or, while that lies in the future, the time of the write: its second matches no value any more.
    var lastModified: WallTime? {
        guard let date, let written = values.lazy.compactMap(\.modified).max() else { return nil }
        return date <= written || date <= .present ? date : written
    }
}

extension Routes {
    /// Performs a store or a delete. A node compares times, and knows no dates. So under a date the key is read first, and the write gets
    /// a condition that means the same for what was read. The node still decides, so a retry with an operation id gets its first answer.
    func perform(
        write request: ClientRequest, _ type: BucketType, then next: @escaping @Sendable (ClientReply) throws -> Step
    ) -> Step {
        guard request.operation.hasDateCondition, !type.isTyped else { return .perform(request, then: next) }
        var options = request.options
        (options.operationID, options.ttl, options.returnBody) = (nil, nil, false)
        (options.decidesWrite, options.head) = (true, true)
        return .perform(ClientRequest(key: request.key, operation: .get, options: options)) { reply in
            guard case .object(let object) = reply.result else {
                var failure = reply.result.failure ?? Failure(.internalError, "a read was answered as a write")
                failure.outcome = .notApplied
                return try next(ClientReply(result: .failed(failure), receipt: reply.receipt))
            }
            var request = request
            request.operation = request.operation.resolvingDate(by: try Self.values(of: object, request.key, type))
            return .perform(request, then: next)
        }
    }
}

extension CoterieWire.Operation {
    fileprivate var hasDateCondition: Bool {
        switch self {
        case .put(_, _, .unmodifiedSince), .put(_, _, .modifiedSince), .delete(_, .unmodifiedSince),
            .delete(_, .modifiedSince):
            true
        default: false
        }
    }

    fileprivate func resolvingDate(by found: StoredValues) -> Self {
        switch self {
        case .put(let content, let context, let condition):
            let resolved = condition?.resolvingDate(by: found)
            // A store under a date replaces only what its context covers. Under entity tags and without a context, it would replace all.
            return .put(
                content, context: resolved == condition ? context : context ?? VersionVector(), condition: resolved)
        case .delete(let context, let condition):
            return .delete(context: context, condition: condition?.resolvingDate(by: found))
        case .get, .update: return self
        }
    }
}

extension Condition {
    /// `end` is the last millisecond of the client's date. A value with a later date was written after `end` less a second.
    fileprivate func resolvingDate(by found: StoredValues) -> Condition {
        guard let date = found.date else { return self }
        func before(_ end: WallTime) -> WallTime { WallTime(milliseconds: end.milliseconds - 1_000) }
        return switch self {
        case .unmodifiedSince(let end) where date > end: .unmodifiedSince(before(end))
        // The date is that of these values, so any value that follows has a later one.
        case .unmodifiedSince(let end) where date > before(end): .anyVtag(found.values.map(\.vtag))
        case .modifiedSince(let end) where date > end: .modifiedSince(before(end))
        default: self
        }
    }
}
