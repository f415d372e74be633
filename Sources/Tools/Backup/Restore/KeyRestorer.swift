// Gives one key of the target its saved value, by ordinary requests at majority quorums.
//
// What must hold: **a write that is tried again counts once.** Additions carry an id. Other operations change nothing the second time.
// A put whose outcome is unknown is not repeated: the key is read, and written anew over what is found (`SiblingWrites`).

import CoterieAPI
import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// What becomes of a key that the target has too.
package enum ExistingKeys: String, CaseIterable, Sendable {
    case keep, replace
}

struct KeyRestorer: Sendable {
    let client: CoterieClient
    /// Nil: the target has none of the keys.
    let existing: ExistingKeys?
    let savedAt: WallTime
    /// Of the key that is being written. A bucket's default must not give a TTL to what had none.
    private var ttl = TTL.never

    init(client: CoterieClient, existing: ExistingKeys?, savedAt: WallTime) {
        (self.client, self.existing, self.savedAt) = (client, existing, savedAt)
    }

    private func expiring(at deadline: WallTime?) -> KeyRestorer {
        var copy = self
        copy.ttl = deadline.map(TTL.until) ?? .never
        return copy
    }

    /// False if the target's own value was kept.
    func restore(_ key: ObjectKey, _ saved: SavedValue, _ kind: TypeKind) async throws -> Bool {
        let found = existing == nil ? CausalObject() : try await read(key)
        let isThere =
            kind.holdsContents ? !found.siblings.isEmpty : try TypeRegistry.standard[kind.rawValue].isThere(found)
        if isThere, existing == .keep { return false }
        var object: CausalObject
        switch saved {
        case .collection(let value): return try await replace(key, with: value)
        case .object(let saved): object = saved
        }
        if kind == .redis {
            return try await replace(
                key, with: RedisUnion.value(of: RedisUnion.withoutExpiredAdditions(object, at: savedAt)))
        }
        if kind.holdsContents {
            let contents = try Recreation.contents(of: object, kind).filter { $0.expires.map { $0 > .present } ?? true }
            if contents.isEmpty, isThere { try await delete(key) }
            return try await put(contents, key, kind, over: found)
        }
        let marks = KeyTTL(of: object)
        object = marks.unexpired(object, try TypeRegistry.standard[kind.rawValue].ranked, at: .present)
        var steps = object.siblings.isEmpty ? [] : try Recreation.steps(for: object, kind)
        if isThere, kind == .bcounter {
            steps = try Recreation.steps(
                fromStock: BoundedCounter.value(of: found).amount, to: BoundedCounter.value(of: object).amount)
        } else if isThere {
            try await delete(key)
        }
        let deadline = marks.deadline.flatMap { $0 > .present ? $0 : nil }
        for step in steps { try await expiring(at: deadline).perform(step, key) }
        return true
    }

    private func delete(_ key: ObjectKey) async throws {
        try await patiently { _ in _ = try await perform(.delete(context: nil, condition: nil), key) }
    }

    private func replace(_ key: ObjectKey, with value: RedisValue) async throws -> Bool {
        if let assignment = value.assignment {
            try await perform(RecreatingStep(operation: assignment.canonicalBytes()), key)
        } else {
            try await patiently { _ in try await RemoteKey(key, through: client).replace(with: value) }
        }
        return true
    }

    /// False if a client has written the key meanwhile, and that value was kept.
    private func put(_ contents: [Content], _ key: ObjectKey, _ kind: TypeKind, over found: CausalObject) async throws
        -> Bool
    {
        var mayHaveWritten = false
        return try await patiently { isRetry in
            let found = isRetry ? try await read(key) : found
            if !found.siblings.isEmpty, !mayHaveWritten, existing != .replace { return false }
            var writes = SiblingWrites(
                replacing: found.context, vtags: kind == .siblings ? found.siblings.map { vtag(of: $0.dot) } : nil)
            for content in contents {
                do throws(CoterieError) {
                    writes.note(try await expiring(at: content.expires).perform(writes.put(content), key).receipt)
                    mayHaveWritten = true
                } catch {
                    mayHaveWritten = mayHaveWritten || error.outcome == .unknown
                    throw error
                }
            }
            return true
        }
    }

    private func perform(_ step: RecreatingStep, _ key: ObjectKey) async throws {
        var (id, isInDoubt) = (step.needsID ? client.newOperationID() : nil, false)
        try await patiently { _ in
            do throws(CoterieError) {
                _ = try await perform(.update(step.operation, context: nil, id: nil), key, id: id)
            } catch  where error.code == .operationTooOld && !isInDoubt {
                id = client.newOperationID()
                throw CoterieError(.notInSync, error.message)
            } catch {
                isInDoubt = isInDoubt || error.outcome == .unknown
                throw error
            }
        }
    }

    private func read(_ key: ObjectKey) async throws -> CausalObject {
        var found = CausalObject()
        try await patiently { _ in
            if case .object(let object) = try await perform(.get, key).result { found = object }
        }
        return found
    }

    /// Names every quorum, so that no property of the bucket weakens it.
    private func perform(_ operation: CoterieWire.Operation, _ key: ObjectKey, id: OperationID? = nil)
        async throws(CoterieError)
        -> ClientReply
    {
        var options = RequestOptions()
        if operation.isWrite { options.w = .quorum } else { options.r = .quorum }
        (options.ordered, options.operationID, options.sloppy) = (.default, id, false)
        options.ttl = ttl
        return try await client.perform(ClientRequest(key: key, operation: operation, options: options))
    }
}
