// Sorting byte strings.

import CoteriePrimitives
import NIOCore

extension [ByteBuffer] {
    /// Sorted by bytes, each once.
    func ascending() -> [ByteBuffer] {
        if count < 2 { return self }
        var result: [ByteBuffer] = []
        result.reserveCapacity(count)
        var last: ElementHead?
        for head in heads() {
            let isRepeated = last.map { $0.equals(head) ?? (self[$0.place] == self[head.place]) } ?? false
            if !isRepeated { result.append(self[head.place]) }
            last = head
        }
        return result
    }

    /// The places of all, sorted by their bytes; equal ones stay in their order.
    func order() -> [Int] { heads().map(\.place) }

    private func heads() -> [ElementHead] {
        var heads = indices.map { place in self[place].withUnsafeReadableBytes { ElementHead($0, at: place) } }
        heads.sort { a, b in
            if let isFirst = a.precedes(b) { return isFirst }
            let (x, y) = (self[a.place], self[b.place])
            return x == y ? a.place < b.place : x.isOrderedBefore(y)
        }
        return heads
    }
}

/// How an element begins, as a number. That nearly always tells which of two comes first, and unlike the elements such heads
/// are moved about without counting references.
struct ElementHead {
    /// The first eight bytes; zeros behind the end.
    let bytes: UInt64
    let length: Int
    /// Which element it is.
    let place: Int

    init(_ element: UnsafeRawBufferPointer, at place: Int) {
        bytes =
            element.count >= 8
            ? UInt64(bigEndian: element.loadUnaligned(as: UInt64.self))
            : element.indices.reduce(0) { $0 | UInt64(element[$1]) << UInt64(56 - 8 * $1) }
        length = element.count
        self.place = place
    }

    /// Whether it comes first; nil where the heads do not tell.
    func precedes(_ other: ElementHead) -> Bool? {
        if bytes != other.bytes { return bytes < other.bytes }
        // One of them ends here, and the other, if it does not, goes on.
        guard min(length, other.length) <= 8 else { return nil }
        return length == other.length ? place < other.place : length < other.length
    }

    /// Whether both elements are equal; nil where the heads do not tell.
    func equals(_ other: ElementHead) -> Bool? {
        if bytes != other.bytes || length != other.length { return false }
        return length <= 8 ? true : nil
    }
}
