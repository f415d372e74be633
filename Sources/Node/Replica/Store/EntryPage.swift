// The pages of a large set or map, searched and edited in their bytes. `PagedRecords` has their format.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The entries of one range of hashes.
struct EntryPage {
    let range: Range<UInt32>
    var entries: Outline

    init(_ range: Range<UInt32>, _ entries: Outline) { (self.range, self.entries) = (range, entries) }

    init?(decoding bytes: ByteBuffer, number: UInt32) {
        var bytes = bytes
        guard let start = bytes.readInteger(as: UInt32.self), start < number,
            let entries = try? Outline(decoding: bytes)
        else { return nil }
        self.init(start ..< number, entries)
    }

    func encoded() -> ByteBuffer { entries.encoded(behind: range.lowerBound) }

    var canGo: Bool { entries.count == 0 && range.lowerBound > 0 && range.upperBound < PagedRecords.lastNumber }

    /// About what an entry takes beside its payload.
    private static let headBytes = 4

    private var bytes: Int { entries.payloadBytes + Self.headBytes * entries.count }

    /// Whether a change of one entry would write many others again. That is so if one field of a map holds many entries.
    func isCrowded(pageBytes: Int) -> Bool {
        let (bytes, most) = (bytes, max(256, 8 * pageBytes))
        return bytes > most && bytes - entries.longestPayload - Self.headBytes > most
    }

    /// Appends this page if it is small enough, or else pages that are about half full. Entries of one hash stay together.
    func split(pageBytes: Int, by order: any HashOrdered.Type, into pages: inout [EntryPage]) {
        guard bytes > pageBytes else { return pages.append(self) }
        // The hash, and below it the entry's place.
        var sorted: [UInt64] = []
        entries.visit { sorted.append(UInt64(order.hash(ofEntry: $1)) << 32 | UInt64($0)) }
        sorted.sort()
        var start = range.lowerBound
        // Every request loads the page of the TTL's marks, so no element shares it.
        let ofMarks = CollectionPart.count.hashes.ranges[0]
        var (places, bytes) = ([Int](), 0)
        for (index, item) in sorted.enumerated() {
            let (hash, place) = (UInt32(item >> 32), Int(item & 0xffff_ffff))
            if ofMarks.contains(start), !ofMarks.contains(hash) {
                pages.append(EntryPage(ofMarks, entries.keeping(places.sorted())))
                (start, places, bytes) = (ofMarks.upperBound, [], 0)
            }
            places.append(place)
            bytes += entries.payloadBytes(at: place) + Self.headBytes
            let isLast = index + 1 == sorted.count
            guard isLast || bytes > pageBytes * 5 / 8 && UInt32(sorted[index + 1] >> 32) != hash else { continue }
            let end = isLast ? range.upperBound : hash + 1
            pages.append(EntryPage(start ..< end, entries.keeping(places.sorted())))
            (start, places, bytes) = (end, [], 0)
        }
    }
}

/// The pages that a request has decoded, from its read to its write.
struct OpenPages: Sendable {
    /// Ascending.
    let pages: [EntryPage]

    /// The entries that have one of these hashes, ascending.
    func entries(of hashes: HashRanges, by order: any HashOrdered.Type) -> [Sibling] {
        var entries: [Sibling] = []
        for page in pages where page.entries.count > 0 { entries += order.entries(of: hashes, in: page.entries) }
        if entries.count > 1 { entries.sort { $0.dot < $1.dot } }
        return entries
    }

    /// What takes the place of the pages in which `dropped` give way to `added`. Both ascend, and their pages must be open.
    func changed(dropping dropped: [Sibling], adding added: [Sibling], pageBytes: Int, by order: any HashOrdered.Type)
        -> [EntryPage]
    {
        var changes = pages.map { _ in (dropped: [Dot](), added: [Sibling]()) }
        for entry in dropped { changes[place(of: order.hash(of: entry))].dropped.append(entry.dot) }
        for entry in added { changes[place(of: order.hash(of: entry))].added.append(entry) }
        var written: [EntryPage] = []
        for (place, change) in changes.enumerated() where !change.dropped.isEmpty || !change.added.isEmpty {
            var page = pages[place]
            page.entries.replace(change.dropped, with: change.added)
            page.split(pageBytes: pageBytes, by: order, into: &written)
        }
        return written
    }

    private func place(of hash: UInt32) -> Int {
        let place = pages.indices.partitionPoint { pages[$0].range.upperBound <= hash }
        precondition(
            place < pages.count && pages[place].range.contains(hash), "a change touches a page that was not loaded")
        return place
    }
}
