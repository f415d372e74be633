// Keys of Redis' clients, where several owners write to them at once.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@Suite struct RedisTests {
    /// Else each new key would take the place of one that waits to be folded.
    @Test func aKeyWithoutAnythingIsNotWorthFolding() {
        let minter = ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 1))
        #expect(!RedisUnion.isWorthFolding(CausalObject(), by: minter, entries: 1))
        #expect(!RedisUnion.isHandedBack(CausalObject()) { _ in true })
    }

    private var a = Keeper(1, RedisUnion.self)
    private var b = Keeper(2, RedisUnion.self)

    private func add(_ number: Int64) -> RedisOperation { .add(RedisNumber(number), to: .string, isWhole: true) }

    private func content(_ keeper: Keeper<RedisUnion>, at time: Int64 = 0) throws -> RedisValue.Content {
        try keeper.value.content(at: WallTime(milliseconds: time))
    }

    /// An owner looks again at what a client has looked at before it wrote.
    @Test mutating func aGuardIsWhatTheOwnerFinds() throws {
        func scores(_ score: Double, _ rule: RedisOperation.Guard) -> RedisOperation {
            .guarded(rule, .scores([RedisScore("m", score), RedisScore("n", 1)]))
        }
        try a.perform(scores(5, .absent))
        let seen = a.object.context
        #expect(throws: TypeFault.unmet(.absent, RedisUnion.Refusal.disallowed)) { try a.perform(scores(3, .greater)) }
        #expect(try content(a) == .sortedSet([RedisScore("n", 1), RedisScore("m", 5)]))
        try a.perform(scores(7, [.greater, .present]))
        #expect(try content(a) == .sortedSet([RedisScore("n", 1), RedisScore("m", 7)]))
        #expect(throws: TypeFault.unmet(.modified, RedisUnion.Refusal.changed)) {
            try a.perform(.guarded(.unchanged, .remove), seen: seen)
        }
        try a.perform(.guarded(.unchanged, .remove), seen: a.object.context)
        #expect(try content(a) == .nothing)
    }

    /// INV 9: the other owner goes on with its sum, of which the removal had seen a part.
    @Test(arguments: [RedisOperation.remove, .assign("100")])
    mutating func anAdditionSurvivesWhatHasNotSeenItAndNothingElseDoes(_ reset: RedisOperation) throws {
        try a.perform(add(5))
        b.merge(a)
        try b.perform(reset)
        try a.perform(add(1))
        a.merge(b)
        b.merge(a)
        let expected: ByteBuffer = reset == .remove ? "1" : "101"
        #expect(try content(a) == .string(expected))
        #expect(a.object == b.object)
        // And again, over what is left.
        try b.perform(.remove)
        try a.perform(add(2))
        a.merge(b)
        #expect(try content(a) == .string("2"))
    }

    @Test mutating func whatWasTakenIsForgottenByWhoseItWas() throws {
        try a.perform(add(5))
        b.merge(a)
        try b.perform(.remove)
        #expect(b.object.siblings.count == 1 && !RedisUnion.isThere(b.object))
        #expect(try !b.fold(), "it does not know whether the other one went on")
        a.merge(b)
        #expect(RedisUnion.isHandedBack(a.object) { $0 == a.identity.member })
        #expect(!RedisUnion.isHandedBack(a.object) { $0 == b.identity.member })
        #expect(try a.fold())
        #expect(a.object.isTombstone)
    }

    @Test mutating func aCounterStaysSmall() throws {
        for _ in 0 ..< 1_000 {
            try a.perform(add(1))
            b.merge(a)
            try b.perform(add(1))
            a.merge(b)
        }
        #expect(try content(a) == .string("2000"))
        #expect(a.object.siblings.count == 2)
    }

    @Test mutating func ofConcurrentLifetimesTheLongestCountsAndNoneIsLonger() throws {
        try a.perform(.assign("x"))
        b.merge(a)
        try a.perform(.setLifetime(WallTime(milliseconds: 100)))
        try b.perform(.setLifetime(WallTime(milliseconds: 200)))
        var both = a
        both.merge(b)
        #expect(try content(both, at: 150) == .string("x") && content(both, at: 200) == .nothing)
        try b.perform(.setLifetime(nil))
        a.merge(b)
        #expect(try content(a, at: .max) == .string("x"))
    }

    /// A lifetime is that of the string it was given to.
    @Test mutating func aStringThatIsAssignedMeanwhileIsNotEnded() throws {
        try a.perform(.assign("x"), at: 1)
        b.merge(a)
        try a.perform(.setLifetime(WallTime(milliseconds: 100)), at: 2)
        try b.perform(.assign("y"), at: 3)
        a.merge(b)
        #expect(try content(a, at: 1_000) == .string("y"))
        #expect(a.object.siblings.count == 1)
    }

    /// An end that one owner has noticed takes nothing with it that another one added.
    @Test mutating func whatIsAddedWhileAKeyEndsStays() throws {
        try a.perform(.addMembers(ElementList("x")))
        try a.perform(.setLifetime(WallTime(milliseconds: 100)))
        b.merge(a)
        try a.perform(.addMembers(ElementList("y")), at: 150)
        #expect(try content(a, at: 1_000) == .set(["y"]))
        b.merge(a)
        #expect(try content(b, at: 1_000) == .set(["y"]))
    }

    @Test mutating func ofSeveralFirstWritesOneFamilyIsShownEverywhere() throws {
        try a.perform(.addMembers(ElementList("m")))
        try b.perform(.fields([RedisPair("f", "v")]))
        a.merge(b)
        b.merge(a)
        #expect(a.object == b.object)
        #expect(try content(a) == .hash([RedisPair("f", "v")]))
        #expect(throws: TypeFault.refused(RedisUnion.Refusal.wrongType)) {
            try a.perform(.addMembers(ElementList("n")))
        }
        // The next write of the family that is shown takes the other one away.
        try a.perform(.fields([RedisPair("g", "w")]))
        try a.perform(.take(ElementList("f", "g"), from: .hash))
        #expect(try content(a) == .nothing)
    }

    @Test(
        arguments: [
            ("10", "10"), ("-0.50", "-0.5"), ("+3", "3"), ("5.0e3", "5000"), ("1e-17", "0.00000000000000001"),
            ("1e-18", "0"), (".5", "0.5"), ("9223372036854775807.5", "9223372036854775807.5"), ("1e19", nil), ("", nil),
            ("-", nil), ("1.2.3", nil), ("1e", nil), ("0x10", nil), (" 1", nil), ("1e99999999999", nil), ("0e99", "0"),
            ("123456789012345678901234567890123456789012", nil),
        ] as [(String, String?)])
    func numbersAreReadExactly(_ text: String, _ expected: String?) throws {
        let number = RedisNumber(ByteBuffer(string: text))
        #expect(number?.description == expected)
        if let number { #expect(try RedisNumber(decoding: number.canonicalBytes(), as: "a number") == number) }
    }

    @Test(
        arguments: [
            ("0", 0), ("-7", -7), ("9223372036854775807", .max), ("-9223372036854775808", .min),
            ("9223372036854775808", nil), ("-0", nil), ("01", nil), ("+1", nil), ("1 ", nil), ("", nil), ("-", nil),
        ] as [(String, Int64?)])
    func wholeNumbersHaveOneForm(_ text: String, _ expected: Int64?) {
        #expect(ByteBuffer(string: text).wholeNumber == expected)
    }
}
