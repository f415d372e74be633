// A leaderboard is asked again and again, and little changes in between. Each command still reads its quorum: what is kept here spares
// only the look at entries that are the same as last time.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// Those of large sorted sets that lie in one object, and were read lately. Confined to one event loop.
package final class Rankings: @unchecked Sendable {
    private(set) var kept: [ByteBuffer: (ranking: RedisRanking, bytes: Int)] = [:]
    private var bytes = 0
    private let limit: Int

    /// Fewer entries are ranked in about the time that their read takes anyway.
    private static let leastEntries = 128

    /// - Parameter limit: bytes, about. When they are reached all is forgotten.
    package init(limit: Int) { self.limit = limit }

    package func has(_ key: ByteBuffer) -> Bool { kept[key] != nil }

    /// - Parameter object: the whole of that key, in any of its states.
    package func ranking(of object: CausalObject, key: ByteBuffer) throws(TypeFault) -> RedisRanking {
        var earlier = kept.removeValue(forKey: key)
        bytes -= earlier?.bytes ?? 0
        try earlier?.ranking.follow(object)
        let ranking = if let earlier { earlier.ranking } else { try RedisRanking(object) }
        guard object.siblings.count >= Self.leastEntries else { return ranking }
        let size = ranking.memory + key.readableBytes
        guard size <= limit else { return ranking }
        if bytes + size > limit { (kept, bytes) = ([:], 0) }
        kept[key.detached] = (ranking, size)
        bytes += size
        return ranking
    }
}
