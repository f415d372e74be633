// The table of staged changes is bounded.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

@testable import CoterieControl

@Suite struct StagingTableTests {
    @Test func namesOfThePastMakeRoomForNewOnes() {
        var table = StagingTable()
        let most = LayoutLimits.members.upperBound
        for number in 0 ..< most + 10 {
            let change = StagedChange(node: "n\(number)", weight: 2)
            #expect(table.hasRoom(for: change.node))
            _ = table.take(
                StagedUpdate(change: change, isOver: number > 0, time: UInt64(number), author: MemberNumber(1)))
        }
        #expect(table.updates.count == most && table.changes.map(\.node) == ["n0"])
    }
}
