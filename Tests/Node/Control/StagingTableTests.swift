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
                StagedUpdate(change: change, state: number > 0 ? .withdrawn : .waiting, stamp: stamp(number)))
        }
        #expect(table.updates.count == most && table.changes.map(\.node) == ["n0"])
    }

    @Test func aFieldThatArrivesAfterAnotherWasCarriedOutStillWaits() {
        var table = StagingTable()
        _ = table.take(StagedUpdate(change: StagedChange(node: "n3", weight: 2), state: .done, stamp: stamp(10)))
        let late = StagedChange(node: "n3", weight: 3, zone: "b")
        _ = table.take(StagedUpdate(change: late, state: .waiting, stamp: stamp(9)))
        #expect(table.changes == [StagedChange(node: "n3", zone: "b")])
        _ = table.take(StagedUpdate(change: StagedChange(node: "n3"), state: .withdrawn, stamp: stamp(11)))
        let isNews = table.take(StagedUpdate(change: late, state: .waiting, stamp: stamp(9)))
        #expect(!isNews && table.changes.isEmpty && table.updates.count == 1)
    }

    private func stamp(_ time: Int) -> SettingStamp { SettingStamp(time: UInt64(time), author: MemberNumber(1)) }
}
