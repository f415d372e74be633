// Keys, buckets and entries of indexes as they are found, partition by partition.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore

/// What lies in a bucket, as a stream. Nothing is asked before the first element is wanted, and no more than a page ahead of
/// whoever reads: a slow reader holds a page, not the bucket.
///
/// ```swift
/// for try await key in client.bucket("carts").keys() { print(String(buffer: key)) }
/// ```
///
/// Each element comes once, in no order that means anything. What is written meanwhile may be among them or not. A listing
/// has every write that a majority of the owners had acknowledged before it began, or throws. With `r: .one` a single owner of each
/// partition suffices, which may lack recent writes.
public struct Listing<Element: Sendable>: AsyncSequence, Sendable {
    public typealias Failure = CoterieError

    let client: CoterieClient
    let type: String
    let question: ListingQuestion
    /// What the listed names begin with.
    var namePrefix = ByteBuffer()
    let r: Quorum?
    let patience: TimeSpan
    let element: @Sendable (ListedPage.Item) -> Element

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(listing: self) }

    public struct AsyncIterator: AsyncIteratorProtocol {
        private let listing: Listing
        private var progress: ListingProgress?
        private var items = Deque<ListedPage.Item>()
        private var pages: PageReader.Lease?

        init(listing: Listing) { self.listing = listing }

        public mutating func next() async throws(CoterieError) -> Element? {
            try await next(isolation: nil)
        }

        public mutating func next(isolation actor: isolated (any Actor)?) async throws(CoterieError) -> Element? {
            while true {
                if let item = items.popFirst() { return listing.element(item) }
                if progress == nil { progress = try await listing.begin() }
                guard let page = progress?.next else {
                    pages = nil
                    return nil
                }
                let reader = pages ?? PageReader.Lease(listing.client)
                pages = reader
                let status = try await reader.pages.read(page.reading(listing.r), patience: listing.patience)
                do throws(CoterieWire.Failure) {
                    items.append(contentsOf: try progress?.take(status) ?? [])
                } catch {
                    throw CoterieError(error, receipt: nil, node: nil)
                }
            }
        }
    }

    private func begin() async throws(CoterieError) -> ListingProgress {
        let (known, layout) = try await client.knownType(named: type)
        return ListingProgress(question, prefix: namePrefix, of: known, in: layout)
    }
}

/// A key that was found by a secondary index.
public struct IndexEntry: Hashable, Sendable {
    public let term: ByteBuffer
    public let key: ByteBuffer
}

extension Bucket {
    /// All keys that have a value.
    /// - Parameters:
    ///   - r: as for a read; nil: a majority.
    ///   - pageTimeout: how long each of its questions may take; nil: `ClientSettings.defaultTimeout`.
    public func keys(r: Quorum? = nil, pageTimeout: Duration? = nil) -> Listing<ByteBuffer> {
        listing(.keys(bucket: prefix), r, pageTimeout) { $0.name }
    }

    /// The keys that begin with `prefix`. The others are not read, so a large bucket costs no more than a small one.
    public func keys(prefix: some ByteConvertible, r: Quorum? = nil, pageTimeout: Duration? = nil) -> Listing<
        ByteBuffer
    > {
        var listing = keys(r: r, pageTimeout: pageTimeout)
        listing.namePrefix = prefix.storedBytes
        return listing
    }

    /// Keys by a secondary index, whose name ends in `_bin`: those with a term from `least` up to `greatest`.
    public func keys(
        index: String, from least: some ByteConvertible, through greatest: some ByteConvertible,
        r: Quorum? = nil, pageTimeout: Duration? = nil
    ) -> Listing<IndexEntry> {
        let range = IndexRange(
            index: ByteBuffer(string: index), least: least.storedBytes, greatest: greatest.storedBytes)
        return listing(.terms(bucket: prefix, range), r, pageTimeout) { item in
            IndexEntry(term: item.term ?? ByteBuffer(), key: item.name)
        }
    }

    /// The same for an index of numbers, whose name ends in `_int`.
    public func keys(index: String, _ terms: ClosedRange<Int64>, r: Quorum? = nil, pageTimeout: Duration? = nil)
        -> Listing<IndexEntry>
    {
        keys(index: index, from: "\(terms.lowerBound)", through: "\(terms.upperBound)", r: r, pageTimeout: pageTimeout)
    }

    var prefix: ByteBuffer {
        ObjectKey.bucketPrefix(type: ByteBuffer(string: type), bucket: ByteBuffer(string: name))
    }

    private func listing<Element: Sendable>(
        _ question: ListingQuestion, _ r: Quorum?, _ timeout: Duration?,
        _ element: @escaping @Sendable (ListedPage.Item) -> Element
    ) -> Listing<Element> {
        Listing(
            client: client, type: type, question: question, r: r,
            patience: timeout.map { TimeSpan($0) } ?? client.configuration.settings.defaultTimeout, element: element)
    }
}

extension CoterieClient {
    func knownType(named name: String) async throws(CoterieError) -> (BucketType, Layout) {
        let layout = try await knownLayout()
        guard let known = layout.bucketType(named: ByteBuffer(string: name)) else {
            throw CoterieError(
                .unknownBucketType,
                "there is no bucket type '\(name)'; there are: \(layout.bucketTypes.map(\.name).joined(separator: ", "))"
            )
        }
        return (known, layout)
    }

    /// The buckets of a type that have a key.
    public func buckets(type: String = "default", r: Quorum? = nil, pageTimeout: Duration? = nil) -> Listing<String> {
        Listing(
            client: self, type: type, question: .buckets(type: ByteBuffer(string: type)), r: r,
            patience: pageTimeout.map { TimeSpan($0) } ?? configuration.settings.defaultTimeout
        ) { String(buffer: $0.name) }
    }
}
