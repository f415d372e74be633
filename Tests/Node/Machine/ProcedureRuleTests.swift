// The rules that procedures add to ordered commands, each played with the rule and without it. The owners are a, b and c.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieNodeMachine
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct ProcedureRuleTests {
    /// A schedule in which a holds the group.
    private func held(without omitted: OmittedRule? = nil) throws -> OrderingSchedule {
        let play = try OrderingSchedule.ofDatabase(without: omitted)
        try play.write(transaction(["SET", "other", "0"]), at: play.owners[0])
        return play
    }

    /// Rule 7: between two attempts b and c acknowledge x, and then a and c acknowledge y.
    @Test(arguments: [nil, OmittedRule.retestingSeveralKeys]) func aTransactionSeesPlainWritesInTheirOrder(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b, c)
        try play.write(plainSet("x", "old"), at: b)
        play.allow(a, b, never: [.otherStep])
        let read = play.begin(transaction(["GET", "x"], ["GET", "y"], isWrite: false), at: a)
        play.allow(b, c)
        try play.write(plainSet("x", "first"), at: b)
        play.allow(a, c)
        try play.write(plainSet("y", "second"), at: c)
        play.allow(a, b)
        play.release(.otherStep)
        #expect(
            play.answer(to: read)?.replies == [.string(omitted == nil ? "first" : "old"), .string("second")],
            play.trace)
    }

    /// Rule 7: each attempt meets a newer plain write at b.
    @Test func aTransactionThatIsAlwaysOvertakenIsNotApplied() throws {
        let play = try held()
        let (a, b, c) = play.three
        play.allow(a)
        let command = play.begin(transaction(["RENAME", "other", "y"], ["GET", "x"]), at: a)
        for number in 0 ..< 12 where play.answer(to: command) == nil {
            play.allow(b, c)
            try play.write(plainSet("x", "\(number)"), at: b)
            play.allow(a, b, never: [.accept])
            play.release(.accept)
        }
        let failure = try #require(play.answer(to: command)?.failure, play.trace)
        #expect(failure.code == .overloaded && failure.outcome == .notApplied)
        play.allow(b, c)
        #expect(play.call(transaction(["GET", "y"], isWrite: false), at: c)?.replies == [.null], play.trace)
    }

    /// Rule 7: a has missed a list in pages. Each withdrawal brings it one level of the tree.
    @Test(arguments: [nil, OmittedRule.retestingNewKeys]) func aStaleHolderReadsEachPageAtAMajority(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b, c)
        try play.write(transaction(["RPUSH", "list"] + (0 ..< 3).map(pageElement)), at: c)
        try play.write(transaction(["SET", "other", "1"]), at: c)
        play.allow(a, b)
        let replies = try #require(play.call(transaction(["LPOP", "list"]), at: a)?.replies, play.trace)
        let lost = RESPValue.error(RESPError("ERR a page of this collection is lost; DEL removes the rest"))
        #expect(replies == [omitted == nil ? .string(pageElement(0)) : lost], play.trace)
    }

    /// Rule 4: the second command is forbidden.
    @Test(arguments: [nil, OmittedRule.undoingProcedures]) func aProcedureThatFailsLeavesNothing(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let rights = Procedure.Rights(readable: [], writable: [ByteBuffer(string: "x")])
        try play.write(transaction(["SET", "x", "1"], ["SET", "y", "1"], rights: rights), at: play.owners[0])
        let replies = play.call(transaction(["GET", "x"], isWrite: false), at: play.owners[0])?.replies
        #expect(replies == [omitted == nil ? .null : .string("1")], play.trace)
    }

    @Test func aProcedureThatWaitsForTheDiskAppliesOnce() throws {
        let play = try held()
        let a = play.owners[0]
        try play.write(transaction(["RPUSH", "list"] + (0 ..< 3).map(pageElement)), at: a)
        for owner in play.owners { play.cluster[owner].engine.readsAreSlow = true }
        for number in 0 ..< 2 {
            let reply = try play.write(transaction(["INCR", "other"], ["LPOP", "list"]), at: a)
            #expect(reply.replies == [.count(number + 1), .string(pageElement(number))])
        }
        #expect(play.cluster[a].machine.counters.stalledProcedures > 0)
    }
}
