// Gives one key of the target its saved value, by ordinary requests at majority quorums.
//
// What must hold: **a write that is tried again counts once.** Additions carry an id. Other operations change nothing the second time.
// A put whose outcome is unknown is not repeated: the key is read, and written anew over what is found.

import CoterieCausality
import CoterieClient
import CoteriePrimitives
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

    private static let attempts = 12
    private static let passing: Set<CoterieError.Code> = [
        .unreachable, .insufficientReplicas, .timeout, .notInSync, .overloaded, .shuttingDown, .ownerLost,
        .rightsUnreachable,
        // A bucket type that was just created has not reached every node.
        .unknownBucketType,
    ]

    /// False if the target's own value was kept.
    func restore(_ key: ObjectKey, _ object: CausalObject, _ kind: TypeKind) async throws -> Bool {
        let found = existing == nil ? CausalObject() : try await read(key)
        let isThere =
            kind.holdsContents ? !found.siblings.isEmpty : try TypeRegistry.standard[kind.rawValue].isThere(found)
        if isThere, existing == .keep { return false }
        if kind.holdsContents {
            try await put(Recreation.contents(of: object, kind), key, over: found.context)
            return true
        }
        var steps = try Recreation.steps(for: object, kind, at: savedAt)
        if isThere, kind == .bcounter {
            steps = try Recreation.steps(
                fromStock: BoundedCounter.value(of: found).amount, to: BoundedCounter.value(of: object).amount)
        } else if isThere, kind == .redis {
            steps.insert(RecreatingStep(operation: RedisOperation.remove.canonicalBytes()), at: 0)
        } else if isThere {
            try await patiently { _ in _ = try await perform(.delete(context: nil, condition: nil), key) }
        }
        for step in steps { try await perform(step, key) }
        return true
    }

    /// The first replaces what is there, and the others become its siblings.
    private func put(_ contents: [Content], _ key: ObjectKey, over context: VersionVector) async throws {
        try await patiently { isRetry in
            var context: VersionVector? = isRetry ? try await read(key).context : context
            for content in contents {
                _ = try await perform(.put(content, context: context.take(), condition: nil), key)
            }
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
        try await patiently { _ in if case .object(let object) = try await perform(.get, key) { found = object } }
        return found
    }

    /// Names every quorum, so that no property of the bucket weakens it.
    private func perform(_ operation: CoterieWire.Operation, _ key: ObjectKey, id: OperationID? = nil)
        async throws(CoterieError)
        -> ClientResult
    {
        var options = RequestOptions()
        if operation.isWrite { options.w = .quorum } else { options.r = .quorum }
        (options.ordered, options.operationID, options.sloppy) = (.default, id, false)
        return try await client.perform(ClientRequest(key: key, operation: operation, options: options)).result
    }

    /// Tries for about half a minute, which outlasts a node's death.
    private func patiently(_ body: (_ isRetry: Bool) async throws -> Void) async throws {
        for attempt in 1... {
            do {
                return try await body(attempt > 1)
            } catch let error as CoterieError where attempt < Self.attempts && Self.passing.contains(error.code) {
                try await Task.sleep(for: .milliseconds(min(20 << attempt, 5_000)))
            }
        }
    }
}
