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

    /// Whether nothing has to be looked at before.
    var isPlain: Bool { words.isEmpty }
    var countsChanges: Bool { words.contains("CH") }
    var increments: Bool { words.contains("INCR") }

    /// What must hold for a score to be assigned.
    var rule: RedisOperation.Guard {
        let rules: [(Word, RedisOperation.Guard)] = [
            ("NX", .absent), ("XX", .present), ("GT", .greater), ("LT", .less),
        ]
        return rules.reduce(into: []) { if words.contains($1.0) { $0.insert($1.1) } }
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
