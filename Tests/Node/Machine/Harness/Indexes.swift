// Writing terms, asking indexes and looking at stored entries.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

extension IndexRange {
    init(_ index: String, _ least: String, _ greatest: String) {
        self.init(
            index: ByteBuffer(string: index), least: ByteBuffer(string: least), greatest: ByteBuffer(string: greatest))
    }
}

extension TestCluster {
    /// Puts a value with these terms of one index, over what a read finds unless it is to be a sibling.
    func putTerms(
        _ name: String, _ index: String, _ terms: [String], asSibling: Bool = false, value: String = "v",
        w: Quorum = .all
    ) {
        let content = Content(ByteBuffer(string: value), indexes: terms.map { NamedValue(index, $0) })
        let seen = numbers.lazy.compactMap { self.held(Int($0.rawValue), name)?.context }.first
        var options = RequestOptions()
        options.w = w
        let put = Operation.put(content, context: asSibling ? nil : seen, condition: nil)
        #expect(call(1, ClientRequest(key: key(name), operation: put, options: options)).isStored)
    }

    /// The answer to one question of a listener.
    func list(_ page: ListPage, at node: Int) throws -> ListedPage.Status {
        let token = newToken()
        feed(.list(token, page), to: self[node].member)
        settle()
        // An owner that lacks a write waits for it before the page goes on.
        if listed[token] == nil { pass(settings.hintAfter * 2) }
        return try #require(listed[token])
    }

    /// One page as "term key", and its continuation.
    func page(of range: IndexRange, at node: Int = 1, limit: Int? = nil, after: String? = nil) throws -> (
        entries: [String], continuation: String?
    ) {
        let type = try #require(layout.bucketType(named: "default"))
        var query = try #require(
            IndexQuery(
                range, in: key("k").prefixes.bucket, of: type, in: layout, maxResults: limit, continuation: after))
        while let page = query.next { try query.take(try list(page, at: node)) }
        let (items, continuation) = query.result()
        return (items.map { "\(String(buffer: $0.term ?? ByteBuffer())) \(String(buffer: $0.name))" }, continuation)
    }

    /// All pages.
    func entries(of range: IndexRange, at node: Int = 1, limit: Int? = nil) throws -> [String] {
        var (found, continuation): ([String], String?) = ([], nil)
        repeat {
            let page = try page(of: range, at: node, limit: limit, after: continuation)
            (found, continuation) = (found + page.entries, page.continuation)
        } while continuation != nil && found.count < 10_000
        return found
    }

    /// How many records all nodes have read for listings since their starts.
    var recordsRead: Int { nodes.values.reduce(0) { $0 + $1.machine.counters.listedRecords } }

    /// All pages, and how many records were read for them.
    func cost(of range: IndexRange, limit: Int? = nil) throws -> (entries: [String], read: Int) {
        let before = recordsRead
        return (try entries(of: range, limit: limit), recordsRead - before)
    }

    /// The records of index entries that a node holds.
    func entryRecords(_ node: Int) -> [Change] {
        let engine = self[node].engine
        return engine.groups.filter(IndexEntryKey.isGroup).flatMap { group in
            engine.keys(in: group, from: ByteBuffer(), limit: .max).map {
                Change(group: group, key: $0, action: .put(ByteBuffer()))
            }
        }
    }

    func lose(_ records: some Sequence<Change>, at node: Int) {
        for record in records { self[node].engine.lose(record.group, record.key) }
    }

    /// Restarts a node on its store as a release without index entries would have left it.
    func restartOnEarlierStore(_ node: Int) throws {
        lose(entryRecords(node), at: node)
        try self[node].engine.apply(
            Batch(metadata: [MetadataChange(name: "nonce", value: ByteBuffer(integer: UInt64(7)))]))
        restart(node)
    }
}
