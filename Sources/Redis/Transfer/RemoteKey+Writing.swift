// Replaces a whole key: in one atomic step while it is small, and else part by part.
//
// What must hold: **a write that is begun again leaves each element once.** It begins by replacing the key. A request of the earlier try
// may still be on its way, so each step that would do harm then is tied to the version that the key had just before it.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import NIOCore

extension RemoteKey {
    /// The removal of a replaced collection's pages changes the key's version too, for a while.
    private static let attempts = 100

    /// If a later part fails, the key is removed again where possible: a part must not pass for the whole.
    package func replace(with value: RedisValue) async throws {
        let (first, additions) = parts(of: value.content)
        guard !additions.isEmpty else {
            try await run(.store(value), isWrite: true)
            return
        }
        try await runOnce(.store(RedisValue(first)))
        var length: Int? = if case .list(let elements) = first { elements.count } else { nil }
        do {
            for addition in additions {
                guard let before = length else {
                    try await run(task([addition]), isWrite: true)
                    continue
                }
                length = try await runOnce(task([addition])).first?.number()
                guard length == before + addition.1.count else { throw RedisKeyFault.disturbed }
            }
            // The deadline comes last: after it had passed, the later parts would begin a key that never expires.
            if let until = value.until {
                try await run(task([("PEXPIREAT", [ByteBuffer(string: "\(until.milliseconds)")])]), isWrite: true)
            }
        } catch  where error as? RedisKeyFault != .disturbed {
            _ = try? await runOnce(.store(RedisValue(.nothing)))
            throw error
        }
    }

    /// A write that takes no effect if it arrives after a later one.
    @discardableResult
    private func runOnce(_ task: RedisProcedure.Task) async throws -> [RESPValue] {
        for attempt in 0 ..< Self.attempts {
            if let replies = try await run(task, isWrite: true, at: version()) { return replies }
            try await Task.sleep(for: .milliseconds(10 * attempt))
        }
        throw RedisKeyFault.disturbed
    }

    /// What the key is replaced with, and the commands that add the rest.
    private func parts(of content: RedisValue.Content) -> (RedisValue.Content, [(String, [ByteBuffer])]) {
        switch content {
        case .nothing, .string, .sketch: (content, [])
        case .list(let elements): parts(of: elements, RedisValue.Content.list, "RPUSH") { [$0] }
        case .set(let members): parts(of: members.inPageOrder { $0 }, RedisValue.Content.set(of:), "SADD") { [$0] }
        case .hash(let pairs):
            parts(of: pairs.inPageOrder(\.name), RedisValue.Content.hash(of:), "HSET") { [$0.name, $0.value] }
        case .sortedSet(let scores):
            parts(of: scores.inPageOrder(\.member), RedisValue.Content.sortedSet(of:), "ZADD") {
                [ByteBuffer(string: "\($0.score)"), $0.member]
            }
        }
    }

    private func parts<Element>(
        of elements: [Element], _ content: ([Element]) -> RedisValue.Content, _ command: String,
        _ words: (Element) -> [ByteBuffer]
    ) -> (RedisValue.Content, [(String, [ByteBuffer])]) {
        let runs = elements.runs(within: (part.elements, part.bytes)) {
            (1, words($0).reduce(0) { $0 + $1.readableBytes })
        }
        return (content(runs.first ?? []), runs.dropFirst().map { (command, $0.flatMap(words)) })
    }
}

extension RedisKeyFault {
    static let disturbed = Self("another client has changed the key while it was written, so it may be incomplete")
}

extension Array {
    /// Pages are ordered by this hash. In any other order each part would rewrite pages all over the collection.
    fileprivate func inPageOrder(_ name: (Element) -> ByteBuffer) -> Self {
        let hashes = map { name($0).withUnsafeReadableBytes { stableHash($0, key: HashKey(0, 0)) } }
        return indices.sorted { hashes[$0] < hashes[$1] }.map { self[$0] }
    }
}
