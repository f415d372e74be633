// The members' zones as numbers. Requests compare zones for each owner, and names would cost a string comparison each time.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing

/// Which members of a layout share a zone.
package struct ZoneTable {
    /// For each member, the index of the first member of its zone.
    private var zones = MemberTable<Int>()

    init(_ layout: Layout) {
        var indexes: [String: Int] = [:]
        for (index, member) in layout.members.enumerated() {
            if indexes[member.zone] == nil { indexes[member.zone] = index }
            zones[member.number] = indexes[member.zone]
        }
    }

    /// Whether both are members of one zone.
    package func areNear(_ member: MemberNumber, _ other: MemberNumber) -> Bool {
        zones[member].map { $0 == zones[other] } ?? false
    }

    /// One bit for each of these owners, by its index, that is not in the member's zone.
    package func places(of owners: [MemberNumber], farFrom member: MemberNumber) -> UInt32 {
        owners.indices.reduce(0) { areNear(member, owners[$1]) ? $0 : $0 | 1 << $1 }
    }
}
