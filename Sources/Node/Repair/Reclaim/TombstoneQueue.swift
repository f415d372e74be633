// The queue holds all deletes of five rounds, so its capacity bounds how many tombstones a node can reclaim in that time. Encoded
// tombstones take a quarter of the memory of decoded ones.
//
//     tombstone := partition 2 bytes, n 1 byte, key, context      (key and context behind their lengths, 4 bytes each)

import CoterieCausality
import CoteriePrimitives
import CoterieReplica
import DequeModule
import NIOCore

/// Tombstones, first in, first out. It keeps copies of their keys.
struct TombstoneQueue {
    /// Sealed buffers. None of them is empty.
    private var pieces: Deque<ByteBuffer> = []
    private var newest = ByteBuffer()
    private(set) var count = 0
    private(set) var bytes = 0

    private static let pieceBytes = 15 << 10

    var isEmpty: Bool { count == 0 }

    mutating func append(_ tombstone: Tombstone) {
        let before = newest.writerIndex
        newest.writeMultipleIntegers(
            tombstone.group.partition.rawValue, tombstone.group.n, UInt32(tombstone.key.readableBytes))
        newest.writeImmutableBuffer(tombstone.key)
        let length = newest.writerIndex
        newest.writeInteger(UInt32(0))
        newest.writeVersionVector(tombstone.context)
        newest.setInteger(UInt32(newest.writerIndex - length - 4), at: length)
        count += 1
        bytes += newest.writerIndex - before
        if newest.writerIndex >= Self.pieceBytes { seal() }
    }

    /// O(pieces).
    mutating func append(contentsOf other: TombstoneQueue) {
        seal()
        pieces += other.pieces
        newest = other.newest
        count += other.count
        bytes += other.bytes
    }

    mutating func popFirst() -> Tombstone? {
        if pieces.isEmpty { seal() }
        guard var piece = pieces.popFirst() else { return nil }
        let before = piece.readableBytes
        var entry = Self.read(&piece)
        guard let context = entry.context.readVersionVector() else { preconditionFailure("a context was written") }
        count -= 1
        bytes -= before - piece.readableBytes
        if piece.readableBytes > 0 { pieces.prepend(piece) }
        return Tombstone(group: entry.group, key: entry.key, context: context)
    }

    /// The first `most` tombstones. O(most + pieces).
    func prefix(_ most: Int) -> [Tombstone] {
        var rest = self
        return (0 ..< min(most, count)).compactMap { _ in rest.popFirst() }
    }

    /// O(count). Copies and decodes nothing.
    mutating func removeAll(where goes: (Group, _ key: ByteBuffer) -> Bool) {
        seal()
        for var piece in exchange(&pieces, with: []) {
            var kept = piece
            while piece.readableBytes > 0 {
                let start = piece.readerIndex
                let entry = Self.read(&piece)
                guard goes(entry.group, entry.key) else { continue }
                count -= 1
                bytes -= piece.readerIndex - start
                kept.moveWriterIndex(to: start)
                if kept.readableBytes > 0 { pieces.append(kept) }
                kept = piece
            }
            if kept.readableBytes > 0 { pieces.append(kept) }
        }
    }

    private mutating func seal() {
        if newest.readableBytes > 0 { pieces.append(exchange(&newest, with: ByteBuffer())) }
    }

    private static func read(_ piece: inout ByteBuffer) -> (group: Group, key: ByteBuffer, context: ByteBuffer) {
        guard let (partition, n) = piece.readMultipleIntegers(as: (UInt16, UInt8).self),
            let key = piece.readLengthPrefixedSlice(as: UInt32.self),
            let context = piece.readLengthPrefixedSlice(as: UInt32.self)
        else { preconditionFailure("a piece holds whole markers") }
        return (Group(partition: PartitionIndex(partition), n: n), key, context)
    }
}
