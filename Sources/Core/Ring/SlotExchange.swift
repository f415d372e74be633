// Of the tables with the fewest moves, one that is even in the rest: which slots a member has (bucket types with n below N
// live on the first n), the zones of those, and whom a member shares its partitions with. A local search: two slots
// exchange their owners where that makes the table more even, and moves nothing more.
//
// Who stays in a partition keeps its slot. Another slot would be a move too: the groups of smaller n differ.
//
// Who comes to a partition takes the slot that a member of its host gives up. Slots move one after another, so that host would
// else have both for a while.

import CoteriePrimitives

struct SlotExchange {
    /// How often each moved slot is looked at, at most, and with how many others.
    private static let rounds = 6
    private static let draws = 12
    /// What one place outside of its zones' bounds weighs, in the unit of `Evenness`.
    private static let zoneWeight = 64 * Evenness.one

    private let problem: PlacementProblem
    private let bounds: ZoneBounds
    private let before: [Int]
    /// Each slot's owner at `partition * replicas + slot`.
    private(set) var owners: [Int]
    /// Slots with another owner than before.
    private var moved: [Int] = []
    /// Each member's slots, and where in that list a slot stands.
    private var slotsOfMember: [[Int]]
    private var indexOfSlot: [Int]
    private var evenness: Evenness
    private var generator: SeededGenerator

    /// - Parameters:
    ///   - before: the present owners.
    ///   - rows: each partition's members in the later layout.
    init(_ problem: PlacementProblem, before: [Int], rows: [[Int]], generator: SeededGenerator) {
        self.problem = problem
        self.before = before
        self.generator = generator
        let shares = SlotShares(problem)
        bounds = ZoneBounds(problem, shares)
        owners = before
        for (partition, row) in rows.enumerated() {
            let slots = partition * problem.replicas ..< (partition + 1) * problem.replicas
            var new = row.filter { !before[slots].contains($0) }
            for slot in slots where problem.hosts.limit < problem.replicas && !row.contains(before[slot]) {
                guard let sameHost = new.firstIndex(where: { problem.hosts.areTogether($0, before[slot]) }) else {
                    continue
                }
                owners[slot] = new.remove(at: sameHost)
                moved.append(slot)
            }
            for slot in slots where !row.contains(owners[slot]) {
                // Where it can be, one of the same zone: the zones of the first n stay what they are.
                let sameZone = new.firstIndex { problem.zones[$0] == problem.zones[before[slot]] }
                owners[slot] = new.remove(at: sameZone ?? 0)
                moved.append(slot)
            }
        }
        slotsOfMember = Array(repeating: [], count: problem.memberCount)
        indexOfSlot = Array(repeating: 0, count: owners.count)
        for (slot, owner) in owners.enumerated() {
            indexOfSlot[slot] = slotsOfMember[owner].count
            slotsOfMember[owner].append(slot)
        }
        evenness = Evenness(problem, shares, owners: owners)
    }

    /// The owners after the exchanges that help. O(moves × replicas²).
    mutating func settle() -> [Int] {
        guard problem.replicas > 1 else { return owners }
        for _ in 0 ..< Self.rounds {
            var changes = 0
            for index in moved.indices where improve(index) { changes += 1 }
            if changes * 50 < moved.count || changes == 0 { break }
        }
        return owners
    }

    /// Makes the best exchange of those drawn for a moved slot, if it helps.
    private mutating func improve(_ index: Int) -> Bool {
        let slot = moved[index]
        var best: (slot: Int, gain: Int) = (slot, 0)
        for draw in 0 ..< Self.draws {
            guard let other = partner(of: slot, draw), let gain = gain(slot, other) else { continue }
            if gain > best.gain { best = (other, gain) }
        }
        guard best.gain > 0 else { return false }
        exchange(slot, best.slot)
        // The former owner has its slot back and gives up the other one instead.
        if owners[slot] == before[slot] { moved[index] = best.slot }
        return true
    }

    /// A slot to exchange with: one of the same partition first, then other ones of the member that gives this one up, and
    /// moved ones.
    private mutating func partner(of slot: Int, _ draw: Int) -> Int? {
        if draw == 0 { return slot / problem.replicas * problem.replicas + generator.below(problem.replicas) }
        return draw % 2 == 0 ? generator.pick(slotsOfMember[before[slot]]) : generator.pick(moved)
    }

    /// How much more even the table is after an exchange; nil where it must not be made.
    private mutating func gain(_ a: Int, _ b: Int) -> Int? {
        let (first, second) = (owners[a], owners[b])
        guard first != second, fits(second, a, leaving: b), fits(first, b, leaving: a) else { return nil }
        let movedBefore = (first == before[a] ? 0 : 1) + (second == before[b] ? 0 : 1)
        let movedAfter = (second == before[a] ? 0 : 1) + (first == before[b] ? 0 : 1)
        guard movedAfter <= movedBefore, hostsAllow(a, b) else { return nil }
        var gain = 0
        if problem.zones[first] != problem.zones[second] {
            let found = violations(around: a) + violations(around: b) + crossings(a, b)
            owners.swapAt(a, b)
            let left = violations(around: a) + violations(around: b) + crossings(a, b)
            let isSound = [a, b].allSatisfy { violations(around: $0, first: problem.replicas) == 0 }
            owners.swapAt(a, b)
            guard isSound else { return nil }
            gain = (found - left) * Self.zoneWeight
        }
        return gain - evenness.cost(ofExchanging: a, b, owners)
    }

    /// Whether a member may have a slot when it gives up another one: it has none else in the partition, and if it had one
    /// before then just this.
    private func fits(_ member: Int, _ slot: Int, leaving other: Int) -> Bool {
        let first = slot / problem.replicas * problem.replicas
        for place in first ..< first + problem.replicas {
            if place != other, owners[place] == member { return false }
            if place != slot, before[place] == member { return false }
        }
        return true
    }

    private mutating func exchange(_ a: Int, _ b: Int) {
        evenness.exchange(a, b, owners)
        slotsOfMember[owners[a]][indexOfSlot[a]] = b
        slotsOfMember[owners[b]][indexOfSlot[b]] = a
        indexOfSlot.swapAt(a, b)
        owners.swapAt(a, b)
    }

    // MARK: Hosts

    private mutating func hostsAllow(_ a: Int, _ b: Int) -> Bool {
        owners.swapAt(a, b)
        defer { owners.swapAt(a, b) }
        return isHostWithinLimit(at: a) && isHostWithinLimit(at: b)
    }

    /// Whether the host of a slot's owner keeps its limit in the end, and while slots move has no more than that or than before.
    private func isHostWithinLimit(at slot: Int) -> Bool {
        let hosts = problem.hosts
        let first = slot / problem.replicas * problem.replicas
        var (was, will, meanwhile) = (0, 0, 0)
        for place in first ..< first + problem.replicas {
            let (had, has) = (
                hosts.areTogether(before[place], owners[slot]), hosts.areTogether(owners[place], owners[slot])
            )
            if had { was += 1 }
            if has { will += 1 }
            if had || has { meanwhile += 1 }
        }
        return will <= hosts.limit && meanwhile <= max(hosts.limit, was)
    }

    // MARK: Zones

    /// Slots that go to another zone: where a partition's others follow later, its zones are crowded meanwhile.
    private func crossings(_ a: Int, _ b: Int) -> Int {
        [a, b].count { problem.zones[owners[$0]] != problem.zones[before[$0]] }
    }

    /// Places at which the zones of the slot's partition leave their bounds, of the first n for n below N.
    private func violations(around slot: Int) -> Int {
        (1 ..< problem.replicas).reduce(0) { $0 + violations(around: slot, first: $1) }
    }

    /// Zones that have too many or too few of the first n slots of the slot's partition.
    private func violations(around slot: Int, first n: Int) -> Int {
        let first = slot / problem.replicas * problem.replicas
        let zones = owners[first ..< first + n].map { problem.zones[$0] }
        func count(_ zone: Int) -> Int { zones.count { $0 == zone } }
        return zones.count { count($0) > bounds.most($0, first: n) }
            + bounds.demanding[n].count { count($0) < bounds.least($0, first: n) }
    }
}
