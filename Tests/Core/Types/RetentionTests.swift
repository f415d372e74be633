// Operation ids that clients make up are recognised for a day, and then folded.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@Suite struct RetentionTests {
    private var a = Keeper(1, ReplicatedCounter.self)
    private var round: UInt64 = 1
    private static let hour: Int64 = 3_600_000

    /// Folds at a time, for so many rounds.
    private mutating func fold(at time: Int64, rounds: Int = 2, maxObjectBytes: Int = 20 << 20) throws {
        for _ in 0 ..< rounds {
            round += 1
            while true {
                var occasion = FoldOccasion(
                    minter: a.identity, closedBefore: round, isSettled: { _ in true }, isOver: { _ in true })
                occasion.retention = IDRetention(
                    of: a.object, maxObjectBytes: maxObjectBytes, now: WallTime(milliseconds: time), round: round)
                guard try a.write(ReplicatedCounter.fold(a.object, occasion)) else { break }
            }
        }
    }

    /// A round far in the future comes from a text such as `order/17@20270105`.
    @Test(arguments: [0, 20_270_105] as [UInt64])
    mutating func anIDIsRecognisedForADayAndThenFolded(idRound: UInt64) throws {
        for number in 1 ... 100 as ClosedRange<UInt64> { try a.perform(.add(1), as: number, in: idRound) }
        try fold(at: 0)
        try fold(at: 24 * Self.hour - 1)
        #expect(try a.perform(.add(1), as: 1, in: idRound) == nil)
        try fold(at: 24 * Self.hour, rounds: 1)
        #expect(try a.perform(.add(1), as: 1, in: idRound) == nil, "a retry may wait in a hint until its round closes")
        try fold(at: 24 * Self.hour)
        #expect(try a.value == 100 && a.object.siblings.count == 3, "a fold, its anchor and an expiry: \(a.object)")
    }

    @Test mutating func aCounterInDailyUseStaysBounded() throws {
        for hour in 0 ..< 96 as Range<UInt64> {
            for number in 0 ..< 3 as Range<UInt64> { try a.perform(.add(1), as: 3 * hour + number, in: 0) }
            try fold(at: Int64(hour) * Self.hour)
            #expect(try a.perform(.add(1), as: 3 * (max(hour, 23) - 23), in: 0) == nil, "hour \(hour)")
        }
        // The ids of 27 hours at most, nine stamps, and what a fold leaves.
        #expect(try a.value == 288 && a.object.siblings.count <= 81 + 9 + 3, "\(a.object.siblings.count)")
    }

    @Test mutating func aCrowdedKeyKeepsIDsForTenMinutes() throws {
        for number in 1 ... 100 as ClosedRange<UInt64> { try a.perform(.add(1), as: number, in: 0) }
        try fold(at: 0, maxObjectBytes: 4_000)
        try fold(at: 599_999, maxObjectBytes: 4_000)
        #expect(try a.perform(.add(1), as: 1, in: 0) == nil)
        try fold(at: 600_000, maxObjectBytes: 4_000)
        #expect(try a.value == 100 && a.object.siblings.count == 3)
    }

    @Test mutating func theIDsThatResetsRememberExpireToo() throws {
        for hour in 0 ..< 96 as Range<UInt64> {
            try a.perform(.add(1), as: hour, in: 0)
            try a.perform(.reset)
            try fold(at: Int64(hour) * Self.hour)
        }
        #expect(try a.perform(.add(1), as: 75, in: 0) == nil)
        #expect(try a.perform(.add(1), as: 60, in: 0) != nil)
        try a.perform(.reset)
        try fold(at: 96 * Self.hour)
        try fold(at: 120 * Self.hour)
        #expect(a.object.isTombstone, "\(a.object)")
    }

    /// The fallback knows nothing of the key, and its copy has the least dot. It is an owner later.
    @Test mutating func aLateRetryDoesNotTakeAnAnchor() throws {
        a = Keeper(2, ReplicatedCounter.self)
        for number in 1 ... 10 as ClosedRange<UInt64> { try a.perform(.add(100), as: number, in: 0) }
        try fold(at: 0)
        try fold(at: 24 * Self.hour)
        let owner = a
        a = Keeper(1, ReplicatedCounter.self)
        try a.perform(.add(100), as: 10, in: 0)
        for _ in 0 ..< 4 { try a.perform(.add(1)) }
        a.merge(owner)
        for day in 2 ... 3 as ClosedRange<Int64> {
            try a.perform(.add(1))
            try fold(at: day * 24 * Self.hour)
        }
        for _ in 0 ..< 4 { try a.perform(.add(1)) }
        try fold(at: 96 * Self.hour)
        #expect(try a.value == 1_010)
    }

    @Test mutating func aDateAloneIsNoCounterToClients() throws {
        for number in 1 ... 10 as ClosedRange<UInt64> { try a.perform(.add(1), as: number, in: 0) }
        try fold(at: 0)
        let dates = a.object.keeping(a.object.siblings.filter(ReplicatedCounter.isBookkeeping))
        #expect(!ReplicatedCounter.isAllBookkeeping(a.object))
        #expect(dates.siblings.count == 1 && ReplicatedCounter.isAllBookkeeping(dates))
    }
}
