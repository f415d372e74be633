// How uneven a table is: the squares of how far each member's number of first n slots, and each pair's number of shared
// partitions, are from what is even. Kept while slots exchange their owners.

import CoteriePrimitives

struct Evenness {
    /// The square of being off by one, in thousandths.
    static let one = 1_000_000

    private let problem: PlacementProblem
    /// What member m should have among the first n slots, in thousandths, at `(n - 1) * members + m`; and has.
    private var shareOfFirst: [Int]
    private var ownedOfFirst: [Int]
    /// How many partitions two members share, at `a * members + b` and the reverse.
    private var shared: [Int32]
    /// How many slots each member has.
    private let slots: [Int]

    init(_ problem: PlacementProblem, _ shares: SlotShares, owners: [Int]) {
        self.problem = problem
        let memberCount = problem.memberCount
        shareOfFirst = []
        for n in 1 ... problem.replicas {
            shareOfFirst += (0 ..< memberCount).map { shares.thousandths(of: $0, first: n, problem) }
        }
        ownedOfFirst = Array(repeating: 0, count: shareOfFirst.count)
        shared = Array(repeating: 0, count: memberCount * memberCount)
        var slots = Array(repeating: 0, count: memberCount)
        for (slot, owner) in owners.enumerated() {
            slots[owner] += 1
            let place = slot % problem.replicas
            for n in place ..< problem.replicas { ownedOfFirst[n * memberCount + owner] += 1 }
            for other in owners[slot - place ..< slot - place + problem.replicas] where other != owner {
                shared[owner * memberCount + other] += 1
            }
        }
        self.slots = slots
    }

    /// By how much the table becomes less even if two slots exchange their owners. O(replicas²).
    func cost(ofExchanging a: Int, _ b: Int, _ owners: [Int]) -> Int {
        var cost = 0
        forEachFirstChanged(a, b, owners) { index, change in
            cost += Self.change(1000 * ownedOfFirst[index] - shareOfFirst[index], by: change)
        }
        forEachPairChanged(a, b, owners) { one, other, change in
            let index = one * problem.memberCount + other
            cost += Self.change(1000 * Int(shared[index]) - even(one, other), by: change)
        }
        return cost
    }

    mutating func exchange(_ a: Int, _ b: Int, _ owners: [Int]) {
        var ofFirst: [(index: Int, change: Int)] = []
        forEachFirstChanged(a, b, owners) { ofFirst.append(($0, $1)) }
        for (index, change) in ofFirst { ownedOfFirst[index] += change }
        var ofPairs: [(index: Int, change: Int32)] = []
        forEachPairChanged(a, b, owners) { one, other, change in
            ofPairs.append((one * problem.memberCount + other, Int32(change)))
            ofPairs.append((other * problem.memberCount + one, Int32(change)))
        }
        for (index, change) in ofPairs { shared[index] += change }
    }

    /// Whoever has the lower of the two places has one less among the first n, for each n between them; the other one more.
    private func forEachFirstChanged(_ a: Int, _ b: Int, _ owners: [Int], _ body: (Int, Int) -> Void) {
        let (low, high) = a % problem.replicas < b % problem.replicas ? (a, b) : (b, a)
        for n in low % problem.replicas ..< high % problem.replicas {
            body(n * problem.memberCount + owners[low], -1)
            body(n * problem.memberCount + owners[high], 1)
        }
    }

    /// Pairs that share one partition more or less after the exchange: the two owners with all others of both partitions, but
    /// with those that are in both.
    private func forEachPairChanged(_ a: Int, _ b: Int, _ owners: [Int], _ body: (Int, Int, Int) -> Void) {
        let n = problem.replicas
        let (first, second) = (a / n * n, b / n * n)
        guard first != second else { return }
        for (slots, others, leaving, coming) in [
            (first ..< first + n, second ..< second + n, owners[a], owners[b]),
            (second ..< second + n, first ..< first + n, owners[b], owners[a]),
        ] {
            for other in owners[slots] where other != leaving && !owners[others].contains(other) {
                body(leaving, other, -1)
                body(coming, other, 1)
            }
        }
    }

    /// How many partitions two members should share, in thousandths: each has its slots, and N - 1 others in each.
    private func even(_ one: Int, _ other: Int) -> Int {
        1000 * slots[one] * slots[other] * (problem.replicas - 1) / (problem.replicas * problem.partitions)
    }

    /// What the square of `deviation` grows by when another one comes or goes.
    private static func change(_ deviation: Int, by change: Int) -> Int { 2000 * change * deviation + one }
}
