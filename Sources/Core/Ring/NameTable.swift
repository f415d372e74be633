// From the bytes of a name, as a request brings them, to its index: an open-addressed table over a multiplicative hash.
// Every request looks its bucket type up; a dictionary's SipHash over the buffer takes ten times as long.

import CoteriePrimitives

struct NameTable: Sendable {
    private struct Slot {
        /// Of the name. Up to `wordBytes` it tells names of one length apart.
        var word: UInt64 = 0
        /// Where the name lies in `bytes`.
        var start = 0
        var count = 0
        /// Nil where the slot is free.
        var index: Int?
    }

    private static let wordBytes = 8
    /// All names, one behind the other.
    private let bytes: [UInt8]
    /// At most half are taken.
    private let slots: [Slot]

    /// - Parameter names: distinct.
    init(_ names: [String]) {
        bytes = names.flatMap(\.utf8)
        var size = 8
        while size < names.count * 2 { size *= 2 }
        var slots = [Slot](repeating: Slot(), count: size)
        var start = 0
        for (index, name) in names.enumerated() {
            let word = Array(name.utf8).withUnsafeBytes(Self.word)
            var place = Self.hash(word) & (size - 1)
            while slots[place].index != nil { place = (place + 1) & (size - 1) }
            slots[place] = Slot(word: word, start: start, count: name.utf8.count, index: index)
            start += name.utf8.count
        }
        self.slots = slots
    }

    /// The index of `name`; nil where it is not in the table. O(length), no allocation.
    @inline(__always)
    func index(of name: UnsafeRawBufferPointer) -> Int? {
        let word = Self.word(name)
        var place = Self.hash(word)
        while true {
            let slot = slots[place & (slots.count &- 1)]
            guard let index = slot.index else { return nil }
            if slot.word == word, slot.count == name.count, name.count <= Self.wordBytes || holds(name, at: slot.start)
            {
                return index
            }
            place &+= 1
        }
    }

    @inline(never)
    private func holds(_ name: UnsafeRawBufferPointer, at start: Int) -> Bool {
        bytes.withUnsafeBytes { commonPrefix(UnsafeRawBufferPointer(rebasing: $0[start...]), name) == name.count }
    }

    /// All bytes of a short name, read from both ends, which may overlap; a mixture of those of a longer one.
    @inline(__always)
    private static func word(_ name: UnsafeRawBufferPointer) -> UInt64 {
        let count = name.count
        if count < 4 {
            return count == 0 ? 0 : UInt64(name[0]) | UInt64(name[count >> 1]) << 8 | UInt64(name[count &- 1]) << 16
        }
        if count <= wordBytes {
            return UInt64(name.loadUnaligned(as: UInt32.self))
                | UInt64(name.loadUnaligned(fromByteOffset: count &- 4, as: UInt32.self)) << 32
        }
        var word = name.loadUnaligned(fromByteOffset: count &- 8, as: UInt64.self)
        for offset in stride(from: 0, to: count &- 8, by: 8) {
            word = mixed(word) ^ name.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
        }
        return word
    }

    private static func hash(_ word: UInt64) -> Int { Int(mixed(mixed(word)) >> 33) }

    private static func mixed(_ word: UInt64) -> UInt64 {
        let product = word &* 0x9e37_79b9_7f4a_7c15
        return product ^ product >> 32
    }
}
