// Unions, intersections and differences. A set counts as a sorted set whose scores are all 1, so one piece of code serves both.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// What is asked of several collections.
struct Combination {
    enum Operation { case union, intersection, difference }

    enum Aggregate {
        case sum, least, greatest

        /// The second score is not a number if a weight of 0 has met infinity.
        fileprivate func callAsFunction(_ first: Double, _ second: Double) -> Double {
            switch self {
            case .sum: (first + second).isNaN ? 0 : first + second
            case .least: second < first ? second : first
            case .greatest: second > first ? second : first
            }
        }
    }

    struct Source {
        let members: Members
        let isSorted: Bool
        var weight = 1.0

        fileprivate func score(of pair: RedisPair) -> Double { weight * (isSorted ? pair.scored.score : 1) }
        fileprivate func scored(_ pair: RedisPair) -> RedisScore { RedisScore(pair.name, score(of: pair)) }
    }

    /// What an element costs beside its name.
    private static let elementBytes = 8

    let operation: Operation
    var sources: [Source]
    var aggregate = Aggregate.sum
    /// An intersection ends when it has so many members.
    var limit = Int.max

    /// - Parameter takesSortedSets: beside sets.
    init(_ operation: Operation, of names: ArraySlice<ByteBuffer>, takesSortedSets: Bool, _ keys: Keyspace)
        throws(RESPError)
    {
        // All families come first: to ask for one closes a collection that is named twice.
        let areSorted = try names.map { (name) throws(RESPError) in
            takesSortedSets ? try keys.family(of: name) == .sortedSet : false
        }
        self.operation = operation
        sources = try zip(names, areSorted).map { (source) throws(RESPError) in
            Source(members: try keys.members(source.0, source.1 ? .sortedSet : .set), isSorted: source.1)
        }
    }

    /// In no order.
    func result(_ keys: Keyspace) throws(RESPError) -> [RedisScore] {
        var allowance = Allowance(keys)
        if operation == .difference { return try filter(sources, &allowance, keys) }
        // Sums of doubles depend on their order, and Redis too begins with the smallest source.
        let bySize = sources.map { (source: $0, count: $0.members.count) }.sorted { $0.count < $1.count }.map(\.source)
        return operation == .union ? try union(bySize, &allowance, keys) : try filter(bySize, &allowance, keys)
    }

    private func union(_ sources: [Source], _ allowance: inout Allowance, _ keys: Keyspace) throws(RESPError)
        -> [RedisScore]
    {
        var (result, places) = ([RedisScore](), [ByteBuffer: Int]())
        for source in sources { try allowance.spend(Self.elementBytes, times: source.members.count) }
        for source in sources {
            for (number, pair) in try source.members.all().enumerated() {
                if number % 1_024 == 0 { try keys.records.checkTime() }
                let next = source.scored(pair)
                try allowance.spend(next.member.readableBytes)
                if let place = places[next.member] {
                    result[place] = RedisScore(next.member, aggregate(result[place].score, next.score))
                } else {
                    places[next.member] = result.count
                    result.append(next)
                }
            }
        }
        return result
    }

    /// Walks the first source, and looks its members up in the others.
    private func filter(_ sources: [Source], _ allowance: inout Allowance, _ keys: Keyspace) throws(RESPError)
        -> [RedisScore]
    {
        var (result, cursor, sizes) = ([RedisScore](), UInt64(0), ChunkSizes())
        repeat {
            let page = try sources[0].members.scan(from: cursor, count: limit == .max ? .max : sizes.next())
            var left = page.pairs.map(sources[0].scored)
            for other in sources.dropFirst() where !left.isEmpty {
                try keys.records.checkTime()
                try allowance.spend(left.reduce(0) { $0 + $1.member.readableBytes + Self.elementBytes })
                left = zip(left, try other.members.values(of: left.map(\.member))).compactMap { known, value in
                    guard operation == .intersection else { return value == nil ? known : nil }
                    return value.map {
                        RedisScore(known.member, aggregate(known.score, other.score(of: RedisPair(known.member, $0))))
                    }
                }
            }
            result += left.prefix(limit - result.count)
            cursor = page.next
        } while cursor != 0 && result.count < limit
        return result
    }
}
