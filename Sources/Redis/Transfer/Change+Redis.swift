// The value of a Redis key in a change feed. An event has only the key's own object, and a large collection lies in pages beside it.

import CoterieClient
import CoterieRedisTypes
import CoterieTypes

extension Change {
    /// The value of a key of a Redis database. A large collection is fetched, in the event's state or a later one. Its content is
    /// `.nothing` if the key has gone.
    ///
    /// If it throws, resume from the cursor before this change. After `unreadableContent` the feed can go on without this key.
    public func redisValue() async throws(CoterieError) -> RedisValue {
        guard (try? RedisState(object, .outline))?.tree != nil else { return try value(as: RedisUnion.self) }
        do {
            return try await RemoteKey(objectKey, through: client).read()
        } catch let error as CoterieError {
            throw error
        } catch {
            throw CoterieError(.unreadableContent, "\(objectKey) cannot be fetched: \(error)")
        }
    }
}
