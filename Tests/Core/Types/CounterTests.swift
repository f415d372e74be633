// Counters, by the stories that counters have failed in.

import CoterieCausality
import CoterieTypes
import NIOCore
import Testing

@Suite struct CounterTests {
    private var a = Keeper(1, ReplicatedCounter.self)
    private var b = Keeper(2, ReplicatedCounter.self)
    private var c = Keeper(3, ReplicatedCounter.self)

    @Test mutating func additionsOfAllAreSummed() throws {
        try a.perform(.add(7))
        try b.perform(.add(-3))
        a.merge(b)
        try a.perform(.add(1))
        #expect(try a.value == 5)
    }

    /// INV 9.
    @Test mutating func aResetTakesWhatItSawAndAConcurrentAdditionStays() throws {
        try a.perform(.add(5))
        b.merge(a)
        try a.perform(.reset)
        try b.perform(.add(1))
        a.merge(b)
        b.merge(a)
        #expect(try a.value == 1)
        #expect(try b.value == 1)
    }

    /// INV 11: the answer of the first coordinator was lost, the second has not heard of it.
    @Test mutating func aRetryThroughAnotherReplicaCountsOnce() throws {
        try a.perform(.add(5), as: 1)
        try b.perform(.add(5), as: 1)
        c.merge(b)
        c.merge(a)
        #expect(try c.value == 5)
        #expect(try c.perform(.add(5), as: 1) == nil)
        try c.perform(.add(5), as: 2)
        #expect(try c.value == 10)
    }

    @Test mutating func manyAdditionsFoldIntoOne() throws {
        for number in 1 ... 1000 { try a.perform(.add(1), as: UInt64(number)) }
        b.merge(a)
        let before = a.object.encodedSize
        #expect(try a.fold())
        #expect(try a.value == 1000)
        #expect(a.object.siblings.count == 2)
        #expect(before > 14_000 && a.object.encodedSize < 100, "\(before), \(a.object.encodedSize)")
        b.merge(a)
        #expect(b.object == a.object)
        #expect(try !a.fold(), "there is nothing left to fold")
        for _ in 0 ..< 2 { try a.perform(.add(1)) }
        #expect(try a.fold())
        #expect(try a.value == 1002)
        #expect(a.object.siblings.count == 2)
    }

    /// Of a sum nobody can take a part.
    @Test mutating func aResetThatSawAPartOfWhatWasFoldedIsRefused() throws {
        for _ in 0 ..< 4 { try a.perform(.add(5)) }
        let seen = a.object.context
        for _ in 0 ..< 4 { try a.perform(.add(5)) }
        b.merge(a)
        try b.perform(.reset, seen: seen)
        #expect(try b.value == 20)
        #expect(try a.fold())
        c.merge(a)
        #expect(throws: TypeFault.refused(FoldOccasion.refusal)) { try c.perform(.reset, seen: seen) }
        try c.perform(.reset, seen: a.object.context)
        #expect(try c.value == 0)
    }

    /// INV 11: the first application was seen by a reset, and the answer was lost.
    @Test mutating func aRetryAfterAResetDoesNotCount() throws {
        try a.perform(.add(5), as: 1)
        b.merge(a)
        try b.perform(.reset)
        #expect(try b.perform(.add(5), as: 1) == nil)
        try c.perform(.add(5), as: 1)
        b.merge(c)
        c.merge(b)
        #expect(try b.value == 0 && c.value == 0)
        #expect(!ReplicatedCounter.isThere(b.object) && !b.object.isTombstone)
        #expect(try b.fold())
        #expect(b.object.isTombstone, "nobody has to remember it any more: \(b.object)")
    }

    @Test mutating func aFoldDoesNotUndoAResetThatDidNotSeeIt() throws {
        for _ in 0 ..< 4 { try a.perform(.add(5)) }
        b.merge(a)
        try b.perform(.reset)
        #expect(try a.fold())
        try a.perform(.add(1))
        b.merge(a)
        a.merge(b)
        #expect(try a.value == 1)
        #expect(a.object == b.object)
        #expect(a.object.siblings.count == 1, "the orphaned fold is gone: \(a.object)")
    }

    @Test mutating func aFoldDoesNotUndoADelete() throws {
        for _ in 0 ..< 4 { try a.perform(.add(5)) }
        b.merge(a)
        b.delete()
        #expect(try a.fold())
        a.merge(b)
        b.merge(a)
        #expect(try a.value == 0)
        #expect(a.object.isTombstone && b.object.isTombstone)
    }

    @Test mutating func ofAnOperationThatWasAppliedTwiceOneIsFolded() throws {
        try a.perform(.add(5), as: 1)
        try b.perform(.add(5), as: 1)
        a.merge(b)
        b.merge(a)
        for _ in 0 ..< 3 { try a.perform(.add(1)) }
        for _ in 0 ..< 4 { try b.perform(.add(1)) }
        a.merge(b)
        b.merge(a)
        #expect(try a.fold() && b.fold())
        a.merge(b)
        b.merge(a)
        #expect(try a.value == 12)
        #expect(a.object == b.object)
    }

    /// Operation 1 is applied at a and at b. While a folds its application and drops the other, a delete takes it away: to b its own
    /// is then the only one, and would be the anchor of additions that no delete has seen.
    @Test mutating func noFoldIsAnchoredOnWhatAnotherFoldDrops() throws {
        try a.perform(.add(5), as: 1)
        for _ in 0 ..< 3 { try a.perform(.add(1)) }
        let seenAtA = a.object.context
        for _ in 0 ..< 3 { try b.perform(.add(100)) }
        try b.perform(.add(5), as: 1)
        // The closing of b names the entry of this reset, and so no addition.
        try c.perform(.add(7), as: 2)
        b.merge(c)
        try b.perform(.reset, seen: c.object.context)
        allHearOfAll()
        #expect(try a.foldOneStep())
        allHearOfAll()
        #expect(try b.foldOneStep())
        // Each has the closing of b, and b all that they had by then: both closings are settled.
        a.merge(b)
        c.delete(seen: seenAtA)
        c.merge(b)
        b.merge(c)
        #expect(try a.foldOneStep() && b.foldOneStep())
        allHearOfAll()
        #expect(try b.value == 300)
        #expect(a.object == b.object && b.object == c.object)
    }

    private mutating func allHearOfAll() {
        for other in [b, c] { a.merge(other) }
        b.merge(a)
        c.merge(a)
    }

    @Test mutating func aSumThatNoEntryCanHoldIsNotFolded() throws {
        for _ in 0 ..< 4 { try b.perform(.add(-.max / 4)) }
        a.merge(b)
        for _ in 0 ..< 8 { try a.perform(.add(.max / 4)) }
        #expect(try a.value == .max / 4 * 4)
        #expect(try !a.fold(), "a sum that no entry can hold is not folded")
        for _ in 0 ..< 8 { try a.perform(.add(-.max / 4)) }
        #expect(try a.value == -.max / 4 * 4)
        #expect(try a.fold())
        #expect(try a.value == -.max / 4 * 4)
    }

    @Test func aBoundedCounterSellsWhatItHasOnce() throws {
        var a = Keeper(1, BoundedCounter.self)
        var b = Keeper(2, BoundedCounter.self)
        try a.perform(.add(10))
        try a.perform(.give(4, to: b.identity))
        b.merge(a)
        // Apart from here on.
        for _ in 0 ..< 6 { try a.perform(.take(1)) }
        for _ in 0 ..< 4 { try b.perform(.take(1)) }
        // It knows of four that the other one had; that they are sold, it has not heard.
        let gift = BoundedCounterOperation.spare(2, to: a.identity).canonicalBytes()
        let demand = [TypeDemand(b.identity, gift)]
        #expect(throws: TypeFault.demands("m1:1 has rights to 0 of 4 units, and 1 were asked for", demand)) {
            try a.perform(.take(1))
        }
        #expect(throws: TypeFault.self) { try b.perform(.take(1)) }
        #expect(throws: TypeFault.self) { try b.perform(.give(1, to: a.identity)) }
        a.merge(b)
        b.merge(a)
        #expect(try a.value.amount == 0)
        #expect(a.object == b.object && a.object.siblings.count == 2)
    }

    /// A life ends with a tail of its log, in which it had sold four; another owner had heard of that.
    @Test func rightsPassToTheNextLifeAndNothingIsSoldTwice() throws {
        var (a, b) = (Keeper(1, BoundedCounter.self), Keeper(2, BoundedCounter.self))
        try a.perform(.add(10))
        b.merge(a)
        let rest = a.object
        for _ in 0 ..< 4 { #expect(b.receive(try #require(try a.perform(.take(1)))) == .applied) }
        var next = a.reborn(with: rest)
        #expect(try !next.fold(), "something of the earlier life may still be under way")
        #expect(throws: TypeFault.self) { try next.perform(.take(1)) }
        // It claims what it knows of, and takes nothing before it has all that the others had with the claim.
        #expect(try next.fold(isSettled: false, isOver: true))
        #expect(throws: TypeFault.self) { try next.perform(.take(1)) }
        b.merge(next)
        next.merge(b)
        #expect(try next.fold(isOver: true))
        #expect(try next.value == BoundedCounterValue([.init(next.identity, 6)]))
        for _ in 0 ..< 6 { try next.perform(.take(1)) }
        #expect(throws: TypeFault.self) { try next.perform(.take(1)) }
        b.merge(next)
        #expect(try b.value.amount == 0)
    }
}
