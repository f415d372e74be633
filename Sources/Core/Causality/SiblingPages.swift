// The siblings of a large object, as a persistent tree of two levels (path copying: Driscoll, Sarnak, Sleator and Tarjan, "Making data
// structures persistent", 1989). Each request under way holds the state that it has seen, so an array would be copied for each write.
// Here a write makes one or two new pages and a new list of pages, each of some √n references; all other pages are shared.
//
// What must hold: no page is empty, dots ascend throughout, and each label is that of its sibling's payload.

import CoteriePrimitives
import NIOCore

/// Neighbouring siblings with their labels. Never changed.
@usableFromInline final class SiblingPage: Sendable {
    @usableFromInline let siblings: [Sibling]
    let labels: [Label]
    // Here they are at hand without a look at the arrays.
    let count: Int
    let last: Dot
    let kinds: UInt8
    let payloadBytes: Int
    let mayHaveTTLMarks: Bool

    init(_ siblings: [Sibling], _ labels: [Label]) {
        precondition(siblings.count == labels.count, "\(labels.count) labels of \(siblings.count) siblings")
        (self.siblings, self.labels, count) = (siblings, labels, siblings.count)
        last = siblings[count - 1].dot
        kinds = labels.reduce(0) { $0 | $1.kinds }
        payloadBytes = siblings.payloadBytes
        mayHaveTTLMarks = labels.contains(.ttlMark)
    }
}

/// All pages of one state. Never changed.
@usableFromInline final class SiblingPages: Sendable {
    @usableFromInline let pages: [SiblingPage]
    @usableFromInline let count: Int
    @usableFromInline let labelling: any Labelling.Type
    @usableFromInline let kinds: UInt8
    let payloadBytes: Int
    let mayHaveTTLMarks: Bool
    /// How many siblings lie before each page.
    private let starts: [Int]

    private init(pages: [SiblingPage], _ labelling: any Labelling.Type) {
        var (count, kinds, bytes) = (0, 0 as UInt8, 0)
        var starts = Array(repeating: 0, count: pages.count)
        for place in pages.indices {
            starts[place] = count
            count += pages[place].count
            kinds |= pages[place].kinds
            bytes += pages[place].payloadBytes
        }
        (self.pages, self.labelling, self.starts) = (pages, labelling, starts)
        (self.count, self.kinds, payloadBytes) = (count, kinds, bytes)
        mayHaveTTLMarks = pages.contains { $0.mayHaveTTLMarks }
    }

    /// O(siblings).
    convenience init(_ siblings: [Sibling], _ labelling: any Labelling.Type) {
        let labels = siblings.map { $0.label(by: labelling) }
        self.init(pages: Self.cut(siblings, labels, atMost: Self.capacity(among: siblings.count)), labelling)
    }

    /// Of a page: between √count and twice that.
    private static func capacity(among count: Int) -> Int { 1 << ((Int.bitWidth - count.leadingZeroBitCount + 1) / 2) }

    /// As few pages as will do, of one size.
    private static func cut(_ siblings: [Sibling], _ labels: [Label], atMost capacity: Int) -> [SiblingPage] {
        let count = (siblings.count + capacity - 1) / capacity
        if count == 1 { return [SiblingPage(siblings, labels)] }
        return (0 ..< count).map {
            let range = $0 * siblings.count / count ..< ($0 + 1) * siblings.count / count
            return SiblingPage(Array(siblings[range]), Array(labels[range]))
        }
    }

    @usableFromInline subscript(position: Int) -> Sibling {
        let page = starts.indices.partitionPoint { starts[$0] <= position } - 1
        return pages[page].siblings[position - starts[page]]
    }

    func position(of dot: Dot) -> Int {
        let page = page(of: dot)
        return page == pages.count ? count : starts[page] + pages[page].siblings.position(of: dot)
    }

    /// The first one that does not end below the dot.
    private func page(of dot: Dot) -> Int { pages.indices.partitionPoint { pages[$0].last < dot } }

    /// See `SiblingList.holds(_:near:)`.
    func holds(_ dot: Dot, near next: inout SiblingList.Place) -> Bool {
        while next.page < pages.count, pages[next.page].last < dot { (next.page, next.slot) = (next.page + 1, 0) }
        return next.page < pages.count && pages[next.page].siblings.holds(dot, near: &next.slot)
    }

    /// The pages that the other state does not have too.
    func unshared(with other: SiblingPages) -> SiblingPages {
        var next = 0
        let own = pages.filter { page in
            while next < other.pages.count, other.pages[next].last < page.last { next += 1 }
            return next == other.pages.count || other.pages[next] !== page
        }
        return SiblingPages(pages: own, labelling)
    }

    /// At least those whose labels have one of the kinds, or one of the names.
    func labelled(kinds: UInt8, names: [Label.Name]) -> [Sibling] {
        if names.isEmpty, self.kinds & kinds == 0 { return [] }
        if names.count > Self.fewNames {
            let filter = LabelFilter(names)
            return labelled(in: { _ in true }, where: { $0.kinds & kinds != 0 || filter.mayHave($0) })
        }
        return labelled(
            in: { page in page.kinds & kinds != 0 || names.contains { page.labels.has($0) } },
            where: { label in label.kinds & kinds != 0 || names.contains { label.has($0) } })
    }

    /// For so many it is quicker to go through all labels once for each: an estimate.
    private static let fewNames = 4

    /// At least those that have both.
    func labelled(kinds: UInt8, andNames names: [Label.Name]) -> [Sibling] {
        let filter = LabelFilter(names)
        return labelled(in: { $0.kinds & kinds != 0 }, where: { $0.kinds & kinds != 0 && filter.mayHave($0) })
    }

    @inline(__always)
    private func labelled(in mayHave: (SiblingPage) -> Bool, where fits: (Label) -> Bool) -> [Sibling] {
        var found: [Sibling] = []
        for page in pages where mayHave(page) {
            for (slot, label) in page.labels.enumerated() where fits(label) { found.append(page.siblings[slot]) }
        }
        return found
    }

    /// Looks at those whose labels have one of the kinds, until one fits; nil: at all.
    @usableFromInline func anySatisfy(kinds: UInt8?, _ fits: (Sibling) -> Bool) -> Bool {
        guard let kinds else { return SiblingList(self).anySatisfy(fits) }
        if self.kinds & kinds == 0 { return false }
        for page in pages where page.kinds & kinds != 0 {
            for (slot, label) in page.labels.enumerated() where label.kinds & kinds != 0 && fits(page.siblings[slot]) {
                return true
            }
        }
        return false
    }

    /// See `SiblingList.separatingUnique`. With 32 buckets or more for each sibling, one in 32 at most shares its own by chance.
    func separatingUnique(kinds: UInt8) -> (unique: [Int], rest: [Sibling]) {
        let width = min(24, max(6, Int.bitWidth - count.leadingZeroBitCount + 5))
        var buckets = Array(repeating: (taken: UInt64(0), shared: UInt64(0)), count: 1 << (width - 6))
        for page in pages {
            for label in page.labels {
                let bucket = label.bucket(width: width)
                let bit = 1 &<< UInt64(bucket & 63) as UInt64
                buckets[bucket >> 6].shared |= buckets[bucket >> 6].taken & bit
                buckets[bucket >> 6].taken |= bit
            }
        }
        var (unique, rest): ([Int], [Sibling]) = ([], [])
        unique.reserveCapacity(count)
        for (start, page) in zip(starts, pages) {
            for (slot, label) in page.labels.enumerated() where label.kinds & kinds != 0 {
                let bucket = label.bucket(width: width)
                if buckets[bucket >> 6].shared &>> UInt64(bucket & 63) & 1 == 0 {
                    unique.append(start + slot)
                } else {
                    rest.append(page.siblings[slot])
                }
            }
        }
        return (unique, rest)
    }

    /// See `SiblingList.replace(_:with:)`.
    func replacing(_ dropped: [Dot], with added: [Sibling]) -> SiblingPages {
        if pages.isEmpty { return SiblingPages(added, labelling) }
        var (result, dropped, added) = (pages, dropped[...], added[...])
        var capacity = Self.capacity(among: count + added.count)
        // From the end, so that the pages before stay in their places.
        while let one = dropped.last ?? added.last?.dot {
            let dot = max(one, added.last?.dot ?? one)
            let place = min(page(of: dot), pages.count - 1)
            func isBefore(_ dot: Dot) -> Bool { place > 0 && dot <= pages[place - 1].last }
            let firstDropped = dropped.indices.partitionPoint { isBefore(dropped[$0]) }
            let firstAdded = added.indices.partitionPoint { isBefore(added[$0].dot) }
            let (siblings, labels) = changed(pages[place], dropped[firstDropped...], added[firstAdded...])
            result.replaceSubrange(place ... place, with: Self.cut(siblings, labels, atMost: capacity))
            (dropped, added) = (dropped[..<firstDropped], added[..<firstAdded])
        }
        let after = SiblingPages(pages: result, labelling)
        capacity = Self.capacity(among: after.count)
        if result.count <= 3 * capacity { return after }
        // They have become thin. That takes about as many changes as there are siblings.
        return SiblingPages(
            pages: Self.cut(result.flatMap(\.siblings), result.flatMap(\.labels), atMost: capacity), labelling)
    }

    private func changed(
        _ page: SiblingPage, _ dropped: ArraySlice<Dot>, _ added: ArraySlice<Sibling>
    ) -> ([Sibling], [Label]) {
        var (siblings, labels): ([Sibling], [Label]) = ([], [])
        siblings.reserveCapacity(page.count + added.count)
        labels.reserveCapacity(page.count + added.count)
        var (slot, next) = (0, dropped.startIndex)
        func keep(upTo end: Int) {
            while slot < end {
                let dot = page.siblings[slot].dot
                while next < dropped.endIndex, dropped[next] < dot { next += 1 }
                if next == dropped.endIndex || dropped[next] != dot {
                    siblings.append(page.siblings[slot])
                    labels.append(page.labels[slot])
                }
                slot += 1
            }
        }
        for sibling in added {
            keep(upTo: page.siblings.position(of: sibling.dot))
            if slot < page.count, page.siblings[slot].dot == sibling.dot { slot += 1 }
            siblings.append(sibling)
            labels.append(sibling.label(by: labelling))
        }
        keep(upTo: page.count)
        return (siblings, labels)
    }
}

extension Sibling {
    package func label(by labelling: any Labelling.Type) -> Label {
        payload.withUnsafeReadableBytes { Self.isTTLMark($0) ? .ttlMark : labelling.label(of: $0) }
    }
}
