// A part of a sorted set, as a command states it: by ranks, by scores or by names. Each comes down to a range of ranks.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum SortedSpan {
    enum Measure { case rank, score, name }

    /// A place between two members.
    enum Cut {
        case start, end
        case below(Double)
        case before(ByteBuffer)

        fileprivate func rank(in set: SortedSet) throws(RESPError) -> Int {
            switch self {
            case .start: 0
            case .end: set.count
            case .below(let score): try set.count(below: score)
            case .before(let name): try set.count(before: name)
            }
        }
    }

    case ranks(Int, Int)
    case between(Cut, Cut)

    /// - Parameters: `least` and `greatest` are the places of the two ends.
    init(by measure: Measure, _ arguments: Arguments, _ least: Int, _ greatest: Int) throws(RESPError) {
        guard measure != .rank else {
            self = .ranks(try arguments.index(least), try arguments.index(greatest))
            return
        }
        let cut = measure == .score ? Self.cut(atScore:isUpper:) : Self.cut(atName:isUpper:)
        guard let lower = cut(arguments[least], false), let upper = cut(arguments[greatest], true) else {
            throw .bad(measure == .score ? "min or max is not a float" : "min or max not valid string range item")
        }
        self = .between(lower, upper)
    }

    /// `(` before a score leaves it out. Here Redis takes whatever `strtod` does: leading spaces, and nothing at all for 0.
    private static func cut(atScore word: ByteBuffer, isUpper: Bool) -> Cut? {
        let excluded = word.dropping("(")
        let text = (excluded ?? word).readableBytesView
        let digits = ByteBuffer(text.drop { $0 == UInt8(ascii: " ") })
        guard let score = text.isEmpty ? 0 : Double(redisText: digits, rounded: true) else { return nil }
        if isUpper == (excluded != nil) { return .below(score) }
        return score == .infinity ? .end : .below(score.nextUp)
    }

    /// `[` before a name includes it, and `(` leaves it out.
    private static func cut(atName word: ByteBuffer, isUpper: Bool) -> Cut? {
        if word.dropping("-")?.readableBytes == 0 { return .start }
        if word.dropping("+")?.readableBytes == 0 { return .end }
        let excluded = word.dropping("(")
        guard var name = excluded ?? word.dropping("[") else { return nil }
        // No name lies between this one and the same with a zero behind it.
        if isUpper == (excluded == nil) { name.writeInteger(0 as UInt8) }
        return .before(name)
    }

    /// Within `0 ..< set.count`, also if stale pages give ranks that contradict each other.
    /// - Parameter end: from which stated ranks count.
    func ranks(in set: SortedSet, from end: End = .first) throws(RESPError) -> Range<Int> {
        let count = set.count
        switch self {
        case .ranks(let first, let last):
            let range = Range(from: first, through: last, of: count)
            return end == .first ? range : range.mirrored(in: count)
        case .between(let lower, let upper):
            let first = try lower.rank(in: set)
            return (first ..< max(first, try upper.rank(in: set))).clamped(to: 0 ..< count)
        }
    }
}
