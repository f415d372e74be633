// Joins the answers of several owners into the answer to one wide page.
//
// What must hold: **the result has exactly the items that lie before its `next`**, in order, as if one owner had all groups.

import CoteriePrimitives
import NIOCore

extension ListPage {
    /// - Parameter parts: the answers to this page for sets of groups that make up its own.
    package func merging(_ parts: [ListedPage.Status]) -> ListedPage.Status {
        var (items, count): ([ListedPage.Item], Int?) = ([], 0)
        var end: IndexPosition?
        for part in parts {
            switch part {
            case .refused, .tooWide: return part
            case .count(let more): count = count.flatMap { sum in more.map { sum + min($0, .max - sum) } }
            case .items(let more, let next):
                items += more
                guard let next else { continue }
                // An owner that scans a group finds its terms in no order.
                guard let place = place(ofStart: next), place.scanned == nil else { return .tooWide }
                if end.map(place.precedes) ?? true { end = place }
            }
        }
        if case .count = question { return .count(count) }
        var placed = items.map { (item: $0, place: place(of: $0)) }.sorted { $0.place.precedes($1.place) }
        if let end { placed.removeAll { !$0.place.precedes(end) } }
        // A page does not end among the items of one place.
        let beyond = placed.indices.dropFirst(Int(maxItems)).first {
            $0 == 0 || placed[$0 - 1].place != placed[$0].place
        }
        if let beyond { end = placed[beyond].place }
        return .items(placed.prefix(beyond ?? .max).map(\.item), next: end.map(start(at:)))
    }

    /// Where an item lies. Outside of a stored index, a place has no term, and its key is an encoded `ObjectKey`.
    private func place(of item: ListedPage.Item) -> IndexPosition {
        switch question {
        case .buckets(let type): IndexPosition(key: ObjectKey(type: type, bucket: item.name, key: ByteBuffer()).bytes)
        case .terms(_, let range) where range.isStored:
            IndexPosition(term: range.order.stored(item.term ?? ByteBuffer()), key: item.name)
        case .keys(let bucket), .count(let bucket), .terms(let bucket, _):
            IndexPosition(key: ObjectKey(in: bucket, key: item.name).bytes)
        }
    }

    private func place(ofStart start: ByteBuffer) -> IndexPosition? {
        guard case .terms(let bucket, let range) = question, range.isStored else { return IndexPosition(key: start) }
        return IndexPosition(decoding: start, in: bucket)
    }

    private func start(at place: IndexPosition) -> ByteBuffer {
        guard case .terms(let bucket, let range) = question, range.isStored else { return place.key }
        return place.encoded(in: bucket)
    }
}

extension IndexPosition {
    fileprivate func precedes(_ other: Self) -> Bool { !other.admits(term: term, key: key) }
}
