// What lies in a bucket, partition by partition: names of buckets, keys, and terms of secondary indexes.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// What a listing is of.
public enum ListingQuestion: Hashable, Sendable {
    /// The buckets of a type that have a key.
    case buckets(type: ByteBuffer)
    /// The keys of a bucket that have a value; `bucket` as in `ObjectKey.bucketPrefix`.
    case keys(bucket: ByteBuffer)
    /// The keys of a bucket whose values carry a term of an index, with the term.
    case terms(bucket: ByteBuffer, IndexRange)
    /// How many keys `keys` would list, in a bucket of the type redis.
    case count(bucket: ByteBuffer)
}

/// A part of an index. The names of indexes end in `_bin`, whose terms sort by their bytes, or `_int`, by their number.
public struct IndexRange: Hashable, Sendable {
    public var index: ByteBuffer
    public var least: ByteBuffer
    public var greatest: ByteBuffer

    public init(index: ByteBuffer, least: ByteBuffer, greatest: ByteBuffer) {
        self.index = index
        self.least = least
        self.greatest = greatest
    }
}

/// A member asks an owner of a group for the next part of a listing.
public struct ListPage: Hashable, Sendable {
    /// The asker's own number; comes back in the answer.
    public var exchange: UInt64
    public var epoch: Epoch
    public var group: Group
    /// Further partitions, ascending, which make the page *wide*. Their groups and `group` are listed as if they were one.
    public var morePartitions: [PartitionIndex] = []
    public var question: ListingQuestion
    /// The encoded key to begin with, or an `IndexPosition` in a stored index; empty: the group's beginning.
    public var start: ByteBuffer
    /// About how many items may come back. With 0 the answer only tells where the first may lie.
    public var maxItems: UInt32
    /// An owner that may have missed writes refuses (`notInSync`): others can be asked.
    public var unlessInArrears: Bool
    /// The page has what a read of so many owners has. 0: the writes that a majority has acknowledged.
    public var r: UInt8 = 0
    /// Between members: changes whenever a listing begins at the asker.
    public var listing: UInt64 = 0
    /// Whether an earlier page of the same listing was asked of the same node. It is not sent.
    public var isContinued = false

    public init(
        exchange: UInt64, epoch: Epoch, group: Group, question: ListingQuestion, start: ByteBuffer = ByteBuffer(),
        maxItems: UInt32, unlessInArrears: Bool = false
    ) {
        self.exchange = exchange
        self.epoch = epoch
        self.group = group
        self.question = question
        self.start = start
        self.maxItems = maxItems
        self.unlessInArrears = unlessInArrears
    }
}

extension ListPage {
    /// A page of a range of partitions, which is not empty.
    package init(
        _ question: ListingQuestion, in partitions: Range<Int>, n: UInt8, start: ByteBuffer = ByteBuffer(),
        maxItems: UInt32
    ) {
        self.init(
            exchange: 0, epoch: Epoch(0), group: Group(partition: PartitionIndex(UInt16(partitions.lowerBound)), n: n),
            question: question, start: start, maxItems: maxItems)
        morePartitions = partitions.dropFirst().map { PartitionIndex(UInt16($0)) }
    }

    /// The same page for a request with this quorum. No owner lists for its zone alone, so a local quorum is the default.
    package func reading(_ quorum: Quorum?) -> ListPage {
        guard let quorum, quorum != .localQuorum else { return self }
        var page = self
        page.r = UInt8(clamping: quorum.resolved(n: Int(group.n)))
        return page
    }

    package var isWide: Bool { !morePartitions.isEmpty }

    /// All of them, ascending; never empty.
    package var groups: [Group] {
        get { [group] + morePartitions.map { Group(partition: $0, n: group.n) } }
        set { (group, morePartitions) = (newValue[0], newValue.dropFirst().map(\.partition)) }
    }

    /// A node reads so many records for a page of its own, some microseconds each, while requests wait.
    package static let recordsAtOnce = 250
}

/// The answer to `ListPage`.
public struct ListedPage: Hashable, Sendable {
    /// A bucket or a key, as its own bytes; of an index the term, too.
    public struct Item: Hashable, Sendable {
        public var name: ByteBuffer
        public var term: ByteBuffer?

        public init(name: ByteBuffer, term: ByteBuffer? = nil) {
            self.name = name
            self.term = term
        }
    }

    public enum Status: Hashable, Sendable {
        /// `next`: where to go on; nil: the group has no more.
        case items([Item], next: ByteBuffer?)
        case refused(ErrorCode)
        /// These groups cannot be listed as one now. Each of them may be listed alone.
        case tooWide
        /// The answer to `ListingQuestion.count`. Nil: an owner is still counting, and goes on when it is asked again.
        case count(Int?)
    }

    public var exchange: UInt64
    public var epoch: Epoch
    public var status: Status

    public init(exchange: UInt64, epoch: Epoch, status: Status) {
        self.exchange = exchange
        self.epoch = epoch
        self.status = status
    }
}
