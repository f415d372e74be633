// The queue stores tombstones as bytes, and returns them unchanged.

import CoterieCausality
import CoteriePrimitives
import CoterieReplica
import NIOCore
import Testing

@testable import CoterieRepair

@Suite struct TombstoneQueueTests {
    private func tombstone(_ random: inout SeededGenerator) -> Tombstone {
        let dots = (0 ... random.below(4)).map {
            Dot(
                ReplicaID(member: MemberNumber(UInt32($0 + 1)), incarnation: Incarnation(nonce: random.next())),
                UInt64(1 + random.below(1 << 20))
            )
        }
        return Tombstone(
            group: Group(partition: PartitionIndex(UInt16(random.below(4_096))), n: UInt8(1 + random.below(5))),
            key: ByteBuffer(repeating: UInt8(random.below(256)), count: random.below(1_000)),
            context: VersionVector(dots))
    }

    @Test(arguments: 1 ... 5 as ClosedRange<UInt64>) func itDoesWhatAnArrayDoes(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var (queue, model) = (TombstoneQueue(), [Tombstone]())
        for _ in 0 ..< 300 {
            let fresh = (0 ..< random.below(40)).map { _ in tombstone(&random) }
            switch random.below(4) {
            case 0:
                for tombstone in fresh { queue.append(tombstone) }
                model += fresh
            case 1:
                queue.append(contentsOf: fresh.reduce(into: TombstoneQueue()) { $0.append($1) })
                model += fresh
            case 2:
                #expect(fresh.compactMap { _ in queue.popFirst() } == Array(model.prefix(fresh.count)))
                model = Array(model.dropFirst(fresh.count))
            default:
                let n = 1 + random.below(5)
                queue.removeAll { group, _ in group.n == n }
                model.removeAll { $0.group.n == n }
            }
            #expect(queue.prefix(.max) == model && queue.count == model.count)
        }
        while queue.popFirst() != nil {}
        #expect(queue.bytes == 0)
    }

    @Test func longKeysCountAsSeveral() {
        var random = SeededGenerator(seed: 1)
        var tombstones = Tombstones(limit: 16_384)
        while tombstones.hasRoom { tombstones.add(tombstone(&random)) }
        #expect((2_000_000 ... 2_100_000).contains(tombstones.waiting.bytes))
    }
}
