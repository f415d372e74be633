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
        if options.increments { return try increment(arguments, options) }
        if options.isPlain {
            return try add(options.scores.lastOfEach(\.member)[...], to: arguments[1]) { part, _ in .scores(part) }
        }
        return read(arguments[1], .named(options.scores.map(\.member))) { (found) throws(RESPError) in
            let before = try Self.scores(found.content)
            var known = Dictionary(uniqueKeysWithValues: before.map { ($0.member, $0.score) })
            var (wanted, added, changed): ([RedisScore], Int, Int) = ([], 0, 0)
            for score in options.scores {
                let old = known[score.member]
                guard options.rule.allows(score.score, over: old), old != score.score else { continue }
                if old == nil { added += 1 } else { changed += 1 }
                known[score.member] = score.score
                wanted.append(score)
            }
            let count = options.countsChanges ? added + changed : added
            return self.assign(wanted.lastOfEach(\.member)[...], options.rule, arguments[1], found, count)
        }
    }

    /// Makes as many updates of it as there have to be. Each owner looks again at what the rule says.
    private func assign(
        _ scores: ArraySlice<RedisScore>, _ rule: RedisOperation.Guard, _ name: ByteBuffer, _ found: Found, _ count: Int
    ) -> Step {
        if scores.isEmpty { return .answer(.count(count)) }
        let most = max(1, node.limits.maxUpdateEntries / 2)
        let rest = scores.dropFirst(most)
        let operation = RedisOperation.guarded(rule, .scores(Array(scores.prefix(most))))
        let request = writing(name, operation, seen: found.context)
        let then: @Sendable (ClientReply) throws(RESPError) -> Step = { (reply) throws(RESPError) in
            // Somebody else was quicker, and the rule does not hold any more.
            let isNothing = try Self.written(reply).last == nil && rest.isEmpty && scores.startIndex == 0
            return isNothing ? .answer(.count(0)) : self.assign(rest, rule, name, found, count)
        }
        return rest.isEmpty ? .write(request, then: then) : .ask(request, then: then)
    }

    /// ZADD with INCR: what ZINCRBY does, if the rule holds for the sum.
    private func increment(_ arguments: Arguments, _ options: ScoreOptions) throws(RESPError) -> Step {
        guard options.scores.count == 1, let amount = options.scores.first else {
            throw .bad("INCR option supports a single increment-element pair")
        }
        if options.rule.isEmpty {
            return try zincrby(Arguments(Array(arguments.words[..<2] + arguments.words.suffix(2))))
        }
        return replace(arguments[1], .named([amount.member])) { (found) throws(RESPError) in
            let known = try found.state(of: .sortedSet)?.score(of: amount.member)
            let sum = (known ?? 0) + amount.score
            guard !sum.isNaN else { throw .bad("resulting score is not a number (NaN)") }
            guard options.rule.allows(sum, over: known) else { return .nothing(.null) }
            return .write(.scores([RedisScore(amount.member, sum)]), .double(sum))
        }
    }

    func zincrby(_ arguments: Arguments) throws(RESPError) -> Step {
        let amount = try arguments.double(2)
        guard let exact = RedisNumber(arguments[2]), exact != RedisNumber(0) || amount == 0 else {
            return assign(amount, over: arguments)
        }
        let operation = RedisOperation.add(exact, to: .score(arguments[3]), isWhole: false)
        return write(arguments[1], operation, returnsObject: true) { (written) throws(RESPError) in
            .double(try written.state(.named([arguments[3]])).score(of: arguments[3]) ?? 0)
        }
    }

    /// What is too great or too small to be added exactly: read, and written as a whole.
    private func assign(_ amount: Double, over arguments: Arguments) -> Step {
        replace(arguments[1], .named([arguments[3]])) { (found) throws(RESPError) in
            let sum = (try found.state(of: .sortedSet)?.score(of: arguments[3]) ?? 0) + amount
            guard !sum.isNaN else { throw .bad("resulting score is not a number (NaN)") }
            return .write(.scores([RedisScore(arguments[3], sum)]), .double(sum))
        }
    }

    func zrem(_ arguments: Arguments) throws(RESPError) -> Step {
        take(Array(arguments.dropFirst(2)), from: arguments[1], .sortedSet) { (content) throws(RESPError) in
            try Self.scores(content).map(\.member)
        }
    }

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
