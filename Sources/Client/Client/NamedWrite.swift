// Which writes have an operation id. The client names a write unasked only where that leaves its path as it is: an addition to a
// counter, and a command that is ordered anyway. An id would make any other write ordered, and so unavailable without a majority.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// One write on its way to the cluster, under the caller's id, an id of the client, or none.
struct NamedWrite {
    /// An acknowledged write.
    struct Done {
        let context: VersionVector
        let object: CausalObject?
        let receipt: Receipt
        let id: OperationID?
    }

    let client: CoterieClient
    let key: ObjectKey
    let operation: CoterieWire.Operation
    /// Of an update of a replicated type.
    let traits: OperationTraits?
    let options: RequestOptions

    func perform(id: OperationID?) async throws(CoterieError) -> Done {
        if let given = id ?? options.operationID { return try await send(as: given) }
        guard keepsID || isOrdered else { return try await send(as: nil) }
        do throws(CoterieError) {
            return try await send(as: client.newOperationID())
        } catch  where error.outcome == .notApplied {
            // The client had heard of no round for long, and has heard now.
            if error.code == .operationTooOld { return try await send(as: client.newOperationID()) }
            guard error.code == .operationRefused, error.message.contains(ReplicatedCounter.noRoomForID) else {
                throw error
            }
            // Without an id it is never tried at a second owner, so it still counts at most once.
            return try await send(as: nil)
        }
    }

    private var keepsID: Bool { traits?.keepsID ?? false }

    /// As far as the request tells; the client does not know the bucket's overrides.
    private var isOrdered: Bool {
        if let mode = options.ordered, mode != .default { return mode == .all }
        switch operation {
        case .put(_, _, let condition), .delete(_, let condition): return condition != nil
        case .update, .get: return traits?.ordering == .ordered
        }
    }

    private func send(as id: OperationID?) async throws(CoterieError) -> Done {
        var (operation, options) = (operation, options)
        if keepsID, case .update(let bytes, let context, _) = operation {
            (operation, options.operationID) = (.update(bytes, context: context, id: id), nil)
        } else {
            options.operationID = id
        }
        let reply = try await client.perform(ClientRequest(key: key, operation: operation, options: options))
        switch reply.result {
        case .stored(let context, let object):
            return Done(context: context, object: object, receipt: reply.receipt, id: id)
        // What is not there is deleted already.
        case .object(let object) where object.siblings.isEmpty:
            return Done(context: object.context, object: nil, receipt: reply.receipt, id: id)
        default: throw Bucket.unexpected(reply)
        }
    }
}
