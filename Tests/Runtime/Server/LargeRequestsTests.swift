// Which large request goes next, and what its wait costs it.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTransport
import CoterieWire
import Synchronization
import Testing

@testable import CoterieServer

@Suite final class LargeRequestsTests {
    private final class Count: Sendable { let value = Atomic(0) }

    private let wakes: Count
    /// With room for 32 MiB, 8 MiB a client.
    private let large: LargeRequests
    private var now = Instant(nanoseconds: 0)

    init() {
        let wakes = Count()
        self.wakes = wakes
        large = LargeRequests(limits: Limits()) { _ in wakes.value.add(1, ordering: .relaxed) }
    }

    private func add(
        _ tokens: some Sequence<UInt64>, mebibytes: Int, of flow: ClientFlow, _ operation: Operation = .get,
        timeout: TimeSpan? = nil
    ) {
        var options = RequestOptions()
        options.timeout = timeout
        let key = ObjectKey(type: "default", bucket: "b", key: "k")
        for token in tokens {
            let request = DeferredRequest(
                origin: .listener(ReplyToken(rawValue: token)),
                request: ClientRequest(key: key, operation: operation, options: options), bytes: mebibytes << 20,
                timeLeft: .seconds(2))
            large.add(request, of: flow, at: now)
        }
    }

    private func admitted() -> [(token: UInt64, waited: TimeSpan)] {
        var all: [(UInt64, TimeSpan)] = []
        while let decision = large.next(at: now) {
            if case .admit(let request, let waited) = decision, case .listener(let token) = request.origin {
                all.append((token.rawValue, waited))
            }
        }
        return all
    }

    private func finish(_ token: UInt64, timedOutAfter duration: TimeSpan? = nil) {
        var receipt = Receipt(coordinator: MemberNumber(1), epoch: Epoch(1))
        receipt.duration = duration ?? .zero
        let failure = Failure(duration == nil ? .preconditionFailed : .timeout, "")
        let reply = ClientReply(result: .failed(failure), receipt: receipt)
        #expect(large.finish(.listener(ReplyToken(rawValue: token)), with: reply, at: now))
    }

    @Test func clientsTakeTurnsAndNoneHasAllTheRoom() {
        add(1 ... 5, mebibytes: 4, of: ClientFlow())
        add(11 ... 15, mebibytes: 4, of: ClientFlow())
        #expect(admitted().map(\.token) == [1, 11, 2, 12])
        finish(11)
        #expect(admitted().map(\.token) == [13])
    }

    @Test func allClientsTogetherStayWithinTheRoomAndAHugeRequestIsNotStarved() {
        for (token, mebibytes) in [(1, 16), (2, 15), (3, 60), (4, 1)] as [(UInt64, Int)] {
            add([token], mebibytes: mebibytes, of: ClientFlow())
        }
        #expect(admitted().map(\.token) == [1, 2])
        finish(1)
        #expect(admitted().isEmpty)
        finish(2)
        #expect(admitted().map(\.token) == [3])
        finish(3)
        #expect(admitted().map(\.token) == [4])
    }

    @Test func aClientThatTakesNoAnswersWaitsAndHoldsUpNobody() {
        let slow = ClientFlow()
        slow.set(.blocked)
        add([1], mebibytes: 1, of: slow)
        add([2], mebibytes: 1, of: ClientFlow())
        #expect(admitted().map(\.token) == [2])
        slow.set(.open)
        let count = wakes.value.load(ordering: .relaxed)
        #expect(count == 1)
        large.unblock(slow, at: now)
        #expect(admitted().map(\.token) == [1])
    }

    @Test func ofAClientThatHasGoneOnlyWritesAreCarriedOut() {
        let gone = ClientFlow()
        add([1], mebibytes: 1, of: gone)
        add([2], mebibytes: 1, of: gone, .delete(context: nil, condition: nil))
        gone.set(.closed)
        #expect(admitted().map(\.token) == [2])
    }

    @Test func aWaitCountsOnlyAgainstAStatedTimeoutOrBehindOthersThatTimeOut() {
        let client = ClientFlow()
        add(1 ... 2, mebibytes: 8, of: client)
        add([3], mebibytes: 8, of: client, timeout: .seconds(9))
        add([4], mebibytes: 8, of: client)
        #expect(admitted().count == 1)
        now = now + .seconds(1)
        finish(1)
        #expect(admitted().map(\.waited) == [.zero])
        finish(2)
        #expect(admitted().map(\.waited) == [.seconds(1)])
        now = now + .seconds(2)
        finish(3, timedOutAfter: .seconds(2))
        #expect(admitted().map(\.waited) == [.seconds(2)])
    }
}
