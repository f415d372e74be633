// Whole keys are read and written, also while other clients write and requests are lost.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import NIOCore
import Testing

@testable import CoterieRedisTransfer

private func elements(_ range: Range<Int>) -> [ByteBuffer] { range.map { ByteBuffer(string: "element \($0)") } }

private func content(_ kind: CollectionKind, _ count: Int) -> RedisValue.Content {
    let (names, scores) = (
        elements(0 ..< count), [0.1, -.infinity, .infinity, 1e300, .leastNonzeroMagnitude, 0x1p53 + 2]
    )
    return switch kind {
    case .list: .list(names)
    case .set: .set(of: names)
    case .hash: .hash(of: names.map { RedisPair($0, $0) })
    case .zset: .sortedSet(of: names.enumerated().map { RedisScore($1, scores[$0 % scores.count]) })
    }
}

@Suite struct RemoteKeyTests {
    private struct Lost: Error {}

    @Test(arguments: [CollectionKind.list, .set, .hash, .zset], [1, 150, 700])
    func aCollectionReplacesTheKeyAndIsReadBack(kind: CollectionKind, count: Int) async throws {
        let holder = MemoryHolder()
        try holder.command("SET k old")
        let value = RedisValue(content(kind, count), until: WallTime(milliseconds: 5_000))
        try await holder.key.replace(with: value)
        #expect(try await holder.key.read() == value)
    }

    @Test func aScanKeepsTheMembersThatStay() async throws {
        let holder = MemoryHolder()
        try await holder.key.replace(with: RedisValue(content(.set, 700)))
        holder.before = { number, _, _ in try holder.command("SADD k new\(number)") }
        guard case .set(let members) = try await holder.key.read().content else { throw Lost() }
        #expect(Set(members).isSuperset(of: elements(0 ..< 700)))
    }

    @Test func aQueueThatMovesIsReadWithoutAGap() async throws {
        let holder = MemoryHolder()
        try await holder.key.replace(with: RedisValue(content(.list, 700)))
        var popped = 0
        holder.before = { _, _, _ in
            try holder.command("LPOP k")
            popped += 1
        }
        let found = try await holder.key.read().content
        #expect(found == .list(elements(popped ..< 700)))
    }

    @Test func aQueueBeyondOneAnswerIsReadOnlyWhileItRests() async throws {
        let (holder, value) = (MemoryHolder(maxBytes: 8_000), RedisValue(content(.list, 2_000)))
        try await holder.key.replace(with: value)
        #expect(try await holder.key.read() == value)
        holder.before = { _, _, _ in try holder.command("LPOP k") }
        let fault = await #expect(throws: RedisKeyFault.self) { try await holder.key.read() }
        #expect(fault?.description.contains("keeps changing") == true)
    }

    /// One write is lost, the whole is begun again, and the lost write arrives before each later request.
    @Test(arguments: 1 ... 4) func aLateRequestDuplicatesNothing(lost: Int) async throws {
        let (holder, value) = (MemoryHolder(), RedisValue(content(.list, 400)))
        var (writes, late) = (0, RedisProcedure?.none)
        holder.before = { _, procedure, isWrite in
            if let late { try holder.run(late) }
            if isWrite { writes += 1 }
            guard isWrite, writes == lost else { return }
            late = procedure
            throw Lost()
        }
        await #expect(throws: Lost.self) { try await holder.key.replace(with: value) }
        try await holder.key.replace(with: value)
        #expect(try await holder.key.read() == value)
    }

    @Test func aPartDoesNotPassForTheWhole() async throws {
        let holder = MemoryHolder()
        holder.before = { number, _, _ in if number == 4 { throw Lost() } }
        await #expect(throws: Lost.self) { try await holder.key.replace(with: RedisValue(content(.set, 400))) }
        #expect(try await holder.key.read().content == .nothing)
    }

    @Test func anotherWriterOfAListIsNoticed() async throws {
        let holder = MemoryHolder()
        holder.before = { number, _, _ in if number == 4 { try holder.command("LPOP k") } }
        await #expect(throws: RedisKeyFault.disturbed) {
            try await holder.key.replace(with: RedisValue(content(.list, 400)))
        }
    }
}
