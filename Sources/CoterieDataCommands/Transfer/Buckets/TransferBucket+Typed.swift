// Keys of the other replicated types. They have no assignment: the key is read, and the difference is applied.

import CoterieCausality
import CoterieClient
import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension TransferBucket {
    func change(_ key: ByteBuffer, to wanted: JSONValue) async throws -> TransferProgress.Outcome {
        guard case .typed(let found) = try await bucket.read(key, options: options) else {
            throw RowFault("the bucket type \(bucket.type) has no operations")
        }
        let present = found.isThere ? try TypeJSON.value(found.value, of: found.type) : nil
        // All are checked before the first is sent.
        let operations = try TypedChange.updates(from: present, to: wanted, of: kind).map { update in
            do throws(TypeJSONError) {
                return try TypeJSON.update(ByteBuffer(string: update.line), of: found.type).operation
            } catch {
                throw RowFault("\(error)")
            }
        }
        let name = ObjectKey(type: ByteBuffer(string: bucket.type), bucket: ByteBuffer(string: bucket.name), key: key)
        let seen = try CausalContext(text: found.context.text).vector
        for operation in operations {
            _ = try await client.perform(
                ClientRequest(key: name, operation: .update(operation, context: seen, id: nil), options: options))
        }
        return operations.isEmpty ? .unchanged : .written
    }
}
