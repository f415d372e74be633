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
        guard bytes.readInteger() == Self.mark, let digest: UInt64 = bytes.readInteger(),
            let entries: Int = bytes.readInteger(), let payloadBytes: Int = bytes.readInteger(),
            let elements: Int = bytes.readInteger(), let context = bytes.readVersionVector()
        else { return nil }
        (self.digest, self.entries, self.payloadBytes, self.elements) = (digest, entries, payloadBytes, elements)
        self.context = context
    }

    func encoded() -> ByteBuffer {
        ByteBuffer(atMost: 33 + ByteWriter.size(context)) {
            $0.byte(Self.mark)
            $0.integer(digest)
            $0.integer(entries)
            $0.integer(payloadBytes)
            $0.integer(elements)
            $0.vector(context)
        }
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

    /// The pages of these hashes, decoded.
    func open(_ hashes: HashRanges) throws(RecordFault) -> OpenPages {
        var (opened, done) = ([EntryPage](), UInt32(0))
        opened.reserveCapacity(min(hashes.ranges.count, pages.count))
        for range in hashes.ranges {
            while done < range.upperBound {
                let from = max(done, range.lowerBound)
                let page = try page(at: place(of: from))
                guard page.range.contains(from) else { throw RecordFault(reason: "a page is missing among others") }
                done = page.range.upperBound
                opened.append(page)
            }
        }
        return OpenPages(pages: opened)
    }

    /// The object of all pages.
    func whole() throws(RecordFault) -> CausalObject {
        var entries: [Sibling] = []
        for page in try open(.all).pages {
            for place in 0 ..< page.entries.count { entries.append(page.entries[place]) }
        }
        entries.sort { $0.dot < $1.dot }
        let object = CausalObject(seen: head.context).keeping(entries)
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
    init(_ pages: [EntryPage], _ head: StoredHead, pageBytes: Int) {
        self.init(
            head: head, pages: pages.map { ($0.range.upperBound, $0.encoded()) },
            isCrowded: pages.contains { $0.isCrowded(pageBytes: pageBytes) },
            emptied: pages.filter(\.canGo).map(\.range.upperBound))
    }

    /// All records of a whole object. O(entries × log entries).
    init(of object: CausalObject, pageBytes: Int, by order: any HashOrdered.Type) {
        var pages: [EntryPage] = []
        EntryPage(0 ..< HashRanges.end, Outline(object.siblings)).split(pageBytes: pageBytes, by: order, into: &pages)
        self.init(
            pages,
            StoredHead(of: object, digest: object.digest, elements: order.count(of: object)), pageBytes: pageBytes)
    }
}

extension RecordFault {
    /// A fault of an object whose records are sound by themselves.
    init(reason: String) { self.init(file: "", offset: 0, reason: reason) }
}
