// Walks over the keys of a Redis database. Only `SCAN` and its kin read collections, so the server keeps serving others.

import CoterieCommandSupport
import CoteriePrimitives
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
    }

    private static let scans = ["hash": "HSCAN", "set": "SSCAN", "zset": "ZSCAN"]
    private static let pageSize = ["COUNT", "1000"].map { ByteBuffer(string: $0) }
    private static let start = ByteBuffer(string: "0")
    private static let batchBytes = 32 << 20
    /// No node can be set up to hold more under one key.
    private static let mostBytes = Limits.widest.maxValueBytes
    private static let tooLarge = RowFault("it has more than \(mostBytes) bytes, which no key of Coterie holds")

    private let connection: RedisConnection
    private var cursor: ByteBuffer? = start
    private var listed: ArraySlice<Listed> = []

    init(_ connection: RedisConnection) { self.connection = connection }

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
            if reply.page?.cursor != nil, batch.count > 1 {
                listed.append(Listed(key: key.key, type: key.type, until: key.until, bytes: Self.batchBytes + 1))
            } else {
                rows.append(try await row(of: key, beginningWith: reply))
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
                refused.append(Row(at: .key(key), bytes: 0) { () throws(RowFault) in throw fault })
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
        guard ["string", "none"].contains(key.type) || scans[key.type] != nil else {
            return RowFault("it is a \(key.type); Coterie holds strings, hashes, sets and sorted sets")
        }
        return key.bytes > mostBytes ? tooLarge : nil
    }

    private static func command(reading key: Listed, from cursor: ByteBuffer) -> RedisConnection.Command {
        guard let scan = scans[key.type] else { return [ByteBuffer(string: "GET"), key.key] }
        return [ByteBuffer(string: scan), key.key, cursor] + pageSize
    }

    private func row(of key: Listed, beginningWith first: RedisReply) async throws -> Row {
        var (reply, items, bytes) = (first, [ByteBuffer](), 0)
        while true {
            let more = reply.page?.items ?? reply.bytes.map { [$0] } ?? []
            items += more
            bytes += more.reduce(0) { $0 + $1.readableBytes + 1 }
            guard let cursor = reply.page?.cursor, bytes <= Self.mostBytes else { break }
            reply = try await connection.send([Self.command(reading: key, from: cursor)])[0]
        }
        return Row(at: .key(key.key), bytes: bytes) { () throws(RowFault) in
            if let error = reply.error { throw RowFault("Redis answers: \(error)") }
            guard bytes <= Self.mostBytes else { throw Self.tooLarge }
            return Entry(key: key.key, data: .redis(RedisValue(try Self.content(items, key.type), until: key.until)))
        }
    }

    private static func content(_ items: [ByteBuffer], _ type: String) throws(RowFault) -> RedisValue.Content {
        guard let first = items.first else { return .nothing }
        let pairs = stride(from: 1, to: items.count, by: 2).lazy.map { (items[$0 - 1], items[$0]) }
        switch type {
        case "hash": return .hash(of: pairs.map { RedisPair($0, $1) })
        case "set": return .set(of: items)
        case "zset":
            return .sortedSet(
                of: try Array(pairs).map { (member, text) throws(RowFault) in
                    guard let score = Double(String(buffer: text)) else { throw RowFault("a score is not a number") }
                    return RedisScore(member, score)
                })
        default:
            // Redis keeps one as a string: "HYLL", its encoding, and three zeros.
            guard
                !["HYLL\0\0\0\0", "HYLL\u{1}\0\0\0"].contains(where: { first.readableBytesView.starts(with: $0.utf8) })
            else { throw RowFault("it is a HyperLogLog, whose registers Coterie cannot use: add its elements again") }
            return .string(first)
        }
    }
}
