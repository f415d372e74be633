// Sorted sets: members are those of a set, and each score is a number that can be assigned and added to.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// Ascending by score, then by member.
    static func scores(_ content: RedisValue.Content) throws(RESPError) -> [RedisScore] {
        switch content {
        case .nothing: return []
        case .sortedSet(let scores): return scores
        default: throw .wrongType
        }
    }

    func readRanking(
        _ name: ByteBuffer, _ answer: @escaping @Sendable (RedisRanking) throws(RESPError) -> RESPValue
    ) -> Step {
        read(name, .undecoded) { (found) throws(RESPError) in
            let object = try found.whole(of: .sortedSet)
            let ranking: RedisRanking
            do throws(TypeFault) { ranking = try self.rankings.ranking(of: object, key: name) } catch {
                throw .bad("\(error)")
            }
            return .answer(try answer(ranking))
        }
    }

    // MARK: Changing

    func zadd(_ arguments: Arguments) throws(RESPError) -> Step {
        let options = try ScoreOptions(arguments)
        if options.increments {
            guard options.scores.count == 1 else { throw .bad("INCR option supports a single increment-element pair") }
            return increment(options.scores[0], of: arguments[1], if: options.rule)
        }
        if options.isPlain { return add(options.scores.lastOfEach(\.member), to: arguments[1]) { .scores($0) } }
        return writeInParts(options.scoresByMember[...]) { part in
            let assignment = RedisOperation.scores(part.map(options.decisive))
            return self.writing(arguments[1], .guarded(options.rule, assignment), returning: .previous)
        } count: { (part, written) throws(RESPError) in
            var previous: [ByteBuffer: Double] = [:]
            if case .sortedSet(let scores) = RedisValue(try written.state()).content {
                for score in scores { previous[score.member] = score.score }
            }
            return part.reduce(0) { $0 + options.count(of: $1, over: previous[$1[0].member]) }
        }
    }

    func zincrby(_ arguments: Arguments) throws(RESPError) -> Step {
        increment(RedisScore(arguments[3], try arguments.double(2)), of: arguments[1], if: [])
    }

    private func increment(_ amount: RedisScore, of name: ByteBuffer, if rule: RedisOperation.Guard) -> Step {
        let operation = RedisOperation.addToScore(of: amount.member, amount.score, rule)
        return write(name, operation, returning: .result) { (written) throws(RESPError) in
            .double(try written.state(.named([amount.member])).score(of: amount.member) ?? 0)
        }
    }

    func zrem(_ arguments: Arguments) throws(RESPError) -> Step { take(arguments, from: .sortedSet) }

    // MARK: Reading

    func zcard(_ arguments: Arguments) throws(RESPError) -> Step {
        rankings.has(arguments[1]) ? readRanking(arguments[1]) { .count($0.count) } : count(arguments[1], .sortedSet)
    }

    func zscore(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .named([arguments[2]])) { (found) throws(RESPError) in
            .answer(try found.state(of: .sortedSet)?.score(of: arguments[2]).map { .double($0) } ?? .null)
        }
    }

    func zmscore(_ arguments: Arguments) throws(RESPError) -> Step {
        read(arguments[1], .named(arguments.dropFirst(2))) { (found) throws(RESPError) in
            let scores = try Self.scores(found.content)
            let known = Dictionary(uniqueKeysWithValues: scores.map { ($0.member, $0.score) })
            return .answer(.array(arguments.dropFirst(2).map { known[$0].map { .double($0) } ?? .null }))
        }
    }

    func zcount(_ arguments: Arguments) throws(RESPError) -> Step {
        let range = try ScoreRange(arguments[2], arguments[3])
        return readRanking(arguments[1]) { .count(range.scores.map($0.count(in:)) ?? 0) }
    }

    func zrank(_ arguments: Arguments) throws(RESPError) -> Step { rank(arguments, isReversed: false) }
    func zrevrank(_ arguments: Arguments) throws(RESPError) -> Step { rank(arguments, isReversed: true) }

    private func rank(_ arguments: Arguments, isReversed: Bool) -> Step {
        readRanking(arguments[1]) { $0.rank(of: arguments[2], isReversed: isReversed).map { .count($0) } ?? .null }
    }

    // MARK: Ranges

    func zrange(_ arguments: Arguments) throws(RESPError) -> Step {
        range(arguments, try RangeOptions(arguments, allowed: ["BYSCORE", "REV", "LIMIT", "WITHSCORES"]))
    }

    func zrevrange(_ arguments: Arguments) throws(RESPError) -> Step {
        var options = try RangeOptions(arguments, allowed: ["WITHSCORES"])
        options.isReversed = true
        return range(arguments, options)
    }

    func zrangebyscore(_ arguments: Arguments) throws(RESPError) -> Step {
        range(arguments, try RangeOptions(arguments, allowed: ["WITHSCORES", "LIMIT"], isByScore: true))
    }

    func zrevrangebyscore(_ arguments: Arguments) throws(RESPError) -> Step {
        range(
            arguments,
            try RangeOptions(arguments, allowed: ["WITHSCORES", "LIMIT"], isByScore: true, isReversed: true))
    }

    private func range(_ arguments: Arguments, _ options: RangeOptions) -> Step {
        let version = version
        return readRanking(arguments[1]) { (ranking) throws(RESPError) in
            let found: [RedisScore]
            if options.isByScore {
                let ends = options.isReversed ? (arguments[3], arguments[2]) : (arguments[2], arguments[3])
                guard let range = try ScoreRange(ends.0, ends.1).scores else { return .array([]) }
                found = ranking.page(
                    offset: options.offset, limit: options.limit, isReversed: options.isReversed, in: range)
            } else {
                let range = Self.range(try arguments.whole(2), try arguments.whole(3), of: ranking.count)
                found = ranking.page(offset: range.lowerBound, limit: range.count, isReversed: options.isReversed)
            }
            guard options.showsScores else { return .array(found.map { .bulk($0.member) }) }
            // Pairs in the third version, one flat list in the second.
            if version == .three { return .array(found.map { .array([.bulk($0.member), .double($0.score)]) }) }
            return .array(found.flatMap { [.bulk($0.member), .double($0.score)] })
        }
    }
}
