// Queries of secondary indexes: sorted by term and key, a page at a time.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// One page of an index.
public struct IndexPage: Hashable, Sendable {
    /// Sorted by term, then by key. A key comes once for each of its terms.
    public let entries: [IndexEntry]
    /// Leads to the next page, through any node and over HTTP too; nil: there is none. After a page that is just full, the next may
    /// be empty.
    public let continuation: String?
}

extension Bucket {
    /// The keys with a term from `least` through `greatest`. The index `$key` has the keys themselves as terms.
    ///
    /// ```swift
    /// let page = try await people.query("name_bin", from: "A", through: "B", limit: 100)
    /// let next = try await people.query("name_bin", from: "A", through: "B", limit: 100, after: page.continuation)
    /// ```
    ///
    /// - Parameters:
    ///   - limit: the most entries of a page; nil: one page has all.
    ///   - continuation: of the page before.
    ///   - r: as for a read; nil: a majority.
    ///   - pageTimeout: how long each of its questions may take; nil: `ClientSettings.defaultTimeout`.
    public func query(
        _ index: String, from least: some ByteConvertible, through greatest: some ByteConvertible, limit: Int? = nil,
        after continuation: String? = nil, r: Quorum? = nil, pageTimeout: Duration? = nil
    ) async throws(CoterieError) -> IndexPage {
        if let limit, limit < 1 { throw CoterieError(.badRequest, "the limit is \(limit); it must be 1 or more") }
        let range = IndexRange(
            index: ByteBuffer(string: index), least: least.storedBytes, greatest: greatest.storedBytes)
        let (known, layout) = try await client.knownType(named: type)
        guard
            var query = IndexQuery(
                range, in: prefix, of: known, in: layout, maxResults: limit, continuation: continuation)
        else { throw CoterieError(.badRequest, "the continuation is not one that a page had") }
        let patience = pageTimeout.map { TimeSpan($0) } ?? client.configuration.settings.defaultTimeout
        let reader = PageReader.Lease(client)
        defer { withExtendedLifetime(reader) {} }
        while let page = query.next {
            let status = try await reader.pages.read(page.reading(r), patience: patience)
            do throws(Failure) {
                try query.take(status)
            } catch {
                throw CoterieError(error, receipt: nil, node: nil)
            }
        }
        let (items, next) = query.result()
        return IndexPage(
            entries: items.map { IndexEntry(term: $0.term ?? ByteBuffer(), key: $0.name) }, continuation: next)
    }

    /// The same for an index of numbers, whose name ends in `_int`.
    public func query(
        _ index: String, _ terms: ClosedRange<Int64>, limit: Int? = nil, after continuation: String? = nil,
        r: Quorum? = nil, pageTimeout: Duration? = nil
    ) async throws(CoterieError) -> IndexPage {
        try await query(
            index, from: "\(terms.lowerBound)", through: "\(terms.upperBound)", limit: limit, after: continuation,
            r: r, pageTimeout: pageTimeout)
    }

    /// The keys with exactly this term.
    public func query(
        _ index: String, equalTo term: some ByteConvertible, limit: Int? = nil, after continuation: String? = nil,
        r: Quorum? = nil, pageTimeout: Duration? = nil
    ) async throws(CoterieError) -> IndexPage {
        try await query(
            index, from: term, through: term, limit: limit, after: continuation, r: r, pageTimeout: pageTimeout)
    }
}
