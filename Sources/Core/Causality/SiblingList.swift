// An object's siblings: a sole one by itself, an array, or of a large object that a node keeps in memory pages with labels (`SiblingPages`).
//
// What must hold: **which of them it is shows in nothing but time**, and in how many `candidates` there are beside those asked for.

import CoteriePrimitives
import NIOCore

/// Siblings that ascend strictly by dot. To go through them is O(1) for each; to ask for one by its position O(log count) at worst.
public struct SiblingList: RandomAccessCollection, Hashable, Sendable {
    @usableFromInline enum Storage: Sendable {
        case sole(Sibling)
        case flat([Sibling])
        case paged(SiblingPages)
    }

    @usableFromInline var storage: Storage

    init(sole sibling: Sibling) { storage = .sole(sibling) }
    @inlinable init(_ siblings: [Sibling]) { storage = .flat(siblings) }
    init(_ pages: SiblingPages) { storage = .paged(pages) }

    @inlinable public var startIndex: Int { 0 }
    @inlinable public var endIndex: Int { count }
    @inlinable public var isEmpty: Bool { count == 0 }

    @inlinable @inline(__always) public var count: Int {
        switch storage {
        case .sole: 1
        case .flat(let siblings): siblings.count
        case .paged(let pages): pages.count
        }
    }

    @inlinable @inline(__always) public subscript(position: Int) -> Sibling {
        switch storage {
        case .sole(let sibling): CollectionOfOne(sibling)[position]
        case .flat(let siblings): siblings[position]
        case .paged(let pages): pages[position]
        }
    }

    /// Outside of pages it counts no reference to the payload, unlike a subscript.
    @inlinable @inline(__always) func dot(at position: Int) -> Dot {
        switch storage {
        case .sole(let sibling): CollectionOfOne(sibling.dot)[position]
        case .flat(let siblings): siblings[position].dot
        case .paged(let pages): pages[position].dot
        }
    }

    /// Goes through a list page by page.
    public struct Iterator: IteratorProtocol {
        @usableFromInline var sole: Sibling?
        @usableFromInline var page = [Sibling]().makeIterator()
        @usableFromInline var pages: Pages

        @inlinable init(_ list: borrowing SiblingList) {
            switch list.storage {
            case .sole(let sibling): (sole, pages) = (sibling, Pages(nil, []))
            case .flat, .paged: pages = list.pages
            }
        }

        @inlinable public mutating func next() -> Sibling? {
            if let next = page.next() { return next }
            guard let siblings = pages.next() else { return sole.take() }
            page = siblings.makeIterator()
            return page.next()
        }
    }

    @inlinable public func makeIterator() -> Iterator { Iterator(self) }

    /// Looks at them in their order, and in place: an iterator would count a reference to each.
    @inlinable @inline(__always)
    public func anySatisfy<Failure>(_ fits: (Sibling) throws(Failure) -> Bool) throws(Failure) -> Bool {
        switch storage {
        case .sole(let sibling): return try fits(sibling)
        case .flat(let siblings):
            for slot in siblings.indices where try fits(siblings[slot]) { return true }
        case .paged(let pages):
            for page in pages.pages {
                let siblings = page.siblings
                for slot in siblings.indices where try fits(siblings[slot]) { return true }
            }
        }
        return false
    }

    /// Looks at all in the same way.
    @inlinable @inline(__always)
    public func visit<Failure>(_ body: (Sibling) throws(Failure) -> Void) throws(Failure) {
        _ = try anySatisfy { (sibling) throws(Failure) in
            try body(sibling)
            return false
        }
    }

    /// The arrays in which they lie. For loops whose body is too long to be inlined into `visit`, where references would be counted after all.
    @inlinable package var pages: Pages {
        switch storage {
        case .sole(let sibling): Pages([sibling], [])
        case .flat(let siblings): Pages(siblings, [])
        case .paged(let pages): Pages(nil, pages.pages)
        }
    }

    /// See `pages`.
    @usableFromInline package struct Pages: Sequence, IteratorProtocol {
        @usableFromInline var only: [Sibling]?
        @usableFromInline var pages: IndexingIterator<[SiblingPage]>

        @inlinable init(_ only: [Sibling]?, _ pages: [SiblingPage]) {
            (self.only, self.pages) = (only, pages.makeIterator())
        }
        @inlinable package mutating func next() -> [Sibling]? { only.take() ?? pages.next()?.siblings }
    }

    /// O(1); of pages O(count).
    var array: [Sibling] {
        switch storage {
        case .sole(let sibling): [sibling]
        case .flat(let siblings): siblings
        case .paged: Array(self)
        }
    }

    /// The first dot that fits. Of a sole sibling no reference is counted, whatever `fits` does.
    @inlinable @inline(__always)
    package func firstDot(where fits: (Dot) -> Bool) -> Dot? {
        guard let soleDot else { return dots(atMost: 1, where: fits).first }
        return fits(soleDot) ? soleDot : nil
    }

    /// Of a list with exactly one sibling, as most are.
    @inlinable @inline(__always) package var soleDot: Dot? { count == 1 ? dot(at: 0) : nil }

    /// The first dots that fit, at most `limit`, which is 1 or more.
    @inlinable @inline(__always)
    package func dots(atMost limit: Int = .max, where fits: (Dot) -> Bool) -> [Dot] {
        var dots: [Dot] = []
        _ = anySatisfy {
            guard fits($0.dot) else { return false }
            dots.append($0.dot)
            return dots.count == limit
        }
        return dots
    }

    public static func == (a: Self, b: Self) -> Bool { a.count == b.count && a.elementsEqual(b) }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(count)
        visit { hasher.combine($0) }
    }

    var payloadBytes: Int {
        switch storage {
        case .sole(let sibling): sibling.payload.readableBytes
        case .flat(let siblings): siblings.payloadBytes
        case .paged(let pages): pages.payloadBytes
        }
    }
}

// MARK: By dots

extension SiblingList {
    /// Where the first one lies that is not below `dot`. O(log count).
    public func position(of dot: Dot) -> Int {
        switch storage {
        case .sole(let sibling): sibling.dot < dot ? 1 : 0
        case .flat(let siblings): siblings.position(of: dot)
        case .paged(let pages): pages.position(of: dot)
        }
    }

    /// O(log count).
    public func holds(_ dot: Dot) -> Bool {
        let position = position(of: dot)
        return position < count && self.dot(at: position) == dot
    }

    struct Place {
        var page = 0
        var slot = 0
    }

    /// The same of dots that ascend: O(1) where the next one here is the one looked for. `next` is new at first.
    @inline(__always)
    func holds(_ dot: Dot, near next: inout Place) -> Bool {
        switch storage {
        case .sole(let sibling): sibling.dot == dot
        case .flat(let siblings): siblings.holds(dot, near: &next.slot)
        case .paged(let pages): pages.holds(dot, near: &next)
        }
    }

    /// Those that the other list lacks, the first `limit`, which is 1 or more. O(count); O(√count) for each change where one was made of the other in pages.
    package func lacking(in other: SiblingList, atMost limit: Int = .max) -> [Sibling] {
        var (own, next, found) = (self, Place(), [Sibling]())
        if case .paged(let pages) = storage, case .paged(let others) = other.storage {
            own = SiblingList(pages.unshared(with: others))
        }
        _ = own.anySatisfy {
            if !other.holds($0.dot, near: &next) { found.append($0) }
            return found.count == limit
        }
        return found
    }

    /// Those that only one of the two has.
    package func differing(from other: SiblingList) -> [Sibling] {
        let own = lacking(in: other)
        return count - own.count == other.count ? own : own + other.lacking(in: self)
    }

    /// Takes in one that is not there. As `replace`; a second one needs no array of its own.
    mutating func insert(_ new: Sibling) {
        switch storage {
        case .sole(let sibling): storage = .flat(sibling.dot < new.dot ? [sibling, new] : [new, sibling])
        case .flat, .paged: replace([], with: [new])
        }
    }

    /// Drops some, as far as they are there, then takes in others, as far as they are not; both ascend. O(count); in pages O(√count) for each, amortised.
    package mutating func replace(_ dropped: [Dot], with added: [Sibling] = []) {
        if dropped.isEmpty, added.isEmpty { return }
        var siblings: [Sibling]
        switch storage {
        case .sole(let sibling):
            siblings = []
            siblings.reserveCapacity(1 + added.count)
            siblings.append(sibling)
        case .flat(let flat): siblings = flat
        case .paged(let pages): return storage = .paged(pages.replacing(dropped, with: added))
        }
        // Else the array would be shared, and copied.
        storage = .flat([])
        siblings.drop(dropped)
        siblings.insert(added)
        storage = .flat(siblings)
    }
}

// MARK: By labels

extension SiblingList {
    package var isPaged: Bool { if case .paged = storage { true } else { false } }

    /// At least those whose labels have one of the kinds or of the names, and perhaps all: each must still be looked at.
    ///
    /// Of a large object that a node keeps in memory it takes O(√count), and a look at four bytes of each sibling where there are names; else O(1).
    public func candidates(
        kinds: UInt8 = 0, names: @autoclosure () -> [Label.Name] = [], by labelling: any Labelling.Type
    ) -> SiblingList {
        guard case .paged(let pages) = storage, pages.labelling == labelling else { return self }
        return SiblingList(pages.labelled(kinds: kinds, names: names()))
    }

    /// The same of those that have both.
    package func candidates(kinds: UInt8, andNames names: [Label.Name], by labelling: any Labelling.Type) -> SiblingList
    {
        guard case .paged(let pages) = storage, pages.labelling == labelling else { return self }
        return SiblingList(pages.labelled(kinds: kinds, andNames: names))
    }

    /// The positions of siblings of these kinds whose labels tell that no other has their name, and at least the rest of these kinds.
    /// O(siblings), without a look at a payload.
    package func separatingUnique(kinds: UInt8, by labelling: any Labelling.Type) -> (unique: [Int], rest: SiblingList)
    {
        guard case .paged(let pages) = storage, pages.labelling == labelling else { return ([], self) }
        let (unique, rest) = pages.separatingUnique(kinds: kinds)
        return (unique, SiblingList(rest))
    }

    /// At least the kinds that some label has, and perhaps all. O(1).
    @inlinable @inline(__always)
    public func possibleKinds(by labelling: any Labelling.Type) -> UInt8 {
        switch storage {
        case .sole, .flat: .max
        case .paged(let pages): pages.labelling == labelling ? pages.kinds : .max
        }
    }

    /// Whether one of the `candidates` of these kinds fits. For a small object it costs no more than `anySatisfy(_:)`.
    @inlinable @inline(__always)
    package func anySatisfy(kinds: UInt8, by labelling: any Labelling.Type, _ fits: (Sibling) -> Bool) -> Bool {
        switch storage {
        case .sole, .flat: anySatisfy(fits)
        case .paged(let pages): pages.anySatisfy(kinds: pages.labelling == labelling ? kinds : nil, fits)
        }
    }
}

extension CausalObject {
    /// Puts the siblings into pages, for the requests to come; the state stays the same. O(siblings), and O(1) where they are.
    package mutating func page(by labelling: any Labelling.Type) {
        if !siblings.isPaged { siblings = SiblingList(SiblingPages(siblings.array, labelling)) }
    }
}
