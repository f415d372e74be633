// Each member's share of the slots as a fraction. Shares follow the weights, up to two limits: a member has at most one slot of
// each partition, and a host at most `PlacementHosts.limit`. What a member or a host cannot take, the others share.

extension SlotShares {
    struct Exact {
        /// The shares, times `divisor`.
        private(set) var ofMember: [Int]
        private(set) var divisor = 1
        /// Members whose weight asks for more than one slot of each partition.
        private(set) var isCapped: [Bool]
        /// Hosts whose members ask for more than its limit, by index into `PlacementHosts.shared`.
        private(set) var cappedHosts: [Int] = []

        init(_ problem: PlacementProblem) {
            ofMember = Array(repeating: 0, count: problem.memberCount)
            isCapped = Array(repeating: false, count: problem.memberCount)
            let (hosts, full) = (problem.hosts, problem.hosts.limit * problem.partitions)
            while true {
                let free = ofMember.indices.filter { !(hosts.sharedOfMember[$0].map(cappedHosts.contains) ?? false) }
                let rest = capHeaviest(of: free, slots: problem.slotCount - cappedHosts.count * full, problem)
                divisor = Self.divisor(for: rest.weight, isRefined: !cappedHosts.isEmpty, problem)
                divide(rest, among: free, problem)
                let heavy = hosts.shared.indices.filter { host in
                    !cappedHosts.contains(host)
                        && hosts.shared[host].members.reduce(0) { $0 + ofMember[$1] } > full * divisor
                }
                if heavy.isEmpty { break }
                cappedHosts += heavy
            }
            for host in cappedHosts {
                let members = hosts.shared[host].members
                divide(capHeaviest(of: members, slots: full, problem), among: members, problem)
            }
        }

        /// The shares within a capped host have other denominators, whose common multiple could overflow. So they are rounded,
        /// in steps so fine that none becomes whole that was not.
        private static func divisor(for weight: Int, isRefined: Bool, _ problem: PlacementProblem) -> Int {
            let weight = max(weight, 1)
            return isRefined ? weight * (max(problem.weights.reduce(0, +), 1000) / weight + 1) : weight
        }

        /// The heaviest first: who exceeds one slot of each partition gets just that.
        /// - Returns: the slots that are left for the others, and the sum of their weights.
        private mutating func capHeaviest(
            of members: [Int], slots: Int, _ problem: PlacementProblem
        ) -> (slots: Int, weight: Int) {
            let weights = problem.weights
            var (slots, weight) = (slots, members.reduce(0) { $0 + weights[$1] })
            for member in members.sorted(by: { (-weights[$0], $0) < (-weights[$1], $1) }) {
                isCapped[member] = weights[member] * slots > problem.partitions * weight
                guard isCapped[member] else { continue }
                slots -= problem.partitions
                weight -= weights[member]
            }
            return (slots, weight)
        }

        /// Rounds the running sum, so that the shares add up exactly.
        private mutating func divide(
            _ rest: (slots: Int, weight: Int), among members: [Int], _ problem: PlacementProblem
        ) {
            var (weight, given) = (0, 0)
            for member in members {
                if isCapped[member] {
                    ofMember[member] = problem.partitions * divisor
                    continue
                }
                weight += problem.weights[member]
                let sum = Int(Int128(weight * rest.slots) * Int128(divisor) / Int128(max(rest.weight, 1)))
                (ofMember[member], given) = (sum - given, sum)
            }
        }
    }
}
