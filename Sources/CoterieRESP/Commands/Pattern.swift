// Patterns of names, as KEYS and SCAN have them.

import CoteriePrimitives
import NIOCore

/// `*` any bytes, `?` any one, `[a-c]`, `[^a]`, and a backslash before what is meant as it is.
struct Pattern: Sendable {
    private let pattern: [UInt8]

    init(_ pattern: ByteBuffer) { self.pattern = Array(pattern.readableBytesView) }

    /// O(pattern × name): of several stars only the last one is tried anew.
    func matches(_ name: ByteBuffer) -> Bool { name.withUnsafeReadableBytes { matches($0) } }

    func matches(_ name: UnsafeRawBufferPointer) -> Bool {
        var (at, place) = (0, 0)
        var star: (at: Int, place: Int)?
        while place < name.count {
            if at < pattern.count, pattern[at] == UInt8(ascii: "*") {
                star = (at + 1, place)
                at += 1
            } else if let next = one(at, name[place]) {
                at = next
                place += 1
            } else if let last = star {
                star = (last.at, last.place + 1)
                (at, place) = (last.at, last.place + 1)
            } else {
                return false
            }
        }
        return pattern[at...].allSatisfy { $0 == UInt8(ascii: "*") }
    }

    /// Where the pattern goes on behind the part that stands for one byte; nil where the byte does not fit.
    private func one(_ at: Int, _ byte: UInt8) -> Int? {
        guard at < pattern.count else { return nil }
        switch pattern[at] {
        case UInt8(ascii: "?"): return at + 1
        case UInt8(ascii: "["): return range(at + 1, byte)
        case UInt8(ascii: "\\") where at + 1 < pattern.count: return pattern[at + 1] == byte ? at + 2 : nil
        default: return pattern[at] == byte ? at + 1 : nil
        }
    }

    private func range(_ start: Int, _ byte: UInt8) -> Int? {
        var at = start
        let isNegated = at < pattern.count && pattern[at] == UInt8(ascii: "^")
        if isNegated { at += 1 }
        var isIn = false
        while at < pattern.count, pattern[at] != UInt8(ascii: "]") {
            if pattern[at] == UInt8(ascii: "\\"), at + 1 < pattern.count { at += 1 }
            let first = pattern[at]
            if at + 2 < pattern.count, pattern[at + 1] == UInt8(ascii: "-"), pattern[at + 2] != UInt8(ascii: "]") {
                isIn = isIn || (min(first, pattern[at + 2]) ... max(first, pattern[at + 2])).contains(byte)
                at += 3
            } else {
                isIn = isIn || first == byte
                at += 1
            }
        }
        return isIn != isNegated ? min(at + 1, pattern.count) : nil
    }
}
