// The layout with which survivors go on when a majority of the voters is gone for ever, and nobody can decide the next version.
// Nothing proves that those who are gone had not decided one. So its number begins an era of its own: it is above all numbers
// that they can have given, and names who began it, so that two who do so at once do not begin the same.

import CoteriePrimitives

extension Epoch {
    /// Versions that an era has room for; beyond, its numbers could be another era's.
    fileprivate static let versionBits: UInt64 = 20
    private static let eraShift = 32 + versionBits

    /// How many forced versions lie before this one, itself included.
    public var era: UInt64 { rawValue >> Self.eraShift }

    fileprivate func nextEra(begunBy member: MemberNumber) -> Epoch {
        Epoch((era + 1) << Self.eraShift | UInt64(member.rawValue) << Self.versionBits)
    }
}

extension Layout {
    /// The first version of an era that `member` begins: the same slots, no moves, and these members lost. They have no vote any
    /// more, and are replaced like others that are lost.
    /// - Parameter joining: new members, so that enough are there to replace them.
    /// - Throws: where too few members are left.
    public func recovering(
        without lost: [MemberNumber], joining: [Member] = [], by member: MemberNumber
    ) throws(LayoutError) -> Layout {
        var next = parts.content
        next.members = (next.members + joining).sorted { $0.number < $1.number }
        next.nextMember = max(nextMember, Content.number(behind: next.members))
        for index in next.members.indices where lost.contains(next.members[index].number) {
            next.members[index].standing = .lost
        }
        next.epoch = epoch.nextEra(begunBy: member)
        // Former owners that have not learnt of it are still waited for.
        next.hand(over: [])
        return try Layout(next)
    }

    /// Whether it is the first version of an era, which nobody has decided.
    public var isForced: Bool { epoch.rawValue.trailingZeroBitCount >= Epoch.versionBits }

    /// Whether the voters that are left without `lost` can decide by themselves.
    public func canDecide(without lost: [MemberNumber]) -> Bool {
        voters.count { !lost.contains($0) } > voters.count / 2
    }
}
