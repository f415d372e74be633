// The TTL of a key of the type redis.
//
// What must hold:
//
// - **A key inherits no TTL.** Concurrent removals, or `DEL` beside `EXPIRE`, can leave a TTL without any content. The next write drops
//   it, and so does every replica as soon as it stores that state, because the next write's minter may not have merged both yet.
// - **An addition expires with the TTL that its minter knew.** The removal of an expired key drops the TTL and cannot drop an addition that
//   it has not seen. So each addition under a TTL restates a mark, one for each replica. A mark is *stranded* when the key has no TTL
//   setting left that dates from before the mark's deadline. Past that deadline the marked entries are expired. Before it, the TTL can only
//   have been removed by a command such as `DEL`: the entries are a new key, and the mark is dropped.
// - **Changing a string keeps its TTL.** A TTL belongs to the assignment that it was given to, so that a concurrent `SET` clears it. `APPEND`,
//   `SETRANGE` and `SET … KEEPTTL` write a continuation, by which a concurrent `EXPIRE` or `PERSIST` still applies to them.
//
// Rejected: keeping a note of each expiry until every owner has it. Each expired key would cost a second write and a round of waiting.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes

/// What the entries of a key say about its expiry.
struct RedisTTL {
    /// The entries that one replica wrote, up to some dot, while it knew a TTL.
    struct Mark {
        let dot: Dot
        let until: WallTime
        /// How many dots of the same event follow the mark.
        let following: UInt64

        func covers(_ other: Dot) -> Bool {
            other.replica == dot.replica && (other.counter < dot.counter || other.counter - dot.counter <= following)
        }
    }

    /// Nil: the key does not expire. Of concurrent settings the longest counts.
    private(set) var until: WallTime?
    /// When the key's string was assigned or its first TTL was set, whichever is earlier; always before every deadline in force.
    private(set) var since: WallTime?
    /// Names the string that is shown: the dot of the `SET` that it goes back to.
    private(set) var string: Dot?
    /// Whether a TTL was ever set. `PERSIST` may have cleared it since.
    private(set) var wasSet = false
    private(set) var stranded: [Mark] = []

    /// O(decoded entries).
    init(_ state: RedisState) {
        let shown = state.family == .string ? state.reading(of: .string).assignment : nil
        // A string that an ordered command created has the rank 0, which tells no time. It counts from just before its first deadline.
        let assigned = shown.map { $0.time.rawValue == 0 ? nil : $0.time.wall } ?? .immediately
        if let shown {
            string = Self.origin(of: shown.dot, in: state)
            begin(at: assigned, before: shown.until)
        }
        var (set, carried): (WallTime??, WallTime??) = (.none, .none)
        for each in state.live {
            switch each.entry {
            case .lifetime(let until, let of, let since) where of == string:
                set = .some(Self.longer(set, until))
                begin(at: since ?? assigned, before: until)
            case .continuation(let origin, let until, let since) where origin == string:
                carried = .some(Self.longer(carried, until))
                begin(at: since, before: until)
            default: break
            }
        }
        if let known = set ?? carried { (until, wasSet) = (known, true) } else { until = shown?.until }
        if until != nil { wasSet = true }
        for each in state.live {
            guard case .mark(let until, let following) = each.entry, since.map({ $0 >= until }) ?? true else {
                continue
            }
            stranded.append(Mark(dot: each.dot, until: until, following: following))
        }
    }

    /// The stranded marks whose deadline has passed.
    func expiredMarks(at now: WallTime) -> [Mark] { stranded.filter { $0.until <= now } }

    private mutating func begin(at time: WallTime?, before until: WallTime?) {
        if let time { since = min(since ?? time, time) }
        if let last = until.map({ WallTime(milliseconds: $0.milliseconds - 1) }) { since = min(since ?? last, last) }
    }

    private static func longer(_ known: WallTime??, _ other: WallTime?) -> WallTime? {
        guard case .some(let known) = known else { return other }
        guard let known, let other else { return nil }
        return max(known, other)
    }

    /// A continuation has the dot just before that of its assignment.
    private static func origin(of assignment: Dot, in state: RedisState) -> Dot {
        for each in state.live where each.dot.replica == assignment.replica {
            if case .continuation(let origin, _, _) = each.entry, each.dot.counter + 1 == assignment.counter {
                return origin
            }
        }
        return assignment
    }
}

extension RedisUnion {
    /// The object as a reader sees it: without additions that expired while the rest of their key was removed. **It must never be stored.**
    public static func withoutExpiredAdditions(_ object: CausalObject, at now: WallTime) -> CausalObject {
        let expired = strandedMarks(in: object).filter { $0.until <= now }
        if expired.isEmpty { return object }
        let rest = object.keeping(
            object.siblings.filter { sibling in
                sibling.isNote || sibling.isAboutTTL || sibling.isRemovedRank
                    || !expired.contains { $0.covers(sibling.dot) }
            })
        return rest.keeping(rest.siblings.filter { !isOrphanedFold($0, in: rest) })
    }

    static func strandedMarks(in object: CausalObject) -> [RedisTTL.Mark] {
        guard hasUnnamed(object, where: { $0.kind == RedisEntry.markKind }) else { return [] }
        return (try? RedisTTL(RedisState(object, .outline)).stranded) ?? []
    }
}

extension Sibling {
    /// Whether it is a TTL setting, a mark or a continuation.
    @inline(__always)
    var isAboutTTL: Bool { kind.map { RedisEntry.lifetimeKind ... RedisEntry.continuationKind ~= $0 } ?? false }
}
