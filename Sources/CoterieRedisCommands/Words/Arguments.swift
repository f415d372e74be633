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

    /// At least 0.
    package func size(_ place: Int, _ what: String) throws(RESPError) -> Int {
        let number = try whole(place)
        guard number >= 0 else { throw .bad("\(what) is out of range, must be positive") }
        return Int(number)
    }

    package func double(_ place: Int) throws(RESPError) -> Double {
        guard place < count, let number = Self.double(words[place]) else {
            throw RESPError(RedisUnion.Refusal.notNumber)
        }
        return number
    }

    package static func double(_ word: ByteBuffer) -> Double? {
        let text = String(buffer: word)
        // Swift reads "nan" and hexadecimal digits, too, and takes what is too great for infinite.
        guard let number = Double(text), !number.isNaN, !text.lowercased().contains("x"),
            number.isFinite || text.lowercased().contains("inf")
        else { return nil }
        return number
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
