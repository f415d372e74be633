// What a plan says of a transition, and what it refuses.

import CoteriePrimitives
import CoterieRing
import Testing

@Suite struct PlanTests {
    private func members(_ count: Int, _ changed: [Int: Member.Standing] = [:], zones: Int = 1) -> [Member] {
        var members = makeMembers(count, zone: { zones == 1 ? Member.defaultZone : "z\($0 % zones)" })
        for (index, standing) in changed { members[index].standing = standing }
        return members
    }

    @Test func aPlanLeadsToABalancedLayoutWithoutWhoLeaves() throws {
        let layout = try makeLayout(members: members(6))
        let plan = try Plan(of: layout, members: members(8, [1: .leaving]))
        #expect(plan.next.epoch == Epoch(2))
        #expect(plan.next.moves.count == plan.leastMoves)
        #expect(plan.after.members.map(\.number.rawValue) == [1, 3, 4, 5, 6, 7, 8])
        #expect(plan.after.moves.isEmpty)
        let report = plan.report(sizes: PlanSizes(bytesPerSlot: 1_000_000, bytesPerSecond: 10_000_000))
        #expect(report.moves == plan.leastMoves)
        #expect(report.bytes == report.moves * 1_000_000)
        #expect(report.members.map(\.change) == [.stays, .leaves, .stays, .stays, .stays, .stays, .joins, .joins])
        #expect(report.members.map(\.takes).reduce(0, +) == report.moves)
        #expect(report.members.map(\.gives).reduce(0, +) == report.moves)
        #expect(report.transfers.map(\.slots).reduce(0, +) == report.moves)
        for member in report.members {
            #expect(member.slotsAfter == member.slotsBefore + member.takes - member.gives)
            #expect(abs(Double(member.slotsAfter) - member.share) <= 1)
        }
        // A new member takes its 110 slots at 10 a second, whatever the steps.
        #expect((11_000 ... 20_000).contains(try #require(report.milliseconds)))
    }

    @Test func aSlotThatIsHandedOverNeedsBothZonesMeanwhile() throws {
        let layout = try makeLayout(members: members(6, zones: 3))
        #expect(try Plan(of: layout, members: members(9, zones: 3)).report().zones.allSatisfy { $0.during == 0 })
        // With two zones a partition has a majority in one of them, or is about to.
        let two = try makeLayout(members: members(4, zones: 2))
        let zones = try Plan(of: two, members: members(6, zones: 2)).report().zones
        #expect(zones.map { $0.before }.reduce(0, +) == 256)
        #expect(zones.map { $0.after }.reduce(0, +) == 256)
        // Slot 0 on z0, 1 and 2 on z1; slot 1 goes to z0: while it does, z0 alone can take the quorum away.
        let small = try Layout(
            clusterName: "c", hashKey: HashKey(0, 0), epoch: Epoch(1), partitionCount: 1, replicas: 3,
            members: members(4, zones: 2), bucketTypes: [BucketType(name: "default", n: 3, kind: .siblings)],
            owners: [1, 2, 4].map { MemberNumber($0) })
        #expect(["z0", "z1"].map { small.partitionsWithoutQuorum(ifFails: $0) } == [0, 1])
        let moving = try small.beginning(
            [SlotMove(partition: PartitionIndex(0), slot: 1, to: MemberNumber(3))], members: small.members)
        #expect(["z0", "z1"].map { moving.partitionsWithoutQuorum(ifFails: $0) } == [1, 1])
        #expect(["z0", "z1"].map { moving.finalising().partitionsWithoutQuorum(ifFails: $0) } == [1, 0])
    }

    @Test func aLostMemberIsRebuiltWhereAMajorityIsLeft() throws {
        let layout = try makeLayout(members: members(5))
        let report = try Plan(of: layout, members: members(5, [2: .lost])).report()
        #expect(report.transfers.allSatisfy { $0.isRebuild && $0.from == "n3" })
        #expect(report.notes.contains { $0.hasPrefix("what 5") && $0.contains("n=1 is lost") }, "\(report.notes)")
        let two = members(6, [2: .lost, 3: .lost])
        let error = #expect(throws: PlanError.self) { try Plan(of: layout, members: two) }
        #expect(error?.description.contains("acknowledged writes may be lost for n=2 in ") == true)
        #expect(error?.description.hasSuffix("or accept the loss (--accept-loss)") == true)
        #expect(try Plan(of: layout, members: two, acceptingLoss: true).report().notes.count >= 3)
    }

    @Test func aSecondTransitionWaits() throws {
        let layout = try makeLayout(members: members(4))
        let first = try Plan(of: layout, members: members(5))
        #expect(throws: PlanError.layout(.transitionUnderWay(Epoch(2), moves: first.next.moves.count))) {
            try Plan(of: first.next, members: members(6))
        }
    }

    @Test func withTheSameMembersNothingMoves() throws {
        let layout = try makeLayout(members: members(5))
        let plan = try Plan(of: layout, members: layout.members)
        #expect(plan.next.moves.isEmpty)
        #expect(plan.report().steps == 0)
        #expect(plan.report().transfers.isEmpty)
    }
}
