// The deduplication cache against a list of requests.

import CoterieCausality
import CoterieNodeTestSupport
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@testable import CoterieCoordinator

@Suite struct DeduplicationCacheTests {
    @Test func aRememberedObjectRetainsNoLargerBuffer() throws {
        var object = CausalObject()
        let dot = Dot(ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 1)), 1)
        object.write(
            dot: dot, payload: ByteBuffer(repeating: 7, count: 16 << 10).slice(0 ..< 10), observed: VersionVector())
        let receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(1))
        let reply = ClientReply(result: .stored(context: object.context, object: object), receipt: receipt)
        var cache = DeduplicationCache(limit: 1, bytes: 1_000)
        let id = RequestID(origin: 1, sequence: 1)
        cache.begin(id, slot: 1)
        cache.finish(id, with: reply)
        guard case .answered(let kept)? = cache[id], case .stored(_, let copy?) = kept.result else {
            Issue.record("the reply is not remembered")
            return
        }
        #expect(kept == reply && copy.siblings[0].payload.storageCapacity < 100)
    }

    /// Requests of three senders, of which some overtake others and some come again.
    @Test(arguments: [1, 7, 300], [false, true]) func theLatestAreRemembered(limit: Int, sendersGoOn: Bool) {
        var generator = SeededGenerator(seed: UInt64(limit))
        var cache = DeduplicationCache(limit: limit, bytes: 0)
        var (list, gone): ([(id: RequestID, slot: UInt64)?], [UInt64: UInt64]) = ([], [:])
        func forget(_ place: Int) {
            if let id = list[place].take()?.id { gone[id.origin] = max(gone[id.origin] ?? 0, id.sequence) }
        }
        for step in 0 ..< 2_000 as Range<UInt64> {
            func draw() -> RequestID {
                let back = generator.below(generator.below(4) == 0 ? 2 * limit : 3)
                return RequestID(origin: UInt64(generator.below(3)), sequence: step - min(step, UInt64(back)))
            }
            let id = draw()
            cache.begin(id, slot: step)
            if let place = list.firstIndex(where: { $0?.id == id }) {
                list[place]?.slot = step
            } else {
                list.append((id, step))
            }
            if list.count > limit {
                forget(0)
                list.removeFirst()
            }
            if sendersGoOn, generator.chance(1, in: 20) {
                let bound = draw()
                cache.forget(before: bound.sequence, of: bound)
                for (place, entry) in list.enumerated() {
                    if let id = entry?.id, id.origin == bound.origin, id.sequence < bound.sequence { forget(place) }
                }
            }
            let left = list.compactMap { $0 }
            for asked in [id, left.first?.id ?? id, draw()] {
                #expect(cache[asked] == left.first { $0.id == asked }.map { .underWay($0.slot) })
                #expect(
                    cache.mayHaveForgotten(asked) == (gone[asked.origin].map { asked.sequence <= $0 } ?? false))
            }
        }
    }

    @Test func shortLivedClientsAreForgottenButNoneThatMayStillRepeatAWrite() {
        var cache = DeduplicationCache(limit: 10, bytes: 0, originLimit: 50)
        func write(from origin: UInt64, timeLeft: TimeSpan, at milliseconds: Int64) {
            let id = RequestID(origin: origin, sequence: 8)
            let request = Request(id: id, epoch: Epoch(1), timeLeft: timeLeft, request: put("k", "v"))
            cache.noteDeadline(of: request, at: Instant(nanoseconds: milliseconds * 1_000_000), limits: Limits())
            #expect(cache[id] == nil && !cache.mayHaveForgotten(id), "a new client is never turned away")
            cache.begin(id, slot: origin)
            #expect(cache[id] == .underWay(origin))
        }
        write(from: 0, timeLeft: .seconds(60), at: 0)
        for origin in 1 ... 200 as ClosedRange<UInt64> { write(from: origin, timeLeft: .seconds(1), at: 0) }
        #expect(cache.originCount == 201)
        for step in 1_001 ... 5_000 as ClosedRange<Int64> {
            write(from: UInt64(step), timeLeft: .milliseconds(5), at: step)
        }
        #expect(cache.originCount == 50)
        #expect(cache.mayHaveForgotten(RequestID(origin: 0, sequence: 8)))
        #expect(cache.mayHaveForgotten(RequestID(origin: 4_980, sequence: 8)))
    }

    /// Mostly in the order of the requests; some overtake others, and some come when their request has fallen out.
    @Test(arguments: [1, 7, 300]) func anAnswerIsThatOfItsOwnRequest(limit: Int) throws {
        var generator = SeededGenerator(seed: UInt64(limit))
        var cache = DeduplicationCache(limit: limit, bytes: 0)
        var (begun, waiting): ([RequestID], [Int]) = ([], [])
        var answers: [Int: DeduplicationCache.Memory] = [:]
        for step in 0 ..< 1_000 {
            // Each sequence is that of two senders.
            begun.append(RequestID(origin: UInt64(step % 2), sequence: UInt64(step / 2)))
            cache.begin(begun[step], slot: UInt64(step))
            waiting.append(step)
            while !waiting.isEmpty, generator.chance(1, in: 2) {
                let number = waiting.remove(at: generator.chance(1, in: 4) ? generator.below(waiting.count) : 0)
                let reply = ClientReply(
                    result: .failed(Failure(.timeout, "\(number)")),
                    receipt: Receipt(coordinator: MemberNumber(1), epoch: Epoch(1)))
                cache.finish(begun[number], with: reply)
                answers[number] = .answered(reply)
            }
            for number in begun.indices.suffix(min(limit + 1, 40)) {
                let expected = number > step - limit ? answers[number] ?? .underWay(UInt64(number)) : nil
                try #require(cache[begun[number]] == expected)
            }
        }
    }
}
