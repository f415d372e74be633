// What ZADD and the ranges of sorted sets are told.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// The options of ZADD, and its scores.
struct ScoreOptions: Sendable {
    private var words: Set<Word> = []
    /// As they were given.
    private(set) var scores: [RedisScore] = []

    init(_ arguments: Arguments) throws(RESPError) {
        var position = 2
        while position < arguments.count, Self.known.contains(arguments.word(position)) {
            words.insert(arguments.word(position))
            position += 1
        }
        guard arguments.count > position, (arguments.count - position) % 2 == 0 else { throw .syntax }
        if words.contains("NX"), words.contains("XX") {
            throw .bad("XX and NX options at the same time are not compatible")
        }
        if words.intersection(["NX", "GT", "LT"]).count > 1 {
            throw .bad("GT, LT, and/or NX options at the same time are not compatible")
        }
        while position < arguments.count {
            scores.append(RedisScore(arguments[position + 1], try arguments.double(position)))
            position += 2
        }
    }

    private static let known: Set<Word> = ["NX", "XX", "GT", "LT", "CH", "INCR"]

    var isPlain: Bool { words.isEmpty }
    var countsChanges: Bool { words.contains("CH") }
    var increments: Bool { words.contains("INCR") }

    /// What must hold for a score to be assigned.
    var rule: RedisOperation.Guard { RedisOperation.Guard(words.compactMap { RedisOperation.Guard($0) }) }

    /// The scores of each member, in the order in which they were given; ascending by member.
    var scoresByMember: [[RedisScore]] {
        Dictionary(grouping: scores, by: \.member).sorted { $0.key.isOrderedBefore($1.key) }.map(\.value)
    }

    /// Of one member's scores, the one that it has in the end if the rule allows any.
    func decisive(of scores: [RedisScore]) -> RedisScore {
        let rule = rule
        return scores.reduce(scores[0]) { rule.allows($1.score, over: $0.score) ? $1 : $0 }
    }

    /// What one member's scores add to the answer, given the score that it had.
    func count(of scores: [RedisScore], over previous: Double?) -> Int {
        let rule = rule
        var (known, count) = (previous, 0)
        for score in scores.map(\.score) where rule.allows(score, over: known) && score != known {
            if known == nil || countsChanges { count += 1 }
            known = score
        }
        return count
    }
}

/// From one score to another; `(` before one leaves it out.
struct ScoreRange: Sendable {
    /// Nil where no score lies between them.
    let scores: ClosedRange<Double>?

    init(_ least: ByteBuffer, _ greatest: ByteBuffer) throws(RESPError) {
        let (least, greatest) = (try Self.end(least, inward: \.nextUp), try Self.end(greatest, inward: \.nextDown))
        scores = if let least, let greatest, least <= greatest { least ... greatest } else { nil }
    }

    /// The outermost score that is meant; nil where it would lie beyond infinity.
    private static func end(_ word: ByteBuffer, inward: (Double) -> Double) throws(RESPError) -> Double? {
        let isOut = word.readableBytesView.first == UInt8(ascii: "(")
        guard
            let score = Arguments.double(
                isOut ? word.getSlice(at: word.readerIndex + 1, length: word.readableBytes - 1) ?? word : word)
        else { throw .bad("min or max is not a float") }
        guard isOut else { return score }
        return inward(score) == score ? nil : inward(score)
    }
}

/// The options of ZRANGE and its older forms, behind the two ends.
struct RangeOptions: Sendable {
    var isByScore: Bool
    var isReversed: Bool
    var showsScores = false
    var offset = 0
    var limit = Int.max

    init(
        _ arguments: Arguments, allowed: Set<Word>, isByScore: Bool = false, isReversed: Bool = false
    ) throws(RESPError) {
        self.isByScore = isByScore
        self.isReversed = isReversed
        var hasLimit = false
        var reader = OptionReader(arguments, from: 4)
        while let option = reader.next() {
            guard allowed.contains(option) else { throw .syntax }
            switch option {
            case "BYSCORE": self.isByScore = true
            case "REV": self.isReversed = true
            case "WITHSCORES": showsScores = true
            default:
                hasLimit = true
                offset = Int(clamping: try reader.whole())
                let count = try reader.whole()
                limit = offset < 0 ? 0 : count < 0 ? .max : Int(count)
                offset = max(0, offset)
            }
        }
        if hasLimit, !self.isByScore {
            throw .bad("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
        }
    }
}
