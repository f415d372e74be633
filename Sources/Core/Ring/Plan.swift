// What a change of the members would do, before anybody commits it: a pure function of the layout and the members that are
// to be. Whoever plans the same change sees, and proposes, the same next layout.

import CoteriePrimitives

/// A transition that is yet to begin.
public struct Plan: Sendable {
    /// The layout that it starts from.
    public let before: Layout
    /// The version to propose, which begins the transition.
    public let next: Layout
    /// No balanced layout of these members needs fewer moves (`NextPlacement.leastMoves`).
    public let leastMoves: Int
    /// The versions from `next` on until all slots are handed over and the departed are gone. A partition hands over one
    /// slot with each.
    let course: [Layout]

    /// - Parameters:
    ///   - members: as for `Layout.beginning`.
    ///   - acceptingLoss: plans a rebuild too that acknowledged writes may not survive.
    /// - Throws: what `beginning` and `placement` throw, and where lost members leave too few others to rebuild from.
    public init(of layout: Layout, members: [Member], acceptingLoss: Bool = false) throws(PlanError) {
        do throws(LayoutError) {
            try layout.checkNoTransition(before: members)
            let placement = try layout.placement(for: members)
            next = try layout.beginning(
                placement.moves, members: members, partitionsAtOnce: Self.partitionsAtOnce(of: layout))
            leastMoves = placement.leastMoves
        } catch {
            throw .layout(error)
        }
        before = layout
        var course = [next]
        while let last = course.last, !last.moves.isEmpty { course.append(last.finalising()) }
        if let last = course.last, !last.departed.isEmpty { course.append(last.dismissing()) }
        self.course = course
        if !acceptingLoss, let loss = next.losses.first(where: \.isRefused) { throw .wouldLose(loss) }
    }

    /// A quarter, so that while slots move a write goes to a quarter of a member more on average. Of all partitions at once it
    /// would be nearly a whole one from the first slot to the last: requests would pay for moves that wait for their turn.
    private static func partitionsAtOnce(of layout: Layout) -> Int { max(1, layout.partitionCount / 4) }

    /// The layout when all is done.
    public var after: Layout { course.last ?? next }
}

/// Why a change cannot be planned.
public enum PlanError: Error, Hashable, Sendable, CustomStringConvertible {
    case layout(LayoutError)
    case wouldLose(Loss)

    public var description: String {
        switch self {
        case .layout(let error): error.description
        case .wouldLose(let loss):
            "\(loss); ordered commands may be lost too, so that a condition is won twice; bring one of them back, or accept the loss (--accept-loss)"
        }
    }
}

/// What a rebuild from the remaining owners may miss, of the keys with `n` replicas.
public struct Loss: Hashable, Sendable, CustomStringConvertible {
    public let n: Int
    /// Partitions in which a majority of a key's owners is lost: writes that these alone acknowledged are gone.
    public let partitions: Int
    /// The first of them.
    public let first: PartitionIndex

    /// With one replica there is no other owner, and nothing to decide: what the member had went with it.
    var isRefused: Bool { n > 1 }

    public var description: String {
        n == 1
            ? "what \(partitions) partitions held of bucket types with n=1 is lost: no other node has it"
            : "acknowledged writes may be lost for n=\(n) in \(partitions) partitions (the first is \(first.rawValue)), "
                + "because a majority of their owners is lost"
    }
}

extension Layout {
    /// What is lost with the lost members, by rising n of the bucket types. Writes that a majority acknowledged survive
    /// elsewhere. O(slots × bucket types).
    public var losses: [Loss] {
        let lost = Set(members.filter { $0.standing == .lost }.map(\.number))
        guard !lost.isEmpty else { return [] }
        return Set(bucketTypes.map(\.n)).sorted().compactMap { n in
            let hit = partitions.filter { partition in
                slots(of: partition).prefix(n).count { lost.contains($0) } >= Quorum.quorum.resolved(n: n)
            }
            return hit.first.map { Loss(n: n, partitions: hit.count, first: $0) }
        }
    }
}
