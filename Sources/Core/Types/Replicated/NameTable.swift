// A large collection is walked for many requests. To decode an entry takes ten times as long as to look at its name where it lies, and a
// `Set<ByteBuffer>` cannot be asked for bytes without a slice of them, whose references are counted.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Different byte strings, numbered in the order in which they came. It keeps copies. Each operation is O(bytes of a name), expected.
@usableFromInline
package struct NameTable: Names, RandomAccessCollection, Sendable {
    @usableFromInline var bytes: [UInt8] = []
    @usableFromInline var ends: [Int] = []
    /// Numbers by hash, probed linearly; at most half are taken. Empty while there are few.
    @usableFromInline var slots: [Int32] = []
    /// Those that found no free slot near their own. Clients choose the names, and may make their checksums equal.
    private var crowded: [[UInt8]: Int] = [:]
    private let expected: Int

    /// To compare with so many costs less than to hash.
    private static let few = 8
    private static let probes = 32
    private static let usualBytes = 16
    private static let free: Int32 = -1

    /// - Parameter expected: room is made for so many as soon as it is needed.
    package init(expecting expected: Int = 0) { self.expected = expected }

    package init(_ names: some Sequence<ByteBuffer>) {
        self.init(expecting: names.underestimatedCount)
        for name in names { insert(name) }
    }

    @inlinable package var startIndex: Int { 0 }
    @inlinable package var endIndex: Int { ends.count }
    @inlinable package subscript(number: Int) -> ByteBuffer { withName(number) { ByteBuffer(bytes: $0) } }

    /// In bytes, about.
    package var memory: Int { bytes.capacity + 8 * ends.capacity + 4 * slots.count }

    package func number(of name: ByteBuffer) -> Int? { name.withUnsafeReadableBytes { number(of: $0) } }
    package var labelNames: [Label.Name] { ends.indices.map { withName($0) { Label.Name($0) } } }
    package func has(_ name: ByteBuffer) -> Bool { number(of: name) != nil }

    @inlinable @inline(__always)
    package func number(of name: UnsafeRawBufferPointer) -> Int? {
        guard slots.isEmpty else {
            return number(of: name, in: slot(of: name))
        }
        for number in ends.indices where isNamed(number, name) { return number }
        return nil
    }

    package mutating func insert(_ name: ByteBuffer) { name.withUnsafeReadableBytes { _ = insert($0) } }

    /// The name's number; that of a new one is how many there were.
    package mutating func insert(_ name: UnsafeRawBufferPointer) -> Int {
        if slots.isEmpty {
            if let known = number(of: name) { return known }
        } else {
            let slot = slot(of: name)
            if let known = number(of: name, in: slot) { return known }
            if let slot { slots[slot] = Int32(ends.count) } else { crowded[Array(name)] = ends.count }
        }
        if ends.isEmpty, expected > 1 {
            ends.reserveCapacity(expected)
            bytes.reserveCapacity(expected * Self.usualBytes)
        }
        bytes.append(contentsOf: name.bindMemory(to: UInt8.self))
        ends.append(bytes.count)
        if ends.count > Swift.max(Self.few, slots.count / 2) { grow() }
        return ends.count - 1
    }

    private mutating func grow() {
        let least = 2 * Swift.max(expected, ends.count)
        slots = Array(repeating: Self.free, count: 1 << (Int.bitWidth - least.leadingZeroBitCount))
        crowded = [:]
        for number in ends.indices {
            if let slot = withName(number, { slot(of: $0) }) {
                slots[slot] = Int32(number)
            } else {
                let name = withName(number) { Array($0) }
                crowded[name] = number
            }
        }
    }

    /// Where it is, or would be; nil: among the crowded.
    @usableFromInline func slot(of name: UnsafeRawBufferPointer) -> Int? {
        // Checksums of similar names are not spread evenly (Knuth's multiplicative hashing).
        let first = Int((UInt64(crc32(name)) &* 0x9e37_79b9_7f4a_7c15) >> 32)
        for probe in first ..< first + Self.probes {
            let slot = probe & (slots.count - 1)
            if slots[slot] == Self.free || isNamed(Int(slots[slot]), name) { return slot }
        }
        return nil
    }

    @usableFromInline func number(of name: UnsafeRawBufferPointer, in slot: Int?) -> Int? {
        guard let slot else { return crowded[Array(name)] }
        return slots[slot] == Self.free ? nil : Int(slots[slot])
    }

    @inlinable @inline(__always)
    func isNamed(_ number: Int, _ name: UnsafeRawBufferPointer) -> Bool {
        withName(number) { $0.count == name.count && commonPrefix($0, name) == name.count }
    }

    @inlinable @inline(__always)
    package func withName<T>(_ number: Int, _ body: (UnsafeRawBufferPointer) -> T) -> T {
        let range = (number == 0 ? 0 : ends[number - 1]) ..< ends[number]
        return bytes.withUnsafeBytes { body(.init(rebasing: $0[range])) }
    }
}
