// Walks over the keys of a Redis database. Collections are read page by page, so the server keeps serving others.

import CoterieAPI
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieWire
import NIOCore

struct RedisScan: RowSource {
    /// A key whose value is yet to be read.
    private struct Listed {
        let key: ByteBuffer
        let type: String
        let until: WallTime?
        /// Of a string; for a collection a guess at its first page.
        var bytes = 64 << 10

        var kind: CollectionKind? { CollectionKind(rawValue: type) }
    }

    private static let pageElements = 1_000
    private static let pageSize = ["COUNT", "\(pageElements)"].map { ByteBuffer(string: $0) }
    private static let start = ByteBuffer(string: "0")
    private static let batchBytes = 32 << 20
    /// No node can be set up to hold a longer string.
    private static let mostStringBytes = Limits.widest.maxValueBytes

    private let connection: RedisConnection
    private let database: Int
    private var cursor: ByteBuffer? = start
    private var listed: ArraySlice<Listed> = []
    /// Until the server says that it lacks `HPTTL`, as Redis does before 7.4.
    private var mayHaveFieldTTLs = true

    /// - Parameter database: the one that the connection has selected.
    init(_ connection: RedisConnection, database: Int) { (self.connection, self.database) = (connection, database) }

    mutating func next() async throws -> [Row]? {
        guard !listed.isEmpty else { return try await list() }
        var bytes = 0
        let fitting = listed.prefix { key in
            bytes += key.bytes
            return bytes <= Self.batchBytes
        }
        let batch = fitting.isEmpty ? listed.prefix(1) : fitting
        listed = listed.dropFirst(batch.count)
        let replies = try await connection.send(batch.map { Self.command(reading: $0, from: Self.start) })
        var rows: [Row] = []
        for (key, reply) in zip(batch, replies) {
            // A long collection may be large: each is read on its own, so that only one is held at a time.
            let isLong = key.kind == .list ? reply.strings.count == Self.pageElements : reply.page?.cursor != nil
            if isLong, batch.count > 1 {
                listed.append(Listed(key: key.key, type: key.type, until: key.until, bytes: Self.batchBytes + 1))
            } else if isLong, key.kind == .list {
                rows.append(try await row(ofLongList: key))
            } else {
                rows.append(try await row(of: key, beginningWith: reply))
            }
        }
        return try await refusingFieldTTLs(rows)
    }

    /// A hash of which a field expires becomes a bad row: in Coterie that field would stay for ever.
    private mutating func refusingFieldTTLs(_ rows: [Row]) async throws -> [Row] {
        var questions: [(row: Int, command: RedisConnection.Command)] = []
        for (index, row) in rows.enumerated() where mayHaveFieldTTLs {
            guard case .success(let entry) = row.entry, case .redis(let value) = entry.data,
                case .hash(let pairs) = value.content
            else { continue }
            for names in pairs.map(\.name).runs(within: (Self.pageElements, .max), size: { _ in (1, 0) }) {
                let count = ["FIELDS", "\(names.count)"].map { ByteBuffer(string: $0) }
                questions.append((index, [ByteBuffer(string: "HPTTL"), entry.key] + count + names))
            }
        }
        var rows = rows
        for batch in questions.runs(within: (Self.pageElements * 100, .max), size: { ($0.command.count, 0) }) {
            for (question, reply) in zip(batch, try await connection.send(batch.map(\.command))) {
                let fault: RowFault
                if let error = reply.error {
                    mayHaveFieldTTLs = !["unknown", "support"].contains { error.lowercased().contains($0) }
                    guard mayHaveFieldTTLs else { return rows }
                    fault = RowFault("its fields may have TTLs, and Redis answers to HPTTL: \(error)")
                } else if reply.elements?.contains(where: { $0.integer ?? -1 >= 0 }) == true {
                    fault = RowFault("a field of it has a TTL, and in Coterie only whole keys expire")
                } else {
                    continue
                }
                rows[question.row] = Row(at: rows[question.row].place, bytes: 0) { () throws(RowFault) in throw fault }
            }
        }
        return rows
    }

    /// Lists the next page of keys.
    /// - Returns: those that cannot be copied; nil behind the last page.
    private mutating func list() async throws -> [Row]? {
        guard let from = cursor else { return nil }
        let reply = try await connection.send([[ByteBuffer(string: "SCAN"), from] + Self.pageSize])[0]
        guard let page = reply.page else { throw connection.refusal(of: "SCAN", reply.error ?? "no page of keys") }
        cursor = page.cursor
        let types = try await ask("TYPE", about: page.items)
        // Counted from this machine's time, so that Redis' clock does not matter.
        let now = WallTime.present.milliseconds
        let lifetimes = try await ask("PTTL", about: page.items)
        let strings = zip(page.items, types).filter { $1.bytes == ByteBuffer(string: "string") }.map(\.0)
        var lengths = try await ask("STRLEN", about: strings)[...]
        var refused: [Row] = []
        for (key, (type, ttl)) in zip(page.items, zip(types, lifetimes)) {
            // -1: no TTL. -2: the key has gone, and so counts as expired.
            let until = ttl.integer.flatMap { $0 == -1 ? nil : WallTime(milliseconds: now + Int64(min($0, 1 << 62))) }
            var found = Listed(key: key, type: type.bytes.map { String(buffer: $0) } ?? "", until: until)
            if found.type == "string" { found.bytes = lengths.popFirst()?.integer ?? 0 }
            if let fault = Self.objection(to: found, error: type.error ?? ttl.error) {
                refused.append(Row(at: .key(key, database: database), bytes: 0) { () throws(RowFault) in throw fault })
            } else {
                listed.append(found)
            }
        }
        return refused
    }

    private func ask(_ command: String, about keys: [ByteBuffer]) async throws -> [RedisReply] {
        let name = ByteBuffer(string: command)
        return try await connection.send(keys.map { [name, $0] })
    }

    private static func objection(to key: Listed, error: String?) -> RowFault? {
        if let error { return RowFault("Redis answers: \(error)") }
        guard ["string", "none"].contains(key.type) || key.kind != nil else {
            return RowFault("it is a \(key.type); Coterie holds strings, lists, hashes, sets and sorted sets")
        }
        return key.bytes > mostStringBytes ? tooLarge(mostStringBytes) : nil
    }

    private static func tooLarge(_ most: Int) -> RowFault {
        RowFault("it has more than \(most) bytes, the most that can be copied")
    }

    private static func range(of key: Listed, _ first: Int, _ last: Int) -> RedisConnection.Command {
        [ByteBuffer(string: "LRANGE"), key.key, ByteBuffer(string: "\(first)"), ByteBuffer(string: "\(last)")]
    }

    private static func command(reading key: Listed, from cursor: ByteBuffer) -> RedisConnection.Command {
        guard let kind = key.kind else { return [ByteBuffer(string: "GET"), key.key] }
        if kind == .list { return range(of: key, 0, pageElements - 1) }
        return [ByteBuffer(string: kind.readCommand), key.key, cursor] + pageSize
    }

    private func row(of key: Listed, beginningWith first: RedisReply) async throws -> Row {
        var (reply, items, bytes) = (first, [ByteBuffer](), 0)
        while true {
            let more = reply.page?.items ?? reply.strings
            items += more
            bytes += more.reduce(0) { $0 + $1.readableBytes + 1 }
            guard let cursor = reply.page?.cursor, bytes <= RemoteKey.mostBytes else { break }
            reply = try await connection.send([Self.command(reading: key, from: cursor)])[0]
        }
        return row(of: key, items, error: reply.error)
    }

    /// Positions shift when a list changes. So its pages count only if `WATCH` has seen no change; otherwise one command reads all.
    private func row(ofLongList key: Listed) async throws -> Row {
        let watch = try await connection.send([[ByteBuffer(string: "WATCH"), key.key]])[0]
        var (items, bytes, isAtEnd) = ([ByteBuffer](), 0, false)
        while watch.error == nil, !isAtEnd, bytes <= RemoteKey.mostBytes {
            let reply = try await connection.send([
                Self.range(of: key, items.count, items.count + Self.pageElements - 1)
            ])[0]
            guard reply.error == nil else { break }
            let page = reply.strings
            items += page
            bytes += page.reduce(0) { $0 + $1.readableBytes + 1 }
            isAtEnd = page.count < Self.pageElements
        }
        let verdict = try await connection.send([[ByteBuffer(string: "MULTI")], [ByteBuffer(string: "EXEC")]])[1]
        if bytes > RemoteKey.mostBytes || isAtEnd && verdict == .array([]) { return row(of: key, items, error: nil) }
        let all = try await connection.send([Self.range(of: key, 0, -1)])[0]
        return row(of: key, all.strings, error: all.error)
    }

    private func row(of key: Listed, _ items: [ByteBuffer], error: String?) -> Row {
        let bytes = items.reduce(0) { $0 + $1.readableBytes + 1 }
        return Row(at: .key(key.key, database: database), bytes: bytes) { () throws(RowFault) in
            if let error { throw RowFault("Redis answers: \(error)") }
            guard bytes <= RemoteKey.mostBytes else { throw Self.tooLarge(RemoteKey.mostBytes) }
            return Entry(key: key.key, data: .redis(RedisValue(try Self.content(items, key.kind), until: key.until)))
        }
    }

    private static func content(_ items: [ByteBuffer], _ kind: CollectionKind?) throws(RowFault) -> RedisValue.Content {
        guard let first = items.first else { return .nothing }
        if let kind {
            do { return try RedisValue.Content(kind, items: items) } catch { throw RowFault("\(error)") }
        } else {
            // Redis keeps one as a string: "HYLL", its encoding, and three zeros.
            guard
                !["HYLL\0\0\0\0", "HYLL\u{1}\0\0\0"].contains(where: { first.readableBytesView.starts(with: $0.utf8) })
            else { throw RowFault("it is a HyperLogLog, whose registers Coterie cannot use: add its elements again") }
            return .string(first)
        }
    }
}
