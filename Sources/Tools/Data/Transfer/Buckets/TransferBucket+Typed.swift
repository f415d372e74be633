// Keys of the other replicated types. They have no assignment: the key is read, and the difference is applied.
//
// What must hold: **a row that is retried counts once.** The difference is computed once, and only single requests are repeated. An addition
// to a counter keeps its operation id. Any other request changes nothing the second time, because it acts only on what was read.

import CoterieAPI
import CoterieCausality
import CoterieClient
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension TransferBucket {
    func change(_ key: ByteBuffer, to wanted: JSONValue, until deadline: WallTime?) async throws
        -> TransferProgress.Outcome
    {
        let type = try client.configuration.types[kind.rawValue]
        let (object, context, receipt) = try await retrying { _ in
            try await bucket.readObject(key, atLeast: nil, options: options)
        }
        let isThere = type.isThere(object)
        // What cannot be read, such as a counter beyond 64 bits, can still be replaced.
        let found = isThere ? try? TypeJSON.value(type.value(of: object), of: type.name) : nil
        let isExpired = deadline.hasPassed
        let isStale = isExpired || receipt.expires != deadline && receipt.expires.isNear
        let present = try found.flatMap { try isStale || TypedChange.exceeds($0, wanted, of: kind) ? nil : $0 }
        var updates = try TypedChange.updates(from: present, to: wanted, of: kind)
        if updates.isEmpty, present != nil, receipt.expires != deadline {
            updates = try TypedChange.keeping(wanted, of: kind)
        }
        // All are checked before the first request is sent.
        let operations = try updates.map(operation)
        let writing = try options(until: deadline)
        let isRemoved = isThere && present == nil
        if isRemoved {
            try await retrying { _ in
                _ = try await perform(.delete(context: object.context, condition: nil), on: key, options)
            }
        }
        if isExpired { return .gone }
        for operation in operations {
            let id = try type.traits(of: operation).keepsID ? Self.id(of: operation, after: context) : nil
            try await retrying { _ in
                _ = try await perform(.update(operation, context: object.context, id: id), on: key, writing)
            }
        }
        return operations.isEmpty && !isRemoved ? .unchanged : .written
    }

    /// The same change of the same state has the same id, also when an import that has failed is run again.
    private static func id(of operation: ByteBuffer, after context: KeyContext) -> OperationID {
        var bytes = ByteBuffer(string: context.text)
        bytes.writeImmutableBuffer(operation)
        return bytes.withUnsafeReadableBytes {
            OperationID(client: stableHash($0, key: HashKey(0, 0)), number: stableHash($0, key: HashKey(0, 1)))
        }
    }

    private func operation(_ update: JSONValue) throws(RowFault) -> ByteBuffer {
        do { return try TypeJSON.update(ByteBuffer(string: update.line), of: kind.rawValue).operation } catch {
            throw RowFault("\(error)")
        }
    }
}
