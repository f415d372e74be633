// Keys of the type redis, written with the operations that Redis' commands use.

import CoterieClient
import CoteriePrimitives
import CoterieRedisTypes
import CoterieWire
import NIOCore

extension TransferBucket {
    /// Nil where the key has no value, or has expired.
    func redisValue(of key: ByteBuffer) async throws -> RedisValue? {
        let value = try await bucket.key(key, RedisUnion.self).read(options: options).value
        return value.content(at: .present) == .nothing ? nil : value
    }

    func assign(_ value: RedisValue, to key: ByteBuffer) async throws -> TransferProgress.Outcome {
        let handle = bucket.key(key, RedisUnion.self)
        let additions: [RedisOperation]
        switch value.content(at: .present) {
        case .nothing, .list: return .gone
        case .string(let text):
            try await handle.update(.assign(text, value.until.map { .until($0) } ?? .forEver), options: options)
            return .written
        case .hash(let pairs):
            additions = pairs.updateParts { $0.name.readableBytes + $0.value.readableBytes }.map { .fields($0) }
        case .set(let members): additions = members.updateParts(\.readableBytes).map { .addMembers(ElementList($0)) }
        case .sortedSet(let scores): additions = scores.updateParts(\.member.readableBytes).map { .scores($0) }
        case .sketch(let sketch): additions = [.count(sketch)]
        }
        let found = try await redisValue(of: key)
        if found?.content != value.content {
            if found != nil { try await handle.update(.remove, options: options) }
            try await add(additions, to: handle)
            if value.until == nil { return .written }
        } else if found?.until == value.until {
            return .unchanged
        }
        try await handle.update(.setLifetime(value.until), options: options)
        return .written
    }

    private func add(_ additions: [RedisOperation], to handle: TypedKey<RedisUnion>) async throws {
        do throws(CoterieError) {
            for addition in additions { try await handle.update(addition, options: options) }
        } catch {
            // A part of a collection must not pass for the whole.
            if additions.count > 1 { _ = try? await handle.update(.remove, options: options) }
            throw error
        }
    }
}

extension Array {
    /// The elements in runs that each fit one update: half of the entries that it may write, as for Redis' commands.
    func updateParts(_ bytes: (Element) -> Int) -> [[Element]] {
        let (mostEntries, mostBytes) = (Limits().maxUpdateEntries / 2, 1 << 20)
        var parts: [[Element]] = []
        var size = 0
        for element in self {
            size += bytes(element)
            if parts.last.map({ $0.count < mostEntries && size <= mostBytes }) == true {
                parts[parts.count - 1].append(element)
            } else {
                parts.append([element])
                size = bytes(element)
            }
        }
        return parts
    }
}
