// The state of an owner's walk over one group for a listing.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// A walk that may wait for a record on disk.
struct ListingWalk {
    let page: ListPage
    let from: MemberNumber
    /// When it was asked for: what has ended by then is left out.
    let asked: Now
    /// What all keys of the listing begin with.
    private let prefix: ByteBuffer
    /// The last key that can be in it, where a range of keys is asked for.
    private var last: ByteBuffer?
    var items: [ListedPage.Item] = []
    /// Those to be read next, in order.
    var keys: ArraySlice<ByteBuffer> = []
    /// Where the next keys begin, once those are read.
    var position: ByteBuffer
    /// Keys that were read, and the bytes of their records: a page ends after so many, whatever it found.
    var read = 0
    var bytes = 0
    /// Whether `asked` can tell that a key has expired.
    var isClockAgreed = true

    init(_ page: ListPage, from: MemberNumber, asked: Now) {
        (self.page, self.from, self.asked) = (page, from, asked)
        prefix =
            switch page.question {
            case .buckets(let type): ObjectKey.typePrefix(type)
            case .keys(let bucket), .terms(let bucket, _): bucket
            }
        var first = prefix
        if case .terms(let bucket, let range) = page.question, range.index == IndexRange.keys {
            first = ObjectKey(in: bucket, key: range.least).bytes
            last = ObjectKey(in: bucket, key: range.greatest).bytes
        }
        position = page.start.isOrderedBefore(first) ? first : page.start
    }

    /// Of a key from `position` on: whether the listing goes so far.
    func reaches(_ key: ByteBuffer) -> Bool { key.starts(with: prefix) && last?.isOrderedBefore(key) != true }

    /// So many are taken from the index at once. Of a bucket mostly the first is enough.
    var keysAtOnce: Int { if case .buckets = page.question { 2 } else { 64 } }

    /// Requests wait while a page is read, some microseconds for each key. A page for another member has to be worth its way.
    static let keysPerPage = (own: 250, others: 1_000)
    static let bytesPerPage = 4 << 20
    /// A page ends after so long too: whoever asked does not wait for ever.
    static let longest = TimeSpan.seconds(1)
}
