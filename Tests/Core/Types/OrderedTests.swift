// The built-in types when an ordered identity mints, and the rights of a bounded counter.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@Suite struct OrderedTypeTests {
    @Test func aPlainPutThatAnOrderedOneMissedWins() throws {
        var (a, b) = (Keeper(2, LastWriterWins.self), Keeper(1, LastWriterWins.self))
        try a.perform(Content("first"), at: 1_000)
        b.merge(a)
        try b.perform(Content("plain"), at: 500)
        try a.order(Content("ordered"), at: 8_000)
        try a.order(Content("ordered again"), at: 9_000)
        #expect(try a.value == Content("ordered again", written: HybridTime(milliseconds: 9_000)))
        let payload = a.object.siblings[0].payload
        #expect(Content.omittingValue(of: payload).flatMap(Content.rank(in:)) == HybridTime(milliseconds: 1_000))
        a.merge(b)
        #expect(try a.value?.value == "plain")
    }

    @Test func aClientCannotSendARank() throws {
        var a = Keeper(1, LastWriterWins.self)
        try a.order(Content("ordered"), at: 9_000)
        try a.perform(try Content(decoding: a.object.siblings[0].payload), at: 5)
        #expect(Content.rank(in: a.object.siblings[0].payload) == HybridTime(milliseconds: 9_000, logical: 1))
    }

    @Test(arguments: [1_000, 2_000 as Int64])
    func soDoesAPlainAssignmentEvenOfTheSameRank(clock: Int64) throws {
        var (a, b) = (Keeper(2, ReplicatedRegister.self), Keeper(1, ReplicatedRegister.self))
        try a.perform("first", at: 1_000)
        try b.perform("plain", at: clock)
        try a.order("ordered", at: 9_000)
        a.merge(b)
        #expect(try a.value == "plain")
    }

    @Test func onlyAdditionsToCountersKeepTheirIDs() {
        func update<T: ReplicatedType>(_ type: T.Type, _ operation: T.Operation) -> MapOperation.Update {
            MapOperation.Update(Field("f", type), operation.canonicalBytes())
        }
        func keeps(_ updates: MapOperation.Update..., removes: [Field] = []) -> Bool {
            ReplicatedMap.traits(of: MapOperation(removes: removes, updates: updates)).keepsID
        }
        let add = update(ReplicatedCounter.self, .add(1))
        #expect(keeps(add) && keeps(add, update(ReplicatedMap.self, MapOperation(updates: [add]))))
        #expect(!keeps() && !keeps(update(ReplicatedCounter.self, .reset)) && !keeps(add, removes: [add.field]))
        #expect(!keeps(add, update(ReplicatedMaximum.self, 1)))
        #expect(!BoundedCounter.traits(of: .add(1)).keepsID)
    }

    @Test func orderedAdditionsAreFoldedWhileMoreCome() throws {
        var a = Keeper(1, ReplicatedCounter.self)
        for _ in 0 ..< 3 {
            for _ in 0 ..< 20 { try a.order(.add(1)) }
            #expect(try a.fold() && a.object.siblings.count == 2)
        }
        #expect(try a.value == 60)
        let occasion = FoldOccasion(
            minter: a.identity, closedBefore: 0, isSettled: { _ in true }, isOver: { _ in true })
        #expect(!occasion.mayFold(a.identity.ordered), "a user's type may take it for finished")
    }

    @Test func orderedOffersAreFoldedAndARemovalStillTakesThem() throws {
        var (a, b) = (Keeper(1, ReplicatedMaximum.self), Keeper(2, ReplicatedMaximum.self))
        for number in (1 ... 20 as ClosedRange<Int64>).reversed() { try a.order(number) }
        #expect(try a.foldOneStep())
        b.merge(a)
        b.delete()
        try a.order(2)
        #expect(try a.foldOneStep())
        #expect(try a.value == 20 && a.object.siblings.count == 3)
        a.merge(b)
        #expect(try a.value == 2)
    }

    @Test func orderedAdditionsAreFoldedWhileAnOwnerIsAway() throws {
        var a = Keeper(1, ReplicatedCounter.self)
        func fold() throws -> Bool {
            // The next one is minted already, and has not seen the exclusion.
            let outage = Outage(
                minter: a.identity, absent: [MemberNumber(3)], nextOrdered: a.orderedCounter + 2,
                isSettled: { _ in true })
            return try a.write(ReplicatedCounter.fold(a.object, during: outage))
        }
        for _ in 0 ..< 5 { try a.order(.add(1)) }
        #expect(try fold())
        for _ in 0 ..< 3 {
            for _ in 0 ..< 20 { try a.order(.add(1)) }
            while try fold() {}
        }
        #expect(try a.value == 65)
        #expect(a.object.siblings.count == 9, "six from before, the exclusion, a fold and its anchor")
    }
}

@Suite struct RightsTests {
    private typealias Owner = Keeper<BoundedCounter>

    private func owners() -> (Owner, Owner, Owner) {
        var all = (1 ... 3).map { Keeper($0, BoundedCounter.self) }
        for at in all.indices { all[at].otherOwners = all.map(\.identity).filter { $0 != all[at].identity } }
        return (all[0], all[1], all[2])
    }

    private func demands(of body: () throws -> Void) -> [TypeDemand] {
        guard case .demands(_, let demands)? = #expect(throws: TypeFault.self, performing: body) else { return [] }
        return demands
    }

    /// A step of an owner that inherits from member 3, which has left.
    private func inherit(_ owner: inout Owner, isHeir: Bool = true) throws -> Bool {
        let occasion = FoldOccasion.inTheEnd(minter: owner.identity, isHeir: isHeir) { $0 == MemberNumber(3) }
        return try owner.write(BoundedCounter.fold(owner.object, occasion))
    }

    @Test func anAdditionIsSharedAndAShareOutlivesARestart() throws {
        var (a, b, c) = owners()
        try a.perform(.add(11))
        #expect(try a.value.rights == [.init(a.identity, 5), .init(b.identity, 3), .init(c.identity, 3)])
        b.merge(a)
        try b.perform(.take(3))
        c = c.reborn(with: b.object)
        #expect(try c.fold(isOver: true))
        try c.perform(.take(3))
        #expect(try c.value.rights == [.init(a.identity, 5)])
    }

    @Test func orderedCommandsShareOneAccountThatNobodyInherits() throws {
        var (a, b) = (Keeper(1, BoundedCounter.self), Keeper(2, BoundedCounter.self))
        try a.order(.add(5))
        try a.order(.take(1))
        b.merge(a)
        try b.order(.take(3))
        var next = a.reborn(with: b.object)
        #expect(try !next.fold(isOver: true))
        #expect(try next.value.rights == [.init(BoundedCounter.orderedAccount, 1)])
        try next.order(.take(1))
        guard case .refused? = #expect(throws: TypeFault.self, performing: { try next.order(.take(1)) }) else {
            Issue.record("it is sold out")
            return
        }
    }

    @Test func rightsPassBetweenTheAccountAndTheOwners() throws {
        var (a, b, c) = owners()
        try a.perform(.add(11))
        c.merge(a)
        let asked = demands { try c.order(.take(2)) }
        #expect(asked.map(\.replica) == [c.identity, a.identity, b.identity])
        try c.perform(BoundedCounterOperation(decoding: try #require(asked.first).operation, as: "a demand"))
        try c.order(.take(1))
        let back = demands { try c.perform(.take(2)) }
        #expect(back.map(\.replica) == [a.identity, b.identity, c.identity.ordered])
        b.merge(c)
        try b.order(BoundedCounterOperation(decoding: try #require(back.last).operation, as: "a demand"))
        c.merge(b)
        try c.perform(.take(2))
        #expect(try c.value.rights == [.init(a.identity, 5), .init(b.identity, 3)])
    }

    @Test func anOwnerSparesWhatItStillHas() throws {
        var (a, b, _) = owners()
        try a.perform(.add(3))
        #expect(try a.perform(.spare(5, to: b.identity)) != nil)
        #expect(try a.perform(.spare(5, to: b.identity)) == nil)
        b.merge(a)
        try b.perform(.take(2))
    }

    @Test func onlyAMajoritySaysSoldOut() {
        let occasion = Occasion(minter: owners().0.identity, now: WallTime(milliseconds: 0), hasReadMajority: false)
        #expect(throws: TypeFault.behind(VersionVector())) {
            try BoundedCounter.apply(.take(1), to: CausalObject(), occasion)
        }
    }

    @Test func theRightsOfAFormerOwnerPassToOneHeir() throws {
        var (a, b, c) = owners()
        try a.perform(.add(9))
        b.merge(a)
        #expect(try !inherit(&b, isHeir: false))
        #expect(try inherit(&a))
        // The first owner changes, and the former owner returns, before the claim has led to anything.
        b.merge(a)
        c.merge(a)
        #expect(try !inherit(&b))
        #expect(throws: TypeFault.self) { try c.perform(.take(1)) }
        var withdrawing = a
        #expect(try inherit(&a))
        #expect(try a.value.rights == [.init(a.identity, 6), .init(b.identity, 3)])

        #expect(try inherit(&withdrawing, isHeir: false))
        c.merge(withdrawing)
        try c.perform(.take(3))
    }
}
