// Who decides the next version of the layout. A function of the present one, so that all who have it agree.

import CoteriePrimitives

extension Layout {
    /// How many members decide at most: with seven, three may be away; more would only make a decision slower.
    public static let mostVoters = 7

    /// The voters that decide version epoch + 1, ascending: all members up to seven, else seven spread over the zones.
    /// Lost members have no vote. Of each zone the oldest vote, those that stay first, so that a change of the members
    /// rarely changes the voters. Ascending.
    public var voters: [MemberNumber] { parts.voters }

    /// How many members are not lost.
    public var presentCount: Int { parts.presentCount }

    /// O(members log members).
    static func voters(among present: [Member]) -> [MemberNumber] {
        guard present.count > mostVoters else { return present.map(\.number) }
        var placeInZone: [String: Int] = [:]
        let ranked = present.sorted { a, b in
            (a.standing == .staying ? 0 : 1, a.number) < (b.standing == .staying ? 0 : 1, b.number)
        }
        .map { member in
            let place = placeInZone[member.zone, default: 0]
            placeInZone[member.zone] = place + 1
            return (place: place, zone: member.zone, number: member.number)
        }
        return ranked.sorted { ($0.place, $0.zone) < ($1.place, $1.zone) }.prefix(mostVoters).map(\.number)
            .sorted()
    }
}
