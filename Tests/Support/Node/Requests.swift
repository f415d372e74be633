// Short forms of requests, answers and messages for tests.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

package func key(_ name: String, type: String = "default") -> ObjectKey {
    ObjectKey(type: type, bucket: "b", key: name)
}

package func get(_ name: String, type: String = "default", _ change: (inout RequestOptions) -> Void = { _ in })
    -> ClientRequest
{
    var options = RequestOptions()
    change(&options)
    return ClientRequest(key: key(name, type: type), operation: .get, options: options)
}

package func put(
    _ name: String, _ value: String, context: VersionVector? = nil, condition: Condition? = nil,
    type: String = "default", _ change: (inout RequestOptions) -> Void = { _ in }
) -> ClientRequest {
    var options = RequestOptions()
    change(&options)
    return ClientRequest(
        key: key(name, type: type),
        operation: .put(Content(ByteBuffer(string: value)), context: context, condition: condition), options: options)
}

package func delete(
    _ name: String, context: VersionVector? = nil, type: String = "default",
    _ change: (inout RequestOptions) -> Void = { _ in }
) -> ClientRequest {
    var options = RequestOptions()
    change(&options)
    return ClientRequest(
        key: key(name, type: type), operation: .delete(context: context, condition: nil), options: options)
}

extension ClientReply {
    /// The siblings' values, sorted; nil where it is no object.
    package var values: [String]? {
        guard case .object(let object) = result else { return nil }
        return object.values
    }

    package var object: CausalObject? {
        switch result {
        case .object(let object): object
        case .stored(_, let object): object
        case .failed: nil
        }
    }

    package var context: VersionVector? {
        switch result {
        case .object(let object): object.context
        case .stored(let context, _): context
        case .failed: nil
        }
    }

    package var failure: Failure? { result.failure }

    package var isStored: Bool {
        if case .stored = result { return true }
        return false
    }
}

extension CausalObject {
    package var values: [String] {
        siblings.compactMap { try? Content(decoding: $0.payload) }.map { String(buffer: $0.value) }.sorted()
    }
}

extension Message {
    /// The messages that a batch, a joined fetch reply or several ordering steps stand for. Any other message is its own only part.
    package var parts: [Message] {
        switch self {
        case .storeBatch(let batch): batch.stores.map { .store($0) }
        case .fetchBatch(let batch): batch.fetches.map { .fetch($0) }
        case .ordering(let steps): steps.items.map { .ordering(Ordering(epoch: steps.epoch, items: [$0])) }
        case .fetchReply(let reply):
            ([reply.exchange] + reply.others).map { id in
                var part = reply
                (part.exchange, part.others) = (id, [])
                return .fetchReply(part)
            }
        default: [self]
        }
    }
}
