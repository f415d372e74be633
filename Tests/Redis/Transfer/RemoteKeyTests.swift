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
    @Test(arguments: 1 ... 5) func aLateRequestDuplicatesNothing(lost: Int) async throws {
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

    private let former = RedisValue(content(.set, 300), until: WallTime(milliseconds: 9_000_000))

    private func holderOfFormerValue() throws -> MemoryHolder {
        let holder = MemoryHolder()
        try holder.run(RedisProcedure(.store(former)))
        return holder
    }

    @Test(arguments: [CollectionKind.list, .set, .hash, .zset])
    func readersFindTheFormerValueUntilTheLastStep(kind: CollectionKind) async throws {
        let (holder, value) = (try holderOfFormerValue(), RedisValue(content(kind, 400)))
        var found: [Bool] = []
        holder.before = { _, _, _ in
            // Each step comes in time, although all together take long.
            try holder.collect(afterSeconds: 50)
            found.append(try holder.value() == former)
        }
        try await holder.key.replace(with: value)
        #expect(found.count > 4 && !found.contains(false))
        try holder.collect(afterSeconds: 1_000)
        #expect(try holder.value() == value)
        try holder.command("DEL k")
        try holder.collect()
        #expect(holder.storedPages == 0 && !holder.hasLeftovers)
    }

    /// - Parameter isKilled: no later request arrives either.
    @Test(arguments: 2 ... 7, [false, true])
    func aFailedWriteLeavesTheFormerValueAndNothingElse(failing: Int, isKilled: Bool) async throws {
        let holder = try holderOfFormerValue()
        let pages = holder.storedPages
        holder.before = { number, _, _ in if number == failing || isKilled && number > failing { throw Lost() } }
        await #expect(throws: Lost.self) { try await holder.key.replace(with: RedisValue(content(.list, 400))) }
        try holder.collect(afterSeconds: isKilled ? 120 : 0)
        let isKept = try holder.value() == former
        #expect(isKept && holder.storedPages == pages && !holder.hasLeftovers)
    }

    @Test func aWriterThatWasAwayForTooLongChangesNothing() async throws {
        let holder = try holderOfFormerValue()
        let pages = holder.storedPages
        holder.before = { number, _, _ in if number == 3 { try holder.collect(afterSeconds: 120) } }
        await #expect(throws: RedisKeyFault.self) {
            try await holder.key.replace(with: RedisValue(content(.list, 400)))
        }
        let isKept = try holder.value() == former
        #expect(isKept && holder.storedPages == pages)
    }

    @Test(arguments: ["DEL k", "SET k text", "SADD k other", "PEXPIREAT k 1"])
    func anotherClientDoesNotSpoilTheNewValue(command: String) async throws {
        let (holder, value) = (try holderOfFormerValue(), RedisValue(content(.set, 400)))
        holder.before = { number, _, _ in
            if number == 4 { try holder.command(command) }
            try holder.collect()
        }
        try await holder.key.replace(with: value)
        let isWhole = try holder.value() == value
        #expect(isWhole)
    }

    @Test(arguments: 2 ... 7) func ofTwoWritersTheLastToFinishWins(interrupted: Int) async throws {
        let holder = MemoryHolder()
        let (inner, outer) = (RedisValue(content(.hash, 300)), RedisValue(content(.hash, 400)))
        var key = RemoteKey(name: holder.key.name) { procedure, isWrite in
            if holder.requests + 1 == interrupted {
                try await holder.key.replace(with: inner)
                try holder.collect()
                let isWhole = try holder.value() == inner
                #expect(isWhole)
            }
            return try await holder.key.send(procedure, isWrite)
        }
        key.part = holder.key.part
        try await key.replace(with: outer)
        let isWhole = try holder.value() == outer
        #expect(isWhole)
    }
}
