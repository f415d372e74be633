// Maps each handled event to its key, for as long as another owner may lack the event. Anti-entropy looks events up here.
//
// Events of one identity arrive nearly in order and are forgotten from the front, so each identity has a queue, sorted
// by counter (`DotLane`).

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Dots of one group, each with its key.
package struct DotIndex {
    /// Ascending by identity. No lane is empty.
    private var lanes: [DotLane] = []
    package private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    /// O(identities).
    var bytes: Int { lanes.reduce(0) { $0 + $1.bytes } }

    /// Amortised O(log identities) for an identity's latest event. Does nothing if the dot is already indexed.
    mutating func insert(_ dot: Dot, _ key: UnsafeRawBufferPointer) {
        let place = place(of: dot.replica)
        if place == lanes.count || lanes[place].replica != dot.replica { lanes.insert(DotLane(dot.replica), at: place) }
        if lanes[place].insert(dot.counter, key) { count += 1 }
    }

    mutating func insert(_ dot: Dot, _ key: ByteBuffer) { key.withUnsafeReadableBytes { insert(dot, $0) } }

    /// The entries of one identity whose counters lie in the range, ascending.
    package func entries(of replica: ReplicaID, in counters: ClosedRange<UInt64>) -> some Sequence<
        (counter: UInt64, key: ByteBuffer)

    > {
        (find(replica).map { lanes[$0] } ?? DotLane(replica)).entries(in: counters)
    }

    /// The identity's lowest indexed counter, if any. O(log identities).
    package func first(of replica: ReplicaID) -> UInt64? { find(replica).flatMap { lanes[$0].first } }

    /// Forgets the dots in the ascending ranges that `dots` returns for each identity. O(identities + dots up to each last range's end).
    package mutating func forget(_ dots: (ReplicaID) -> [ClosedRange<UInt64>]) {
        shorten { $0.forget(dots($0.replica)) }
    }

    /// Forgets the dots of one key that the vector covers. O(dots of the identities of which it covers some).
    package mutating func forget(_ key: ByteBuffer, coveredBy vector: VersionVector) {
        key.withUnsafeReadableBytes { key in shorten { $0.forget(key, upTo: vector[$0.replica]) } }
    }

    private mutating func shorten(_ change: (inout DotLane) -> Void) {
        for place in lanes.indices {
            count -= lanes[place].count
            change(&lanes[place])
            count += lanes[place].count
        }
        lanes.removeAll { $0.count == 0 }
    }

    /// Visits every dot with its key, ascending.
    func visit(_ body: (Dot, _ key: UnsafeRawBufferPointer) -> Void) {
        for lane in lanes { lane.visit(body) }
    }

    /// Every dot with a copy of its key, ascending.
    package var all: [(dot: Dot, key: ByteBuffer)] {
        var all: [(dot: Dot, key: ByteBuffer)] = []
        visit { all.append(($0, ByteBuffer(copying: $1))) }
        return all
    }

    private func find(_ replica: ReplicaID) -> Int? {
        let place = place(of: replica)
        return place < lanes.count && lanes[place].replica == replica ? place : nil
    }

    private func place(of replica: ReplicaID) -> Int { lanes.indices.partitionPoint { lanes[$0].replica < replica } }

    package func checkInvariants() {
        for (a, b) in zip(lanes, lanes.dropFirst()) {
            precondition(a.replica < b.replica, "out of order: \(a.replica), \(b.replica)")
        }
        for lane in lanes { lane.checkInvariants() }
        let sum = lanes.reduce(0) { $0 + $1.count }
        precondition(sum == count, "\(count) entries are counted, \(sum) are there")
    }
}
