// The rules of ordered commands while a slot moves or an owner has lost its disk (Rules, section 10, rules 15 and 16), each played
// with the rule and without it. The owners are a, b and c, and a's slot moves to s.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import Testing

@Suite struct OrderingMembershipTests {
    // MARK: Moving slots

    /// Rule 15: a promises c after its record was copied. So s never hears of that promise, and b has never heard of it.
    @Test(arguments: [nil, OmittedRule.ballotEpochs]) func aBallotEndsWithItsEpoch(without omitted: OmittedRule?) throws
    {
        let (play, move) = try OrderingSchedule.moving(without: omitted)
        let ((a, b, c), s) = (play.three, move.successor)
        try play.makeHolder(b)
        try move.begin()
        play.pause()
        play.allow(a, c, never: [.accept])
        play.begin(orderedGet("k"), at: c)
        play.allow()
        move.finalise(at: b)
        play.pause()
        play.allow(b, s, never: [.chosen])
        try play.write(create("k", "b"), at: b)
        play.allow(c, s)
        // A new connection makes c repeat its step before s can take over.
        let link = (MemberNumber(UInt32(c)), MemberNumber(UInt32(s)))
        play.cluster.disconnect(link.0, link.1)
        play.cluster.connect(link.0, link.1)
        let reply = try #require(play.call(create("k", "c"), at: c), play.trace)
        #expect(omitted == nil ? reply.isUnmet : reply.isStored, play.trace)
    }

    /// Rule 15: a accepts after the scan, and s does not.
    @Test(arguments: [nil, OmittedRule.acceptingSuccessor]) func aMovingSlotAcceptsWithItsSuccessor(
        without omitted: OmittedRule?
    ) throws {
        let (play, move) = try OrderingSchedule.moving(without: omitted)
        let ((a, b, c), s) = (play.three, move.successor)
        try move.begin()
        play.pause()
        try play.makeHolder(b)
        play.allow(a, b)
        let first = play.call(create("k", "b"), at: b)
        play.allow()
        move.finalise(at: b)
        play.pause()
        play.allow(c, s)
        try play.write(create("k", "c"), at: c)
        #expect(omitted == nil ? first == nil : first?.isStored == true, play.trace)
    }

    /// Rule 15: a holds a chosen batch unapplied when its move begins, so the scan finds no object.
    @Test(arguments: [nil, OmittedRule.copyingAcceptor]) func anUnappliedBatchMovesWithItsSlot(
        without omitted: OmittedRule?
    ) throws {
        let (play, move) = try OrderingSchedule.moving(without: omitted)
        let ((a, b, c), s) = (play.three, move.successor)
        try play.makeHolder(b)
        play.allow(a, b, never: [.chosen])
        try play.write(create("k", "b"), at: b)
        play.allow()
        try move.begin()
        play.pause()
        move.finalise(at: b)
        play.pause()
        play.allow(c, s)
        let reply = try #require(play.call(create("k", "c"), at: c), play.trace)
        #expect(omitted == nil ? reply.isUnmet : reply.isStored, play.trace)
    }

    /// Rule 15: s and c write under the new layout, while a and b read under the old one.
    @Test(arguments: [nil, OmittedRule.fencedVotes]) func aNewOwnerAcceptsWhenTheFormerOneKnows(
        without omitted: OmittedRule?
    ) throws {
        let (play, move) = try OrderingSchedule.moving(without: omitted)
        let (a, b, c) = play.three
        try move.begin()
        play.pause()
        play.cutOff = [a, b]
        move.finalise(at: move.successor)
        play.allowAll()
        let write = play.begin(create("k", "c"), at: c)
        #expect(play.answer(to: write)?.isStored == (omitted == nil ? nil : true), play.trace)
        #expect(play.call(get("k"), at: b)?.values == [], play.trace)
        play.heal()
        #expect(play.answer(to: write)?.isStored == true, play.trace)
    }

    // MARK: Lost disks

    /// Rule 16: a and b choose a batch. A crash takes back a's applying of it, and b is wiped and meets c.
    @Test(arguments: [nil, OmittedRule.restoringAcceptors]) func aWipedOwnerDoesNotVote(without omitted: OmittedRule?)
        throws
    {
        let play = try OrderingSchedule(without: omitted)
        let (a, b, c) = play.three
        try play.makeHolder(a)
        play.allow(a)
        let first = play.begin(create("k", "a"), at: a)
        let durable = play.cluster[a].engine.backup()
        play.allow(a, b, never: [.chosen])
        play.release(.accept)
        try #require(play.answer(to: first)?.isStored == true, play.trace)
        try play.restart(a, from: durable)
        try play.restart(b, wiped: true)
        play.allow(b, c)
        let second = play.begin(create("k", "c"), at: c)
        #expect(play.answer(to: second)?.isStored == (omitted == nil ? nil : true), play.trace)
        guard omitted == nil else { return }
        play.heal()
        #expect(play.answer(to: second)?.isUnmet == true, play.trace)
        play.allow(b, c)
        #expect(play.values(at: b) == ["a"], "b votes again")
    }

    /// Rule 16, with five owners: b counts a promise that a gave before it was wiped.
    @Test(arguments: [nil, OmittedRule.restoringFromAll]) func aWipedOwnerReturnsWhenAllHaveAnswered(
        without omitted: OmittedRule?
    ) throws {
        let play = try OrderingSchedule(without: omitted, replicas: 5)
        let ((a, b, c), d, e) = (play.three, play.owners[3], play.owners[4])
        play.allow(a, b)
        let second = play.begin(create("k", "b"), at: b)
        try play.restart(a, wiped: true)
        play.allow(a, c, d, e)
        play.allow(b, c, never: [.accept])
        play.allow(a, d, e, never: [.chosen])
        let first = try #require(play.call(create("k", "a"), at: a), play.trace)
        play.allow(b, c, d)
        play.release(.accept)
        #expect(play.answer(to: second)?.isStored == true, play.trace)
        #expect(omitted == nil ? first.failure?.outcome == .notApplied : first.isStored, play.trace)
    }
}
