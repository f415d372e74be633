// A checkpoint: the index, the segment table and the metadata as of one position of the log, so that opening replays
// only what lies behind. It is a shortcut and never the truth: whatever is wrong with it, it is ignored as a whole and
// the log is replayed from its first segment (L7).
//
//    0  8 bytes  "COTERIEC"
//    8  u16      format version, 2 (older ones are not used: the log has it all)
//   10  u16      length of this header, 28
//   12  u32      segment \ of the first byte that
//   16  u32      offset  / is not covered
//   20  u32      reserved, 0
//   24  u32      CRC-32 of bytes 0 ..< 24
//   28  blocks
//
// A block: u32 CRC-32 of the rest of the block, u32 payload length, u8 kind, 3 zero bytes, payload. In this order:
//   1 segments   rows: u32 number, u32 length, u64 live bytes, u64 live records, u64 removal bytes, u8 flags,
//                3 zero bytes
//   2 metadata   rows: location (4 × u32), u16 name length, u16 0, u32 value length, name, value
//   3 pages      u16 partition, u8 n, u8 0, then pages of that group in order: u16 length, the bytes (see `Page`)
//   4 end        u64 number of keys, u64 number of pages, u64 digest of the index: the checkpoint is whole
// The flags of a segment: 1 drained, 2 unreadable.

import CoteriePrimitives
import NIOCore

enum CheckpointFormat {
    static let version: UInt16 = 2
    static let magic: [UInt8] = Array("COTERIEC".utf8)
    static let headerLength = 28
    static let blockHeadLength = 12

    enum Kind: UInt8 {
        case segments = 1
        case metadata = 2
        case pages = 3
        case end = 4
    }
    static let drained: UInt8 = 1
    static let unreadable: UInt8 = 2
}

/// Writes a frozen snapshot piece by piece, and lets go of what it has written. A page that it holds is copied when it is changed: else a busy
/// index would be there twice in the end, and to free one at once would keep requests waiting.
struct CheckpointWriter {
    let position: LogPosition
    private let segments: [Segment]
    private let metadata: [(name: String, record: MetadataRecord)]
    /// Of the index, the next one last.
    private var unwritten: [(group: Group, branch: Branch)]
    private let keys: Int
    private let indexBytes: Int
    private let digest: ContentDigest
    private enum Part {
        case header, segments, metadata, pages, end, nothing
    }
    private var part = Part.header
    private var row = 0
    /// Of the next branch.
    private var page = 0
    private var pagesWritten: UInt64 = 0

    init(
        position: LogPosition, segments: [Segment], metadata: [String: MetadataRecord],
        groups: [(group: Group, keys: GroupIndex)], digest: ContentDigest
    ) {
        self.position = position
        self.digest = digest
        self.segments = segments
        self.metadata = metadata.map { (name: $0, record: $1) }.sorted { $0.name < $1.name }
        unwritten = groups.flatMap { group, keys in keys.branches.map { (group, $0) } }.reversed()
        keys = groups.reduce(0) { $0 + $1.keys.count }
        indexBytes = groups.reduce(0) { $0 + $1.keys.bytes }
    }

    /// The next piece, of about `limit` bytes; nil behind the last one.
    mutating func next(limit: Int) -> ByteBuffer? {
        if part == .nothing { return nil }
        var out = ByteBuffer(capacity: min(limit, indexBytes) + Page.limit)
        while out.readableBytes < limit {
            switch part {
            case .header:
                writeHeader(into: &out)
                part = .segments
            case .segments:
                Self.write(.segments, into: &out) { block in
                    for segment in segments { Self.write(segment, into: &block) }
                }
                part = .metadata
            case .metadata:
                writeMetadata(limit: limit, into: &out)
                if row == metadata.count { part = .pages }
            case .pages:
                if let group = unwritten.last?.group {
                    writePages(of: group, limit: limit, into: &out)
                } else {
                    part = .end
                }
            case .end:
                Self.write(.end, into: &out) { block in
                    block.writeInteger(UInt64(keys), endianness: .little)
                    block.writeInteger(pagesWritten, endianness: .little)
                    block.writeInteger(digest.value, endianness: .little)
                }
                part = .nothing
            case .nothing:
                return out.readableBytes > 0 ? out : nil
            }
        }
        return out
    }

    private func writeHeader(into out: inout ByteBuffer) {
        out.writeBytes(CheckpointFormat.magic)
        out.writeInteger(CheckpointFormat.version, endianness: .little)
        out.writeInteger(UInt16(CheckpointFormat.headerLength), endianness: .little)
        out.writeInteger(position.segment, endianness: .little)
        out.writeInteger(position.offset, endianness: .little)
        out.writeInteger(UInt32(0))
        out.writeInteger(out.crc32(), endianness: .little)
    }

    /// As many as fit, and one at least: while an owner is away the clocks' summaries may have gigabytes together.
    private mutating func writeMetadata(limit: Int, into out: inout ByteBuffer) {
        var row = self.row
        let first = row
        Self.write(.metadata, into: &out) { block in
            while row < metadata.count, row == first || block.readableBytes < limit {
                Self.write(metadata[row].name, metadata[row].record, into: &block)
                row += 1
            }
        }
        self.row = row
    }

    /// As many as fit, and one at least.
    private mutating func writePages(of group: Group, limit: Int, into out: inout ByteBuffer) {
        let (before, first) = (out.readableBytes, pagesWritten)
        Self.write(.pages, into: &out) { block in
            block.writeInteger(group.partition.rawValue, endianness: .little)
            block.writeInteger(group.n)
            block.writeInteger(UInt8(0))
            while unwritten.last?.group == group, before + block.readableBytes < limit || pagesWritten == first {
                let bytes = takePage().bytes
                block.writeInteger(UInt16(bytes.count), endianness: .little)
                block.writeBytes(bytes)
                pagesWritten += 1
            }
        }
    }

    /// The next one that is unwritten.
    private mutating func takePage() -> Page {
        let pages = unwritten[unwritten.count - 1].branch.pages
        let place = page
        page = (page + 1) % pages.count
        if page == 0 { unwritten.removeLast() }
        return pages[place]
    }

    private static func write(
        _ kind: CheckpointFormat.Kind, into out: inout ByteBuffer, _ payload: (inout ByteBuffer) -> Void
    ) {
        let start = out.writerIndex
        out.writeRepeatingByte(0, count: CheckpointFormat.blockHeadLength)
        payload(&out)
        let length = out.writerIndex - start - CheckpointFormat.blockHeadLength
        out.setInteger(UInt32(length), at: start + 4, endianness: .little)
        out.setInteger(kind.rawValue, at: start + 8)
        let checksum = out.withUnsafeReadableBytes { raw in
            crc32(raw.part(start + 4 - out.readerIndex, length + CheckpointFormat.blockHeadLength - 4))
        }
        out.setInteger(checksum, at: start, endianness: .little)
    }

    private static func write(_ segment: Segment, into block: inout ByteBuffer) {
        var flags: UInt8 = segment.isUnreadable ? CheckpointFormat.unreadable : 0
        if segment.state == .drained { flags |= CheckpointFormat.drained }
        block.write(atMost: 36) {
            $0.integer(segment.number, .little)
            $0.integer(UInt32(segment.length), .little)
            $0.integer(UInt64(segment.liveBytes), .little)
            $0.integer(UInt64(segment.liveRecords), .little)
            $0.integer(UInt64(segment.removalBytes), .little)
            $0.integer(UInt32(flags), .little)
        }
    }

    private static func write(_ name: String, _ record: MetadataRecord, into block: inout ByteBuffer) {
        let location = record.location
        block.write(atMost: 24) {
            for part in [location.segment, location.offset, location.length, location.checksum] {
                $0.integer(part, .little)
            }
            $0.integer(UInt16(name.utf8.count), .little)
            $0.integer(UInt16(0))
            $0.integer(UInt32(record.value.readableBytes), .little)
        }
        block.writeString(name)
        block.writeImmutableBuffer(record.value)
    }
}
