// `update` without a resolver, and which writes the client names.

import CoterieClient
import CoteriePrimitives
import CoterieWire
import Foundation
import Synchronization
import Testing

@Suite struct UpdateTests {
    private struct Overdrawn: Error {}

    private func numbers(_ client: CoterieClient) -> ValueBucket<Int> { client.bucket("b").values(of: Int.self) }

    @Test func anUpdateThatLosesARaceBeginsAgain() async throws {
        try await withToys { client, _ in
            let (numbers, calls) = (numbers(client), Counter())
            let updated = try await numbers.update("k") { number in
                // Once where the key is absent, and once where it has a value.
                if calls.next() <= 2 { try await numbers.update("k") { ($0 ?? 0) + 10 } }
                return (number ?? 0) + 1
            }
            #expect(updated.attempts == 3)
            #expect(try await numbers.get("k").only == 21)
        }
    }

    @Test func anUpdateGivesUpAfterItsConflicts() async throws {
        try await withToys { client, _ in
            let numbers = numbers(client)
            let error = await #expect(throws: CoterieError.self) {
                try await numbers.update("k", conflicts: 2) { _ in
                    try await numbers.update("k") { ($0 ?? 0) + 10 }
                    return 1
                }
            }
            #expect(error?.code == .preconditionFailed && error?.outcome == .notApplied)
            let left = try await numbers.get("k").only
            #expect(left == 30)
        }
    }

    /// With one send, the update itself must repeat the write.
    @Test(arguments: [1, 4]) func anUpdateWhoseAnswerIsLostCountsOnce(sends: Int) async throws {
        try await withToys(
            { $0.maxAttempts = sends },
            { client, toys in
                let (numbers, writes) = (numbers(client), Counter())
                try await numbers.put("k", 0)
                try await toys.conducts { _, request in
                    request.request.operation.isWrite && writes.next() == 1 ? .applyAndDie : .serve
                }
                #expect(try await numbers.update("k") { ($0 ?? 0) + 1 }.attempts == 1)
                #expect(try await numbers.get("k").only == 1)
            })
    }

    @Test func aRefusalAfterAnUnknownOutcomeDoesNotBeginTheUpdateAgain() async throws {
        try await withToys(
            { $0.maxAttempts = 1 },
            { client, toys in
                let (writes, calls) = (Counter(), Counter())
                try await toys.conducts { _, request in
                    guard request.request.operation.isWrite else { return .serve }
                    return .fail(.insufficientReplicas, writes.next() == 1 ? .unknown : .notApplied)
                }
                let error = await #expect(throws: CoterieError.self) {
                    try await numbers(client).update("k", attempts: 3) { _ in calls.next() }
                }
                #expect(error?.outcome == .unknown && calls.next() == 2 && writes.next() == 4)
            })
    }

    @Test func anIdempotentUpdateStaysUnknownWhenItsRepeatIsRefused() async throws {
        try await withToys(nodes: 1) { client, toys in
            let writes = Counter()
            try await toys.conducts { _, request in
                guard request.request.operation.isWrite else { return .serve }
                return .fail(.ownerLost, writes.next() == 1 ? .unknown : .notApplied)
            }
            let error = await #expect(throws: CoterieError.self) {
                try await client.bucket("b").update("k", resolving: CartUnion(), attempts: 2, isIdempotent: true) { _ in
                    "v"
                }
            }
            #expect(error?.outcome == .unknown && writes.next() == 3)
        }
    }

    @Test func siblingsAreLeftAsTheyAre() async throws {
        try await withToys { client, _ in
            let bucket = client.bucket("b")
            for value in ["1", "2"] { try await bucket.put("k", value) }
            let error = await #expect(throws: CoterieError.self) { try await bucket.update("k") { _ in "3" } }
            #expect(error?.code == .hasSiblings)
            let both = try await bucket.get("k")
            #expect(both.values.count == 2)
            #expect(throws: CoterieError.self) { try both.only }
        }
    }

    @Test func anErrorThrownInsideKeepsItsType() async throws {
        try await withToys { client, _ in
            let (bucket, numbers) = (client.bucket("b"), numbers(client))
            await #expect(throws: Overdrawn.self) { try await numbers.update("k") { _ in throw Overdrawn() } }
            await #expect(throws: Overdrawn.self) {
                try await bucket.update("k", resolving: CartUnion()) { _ -> String in throw Overdrawn() }
            }
            for number in [1, 2] { try await numbers.put("k", number) }
            await #expect(throws: Overdrawn.self) {
                try await numbers.update("k", merging: { _, _ in throw Overdrawn() }) { $0 }
            }
        }
    }

    @Test func aChangeThatCannotFailLeavesTheErrorTyped() async throws {
        func change(_ client: CoterieClient) async throws(CoterieError) {
            try await client.bucket("b").update("k", resolving: CartUnion()) { _ in "1" }
            try await numbers(client).update("k", merging: { max($0, $1) }) { ($0 ?? 0) + 1 }
        }
        try await withToys { client, _ in
            try await change(client)
            #expect(try await numbers(client).get("k").only == 2)
        }
    }

    @Test func aTypedDeleteTakesACondition() async throws {
        try await withToys { client, _ in
            let numbers = numbers(client)
            let first = try await numbers.put("k", 1)
            let second = try await numbers.put("k", 2, context: first.context)
            let error = await #expect(throws: CoterieError.self) {
                try await numbers.delete("k", condition: .unchanged(since: first.context))
            }
            #expect(error?.code == .preconditionFailed)
            try await numbers.delete("k", condition: .unchanged(since: second.context))
            #expect(try await numbers.get("k").isEmpty)
        }
    }

    @Test func onlyCounterAdditionsAndOrderedCommandsAreNamedUnasked() async throws {
        try await withToys { client, toys in
            let names = Mutex<[String]>([])
            try await toys.conducts { _, request in
                let isKept = if case .update(_, _, _?) = request.request.operation { true } else { false }
                let name = isKept ? "kept" : request.request.options.operationID == nil ? "none" : "ordered"
                if request.request.operation.isWrite { names.withLock { $0.append(name) } }
                return .serve
            }
            let (bucket, set) = (client.bucket("b"), client.bucket("b", type: "sets").set("s"))
            let counter = client.bucket("b", type: "counters").counter("c")
            try await bucket.put("a", "v")
            try await bucket.put("b", "v", condition: .absent, options: RequestOptions(ordered: .off))
            try await bucket.update("a", resolving: CartUnion()) { _ in "w" }
            try await set.add("x")
            try await set.remove("x")
            try await client.bucket("b", type: "gsets").growOnlySet("g").add("x")
            #expect(names.withLock { exchange(&$0, with: []) } == Array(repeating: "none", count: 6))
            try await counter.increment()
            try await counter.increment(id: client.newOperationID())
            #expect(names.withLock { exchange(&$0, with: []) } == ["kept", "kept"])
            try await bucket.put("c", "v", condition: .absent)
            try await bucket.put("d", "v", options: RequestOptions(ordered: .all))
            try await bucket.delete("d", id: client.newOperationID())
            try await set.add("x", id: client.newOperationID())
            #expect(names.withLock { $0 } == Array(repeating: "ordered", count: 4))
        }
    }
}

@Suite struct DateCodingTests {
    private let coding = ValueCoding<[Date]>.json

    @Test func everyDateComesBackEqual() throws {
        var random = SeededGenerator(seed: 1)
        let edges = [0, 0.5, -0.5, 1e-20, -1e-20, 0.999_999_999_999_999_9, 1e300, -1e300]
        let seconds = edges + (0 ..< 1_000).map { _ in Double.random(in: -2e9 ... 2e9, using: &random) }
        let dates = seconds.map(Date.init(timeIntervalSinceReferenceDate:)) + [.distantPast, .distantFuture]
        #expect(try coding.decode(coding.encode(dates)) == dates)
    }

    @Test(arguments: [
        (800_000_000, "2026-05-09T06:13:20Z"), (800_000_000.25, "2026-05-09T06:13:20.250Z"),
        (800_000_000.123456, "2026-05-09T06:13:20.123456Z"), (-0.5, "2000-12-31T23:59:59.500Z"),
    ])
    func aDateIsISO8601WithTheDigitsThatItNeeds(seconds: Double, text: String) throws {
        #expect(String(buffer: try coding.encode([Date(timeIntervalSinceReferenceDate: seconds)])) == "[\"\(text)\"]")
    }

    @Test func otherWritersDatesAreRead() throws {
        let dates = try coding.decode(ByteBuffer(string: #"["2026-05-09T06:13:20Z","2026-05-09T08:13:20.5+02:00"]"#))
        #expect(dates.map(\.timeIntervalSinceReferenceDate) == [800_000_000, 800_000_000.5])
        #expect(throws: DecodingError.self) { try coding.decode(ByteBuffer(string: #"["9 May"]"#)) }
    }
}
