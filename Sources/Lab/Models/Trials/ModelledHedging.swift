// Whom a modelled read asks first, and how long it waits before it asks the others. The nodes' `Hedging` does the same among
// owners that can also fail; its budget and its memory of late owners are not modelled.

import CoteriePrimitives

/// The reads' choices of all nodes. Sets of owners have one bit for each, by its index.
struct ModelledHedging {
    /// So many reads of a node say what most of them take.
    private static let window = 20

    private let hedgeAfter: Double
    private var recent: [[Double]]
    /// For each node, what nine of ten reads took in its last window.
    private var usual: [Double]

    init(nodes: Int, hedgeAfter: Double) {
        self.hedgeAfter = hedgeAfter
        recent = Array(repeating: [], count: nodes)
        usual = Array(repeating: 0, count: nodes)
    }

    /// - Parameters:
    ///   - own: the coordinator, if it is an owner.
    ///   - near: the owners in the coordinator's zone.
    func askedFirst(of all: UInt32, own: UInt32, near: UInt32, needed: Int, _ draws: inout SeededGenerator) -> UInt32 {
        guard hedgeAfter > 0 else { return all }
        var asked = own
        for candidates in near.nonzeroBitCount >= needed ? [near] : [near, all] {
            while asked.nonzeroBitCount < max(needed, 2), candidates & ~asked != 0 {
                var left = candidates & ~asked
                for _ in 0 ..< draws.below(left.nonzeroBitCount) { left &= left - 1 }
                asked |= 1 << left.trailingZeroBitCount
            }
        }
        return asked
    }

    func wait(at node: Int) -> Double { max(hedgeAfter, 3 * usual[node]) }

    mutating func noteRead(at node: Int, took time: Double) {
        recent[node].append(time)
        guard recent[node].count == Self.window else { return }
        usual[node] = recent[node].sorted()[Self.window * 9 / 10 - 1]
        recent[node].removeAll(keepingCapacity: true)
    }
}
