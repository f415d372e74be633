// How one version of the layout follows another: moves begin, take effect one of each partition at a time, or are given up.

import CoteriePrimitives
import CoterieRing
import Testing

@Suite struct TransitionTests {
    /// Partition 0 on m1, m2; partition 1 on m2, m3; m4 joins and takes over slots of both, one in each; m1 takes m3's.
    private func begun() throws -> Layout {
        try Tiny.layout().beginning(
            [move(1, 1, to: 1), move(0, 0, to: 4), move(1, 0, to: 4)], members: makeMembers(4))
    }

    private func move(_ partition: UInt16, _ slot: Int, to member: UInt32) -> SlotMove {
        SlotMove(partition: PartitionIndex(partition), slot: slot, to: MemberNumber(member))
    }

    private func group(_ partition: UInt16, _ n: UInt8) -> Group { Group(partition: PartitionIndex(partition), n: n) }

    private func numbers(_ members: [MemberNumber]) -> [UInt32] { members.map(\.rawValue) }

    @Test func aTransitionLeavesTheOwnersAndNamesSuccessors() throws {
        let layout = try begun()
        layout.checkInvariants()
        #expect(layout.epoch == Epoch(2))
        #expect(numbers(layout.owners) == [1, 2, 2, 3])
        #expect(layout.moves == [move(0, 0, to: 4), move(1, 0, to: 4), move(1, 1, to: 1)])
        #expect(layout.successor(of: PartitionIndex(0), slot: 0) == MemberNumber(4))
        #expect(layout.successor(of: PartitionIndex(0), slot: 1) == nil)
        #expect(layout.nextMember == MemberNumber(5))
        #expect(layout.dropped.isEmpty)
    }

    @Test func slotsOfOnePartitionAreHandedOverOneAfterTheOther() throws {
        let layout = try begun()
        #expect(layout.successor(of: PartitionIndex(1), slot: 0) == MemberNumber(4))
        #expect(layout.successor(of: PartitionIndex(1), slot: 1) == nil)
        let second = layout.finalising()
        second.checkInvariants()
        #expect(second.epoch == Epoch(3))
        #expect(numbers(second.owners) == [4, 2, 4, 3])
        #expect(second.moves == [move(1, 1, to: 1)])
        #expect(second.successor(of: PartitionIndex(1), slot: 1) == MemberNumber(1))
        #expect(
            second.dropped == [
                DroppedSlot(partition: PartitionIndex(0), slot: 0, member: MemberNumber(1)),
                DroppedSlot(partition: PartitionIndex(1), slot: 0, member: MemberNumber(2)),
            ])
        let third = second.finalising()
        third.checkInvariants()
        #expect(numbers(third.owners) == [4, 2, 4, 1])
        #expect(third.moves.isEmpty)
        #expect(third.dropped == [DroppedSlot(partition: PartitionIndex(1), slot: 1, member: MemberNumber(3))])
        #expect(third.aborting().dropped.isEmpty)
    }

    /// It never learns that it was dropped: the next version waits for all others in its place.
    @Test func whoIsDeclaredLostLeavesItsFencesToTheNextVersion() throws {
        let second = try begun().finalising()
        let fences = [DroppedSlot(partition: PartitionIndex(1), slot: 0, member: MemberNumber(2))]
        let aborted = try second.aborting(lost: [MemberNumber(2)])
        aborted.checkInvariants()
        #expect(aborted.dropped == fences && aborted.moves.isEmpty)
        #expect(aborted.member(MemberNumber(2))?.standing == .lost)
        #expect(try Layout(decoding: aborted.encoded()) == aborted)
        #expect(throws: LayoutError.self, "too few are left") {
            try second.aborting(lost: [1, 2, 3].map { MemberNumber($0) })
        }
        // Once only.
        #expect(try aborted.beginning([], members: aborted.members).dropped.isEmpty)
        // But where another one is lost before it has learnt this, all would wait for it.
        #expect(try aborted.aborting(lost: [MemberNumber(4)]).dropped == fences)

        let third = second.finalising()
        var members = third.members
        members[2].standing = .lost
        let declared = try third.beginning([move(0, 1, to: 1)], members: members)
        declared.checkInvariants()
        #expect(declared.dropped == third.dropped)
    }

    /// Who has most to do first, then spread over the ring.
    @Test func ofManyPartitionsSomeHandOverAtATime() throws {
        let layout = try makeLayout(members: makeMembers(2), partitions: 8, replicas: 2)
        let moves = (0 ..< 8).map { move($0, 0, to: 3) } + [move(5, 1, to: 4)]
        var next = try layout.beginning(moves, members: makeMembers(4), partitionsAtOnce: 3)
        var course: [[UInt16]] = []
        while !next.moves.isEmpty {
            next.checkInvariants()
            #expect(try Layout(decoding: next.encoded()) == next)
            course.append(next.partitions.filter { next.handover(in: $0) != nil }.map(\.rawValue))
            next = next.finalising()
            #expect(next.dropped.map(\.partition.rawValue) == course.last)
        }
        #expect(course == [[0, 4, 5], [1, 2, 6], [3, 5, 7]])
        #expect(next.partitionsAtOnce == nil)
    }

    /// Where it makes no difference it is not said: then releases that know nothing of it can read the layout.
    @Test func aLimitOfPartitionsAtOnceIsWrittenOnlyWhereItLimits() throws {
        let moves = [move(0, 0, to: 4), move(1, 0, to: 4)]
        let one = try Tiny.layout().beginning(moves, members: makeMembers(4), partitionsAtOnce: 1)
        #expect(hex(one.encoded()).hasSuffix("7001"))
        #expect(one.finalising().partitionsAtOnce == nil && one.aborting().partitionsAtOnce == nil)
        let both = try Tiny.layout().beginning(moves, members: makeMembers(4), partitionsAtOnce: 2)
        #expect(try both == Tiny.layout().beginning(moves, members: makeMembers(4)))
        #expect(hex(both.encoded()).hasSuffix("6805"))
        let error = #expect(throws: LayoutError.badPartitionsAtOnce(2, moving: 2)) {
            try Layout(decoding: #require(bytesOf(String(hex(one.encoded()).dropLast(4)) + "7002")))
        }
        #expect(
            error?.description
                == "2 partitions are to hand slots over at a time, of 2; it is at least 1, and said only where it is fewer "
                + "than all")
        #expect(throws: LayoutError.badPartitionsAtOnce(0, moving: 2)) {
            try Tiny.layout().beginning(moves, members: makeMembers(4), partitionsAtOnce: 0)
        }
    }

    @Test func aGroupIsHandedOverOnlyIfTheSlotIsOneOfItsOwn() throws {
        let layout = try begun().finalising()
        #expect(layout.handover(in: group(1, 2)) == move(1, 1, to: 1))
        #expect(layout.handover(in: group(1, 1)) == nil)
        #expect(numbers(layout.holders(of: group(1, 2))) == [4, 3, 1])
        #expect(numbers(layout.holders(of: group(1, 1))) == [4])
        #expect(numbers(layout.holders(of: group(0, 2))).sorted() == [2, 4])
    }

    @Test func anAbortKeepsWhatWasHandedOverAndWhoWasToLeaveStays() throws {
        var members = makeMembers(4)
        members[1].standing = .leaving
        members[2].standing = .leaving
        let layout = try Tiny.layout().beginning(
            [move(0, 1, to: 4), move(1, 0, to: 4), move(1, 1, to: 1)], members: members)
        let aborted = layout.finalising().aborting()
        aborted.checkInvariants()
        #expect(aborted.epoch == Epoch(4))
        #expect(numbers(aborted.owners) == [1, 4, 4, 3])
        #expect(aborted.moves.isEmpty && aborted.dropped.isEmpty)
        // m2 has handed over all that it had, m3 nothing.
        #expect(aborted.members.map(\.standing) == [.staying, .leaving, .staying, .staying])
        #expect(numbers(aborted.departed) == [2])
        #expect(numbers(aborted.dismissing().members.map(\.number)) == [1, 3, 4])
    }

    @Test func aMemberGoesWhenItOwnsNothingAndItsNumberIsNeverGivenAgain() throws {
        var members = makeMembers(4)
        members[3].standing = .leaving
        let joined = try Tiny.layout().beginning([move(1, 0, to: 4)], members: makeMembers(4)).finalising()
        let leaving = try joined.beginning([move(1, 0, to: 2)], members: members)
        #expect(leaving.departed.isEmpty)
        #expect(leaving.dismissing().members.count == 4)
        let left = leaving.finalising()
        #expect(numbers(left.departed) == [4])
        let gone = left.dismissing()
        gone.checkInvariants()
        #expect(gone.members.count == 3)
        #expect(gone.nextMember == MemberNumber(5))
        #expect(throws: LayoutError.memberNumberUsed(MemberNumber(4), name: "n4", next: MemberNumber(5))) {
            try gone.beginning([], members: makeMembers(4))
        }
    }

    @Test func bucketTypesAreAddedWhileSlotsAreHandedOver() throws {
        let layout = try begun()
        let more = layout.bucketTypes + [BucketType(name: "carts", n: 2, kind: .set)]
        let next = try layout.changing(bucketTypes: more)
        next.checkInvariants()
        #expect(next.bucketType(named: "carts")?.n == 2)
        #expect(next.moves == layout.moves)
        #expect(next.epoch == Epoch(3))
        #expect(throws: LayoutError.bucketTypeMissing("default")) {
            try layout.changing(bucketTypes: Array(more.dropFirst()))
        }
        let wider = more.map { $0.name == "fast" ? BucketType(name: "fast", n: 2, kind: $0.kind) : $0 }
        #expect(throws: LayoutError.bucketTypeChanged("fast", n: 1, kind: "lww")) {
            try layout.changing(bucketTypes: wider)
        }
    }

    @Test func aWrongTransitionIsRefusedWithTheReason() throws {
        func text(_ moves: [SlotMove], from layout: Layout? = nil, members: [Member] = makeMembers(4)) throws -> String
        {
            let layout = try layout ?? Tiny.layout()
            do throws(LayoutError) {
                _ = try layout.beginning(moves, members: members)
                return "no error"
            } catch {
                return error.description
            }
        }
        let distinct = "; a partition's slots are on distinct members"
        #expect(
            try text([move(0, 0, to: 2)])
                == "slot 0 of partition 0 is to be handed over to m2, which has or gets another slot of it" + distinct)
        #expect(
            try text([move(0, 0, to: 4), move(0, 1, to: 4)])
                == "slot 1 of partition 0 is to be handed over to m4, which has or gets another slot of it" + distinct)
        #expect(
            try text([move(0, 0, to: 9)])
                == "slot 0 of partition 0 is to be handed over to m9, which is no member that stays")
        #expect(
            try text([move(0, 0, to: 3), move(0, 0, to: 4)])
                == "slot 0 of partition 0 is to be handed over to two members; a slot has one successor")
        #expect(
            try text([move(2, 0, to: 3)]) == "the layout speaks of slot 0 of partition 2, which does not exist")
        #expect(
            try text([move(0, 2, to: 3)]) == "the layout speaks of slot 2 of partition 0, which does not exist")
        #expect(
            try text([], from: begun()) == "a transition is under way: layout 2 has 3 slots to hand over; "
                + "the next begins when it has ended or is aborted")
        #expect(
            try text([], members: makeMembers(2))
                == "member n3 is left out; a member leaves by handing its slots over")
        var members = makeMembers(3)
        members[0].standing = .leaving
        members[1].standing = .lost
        #expect(
            try text([], members: members)
                == "2 replicas need at least 2 members that stay, because a partition's slots are on distinct members; "
                + "1 would stay")
    }

    @Test func allVoteUpToSevenElseSevenSpreadOverTheZones() throws {
        #expect(numbers(try makeLayout(members: makeMembers(7)).voters) == [1, 2, 3, 4, 5, 6, 7])
        #expect(numbers(try makeLayout(members: makeMembers(9)).voters) == [1, 2, 3, 4, 5, 6, 7])
        let zoned = try makeLayout(members: makeMembers(12, zone: { "z\($0 / 4)" }))
        #expect(numbers(zoned.voters) == [1, 2, 3, 5, 6, 9, 10])
        var members = makeMembers(12, zone: { "z\($0 / 4)" })
        members[0].standing = .lost
        members[4].standing = .leaving
        #expect(numbers(try zoned.beginning([], members: members).voters) == [2, 3, 4, 6, 7, 9, 10])
    }
}
