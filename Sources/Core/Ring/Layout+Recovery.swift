// The layout with which a cluster goes on when too many voters are gone or have lost their votes, and nobody can decide the next
// version. Nothing proves that they had not decided one. So its number begins an era of its own, above all numbers that they can
// have given. It carries a random mark, because the same node may recover from the same layout twice: after a second restore.

import CoteriePrimitives

extension Epoch {
    /// Versions that an era has room for; beyond, its numbers could be another era's.
    fileprivate static let versionBits: UInt64 = 20
    private static let eraShift = 32 + versionBits

    /// How many forced versions lie before this one, itself included.
    public var era: UInt64 { rawValue >> Self.eraShift }

    /// The first version of the era that this one belongs to.
    public var eraStart: Epoch { Epoch((rawValue >> Self.versionBits) << Self.versionBits) }

    /// The first version of an era after this one.
    /// - Parameter mark: a random number.
    public func nextEra(mark: UInt32) -> Epoch { Epoch((era + 1) << Self.eraShift | UInt64(mark) << Self.versionBits) }
}

extension Layout {
    /// The first version of a new era: the same slots, and these members lost. They have no vote any more, and are replaced like
    /// others that are lost. A transition goes on only where nobody is lost.
    /// - Parameters:
    ///   - joining: new members, so that enough are there to replace them.
    ///   - start: from `Epoch.nextEra(mark:)`.
    /// - Throws: where too few members are left.
    public func recovering(
        without lost: [MemberNumber], joining: [Member] = [], at start: Epoch
    ) throws(LayoutError) -> Layout {
        var next = parts.content
        next.members = (next.members + joining).sorted { $0.number < $1.number }
        next.nextMember = max(nextMember, Content.number(behind: next.members))
        for index in next.members.indices where lost.contains(next.members[index].number) {
            next.members[index].standing = .lost
        }
        next.epoch = start
        // Former owners that have not learnt of it are still waited for.
        if !lost.isEmpty { next.hand(over: []) }
        return try Layout(next)
    }

    /// Whether it is the first version of an era, which nobody has decided.
    public var isForced: Bool { epoch.rawValue.trailingZeroBitCount >= Epoch.versionBits }

    /// Whether the voters that are left without `lost` can decide by themselves.
    /// - Parameter voteless: those that have lost their votes. They regain them if a majority of the other voters has its own.
    public func canDecide(without lost: [MemberNumber], voteless: [MemberNumber] = []) -> Bool {
        let left = voters.filter { !lost.contains($0) }
        return left.count > voters.count / 2 && left.count { !voteless.contains($0) } > (voters.count - 1) / 2
    }
}
