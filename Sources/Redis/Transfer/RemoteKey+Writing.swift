// Replaces a whole key in one atomic step. A collection that is too large for one request is first built as a draft, which no reader finds.
//
// What must hold: **the key has its former value or the whole new one.** A write that is begun again makes another draft. A request of the
// earlier try may still be on its way, so the steps that begin and publish a draft are tied to the key's version just before them.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import NIOCore

extension RemoteKey {
    /// The removal of a replaced collection's pages changes the key's version too, for a while.
    private static let attempts = 100

    package func replace(with value: RedisValue) async throws {
        let parts = parts(of: value.content)
        guard parts.count > 1 else {
            try await run(.store(value), isWrite: true)
            return
        }
        guard let answer = try await runOnce(.draft(.begin(parts[0]))).first else { throw RedisKeyFault.unexpected }
        let draft = UInt64(truncatingIfNeeded: try answer.number())
        do {
            for part in parts.dropFirst() { try await run(.draft(.add(part, to: draft)), isWrite: true) }
            try await runOnce(.draft(.publish(draft, until: value.until)))
        } catch {
            // Otherwise the owners remove the draft when its lease ends.
            _ = try? await run(.draft(.discard(draft)), isWrite: true)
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
        throw RedisKeyFault("it was not replaced, because it keeps changing: pause its clients")
    }

    /// Each fits one request.
    private func parts(of content: RedisValue.Content) -> [RedisValue.Content] {
        switch content {
        case .nothing, .string, .sketch: [content]
        case .list(let elements): runs(of: elements, \.readableBytes).map { .list($0) }
        case .set(let members): runs(of: members.inPageOrder { $0 }, \.readableBytes).map { .set(of: $0) }
        case .hash(let pairs):
            runs(of: pairs.inPageOrder(\.name)) { $0.name.readableBytes + $0.value.readableBytes }.map { .hash(of: $0) }
        case .sortedSet(let scores):
            runs(of: scores.inPageOrder(\.member)) { $0.member.readableBytes + MemoryLayout<Double>.size }
                .map { .sortedSet(of: $0) }
        }
    }

    private func runs<Element>(of elements: [Element], _ bytes: (Element) -> Int) -> [[Element]] {
        elements.runs(within: (part.elements, part.bytes)) { (1, bytes($0)) }
    }
}

extension Array {
    /// Pages are ordered by this hash. In any other order each part would rewrite pages all over the collection.
    fileprivate func inPageOrder(_ name: (Element) -> ByteBuffer) -> Self {
        let hashes = map { name($0).withUnsafeReadableBytes { stableHash($0, key: HashKey(0, 0)) } }
        return indices.sorted { hashes[$0] < hashes[$1] }.map { self[$0] }
    }
}
