// Which of its owners each partition turns to first, so that each member is first in its share: 1/N of the partitions that
// it owns, rounded down or up. There is always such a choice (each owner being first in 1/N of each partition is one, and
// where the bounds are whole there is a whole one). It begins with the owners of slot 0, which a first layout has balanced,
// and passes the first place on along paths of members, from who has it too often to who has it too seldom.

import CoteriePrimitives

struct FirstOwners {
    /// For each partition the slot of its first owner.
    private(set) var slots: [Int]
    private let replicas: Int
    /// Each slot's owner, by index into the members.
    private var owners: [Int] = []
    /// How often each member is first, and may be.
    private var counts: [Int]
    private var bounds: [ClosedRange<Int>] = []

    /// O(slots) where slot 0 is balanced; else so much for each partition that takes another first owner.
    init(owners: [MemberNumber], partitions: Int, replicas: Int, members: [Member]) {
        self.replicas = replicas
        slots = Array(repeating: 0, count: partitions)
        counts = Array(repeating: 0, count: members.count)
        guard replicas > 1 else { return }
        var indices: [MemberNumber: Int] = [:]
        for (index, member) in members.enumerated() { indices[member.number] = index }
        self.owners = owners.map { indices[$0] ?? 0 }
        var owned = counts
        for (slot, owner) in self.owners.enumerated() {
            owned[owner] += 1
            if slot % replicas == 0 { counts[owner] += 1 }
        }
        bounds = owned.map { $0 / replicas ... ($0 + replicas - 1) / replicas }
        balance()
    }

    private mutating func balance() {
        for member in counts.indices {
            while counts[member] > bounds[member].upperBound {
                passOn(from: [member], to: counts.indices.filter { counts[$0] < bounds[$0].upperBound })
            }
        }
        for member in counts.indices {
            while counts[member] < bounds[member].lowerBound {
                passOn(from: counts.indices.filter { counts[$0] > bounds[$0].lowerBound }, to: [member])
            }
        }
    }

    /// Makes one of the `givers` first once less, and the nearest of the `takers` once more.
    private mutating func passOn(from givers: [Int], to takers: [Int]) {
        var ledBy: [[Int]] = Array(repeating: [], count: counts.count)
        for (partition, slot) in slots.enumerated() { ledBy[owners[partition * replicas + slot]].append(partition) }
        // The slot by which a member was reached: if it becomes the first one, its partition's present first owner has one less.
        var reachedBy: [Int?] = Array(repeating: nil, count: counts.count)
        var isReached = Array(repeating: false, count: counts.count)
        var queue = givers
        for giver in givers { isReached[giver] = true }
        var head = 0
        while head < queue.count {
            let member = queue[head]
            head += 1
            if reachedBy[member] != nil, takers.contains(member) { return take(member, reachedBy) }
            for partition in ledBy[member] {
                for slot in partition * replicas ..< (partition + 1) * replicas where !isReached[owners[slot]] {
                    isReached[owners[slot]] = true
                    reachedBy[owners[slot]] = slot
                    queue.append(owners[slot])
                }
            }
        }
        preconditionFailure("no first owner to pass on from \(givers): \(counts) within \(bounds)")
    }

    private mutating func take(_ taker: Int, _ reachedBy: [Int?]) {
        counts[taker] += 1
        var member = taker
        while let slot = reachedBy[member] {
            let partition = slot / replicas
            member = owners[partition * replicas + slots[partition]]
            slots[partition] = slot % replicas
        }
        counts[member] -= 1
    }
}
