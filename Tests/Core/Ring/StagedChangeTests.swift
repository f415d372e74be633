// What operators stage, applied to a layout's members.

import CoteriePrimitives
import CoterieRing
import Testing

@Suite struct StagedChangeTests {
    private func layout() throws -> Layout {
        let members = (1 ... 4).map { number in
            Member(
                number: MemberNumber(UInt32(number)), name: "n\(number)", zone: number < 3 ? "a" : "b", weight: number,
                peer: Endpoint(host: "h", port: 7100 + number), http: Endpoint(host: "h", port: 8100 + number))
        }
        return try Layout(first: ClusterDefinition(name: "test", partitions: 8, replicas: 3, members: members))
    }

    private func joining(_ number: Int) -> StagedChange.Joining {
        .init(peer: Endpoint(host: "h", port: 7100 + number), http: Endpoint(host: "h", port: 8100 + number))
    }

    @Test func newMembersGetTheNextNumbersInTheOrderOfTheirNames() throws {
        let members = try layout().members(after: [
            StagedChange(node: "n9", joining: joining(9), weight: 2),
            StagedChange(node: "n8", joining: joining(8), zone: "c"),
        ])
        #expect(members.map(\.name) == ["n1", "n2", "n3", "n4", "n8", "n9"])
        #expect(members.suffix(2).map(\.number.rawValue) == [5, 6])
        #expect(members[4].zone == "c" && members[5].weight == 2)
    }

    @Test func aReplacementTakesWeightAndZoneOfWhomItReplaces() throws {
        let members = try layout().members(after: [StagedChange(node: "n5", joining: joining(5), replaces: "n3")])
        #expect(members[4].weight == 3 && members[4].zone == "b" && members[2].standing == .leaving)
    }

    @Test func whatHasComeAboutChangesNothing() throws {
        let layout = try layout()
        for done in [
            StagedChange(node: "n1", weight: 1), StagedChange(node: "n2", joining: joining(2)),
            StagedChange(node: "gone", standing: .leaving), StagedChange(node: "n4", zone: "b"),
        ] {
            #expect(layout.hasDone(done), "\(done)")
        }
        #expect(!layout.hasDone(StagedChange(node: "n1", weight: 2)))
        #expect(!layout.hasDone(StagedChange(node: "n7", weight: 2)), "nobody of that name")
    }

    @Test func aMistypedNameAndATakenOneAreRefused() throws {
        let layout = try layout()
        #expect(throws: StagedChangeError.unknownNode("nn1", known: ["n1", "n2", "n3", "n4"])) {
            try layout.members(after: [StagedChange(node: "nn1", weight: 2)])
        }
        #expect(throws: StagedChangeError.nameTaken("n1", at: Endpoint(host: "h", port: 7101))) {
            try layout.members(after: [StagedChange(node: "n1", joining: joining(7))])
        }
    }

    @Test func theLastWordOnEachPropertyStands() {
        let first = StagedChange(node: "n1", standing: .leaving, weight: 2)
        #expect(
            first.merging(StagedChange(node: "n1", standing: .staying, zone: "b"))
                == StagedChange(node: "n1", standing: .staying, weight: 2, zone: "b"))
    }
}
