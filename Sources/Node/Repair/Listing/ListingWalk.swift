// The state of an owner's walk over the groups of a page: over their objects, or over the entries of an index.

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
    var keys: MergedKeys
    /// Of the entry whose object is being read.
    private var storedTerm: ByteBuffer?
    /// Of a count, the tally for which it reads keys instead.
    var tally: KeyTally?
    var items: [ListedPage.Item] = []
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
            case .keys(let bucket), .count(let bucket), .terms(let bucket, _): bucket
            }
        guard prefix.readableBytes > 0 else { return nil }
        var (groups, position, end) = (page.groups, prefix, ObjectKey.end(of: prefix))
        if case .terms(let bucket, let range) = page.question, range.isStored {
            guard let start = IndexPosition(decoding: page.start, in: bucket) else { return nil }
            if start.scanned == nil, entries.cover(bucket, in: groups) {
                (course, groups) = (.entries(bucket: bucket), groups.map(IndexEntryKey.group))
                (position, end) = IndexEntryKey.records(of: range, in: bucket, from: start)
            } else {
                course = .scan(bucket: bucket, from: start)
                position = ObjectKey(in: bucket, key: start.scanned ?? ByteBuffer()).bytes
            }
        } else {
            if case .terms(let bucket, let range) = page.question, range.index == IndexRange.keys {
                position = ObjectKey(in: bucket, key: range.least).bytes
                end = ObjectKey(in: bucket, key: range.greatest).bytes.next
            }
            if position.isOrderedBefore(page.start) { position = page.start }
        }
        // Of a bucket mostly the first key is enough, and a short page needs one more than its items.
        let step = if case .buckets = page.question { 2 } else { min(64, Int(page.maxItems) / groups.count + 1) }
        keys = MergedKeys(in: groups, from: position, before: end, step: step)
    }

    /// Whether it would scan several groups, although only one of them may lack its entries.
    var isTooWide: Bool { if case .scan = course { page.isWide } else { false } }

    /// Whether it has read enough for one page, whatever it found.
    func isSpent(at member: MemberNumber, _ now: Now) -> Bool {
        read >= (from == member ? ListPage.recordsAtOnce : Self.recordsForOthers) || bytes >= Self.bytesPerPage
            || now.monotonic - asked.monotonic >= Self.longest
    }

    /// The object to read for one of its keys.
    mutating func object(at key: ByteBuffer) -> ObjectKey {
        guard case .entries = course else { return ObjectKey(stored: key) }
        let entry = Self.entry(key)
        storedTerm = entry.term
        return entry.key
    }

    /// Whether a term of the object that was read for this key is listed here, and not on another page or for another entry.
    func lists(_ term: ByteBuffer, of range: IndexRange, at key: ByteBuffer) -> Bool {
        switch course {
        case .objects: true
        case .entries: range.order.stored(term) == storedTerm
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

    /// A page for another member has to be worth its way.
    private static let recordsForOthers = 1_000
    private static let bytesPerPage = 4 << 20
    /// A page ends after so long too: whoever asked does not wait for ever.
    private static let longest = TimeSpan.seconds(1)
}
