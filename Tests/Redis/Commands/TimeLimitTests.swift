// Transactions, and commands whose work grows with their collections, end at the time limit of a script.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

@Suite struct TimeLimitTests {
    /// All time is used up as soon as the timer runs.
    private final class SpentPace: ProcedurePace {
        let limit = TimeSpan.milliseconds(500)
        var timeUsed = TimeSpan.zero
        var isExhausted = false
        var isResting = false

        func startTimer() { timeUsed = limit }
        func begin() {}
        func end() {}
    }

    private let owner = Owner()
    private let pace = SpentPace()

    private func replies(to lines: [String]) throws -> [RESPValue] {
        let body = RedisProcedure(.commands(lines.map(Arguments.init(line:)))).canonicalBytes()
        let space = MemorySpace(
            owner.objects, owner.terms, .all, first: Dot(owner.terms.occasion.minter, 1 << 20),
            areTogether: owner.areTogether)
        let result = try RedisRunner(pace: pace).run(Procedure(body, rights: .all), isWrite: true, in: space)
        return try ProcedureAnswer(decoding: result.answer, as: "an answer").replies
    }

    @Test(arguments: [
        (["INCR n", "INCR n"], true), (["LTRIM list 0 0"], true), (["LREM list 0 a"], true), (["SUNION set set"], true),
        (["SINTERSTORE new set set"], true), (["LRANGE list 0 -1"], false), (["INCR n"], false),
    ]) func whatMayTakeLongIsStopped(lines: [String], isStopped: Bool) throws {
        try owner.run("RPUSH list" + String(repeating: " a " + String(repeating: "b", count: 500), count: 100))
        try owner.run("SADD set a b")
        let stop = RESPValue.error(RESPError(RESPError.outOfTime(pace.limit).description))
        #expect(try (replies(to: lines) == [stop]) == isStopped)
    }

    @Test func anExhaustedThreadBeginsNothingAndARestingOneNoScript() throws {
        pace.isResting = true
        #expect(try replies(to: ["EVAL return 0"]) == [.error(.busy)] && replies(to: ["INCR n"]) == [.integer(1)])
        pace.isExhausted = true
        #expect(try replies(to: ["INCR n"]) == [.error(.busy)])
    }
}
