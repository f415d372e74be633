// Reads a whole key: in one atomic step while it is small, and else page by page.
//
// What must hold: **the result has each element that was there throughout.** A scan's cursor gives that for named elements. Positions in
// a list shift, so its pages count only while the key keeps one version. A list that changes is read in one step, however long.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RemoteKey {
    private static let attempts = 5
    /// The elements of the first page, which tells how large they are.
    private static let sample = 16

    /// `.nothing` where the key is absent or has expired.
    package func read() async throws -> RedisValue {
        for _ in 0 ..< Self.attempts {
            do {
                if let value = try await tryToRead() { return value }
            } catch let fault as RedisKeyFault where fault.description == RedisUnion.Refusal.wrongType {
                // Another client has replaced the key.
            }
        }
        throw RedisKeyFault(
            "it keeps changing, and is too large to be read in one step (limits.maxFrameBytes): pause its clients")
    }

    /// Nil if the key has changed too much meanwhile.
    private func tryToRead() async throws -> RedisValue? {
        let type = try await ask([("TYPE", [])])[0].strings().first
        guard let kind = type.flatMap({ CollectionKind(rawValue: String(buffer: $0)) }) else { return try await dump() }
        let version = kind == .list ? try await version() : nil
        let count = try await ask([(kind.countCommand, [])])[0].number()
        var walk = Walk(kind: kind, wanted: min(Self.sample, part.elements))
        try await step(&walk, at: nil)
        let bytes = count * walk.bytesOfElement
        if count <= atOnce.elements, bytes <= atOnce.bytes, let value = try await dump() { return value }
        // A list's last page proves that the version has held since before its first.
        repeat {
            walk.wanted = max(1, min(part.elements, 2 * walk.wanted, part.bytes / walk.bytesOfElement))
            guard try await step(&walk, at: version) else {
                return bytes <= Limits().maxFrameBytes ? try await dump() : nil
            }
        } while !walk.isAtEnd
        return RedisValue(try RedisValue.Content(kind, items: walk.items), until: walk.items.isEmpty ? nil : walk.until)
    }

    /// Nil if the key is too large for one answer.
    private func dump() async throws -> RedisValue? {
        do {
            guard case .bulk(let bytes)? = try await run(.dump)?.last,
                let value = try? RedisValue(decoding: bytes, as: "a value")
            else { throw RedisKeyFault.unexpected }
            return value
        } catch let fault as RedisKeyFault where fault.isTooLong {
            return nil
        }
    }

    /// What has been read of a collection.
    private struct Walk {
        let kind: CollectionKind
        /// The elements of the next page.
        var wanted: Int
        var items: [ByteBuffer] = []
        var bytes = 0
        var cursor = ByteBuffer(string: "0")
        var isAtEnd = false
        var until: WallTime?

        var bytesOfElement: Int { 1 + bytes / max(1, kind == .hash || kind == .zset ? items.count / 2 : items.count) }

        var arguments: [ByteBuffer] {
            guard kind == .list else { return [cursor, ByteBuffer(string: "COUNT"), ByteBuffer(string: "\(wanted)")] }
            return [items.count, items.count + wanted - 1].map { ByteBuffer(string: "\($0)") }
        }

        mutating func take(_ replies: [RESPValue]) throws(RedisKeyFault) {
            guard replies.count == 2 else { throw .unexpected }
            var page = try replies[0].strings()[...]
            if kind != .list { cursor = page.popFirst() ?? cursor }
            isAtEnd = kind == .list ? page.count < wanted : cursor == ByteBuffer(string: "0")
            items += page
            bytes += page.reduce(0) { $0 + $1.readableBytes }
            let deadline = try replies[1].number()
            // -1: no TTL. -2: the key has gone, and what was read of it keeps the TTL that it had.
            if deadline != -2 { until = deadline < 0 ? nil : WallTime(milliseconds: Int64(deadline)) }
            guard bytes <= RemoteKey.mostBytes else {
                throw RedisKeyFault(
                    "it has more than \(RemoteKey.mostBytes) bytes, the most that one key may have here")
            }
        }
    }

    /// Reads the next page. False if the key no longer has the version.
    @discardableResult
    private func step(_ walk: inout Walk, at version: ByteBuffer?) async throws -> Bool {
        while true {
            do {
                let page = task([(walk.kind.readCommand, walk.arguments), ("PEXPIRETIME", [])])
                guard let replies = try await run(page, at: version) else { return false }
                try walk.take(replies)
                return true
            } catch let fault as RedisKeyFault where fault.isTooLong && walk.wanted > 1 {
                walk.wanted /= 2
            }
        }
    }
}

extension RedisKeyFault {
    /// Each refusal of an answer for its length names this limit.
    fileprivate var isTooLong: Bool { description.contains("limits.maxFrameBytes") }
}
