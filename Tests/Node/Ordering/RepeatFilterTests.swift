// Copies of large steps do not fill a link.

import CoteriePrimitives
import CoterieWire
import NIOCore
import Testing

@testable import CoterieOrdering

@Suite struct RepeatFilterTests {
    private let ballot = OrderingBallot(epoch: Epoch(1), number: 1, member: MemberNumber(1), nonce: 1)
    private let peer = MemberNumber(2)
    private let start = Instant(nanoseconds: 0)

    /// The first object has all the bytes.
    private func promise(bytes: Int, objects: Int = 1) -> Ordering.Item {
        let key = ObjectKey(type: "default", bucket: "b", key: "k")
        let all = (0 ..< objects).map {
            KeyedObject(key: key, object: ByteBuffer(repeating: 0, count: $0 == 0 ? bytes : 0), round: 1)
        }
        return Ordering.Item(
            Group(partition: PartitionIndex(0), n: 3), .promise(ballot, AcceptorRecord(), objects: all, abandoned: []))
    }

    /// When the step leaves, in milliseconds, if it is offered every 100.
    private func departures(of item: Ordering.Item, until end: Int64) -> [Int64] {
        var filter = RepeatFilter()
        return stride(from: 0, to: end, by: 100).filter { time in
            let now = start + TimeSpan.milliseconds(time)
            filter.prune(at: now)
            return filter.admits(item, for: peer, at: now)
        }
    }

    @Test func copiesOfALargeStepLeaveEverMoreRarelyButNeverStop() {
        #expect(
            departures(of: promise(bytes: 500_000), until: 16_000) == [0, 500, 1_500, 3_500, 7_500, 11_500, 15_500])
    }

    @Test func aSmallStepAlwaysLeaves() {
        #expect(departures(of: promise(bytes: 1_000), until: 2_000).count == 20)
    }

    @Test func anAnswerForMoreKeysOrToAnotherOwnerIsNoCopy() {
        var filter = RepeatFilter()
        let offers = [(1, peer), (2, peer), (2, MemberNumber(3)), (2, peer)]
        let admitted = offers.map { filter.admits(promise(bytes: 500_000, objects: $0.0), for: $0.1, at: start) }
        #expect(admitted == [true, true, true, false])
    }

    @Test func aNewConnectionGetsTheStepAtOnce() {
        var filter = RepeatFilter()
        let first = filter.admits(promise(bytes: 500_000), for: peer, at: start)
        filter.forget(sentTo: peer)
        let second = filter.admits(promise(bytes: 500_000), for: peer, at: start)
        #expect(first && second)
    }
}
