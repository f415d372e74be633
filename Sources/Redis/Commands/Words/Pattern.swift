// Patterns of names, as KEYS and SCAN have them.

import CoteriePrimitives
import NIOCore

/// `*` any bytes, `?` any one, `[a-c]`, `[^a]`, and a backslash before what is meant as it is.
///
/// All ways in which a name may fit are followed at once, a bit for each (Baeza-Yates and Gonnet, "A new approach to text searching", 1992). To try
/// one after the other could keep the event loop for minutes.
package struct Pattern: Sendable {
    /// How many parts stand for one byte each. Bit n means that the first n have fitted.
    private var parts = 0
    /// The bits that stay, whatever comes.
    private var stars: [UInt64]
    /// For each byte as many words: the parts that it fits.
    private var fitting: [UInt64]

    /// Enough for the longest key at default settings, with a backslash before each byte.
    package static let longest = 8 << 10

    package static func checkLength(_ bytes: Int) throws(RESPError) {
        guard bytes <= longest else { throw .bad("a pattern has at most \(longest) bytes") }
    }

    package init(_ word: ByteBuffer) throws(RESPError) {
        try Self.checkLength(word.readableBytes)
        let pattern = Array(buffer: word)
        stars = Array(repeating: 0, count: pattern.count / 64 + 1)
        fitting = Array(repeating: 0, count: 256 * stars.count)
        var at = 0
        while at < pattern.count {
            switch pattern[at] {
            case UInt8(ascii: "*"): stars[parts / 64] |= 1 << (parts % 64)
            case UInt8(ascii: "?"): append(0 ... 255)
            case UInt8(ascii: "["): append(Self.choice(in: pattern, at: &at))
            case UInt8(ascii: "\\") where at + 1 < pattern.count:
                at += 1
                fallthrough
            default: append(CollectionOfOne(pattern[at]))
            }
            at += 1
        }
    }

    private mutating func append(_ bytes: some Sequence<UInt8>) {
        for byte in bytes { fitting[Int(byte) * stars.count + parts / 64] |= 1 << (parts % 64) }
        parts += 1
    }

    /// The bytes that the brackets stand for; `at` goes from the first bracket to the second.
    private static func choice(in pattern: [UInt8], at: inout Int) -> [UInt8] {
        at += 1
        let isNegated = at < pattern.count && pattern[at] == UInt8(ascii: "^")
        if isNegated { at += 1 }
        var ranges: [ClosedRange<UInt8>] = []
        while at < pattern.count, pattern[at] != UInt8(ascii: "]") {
            if pattern[at] == UInt8(ascii: "\\"), at + 1 < pattern.count { at += 1 }
            let first = pattern[at]
            if at + 2 < pattern.count, pattern[at + 1] == UInt8(ascii: "-"), pattern[at + 2] != UInt8(ascii: "]") {
                at += 2
            }
            ranges.append(min(first, pattern[at]) ... max(first, pattern[at]))
            at += 1
        }
        return (0 ... 255).filter { byte in ranges.contains { $0.contains(byte) } != isNegated }
    }

    package func matches(_ name: ByteBuffer) -> Bool { name.withUnsafeReadableBytes { matches($0) } }

    /// O(name × pattern / 64).
    package func matches(_ name: UnsafeRawBufferPointer) -> Bool {
        guard name.count >= parts else { return false }
        return withUnsafeTemporaryAllocation(of: UInt64.self, capacity: parts / 64 + 1) { reached in
            reached.initialize(repeating: 0)
            reached[0] = 1
            for byte in name {
                var (carry, any): (UInt64, UInt64) = (0, 0)
                for word in 0 ... parts / 64 {
                    let going = reached[word] & fitting[Int(byte) * stars.count + word]
                    reached[word] = reached[word] & stars[word] | going << 1 | carry
                    (carry, any) = (going >> 63, any | reached[word])
                }
                if any == 0 { return false }
            }
            return reached[parts / 64] >> (parts % 64) & 1 == 1
        }
    }
}
