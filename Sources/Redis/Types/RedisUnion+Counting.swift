// Until when a key counts for `DBSIZE`. Each write asks this of the old and the new object, so the common keys are not decoded.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

extension RedisUnion: KeyCounting {
    package static func disappearance(of object: CausalObject) -> WallTime {
        if let sole = SoleString(object) { return sole.until ?? .never }
        if object.siblings.isEmpty { return .immediately }
        let hasElement = object.siblings.anySatisfy { sibling in
            sibling.payload.withUnsafeReadableBytes { RedisEntry.name(in: $0) != nil }
        }
        return hasElement && !mayEnd(object) ? .never : findDisappearance(of: object)
    }

    /// What a reader sees changes at each stranded mark, and ends with the TTL.
    @inline(never)
    private static func findDisappearance(of object: CausalObject) -> WallTime {
        guard var state = try? RedisState(object, .outline) else { return .never }
        var (time, ttl) = (WallTime.immediately, RedisTTL(state))
        for mark in ttl.stranded.map(\.until).sorted() where state.family != nil && mark < ttl.until ?? .never {
            guard let rest = try? RedisState(withoutExpiredAdditions(object, at: mark), .outline) else { return .never }
            (time, state, ttl) = (mark, rest, RedisTTL(rest))
        }
        return state.family == nil ? time : max(time, ttl.until ?? .never)
    }
}
