// The records of a large set or map: a head under the object's key, and pages under its sub-keys (`PatchKey`). A page holds the entries
// of one range of hashes, and its number is the end of that range. So the engine's ordered index finds the page of a hash.
//
//     head := 0xfe, digest (8 bytes), entries (8), payload bytes (8), elements (8), vector (the context); all big-endian
//     page := start of its range (4 bytes), object (its entries, under the least context that covers them)
//
// What must hold: the ranges of an object's pages cover all hashes. A page names its start, so a missing page is noticed. An
// emptied page therefore goes by giving its range to the next one. The first page, which is for the TTL, and the last one stay.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import NIOCore

/// What is known of a paged object without its pages.
struct StoredHead {
    /// No object begins so.
    private static let mark: UInt8 = 0xfe

    let context: VersionVector
    let digest: UInt64
    let entries: Int
    let payloadBytes: Int
    /// See `HashOrdered.count`.
    let elements: Int

    init(of object: CausalObject, digest: UInt64, elements: Int) {
        (context, entries, payloadBytes) = (object.context, object.entryCount, object.payloadBytes)
        (self.digest, self.elements) = (digest, elements)
    }

    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard bytes.readInteger() == Self.mark,
            let fields = bytes.readMultipleIntegers(as: (UInt64, Int, Int, Int).self),
            let context = bytes.readVersionVector()
        else { return nil }
        (digest, entries, payloadBytes, elements) = fields
        self.context = context
    }

    func encoded() -> ByteBuffer {
        var out = ByteBuffer(bytes: [Self.mark])
        out.writeMultipleIntegers(digest, entries, payloadBytes, elements)
        out.writeVersionVector(context)
        return out
    }
}

/// The entries of one range of hashes.
struct EntryPage {
    let range: Range<UInt32>
    /// Ascending by dot.
    let entries: [Sibling]

    init(_ range: Range<UInt32>, _ entries: [Sibling]) { (self.range, self.entries) = (range, entries) }

    init?(decoding bytes: ByteBuffer, number: UInt32) {
        var bytes = bytes
        guard let start = bytes.readInteger(as: UInt32.self), start < number,
            let object = try? CausalObject(decoding: bytes)
        else { return nil }
        self.init(start ..< number, Array(object.siblings))
    }

    func encoded() -> ByteBuffer {
        let object = CausalObject(holding: entries)
        var out = ByteBuffer(capacity: 4 + object.encodedSize)
        out.writeInteger(range.lowerBound)
        object.encode(into: &out)
        return out
    }

    var canGo: Bool { entries.isEmpty && range.lowerBound > 0 && range.upperBound < PagedRecords.lastNumber }

    private static func bytes(of entry: Sibling) -> Int { entry.payload.readableBytes + 4 }

    /// Whether a change of one entry would write many others again. That is so if one field of a map holds many entries.
    func isCrowded(pageBytes: Int) -> Bool {
        let sizes = entries.map(Self.bytes)
        return sizes.reduce(0, +) - (sizes.max() ?? 0) > max(256, 8 * pageBytes)
    }

    /// This page if it is small enough, or else pages that are about half full. Entries of one hash stay together.
    func split(pageBytes: Int, by order: any HashOrdered.Type) -> [EntryPage] {
        guard entries.reduce(0, { $0 + Self.bytes(of: $1) }) > pageBytes else { return [self] }
        // The hash, and below it the entry's place.
        let sorted = entries.indices.map { UInt64(order.hash(of: entries[$0])) << 32 | UInt64($0) }.sorted()
        var (pages, start) = ([EntryPage](), range.lowerBound)
        // Every request loads the page of the TTL's marks, so no element shares it.
        let ofMarks = CollectionPart.count.hashes.ranges[0]
        var (places, bytes) = ([Int](), 0)
        for (index, item) in sorted.enumerated() {
            let (hash, place) = (UInt32(item >> 32), Int(item & 0xffff_ffff))
            if ofMarks.contains(start), !ofMarks.contains(hash) {
                pages.append(EntryPage(ofMarks, places.sorted().map { entries[$0] }))
                (start, places, bytes) = (ofMarks.upperBound, [], 0)
            }
            places.append(place)
            bytes += Self.bytes(of: entries[place])
            let isLast = index + 1 == sorted.count
            guard isLast || bytes > pageBytes * 5 / 8 && UInt32(sorted[index + 1] >> 32) != hash else { continue }
            let end = isLast ? range.upperBound : hash + 1
            pages.append(EntryPage(start ..< end, places.sorted().map { entries[$0] }))
            (start, places, bytes) = (end, [], 0)
        }
        return pages
    }
}

/// The head of an object and some or all of its pages, as they are stored.
struct PagedRecords {
    /// The number of each object's last page. No patch has such a number.
    static let lastNumber = HashRanges.end

    private(set) var head: StoredHead
    /// Ascending. They stay encoded, since most are not needed.
    private(set) var pages: [(number: UInt32, bytes: ByteBuffer)]
    /// Of these pages together.
    private(set) var bytes: Int

    init(_ head: StoredHead, _ pages: [(number: UInt32, bytes: ByteBuffer)]) {
        (self.head, self.pages) = (head, pages)
        bytes = pages.reduce(0) { $0 + $1.bytes.readableBytes }
    }

    /// The place of the first page that ends behind a hash.
    private func place(of hash: UInt32) -> Int { pages.indices.partitionPoint { pages[$0].number <= hash } }

    private func page(at place: Int) throws(RecordFault) -> EntryPage {
        guard place < pages.count, let page = EntryPage(decoding: pages[place].bytes, number: pages[place].number)
        else { throw RecordFault(reason: "a page is missing, or is none") }
        return page
    }

    /// All entries of the pages of these hashes, in no order.
    func entries(near hashes: HashRanges) throws(RecordFault) -> [Sibling] {
        var (entries, done) = ([Sibling](), UInt32(0))
        for range in hashes.ranges {
            while done < range.upperBound {
                let from = max(done, range.lowerBound)
                let page = try page(at: place(of: from))
                guard page.range.contains(from) else { throw RecordFault(reason: "a page is missing among others") }
                entries += page.entries
                done = page.range.upperBound
            }
        }
        return entries
    }

    /// The object of all pages.
    func whole() throws(RecordFault) -> CausalObject {
        let object = CausalObject(seen: head.context).keeping(try entries(near: .all).sorted { $0.dot < $1.dot })
        guard object.digest == head.digest else { throw RecordFault(reason: "a page is older than its head") }
        return object
    }

    /// What a change makes of the pages that it touches.
    struct Rewrite {
        let head: StoredHead
        let pages: [(number: UInt32, bytes: ByteBuffer)]
        let isCrowded: Bool
        /// The numbers of the pages that can go, ascending.
        let emptied: [UInt32]
    }

    /// What takes the place of some empty pages.
    struct Join {
        let removed: [UInt32]
        let pages: [(number: UInt32, bytes: ByteBuffer)]
    }

    /// Gives the range of each of these pages to the next page, if the one is empty and the other is here.
    /// - Parameter numbers: of pages that are here, ascending.
    func join(_ numbers: [UInt32]) -> Join {
        var (removed, written) = ([UInt32](), [EntryPage]())
        for number in numbers {
            let place = place(of: number - 1)
            guard let empty = try? page(at: place), empty.canGo, let next = try? page(at: place + 1),
                next.range.lowerBound == number
            else { continue }
            let first = written.last?.range.upperBound == number ? written.removeLast() : empty
            written.append(EntryPage(first.range.lowerBound ..< next.range.upperBound, next.entries))
            removed.append(number)
        }
        return Join(removed: removed, pages: written.map { ($0.range.upperBound, $0.encoded()) })
    }

    /// The records after `dropped` have given way to `added`, which makes `object`. The pages of all those must be here.
    func rewrite(
        dropping dropped: [Sibling], adding added: [Sibling], to object: CausalObject, digest: UInt64, pageBytes: Int,
        by order: any HashOrdered.Type
    ) -> Rewrite {
        let hashes = Set((dropped + added).map { order.hash(of: $0) })
        let additions = Dictionary(grouping: added) { place(of: order.hash(of: $0)) }
        let gone = Set(dropped.map(\.dot))
        var (written, elements) = ([EntryPage](), head.elements)
        func count(_ entries: [Sibling]) -> Int {
            order.count(of: object.keeping(entries.filter { hashes.contains(order.hash(of: $0)) }))
        }
        for (place, touched) in Dictionary(grouping: hashes, by: place(of:)).sorted(by: { $0.key < $1.key }) {
            guard let old = try? page(at: place), touched.allSatisfy(old.range.contains) else {
                preconditionFailure("a change touches a page that was not loaded")
            }
            var entries = old.entries.filter { !gone.contains($0.dot) }
            for entry in additions[place] ?? [] {
                entries.insert(entry, at: entries.indices.partitionPoint { entries[$0].dot < entry.dot })
            }
            elements += count(entries) - count(old.entries)
            written += EntryPage(old.range, entries).split(pageBytes: pageBytes, by: order)
        }
        return Rewrite(written, StoredHead(of: object, digest: digest, elements: elements), pageBytes: pageBytes)
    }

    /// Follows a rewrite that was stored.
    mutating func take(_ rewrite: Rewrite) {
        head = rewrite.head
        put(rewrite.pages)
    }

    /// Follows a join that was stored.
    mutating func take(_ join: Join) {
        for number in join.removed.reversed() { bytes -= pages.remove(at: place(of: number - 1)).bytes.readableBytes }
        put(join.pages)
    }

    private mutating func put(_ written: [(number: UInt32, bytes: ByteBuffer)]) {
        for page in written {
            let place = place(of: page.number - 1)
            bytes += page.bytes.readableBytes
            if pages[place].number == page.number {
                bytes -= pages[place].bytes.readableBytes
                pages[place] = page
            } else {
                pages.insert(page, at: place)
            }
        }
    }

    /// Whether removals have left so many pages nearly empty that all should be written anew.
    func isSparse(pageBytes: Int) -> Bool {
        pages.count > 4 + min(2 * head.entries, 16 * (head.payloadBytes + 4 * head.entries) / pageBytes)
    }
}

extension PagedRecords.Rewrite {
    fileprivate init(_ pages: [EntryPage], _ head: StoredHead, pageBytes: Int) {
        self.init(
            head: head, pages: pages.map { ($0.range.upperBound, $0.encoded()) },
            isCrowded: pages.contains { $0.isCrowded(pageBytes: pageBytes) },
            emptied: pages.filter(\.canGo).map(\.range.upperBound))
    }

    /// All records of a whole object. O(entries × log entries).
    init(of object: CausalObject, pageBytes: Int, by order: any HashOrdered.Type) {
        self.init(
            EntryPage(0 ..< HashRanges.end, Array(object.siblings)).split(pageBytes: pageBytes, by: order),
            StoredHead(of: object, digest: object.digest, elements: order.count(of: object)), pageBytes: pageBytes)
    }
}

extension RecordFault {
    /// A fault of an object whose records are sound by themselves.
    init(reason: String) { self.init(file: "", offset: 0, reason: reason) }
}
