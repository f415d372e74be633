// Sorting byte strings.

import CoteriePrimitives
import NIOCore

/// Numbered byte strings, to be looked at where they lie.
package protocol Names {
    func withName<T>(_ number: Int, _ body: (UnsafeRawBufferPointer) -> T) -> T
}

extension Names {
    /// By their bytes; equal ones by their numbers.
    package func isOrdered(_ a: Int, before b: Int) -> Bool {
        let order = withName(a) { a in withName(b) { compareBytes(a, $0) } }
        return order == 0 ? a < b : order < 0
    }

    /// These numbers in that order. O(n log n).
    func order(of numbers: some Collection<Int>) -> [Int] { heads(of: numbers).map(\.place) }

    fileprivate func heads(of numbers: some Collection<Int>) -> [ElementHead] {
        guard let first = numbers.first else { return [] }
        // Names are mostly told apart by the first bytes behind what all begin with.
        var shared = Int.max
        for number in numbers where shared > 0 {
            shared = withName(first) { first in withName(number) { min(shared, commonPrefix(first, $0)) } }
        }
        var heads = numbers.map { number in
            withName(number) { ElementHead(.init(rebasing: $0[shared...]), at: number) }
        }
        heads.sort()
        // Neighbours whose heads do not tell are compared as a whole.
        var start = 0
        for end in 1 ... heads.count where end == heads.count || heads[start].equals(heads[end]) != nil {
            if end - start > 1 {
                let sorted = heads[start ..< end].sorted { isOrdered($0.place, before: $1.place) }
                heads.replaceSubrange(start ..< end, with: sorted)
            }
            start = end
        }
        return heads
    }
}

extension NameTable {
    /// These numbers, or all, in the order of their names. It is not generic, so that other modules get specialised code.
    package func ascending(_ numbers: [Int]?) -> [Int] { numbers.map { order(of: $0) } ?? order(of: indices) }
}

extension [ByteBuffer]: Names {
    @inline(__always)
    package func withName<T>(_ number: Int, _ body: (UnsafeRawBufferPointer) -> T) -> T {
        self[number].withUnsafeReadableBytes(body)
    }

    /// Sorted by bytes, each once.
    package func ascending() -> [ByteBuffer] {
        if count < 2 { return self }
        var result: [ByteBuffer] = []
        result.reserveCapacity(count)
        var last: ElementHead?
        for head in heads(of: indices) {
            let isRepeated = last.map { $0.equals(head) ?? (self[$0.place] == self[head.place]) } ?? false
            if !isRepeated { result.append(self[head.place]) }
            last = head
        }
        return result
    }

    /// The places of all, sorted by their bytes; equal ones stay in their order.
    package func order() -> [Int] { order(of: indices) }
}

/// How an element begins, as a number. That nearly always tells which of two comes first, and unlike the elements such heads
/// are moved about without counting references.
private struct ElementHead: Comparable {
    /// The first eight bytes; zeros behind the end.
    let bytes: UInt64
    /// At most 9: it goes on.
    let length: Int
    /// Which element it is.
    let place: Int

    init(_ element: UnsafeRawBufferPointer, at place: Int) {
        bytes =
            element.count >= 8
            ? UInt64(bigEndian: element.loadUnaligned(as: UInt64.self))
            : element.indices.reduce(0) { $0 | UInt64(element[$1]) << UInt64(56 - 8 * $1) }
        length = min(element.count, 9)
        self.place = place
    }

    static func < (a: Self, b: Self) -> Bool { (a.bytes, a.length, a.place) < (b.bytes, b.length, b.place) }

    /// Whether both elements are equal; nil where the heads do not tell.
    func equals(_ other: ElementHead) -> Bool? {
        if bytes != other.bytes || length != other.length { return false }
        return length <= 8 ? true : nil
    }
}
