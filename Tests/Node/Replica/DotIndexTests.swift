// The index of events against a plain dictionary, under all that can be done to it.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieReplica

@Suite struct DotIndexTests {
    private let replicas = (1 ... 3).map {
        ReplicaID(member: MemberNumber(UInt32($0)), incarnation: Incarnation(nonce: 7))
    }
    private let keys = ["a", "b", "ab", String(repeating: "long", count: 80)].map { ByteBuffer(string: $0) }

    @Test(arguments: 1 ... 10 as ClosedRange<UInt64>) func itHoldsWhatADictionaryWould(seed: UInt64) {
        var draws = SeededGenerator(seed: seed)
        func dot() -> Dot { Dot(replicas[draws.below(3)], UInt64(1 + draws.below(30))) }
        var index = DotIndex()
        var model: [Dot: ByteBuffer] = [:]
        for _ in 0 ..< 300 {
            let key = keys[draws.below(keys.count)]
            switch draws.below(20) {
            case 0:
                let gone = DotSet((0 ..< draws.below(200)).map { _ in dot() })
                index.forget(gone.ranges)
                model = model.filter { !gone.contains($0.key) }
            case 1, 2:
                let covered = VersionVector([dot(), dot()])
                index.forget(key, coveredBy: covered)
                model = model.filter { $0.value != key || !covered.covers($0.key) }
            default:
                let dot = dot()
                index.insert(dot, key)
                model[dot] = model[dot] ?? key
            }
            expect(index, equals: model, around: dot())
        }
    }

    private func expect(_ index: DotIndex, equals model: [Dot: ByteBuffer], around dot: Dot) {
        index.checkInvariants()
        let dots = model.keys.sorted()
        #expect(index.all.map(\.dot) == dots)
        #expect(index.all.map(\.key) == dots.compactMap { model[$0] })
        let own = dots.filter { $0.replica == dot.replica }
        #expect(index.first(of: dot.replica) == own.first?.counter)
        let counters = dot.counter ... dot.counter + 5
        let wanted = own.filter { counters.contains($0.counter) }
        let found = Array(index.entries(of: dot.replica, in: counters))
        #expect(found.map(\.counter) == wanted.map(\.counter))
        #expect(found.map(\.key) == wanted.compactMap { model[$0] })
    }
}
