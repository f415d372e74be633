// Counters on real processes that are killed under load: whatever is tried again counts once (INV 11).

import CoterieClient
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import Foundation
import Synchronization
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct CountingTests {
    /// What the clients know.
    private struct Tally {
        var acknowledged: Int64 = 0
        var unknown: Int64 = 0
        var updates = 0
        /// Tries after the first one, those that were refused because the id was too old too.
        var retries = 0
        var isOver = false
    }

    private final class Book: Sendable { let tally = Mutex(Tally()) }

    /// Adds until the tally says that it is over. Each addition is made again until it is acknowledged, and one of four
    /// once more, as by somebody who missed the acknowledgement: few answers are lost with a node, and the client's own
    /// tries are not seen here.
    private static func count(_ client: CoterieClient, _ book: Book, seed: UInt64) async {
        var random = SeededGenerator(seed: seed)
        let counter = client.bucket("load", type: "counters").counter("sum")
        var options = RequestOptions()
        options.timeout = .milliseconds(500)
        while !book.tally.withLock(\.isOver) {
            let (id, amount) = (client.newOperationID(), Int64(1 + random.below(9)))
            var (isSure, isUnknown) = (false, false)
            while !isSure {
                do {
                    try await counter.increment(by: amount, id: id, options: options)
                    isSure = true
                } catch {
                    isUnknown = isUnknown || error.outcome == .unknown
                    book.tally.withLock { $0.retries += 1 }
                    // Nobody can tell any more.
                    if error.code == .operationTooOld { break }
                }
            }
            if isSure, random.below(4) == 0 {
                book.tally.withLock { $0.retries += 1 }
                _ = try? await counter.increment(by: amount, id: id, options: options)
            }
            book.tally.withLock { tally in
                tally.updates += 1
                if isSure { tally.acknowledged += amount } else if isUnknown { tally.unknown += amount }
            }
        }
    }

    /// Waits until so many more updates are done.
    private func more(_ count: Int, _ book: Book) async -> Bool {
        let wanted = book.tally.withLock(\.updates) + count
        let clock = ContinuousClock()
        let deadline = clock.now + .seconds(60)
        while book.tally.withLock(\.updates) < wanted {
            if clock.now > deadline { return false }
            await pause(.milliseconds(10))
        }
        return true
    }

    @Test func whatIsTriedAgainCountsOnceWhileNodesAreKilled() async throws {
        try await Scratch.withCluster { try await countWhileNodesAreKilled(in: $0) }
    }

    private func countWhileNodesAreKilled(in scratch: Scratch) async throws {
        let cluster = try scratch.cluster()
        let book = Book()
        let client = try CoterieClient(configuration: .init(seeds: cluster.members.map(\.peer)))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for seed in 1 ... 8 { group.addTask { await Self.count(client, book, seed: UInt64(seed)) } }
            for node in ["n1", "n2", "n3"] {
                #expect(await more(200, book))
                #expect(try await Binary.run(["local", "kill", node], in: scratch).status == 0)
                #expect(await more(200, book))
                #expect(try await Binary.run(["local", "start", node], in: scratch).status == 0)
            }
            #expect(await more(200, book))
            book.tally.withLock { $0.isOver = true }
            try await group.waitForAll()
        }
        var options = RequestOptions()
        options.r = .all
        let value = try await client.bucket("load", type: "counters").counter("sum").read(options: options).value
        await client.close()
        let end = book.tally.withLock { $0 }
        #expect(end.retries > 0, "nothing was tried again: \(end)")
        #expect(value >= end.acknowledged && value <= end.acknowledged + end.unknown, "\(value): \(end)")
        #expect(end.unknown > 0 || value == end.acknowledged, "\(value): \(end)")
    }
}
