// Keys of the type redis, of any size.

import CoterieAPI
import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieWire
import NIOCore

extension TransferBucket {
    /// Nil where the key has no value, or has expired.
    func redisValue(of key: ByteBuffer) async throws -> RedisValue? {
        let object = RedisUnion.withoutExpiredAdditions(try await object(of: key), at: .present)
        let state: RedisState
        do { state = try RedisState(object) } catch { throw RowFault("\(error)") }
        let value = state.tree == nil ? RedisValue(state) : try await remote(key).read()
        return value.content(at: .present) == .nothing ? nil : value
    }

    func assign(_ value: RedisValue, to key: ByteBuffer) async throws -> TransferProgress.Outcome {
        if value.content(at: .present) == .nothing {
            try await remote(key).replace(with: RedisValue(.nothing))
            return .gone
        }
        let handle = bucket.key(key, RedisUnion.self)
        if let assignment = value.assignment {
            try await handle.update(assignment, options: options)
            return .written
        }
        // What cannot be read can still be replaced.
        let found = try? await redisValue(of: key)
        if found == value { return .unchanged }
        if let found, found.content == value.content, !found.until.isNear {
            try await handle.update(.setLifetime(value.until), options: options)
        } else {
            try await remote(key).replace(with: value)
        }
        return .written
    }

    private func remote(_ key: ByteBuffer) -> RemoteKey {
        RemoteKey(objectKey(key), through: client, timeout: options.timeout)
    }
}

extension Array {
    /// The elements in runs that each fit one update: half of the entries that it may write, as for Redis' commands.
    func updateParts(_ bytes: (Element) -> Int) -> [[Element]] {
        runs(within: (Limits().maxUpdateEntries / 2, 1 << 20)) { (1, bytes($0)) }
    }
}
