// How many slots each member and each zone gets: shares by weight, made whole so that the member's number and its
// zone's are both the share rounded down or up (controlled rounding of a two-level tree; Cox and Ernst, 1982).

struct SlotShares {
    /// Slots of each member, at most one of each partition.
    private(set) var ofMember: [Int]
    /// Slots of each zone: the sum over its members.
    private(set) var ofZone: [Int]
    /// The exact shares, times `divisor`.
    let exactOfMember: [Int]
    let exactOfZone: [Int]
    let divisor: Int

    init(_ problem: PlacementProblem) {
        let exact = Exact(problem)
        let divisor = exact.divisor
        var ofZone = Array(repeating: 0, count: problem.zoneCount)
        exactOfMember = exact.ofMember
        for (member, zone) in problem.zones.enumerated() { ofZone[zone] += exactOfMember[member] }
        exactOfZone = ofZone
        self.divisor = divisor
        ofMember = exactOfMember.map { $0 / divisor }
        self.ofZone = exactOfZone.map { $0 / divisor }
        roundZones(problem)
        roundMembers(problem)
    }

    /// Rounds up as many zones as there are slots left: first those that so come into more partitions, then those of the
    /// greatest remainders.
    private mutating func roundZones(_ problem: PlacementProblem) {
        let ranked = ofZone.indices.filter { exactOfZone[$0] % divisor > 0 }.sorted { a, b in
            (ofZone[a] / problem.partitions, -(exactOfZone[a] % divisor), a)
                < (ofZone[b] / problem.partitions, -(exactOfZone[b] % divisor), b)
        }
        for zone in ranked.prefix(problem.slotCount - ofZone.reduce(0, +)) { ofZone[zone] += 1 }
    }

    /// In each zone, rounds up the members of the greatest remainders.
    private mutating func roundMembers(_ problem: PlacementProblem) {
        var missing = ofZone
        for (member, zone) in problem.zones.enumerated() { missing[zone] -= ofMember[member] }
        let ranked = ofMember.indices.filter { exactOfMember[$0] % divisor > 0 }
            .sorted { (-(exactOfMember[$0] % divisor), $0) < (-(exactOfMember[$1] % divisor), $1) }
        for member in ranked where missing[problem.zones[member]] > 0 {
            ofMember[member] += 1
            missing[problem.zones[member]] -= 1
        }
        precondition(missing.allSatisfy { $0 == 0 }, "slots without a member: \(missing)")
    }

    /// A member's exact share of the first n slots of all partitions, in thousandths of a slot, rounded down.
    func thousandths(of member: Int, first n: Int, _ problem: PlacementProblem) -> Int {
        exactOfMember[member] * n * 1000 / (divisor * problem.replicas)
    }
}
