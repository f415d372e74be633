// The state of an owner's walk over one group for a listing: over its objects, or over the entries of an index.

import CoterieCausality
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// A walk that may wait for a record on disk.
struct ListingWalk {
    /// Which keys of the store are walked.
    private enum Course {
        case objects
        case entries(bucket: ByteBuffer)
        /// The objects, in the place of entries that may be missing.
        case scan(bucket: ByteBuffer, from: IndexPosition)
    }

    let page: ListPage
    let from: MemberNumber
    /// When it was asked for: what has ended by then is left out.
    let asked: Now
    private var course = Course.objects
    /// The walk ends before this key.
    private var end: ByteBuffer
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

    /// Nil if the page begins at no position of its index.
    init?(_ page: ListPage, from: MemberNumber, asked: Now, _ entries: IndexEntries) {
        (self.page, self.from, self.asked) = (page, from, asked)
        let prefix =
            switch page.question {
            case .buckets(let type): ObjectKey.typePrefix(type)
            case .keys(let bucket), .terms(let bucket, _): bucket
            }
        guard prefix.readableBytes > 0 else { return nil }
        (position, end) = (prefix, ObjectKey.end(of: prefix))
        if case .terms(let bucket, let range) = page.question, range.isStored {
            guard let start = IndexPosition(decoding: page.start, in: bucket) else { return nil }
            if start.scanned == nil, entries.cover(bucket, in: page.group) {
                course = .entries(bucket: bucket)
                (position, end) = IndexEntryKey.records(of: range, in: bucket, from: start)
            } else {
                course = .scan(bucket: bucket, from: start)
                position = ObjectKey(in: bucket, key: start.scanned ?? ByteBuffer()).bytes
            }
            return
        }
        if case .terms(let bucket, let range) = page.question, range.index == IndexRange.keys {
            position = ObjectKey(in: bucket, key: range.least).bytes
            end = ObjectKey(in: bucket, key: range.greatest).bytes.next
        }
        if position.isOrderedBefore(page.start) { position = page.start }
    }

    /// The group in which its keys lie.
    var group: Group { if case .entries = course { IndexEntryKey.group(of: page.group) } else { page.group } }

    /// Of a key from `position` on: whether the listing goes so far.
    func reaches(_ key: ByteBuffer) -> Bool { key.isOrderedBefore(end) }

    /// The object to read for one of its keys.
    func object(at key: ByteBuffer) -> ObjectKey {
        if case .entries = course { Self.entry(key).key } else { ObjectKey(stored: key) }
    }

    /// Whether a term of the object that was read for this key is listed here, and not on another page or for another entry.
    func lists(_ term: ByteBuffer, of range: IndexRange, at key: ByteBuffer) -> Bool {
        switch course {
        case .objects: true
        case .entries: range.order.stored(term) == Self.entry(key).term
        case .scan(_, let start): start.admits(term: range.order.stored(term), key: ObjectKey(stored: key).key)
        }
    }

    /// The start of the page that goes on with this key.
    func start(at key: ByteBuffer) -> ByteBuffer {
        switch course {
        case .objects: return key
        case .entries(let bucket):
            let entry = Self.entry(key)
            return IndexPosition(term: entry.term, key: entry.key.key).encoded(in: bucket)
        case .scan(let bucket, var start):
            start.scanned = ObjectKey(stored: key).key
            return start.encoded(in: bucket)
        }
    }

    private static func entry(_ record: ByteBuffer) -> IndexEntryKey {
        guard let entry = IndexEntryKey(decoding: record) else { preconditionFailure("a stored entry is encoded") }
        return entry
    }

    /// So many are taken from the index at once. Of a bucket mostly the first is enough, and a short page needs one more than its items.
    var keysAtOnce: Int { if case .buckets = page.question { 2 } else { min(64, Int(page.maxItems) + 1) } }

    /// Requests wait while a page is read, some microseconds for each key. A page for another member has to be worth its way.
    static let keysPerPage = (own: 250, others: 1_000)
    static let bytesPerPage = 4 << 20
    /// A page ends after so long too: whoever asked does not wait for ever.
    static let longest = TimeSpan.seconds(1)
}
