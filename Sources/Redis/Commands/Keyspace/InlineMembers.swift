// Elements that lie in their key's object, each under a dot of its own.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// A collection in one object. Each change is an operation of the type redis, and is made at once.
struct InlineMembers: MemberStore {
    /// Empty where the key is absent.
    private(set) var object: CausalObject
    private let key: ObjectKey
    private let family: RedisFamily
    private let records: Records
    private let rankings: Rankings?

    init(_ key: ObjectKey, _ object: CausalObject, _ family: RedisFamily, _ records: Records, _ rankings: Rankings?) {
        (self.key, self.object, self.family, self.records, self.rankings) = (key, object, family, records, rankings)
    }

    var count: Int { RedisNames(of: family, in: object).count }

    func values(of names: [ByteBuffer]) throws(RESPError) -> [ByteBuffer?] {
        if object.siblings.isEmpty { return names.map { _ in nil } }
        let found = try pairs(.named(names))
        if names.count == 1 { return [found.first { $0.name == names[0] }?.value] }
        let values = Dictionary(found.map { ($0.name, $0.value) }) { $1 }
        return names.map { values[$0] }
    }

    func pairs(at positions: [Int]) throws(RESPError) -> [RedisPair] {
        let all = RedisNames(of: family, in: object)
        let names = positions.map { all[$0] }
        return zip(names, try values(of: names)).map { RedisPair($0, $1 ?? ByteBuffer()) }
    }

    func all() throws(RESPError) -> [RedisPair] {
        guard family != .sortedSet else { return try pairs(.all) }
        let table = try records.decoding { () throws(TypeFault) in try RedisTable(of: family, in: object) }
        return table.ascending().map { RedisPair(table.name($0), family == .hash ? table.texts[$0] : ByteBuffer()) }
    }

    /// Those that are selected, and perhaps others.
    private func pairs(_ selection: RedisSelection) throws(RESPError) -> [RedisPair] {
        switch RedisValue(try records.decoding { () throws(TypeFault) in try RedisState(object, selection) }).content {
        case .hash(let pairs): pairs
        case .set(let members): members.map { RedisPair($0, ByteBuffer()) }
        case .sortedSet(let scores): scores.map(\.pair)
        case .nothing, .string, .sketch, .list: []
        }
    }

    /// All at once, as Redis answers for a small collection.
    func scan(from cursor: UInt64, count: Int) throws(RESPError) -> (pairs: [RedisPair], next: UInt64) {
        (try all(), 0)
    }

    mutating func put(_ pairs: [RedisPair], over known: [ByteBuffer?]) throws(RESPError) {
        switch family {
        case .set: try perform(.addMembers(ElementList(pairs.map(\.name))))
        case .sortedSet: try perform(.setScores(pairs))
        default: try perform(.setFields(pairs))
        }
    }

    mutating func remove(_ pairs: [RedisPair]) throws(RESPError) {
        try perform(.take(ElementList(pairs.map(\.name)), from: family))
    }

    mutating func perform(_ operation: RedisOperation) throws(RESPError) {
        try records.perform(operation, on: key)
        object = try records.object(key)
    }

    // MARK: Order

    private func ranking() throws(RESPError) -> RedisRanking {
        try records.decoding { () throws(TypeFault) in
            if let rankings { try rankings.ranking(of: object, key: key.bytes) } else { try RedisRanking(object) }
        }
    }

    /// A kept ranking knows it without a look at each entry.
    var ranks: Int { (rankings?.has(key.bytes) == true ? try? ranking().count : nil) ?? count }

    func rank(of member: RedisScore) throws(RESPError) -> Int {
        try ranking().rank(of: member.member, isReversed: false) ?? 0
    }

    func count(below score: Double) throws(RESPError) -> Int {
        score == -.infinity ? 0 : try ranking().count(in: -.infinity ... score.nextDown)
    }

    func count(before name: ByteBuffer) throws(RESPError) -> Int {
        RedisNames(of: family, in: object).count { $0.isOrderedBefore(name) }
    }

    func scores(in ranks: Range<Int>) throws(RESPError) -> [RedisScore] {
        let ranking = try ranking()
        // A ranking that is not kept sorts only as many members as it passes.
        let fromEnd = ranking.count - ranks.upperBound
        guard fromEnd < ranks.lowerBound else {
            return ranking.page(offset: ranks.lowerBound, limit: ranks.count, isReversed: false)
        }
        return ranking.page(offset: fromEnd, limit: ranks.count, isReversed: true).reversed()
    }
}
