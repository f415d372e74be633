// The words of a command, read as what they are to be.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// A command's name and what follows it.
package struct Arguments: Sendable {
    package let words: [ByteBuffer]

    package init(_ words: [ByteBuffer]) { self.words = words }

    package var count: Int { words.count }
    package var bytes: Int { words.reduce(0) { $0 + $1.readableBytes } }
    /// Traps beyond the arguments: a command's table entry says how many there are at least.
    package subscript(_ place: Int) -> ByteBuffer { words[place] }
    package func dropFirst(_ count: Int) -> ArraySlice<ByteBuffer> { words.dropFirst(count) }

    package func word(_ place: Int) -> Word { Word(words[place]) }
    package func text(_ place: Int) -> String { String(buffer: words[place]) }

    package func whole(_ place: Int) throws(RESPError) -> Int64 {
        guard place < count else { throw .syntax }
        guard let number = words[place].wholeNumber else { throw RESPError(RedisUnion.Refusal.notWhole) }
        return number
    }

    /// A position or a count that may be negative.
    func index(_ place: Int) throws(RESPError) -> Int { Int(try whole(place)) }

    /// At least 0.
    package func size(_ place: Int, _ what: String) throws(RESPError) -> Int {
        try words[place].number(atLeast: 0, or: "\(what) is out of range, must be positive")
    }

    package func double(_ place: Int) throws(RESPError) -> Double {
        guard place < count, let number = Double(redisText: words[place]) else {
            throw RESPError(RedisUnion.Refusal.notNumber)
        }
        return number
    }

    /// A scan's cursor. As with `strtoul`, a negative one counts from 2^64 and an empty one is 0.
    package func cursor(_ place: Int) throws(RESPError) -> UInt64 {
        let text = text(place)
        if text.isEmpty { return 0 }
        guard let number = Int128(text), number.magnitude <= UInt64.max else { throw .bad("invalid cursor") }
        return UInt64(truncatingIfNeeded: number)
    }

    /// The words from this place on, two by two.
    func pairs(from place: Int) throws(RESPError) -> [RedisPair] {
        guard (count - place) % 2 == 0 else { throw .wrongCount(for: text(0)) }
        return stride(from: place, to: count, by: 2).map { RedisPair(words[$0], words[$0 + 1]) }
    }
}

extension ByteBuffer {
    /// What follows the mark; nil if the word does not begin with it.
    func dropping(_ mark: Unicode.Scalar) -> ByteBuffer? {
        var rest = self
        return rest.readInteger(as: UInt8.self) == UInt8(ascii: mark) ? rest : nil
    }

    /// Redis has one complaint both for too small a number and for a word that is none.
    func number(atLeast least: Int64, or complaint: @autoclosure () -> String) throws(RESPError) -> Int {
        guard let number = wholeNumber, number >= least else { throw .bad(complaint()) }
        return Int(number)
    }

    /// A number whose sign gives a direction, so that it must have a magnitude.
    func signedCount() throws(RESPError) -> Int {
        guard let number = wholeNumber else { throw RESPError(RedisUnion.Refusal.notWhole) }
        guard number != .min else {
            throw .bad("value is out of range, value must between \(-Int64.max) and \(Int64.max)")
        }
        return Int(number)
    }
}

/// Reads options from left to right.
package struct OptionReader {
    private let arguments: Arguments
    private var position: Int

    package init(_ arguments: Arguments, from position: Int) {
        self.arguments = arguments
        self.position = position
    }

    package mutating func next() -> Word? {
        guard position < arguments.count else { return nil }
        position += 1
        return arguments.word(position - 1)
    }

    /// How many words are left.
    package var remaining: Int { arguments.count - position }

    /// What was read last, as it was sent.
    package var text: String { arguments.text(position - 1) }

    package mutating func value() throws(RESPError) -> ByteBuffer {
        guard position < arguments.count else { throw .syntax }
        position += 1
        return arguments[position - 1]
    }

    package mutating func whole() throws(RESPError) -> Int64 {
        guard let number = try value().wholeNumber else { throw RESPError(RedisUnion.Refusal.notWhole) }
        return number
    }
}
