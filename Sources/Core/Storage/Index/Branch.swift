// A run of up to 128 pages.

import CoteriePrimitives

/// Consecutive pages of a group.
struct Branch: KeyRun, Sendable {
    static let limit = 128

    private(set) var pages: [Page]
    private var heads: Heads

    init(_ pages: [Page]) {
        self.pages = pages
        heads = Heads(of: pages)
    }

    @inline(__always)
    var count: Int { pages.count }
    var firstPage: Page { pages[0] }

    /// The last page whose first key is not behind `key`; the first page for a key before all.
    @inline(__always)
    func page(for key: UnsafeRawBufferPointer) -> Int { heads.place(for: key, in: pages) }

    /// Of `page(for:)`.
    @inline(__always)
    func prefetchHeads() {
        heads.prefetch()
        pages.prefetch(bytes: 0)
    }

    /// Of the reference to the page that is likely to have the key. Returns its place.
    @inline(__always)
    func prefetchReference(for key: UnsafeRawBufferPointer) -> Int {
        let page = heads.likelyPlace(for: key)
        pages.withUnsafeBytes { $0.prefetch(at: page &* MemoryLayout<Page>.stride) }
        return page
    }

    /// Without a look at the pages.
    @inline(__always)
    func hasPage(_ page: Int) -> Bool { page < heads.count }

    @inline(__always)
    func prefetchReference(to page: Int) { pages.prefetch(element: page) }

    @inline(__always)
    func prefetchSlot(_ slot: Int, of page: Int) {
        pages[page].bytes.prefetch(element: Page.headLength &+ Page.slotLength &* slot)
    }

    /// As many as most pages have.
    @inline(__always)
    func prefetchSlots(of page: Int) { pages[page].bytes.prefetch(bytes: 608) }

    /// Changes a page in place. Returns by how many bytes its array has grown, and what `change` returns.
    @inline(__always)
    mutating func update<R>(_ page: Int, movesFirstKey: Bool, _ change: (inout Page) -> R) -> (grown: Int, result: R) {
        let before = pages[page].bytes.count
        let result = change(&pages[page])
        if movesFirstKey { heads.replace(page ..< page + 1, by: 1, in: pages) }
        return (pages[page].bytes.count - before, result)
    }

    mutating func insert(_ page: Page, at place: Int) {
        pages.insert(page, at: place)
        heads.replace(place ..< place, by: 1, in: pages)
    }

    mutating func remove(at place: Int) -> Page {
        defer { heads.replace(place ..< place + 1, by: 0, in: pages) }
        return pages.remove(at: place)
    }

    /// Moves the pages from `place` on into a branch of their own.
    mutating func split(at place: Int) -> Branch {
        let right = Branch(Array(pages[place...]))
        pages.removeSubrange(place...)
        heads = Heads(of: pages)
        return right
    }

    /// Traps where the heads are not those of the pages.
    func checkInvariants() {
        precondition(!pages.isEmpty && pages.count <= Self.limit, "a branch of \(pages.count) pages")
        precondition(heads == Heads(of: pages), "a branch does not know its pages' first keys")
    }
}
