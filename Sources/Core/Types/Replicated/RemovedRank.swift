// The entry that the removal of a ranked value leaves, so that a concurrent value which had lost stays hidden when it arrives later
// (docs/internals/types.md, "Removed ranks").
//
//     removed rank := 0xfd 0xfd, rank (8 bytes), dot of the removed value, round varint

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Which of two concurrent values is shown. An ordered value has the rank of what it replaced, and loses a tie to a plain value that it
/// has missed (design, section 10, rule 13).
@usableFromInline
package struct ValueRank: Comparable, Sendable {
    @usableFromInline package let rank: HybridTime
    @usableFromInline package let dot: Dot

    @inlinable package init(_ rank: HybridTime, of dot: Dot) { (self.rank, self.dot) = (rank, dot) }

    @usableFromInline package static func < (a: Self, b: Self) -> Bool {
        if a.rank != b.rank { return a.rank < b.rank }
        return a.dot.replica.isOrdered != b.dot.replica.isOrdered ? a.dot.replica.isOrdered : a.dot < b.dot
    }

    /// Whether the other value goes with this one. An ordered value never does: it may have been written after this one was removed.
    func takesAlong(_ other: ValueRank) -> Bool { other < self && !other.dot.replica.isOrdered }
}

/// The rank of a value that a delete or an expiry has removed.
@usableFromInline
package struct RemovedRank: Sendable {
    package let value: ValueRank
    /// The minter's round at the removal.
    package let round: UInt64

    @inlinable package static var tag: UInt8 { 0xfd }

    package init(_ value: ValueRank, round: UInt64) { (self.value, self.round) = (value, round) }

    /// Nil of any other payload.
    package init?(_ payload: ByteBuffer) {
        var payload = payload
        guard let (first, second, rank) = payload.readMultipleIntegers(as: (UInt8, UInt8, UInt64).self),
            first == Self.tag, second == Self.tag, let dot = payload.readDot(), let round = payload.readVarint()
        else { return nil }
        self.init(ValueRank(HybridTime(rawValue: rank), of: dot), round: round)
    }

    package var payload: ByteBuffer {
        var payload = ByteBuffer()
        payload.writeMultipleIntegers(Self.tag, Self.tag, value.rank.rawValue)
        payload.writeDot(value.dot)
        payload.writeVarint(round)
        return payload
    }
}

extension Sibling {
    /// Meaningful only in an object of a `Ranked` type, whose own payloads begin with their version.
    @inlinable @inline(__always)
    package var isRemovedRank: Bool { payload.withUnsafeReadableBytes { $0.first == RemovedRank.tag } }
}
