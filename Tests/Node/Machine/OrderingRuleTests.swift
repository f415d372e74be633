// The rules of ordered commands among fixed owners (Rules, section 10), each played with the rule and without it. The owners are a,
// b and c. `create` succeeds only on an absent key, so two that succeed are two winners of one lock.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct OrderingRuleTests {
    /// A schedule in which a holds the group.
    private func held(without omitted: OmittedRule?, kind: TypeKind = .siblings) throws -> OrderingSchedule {
        let play = try OrderingSchedule(without: omitted, kind: kind)
        try play.makeHolder(play.owners[0])
        return play
    }

    // MARK: Ballots and batches

    /// Rule 3: b has promised c, and the promise is slow. Then a's batch reaches b.
    @Test(arguments: [nil, OmittedRule.promises]) func anOwnerKeepsItsPromise(without omitted: OmittedRule?) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b, c, never: [.promise])
        let second = play.begin(create("k", "c"), at: c)
        play.allow(a, b, never: [.chosen])
        try play.write(create("k", "a"), at: a)
        play.allow(b, c)
        play.release(.promise)
        let reply = try #require(play.answer(to: second), play.trace)
        #expect(omitted == nil ? reply.isUnmet : reply.isStored, play.trace)
    }

    /// Rule 4: a's batch reaches nobody, and under another holder the key gets another value.
    @Test(arguments: [nil, OmittedRule.keepingApart]) func aBatchThatIsNotChosenNeverShows(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(a)
        let first = play.begin(create("k", "a"), at: a)
        #expect(play.call(get("k") { $0.r = .one }, at: a)?.values == (omitted == nil ? [] : ["a"]))
        play.allow(b, c)
        #expect(play.values(at: c) == [], play.trace)
        try play.write(put("k", "c"), at: c)
        play.heal()
        #expect(play.values(at: b) == (omitted == nil ? ["c"] : ["a", "c"]), play.trace)
        if omitted == nil { #expect(play.answer(to: first)?.isStored == false, play.trace) }
    }

    /// Rule 4: a writes plainly while its stale batch is open. That write's context must not pass for a sign that the batch was chosen.
    @Test(arguments: [nil, OmittedRule.orderedIdentity]) func aPlainWriteCoversNoOpenBatch(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b, c)
        try play.write(put("k", "earlier"), at: b)
        play.allow(a)
        let stale = play.begin(create("k", "a"), at: a)
        try play.write(put("k", "later") { $0.w = .one }, at: a)
        play.allow(a, b)
        play.begin(orderedGet("k"), at: b)
        let reply = try #require(play.answer(to: stale), play.trace)
        #expect(omitted == nil ? reply.isUnmet : reply.isStored, play.trace)
    }

    // MARK: Accepting

    /// Rule 5: a condition fails on a value that only a has. The next holder must have it too.
    @Test(arguments: [nil, OmittedRule.writeBack]) func whatACommandHasSeenStays(without omitted: OmittedRule?) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(a)
        try play.write(put("k", "plain") { $0.w = .one }, at: a)
        play.allow(a, b)
        #expect(play.call(create("k", "a"), at: a)?.isUnmet == true, play.trace)
        play.allow(b, c)
        #expect(play.values(at: c) == (omitted == nil ? ["plain"] : []), play.trace)
    }

    /// Rule 5: b and c have acknowledged a write that the holder lacks.
    @Test(arguments: [nil, OmittedRule.aheadTest]) func aCommandSeesWhatAMajorityHasAcknowledged(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b, c)
        try play.write(put("k", "plain"), at: b)
        play.allowAll()
        let reply = try #require(play.call(create("k", "a"), at: a), play.trace)
        #expect(omitted == nil ? reply.isUnmet : reply.isStored, play.trace)
    }

    /// Rule 5: b loses its power before its acceptance is on disk.
    @Test(arguments: [nil, OmittedRule.durableVotes]) func anAcceptanceIsDurable(without omitted: OmittedRule?) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        let durable = play.cluster[b].engine.backup()
        play.cluster[b].diskHangs = true
        play.allow(a, b)
        let first = play.call(create("k", "a"), at: a)
        play.cluster.kill(a)
        try play.restart(b, from: durable)
        play.allow(b, c)
        try play.write(create("k", "c"), at: c)
        #expect(omitted == nil ? first == nil : first?.isStored == true, play.trace)
    }

    /// Rule 7: each attempt meets a newer plain write at b.
    @Test(arguments: [nil, OmittedRule.exemptRetry]) func plainWritersCannotStarveACommand(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        try play.write(create("k", "first"), at: a)
        play.allow(a)
        let command = play.begin(replace("k", "ordered"), at: a)
        for number in 0 ..< 5 where play.answer(to: command) == nil {
            play.allow(b, c)
            try play.write(put("k", "plain \(number)"), at: b)
            play.allow(a, b, never: [.accept])
            play.release(.accept)
        }
        #expect(play.answer(to: command)?.isStored == (omitted == nil ? true : nil), play.trace)
        #expect(play.cluster[a].machine.counters.withdrawnBatches == (omitted == nil ? 1 : 5))
    }

    // MARK: Saying no

    /// Rule 8: a does not know that it is deposed, and that the key is deleted.
    @Test(arguments: [nil, OmittedRule.confirmingReads]) func aFailedConditionNeedsAMajority(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        try play.write(create("k", "first"), at: a)
        play.allow(b, c)
        try play.write(orderedDelete("k"), at: c)
        play.allow(a, b)
        let reply = try #require(play.call(create("k", "second"), at: a), play.trace)
        #expect(omitted == nil ? reply.isStored : reply.isUnmet, play.trace)
    }

    /// Rule 8: c has accepted an attempt that is withdrawn. The second attempt fails its condition.
    @Test(arguments: [nil, OmittedRule.buryingWithdrawn]) func aRefusedCommandNeverTakesEffect(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b)
        try play.write(put("k", "plain") { $0.w = .one }, at: b)
        play.allow(a, c, never: [.accepted])
        let command = play.begin(create("k", "a"), at: a)
        play.allow(a, b)
        play.release(.accept)
        #expect(play.answer(to: command)?.isUnmet == true, play.trace)
        play.allow(b, c)
        #expect(play.values(at: c) == (omitted == nil ? ["plain"] : ["a", "plain"]), play.trace)
    }

    // MARK: Letting go

    /// The key "k" is created by a and b, and b does not hear that its batch is chosen.
    private func chosenUntold(without omitted: OmittedRule?, id: OperationID? = nil) throws -> (
        play: OrderingSchedule, reply: ClientReply
    ) {
        let play = try held(without: omitted)
        play.allow(play.owners[0], play.owners[1], never: [.chosen])
        return (play, try play.write(create("k", "a", id: id), at: play.owners[0]))
    }

    /// Rule 9: two more batches are chosen without b, and then a is gone.
    @Test(arguments: [nil, OmittedRule.carryingPredecessor]) func aBatchBringsTheWritesOfItsPredecessor(
        without omitted: OmittedRule?
    ) throws {
        let play = try chosenUntold(without: omitted).play
        let (a, b, c) = play.three
        play.allow(a, c)
        for name in play.neighbours.prefix(2) { try play.write(create(name, "v"), at: a) }
        play.allow(b, c)
        #expect(play.values(at: c) == (omitted == nil ? ["a"] : []), play.trace)
    }

    /// Rule 9: a read hears c before c has the write, and b after b has accepted the batch after the next.
    @Test(arguments: [nil, OmittedRule.readingBeforeRelease]) func anOwnerReadsTheKeysOfABatchThatItLetsGo(
        without omitted: OmittedRule?
    ) throws {
        let play = try chosenUntold(without: omitted).play
        let (a, b, c) = play.three
        play.allow(c)
        let read = play.begin(get("k"), at: c)
        try #require(play.answer(to: read) == nil)
        play.allow(a, c)
        try play.write(create(play.neighbours[0], "v"), at: a)
        play.allow(a, b)
        try play.write(create(play.neighbours[1], "v"), at: a)
        play.allow(b, c)
        play.release(.fetch)
        #expect(play.answer(to: read)?.values == (omitted == nil ? ["a"] : []), play.trace)
    }

    // MARK: Takeovers

    /// Rule 10: a has answered, and tells nobody.
    @Test(arguments: [nil, OmittedRule.adopting]) func aTakeoverCompletesWhatMayBeChosen(without omitted: OmittedRule?)
        throws
    {
        let play = try chosenUntold(without: omitted).play
        let (_, b, c) = play.three
        play.allow(b, c)
        let reply = try #require(play.call(create("k", "c"), at: c), play.trace)
        #expect(omitted == nil ? reply.isUnmet : reply.isStored, play.trace)
    }

    /// Rule 10: b alone holds a batch. The next holder shows that the key has another value, and then b takes over.
    @Test(arguments: [nil, OmittedRule.openingBatch]) func aTakeoverBuriesWhatAMinorityHolds(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        let durable = play.cluster[a].engine.backup()
        play.allow(a, b, never: [.accepted])
        play.begin(create("k", "a"), at: a)
        try play.restart(a, from: durable)
        play.allow(a, c)
        try play.write(put("k", "plain"), at: c)
        #expect(play.values(at: c) == ["plain"], play.trace)
        play.allow(b, c)
        #expect(play.values(at: b) == (omitted == nil ? ["plain"] : ["a", "plain"]), play.trace)
    }

    /// Rule 11: c has missed an ordered write, takes over, and alone accepts a batch. Its restart takes its memory of that.
    @Test(arguments: [nil, OmittedRule.droppingAfterOrdered]) func aBatchThatMissedAnOrderedWriteIsDropped(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(a, b)
        for name in ["k"] + play.neighbours.prefix(2) { try play.write(create(name, "a"), at: a) }
        play.allow(b, c)
        try #require(play.values(at: c, of: play.neighbours[1]) == ["a"], play.trace)
        play.allow(c)
        play.begin(create("k", "c"), at: c)
        try play.restart(c)
        play.allow(b, c)
        #expect(play.values(at: b) == (omitted == nil ? ["a"] : ["a", "c"]), play.trace)
    }

    /// Rule 11: the same with a plain write, which may have come after the batch. Only c can tell that it did not.
    @Test(arguments: [nil, OmittedRule.countingHolders]) func aBatchThatMissedAPlainWriteNeedsAMajorityOfHolders(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted)
        let (a, b, c) = play.three
        play.allow(b, c)
        try play.write(put("k", "plain"), at: b)
        play.allow(a)
        play.begin(create("k", "a"), at: a)
        try play.restart(a)
        play.allow(a, b)
        let read = play.begin(orderedGet("k"), at: a)
        #expect((play.answer(to: read) == nil) == (omitted == nil), play.trace)
        play.allowAll()
        #expect(play.answer(to: read)?.values == (omitted == nil ? ["plain"] : ["a", "plain"]), play.trace)
    }

    // MARK: Reads, ranks and retries

    /// Rule 12: of the two owners that are read, one holds the answered batch unapplied.
    @Test(arguments: [nil, OmittedRule.waitingReads]) func aMajorityReadWaitsForAnUnappliedBatch(
        without omitted: OmittedRule?
    ) throws {
        let play = try chosenUntold(without: omitted).play
        let (a, b, c) = play.three
        play.allow(b, c)
        #expect(play.call(get("k") { $0.r = .one }, at: b)?.values == [], "a weak read does not wait")
        let reads = [b, c].map { play.begin(get("k"), at: $0) }
        for read in reads { #expect((play.answer(to: read) == nil) == (omitted == nil), play.trace) }
        play.cluster.kill(a)
        for read in reads { #expect(play.answer(to: read)?.values == (omitted == nil ? ["a"] : []), play.trace) }
    }

    /// Rule 13: a `SET` is minted before an `INCR` that misses it, and acknowledged after it. So the `SET` is the later one.
    @Test(arguments: [nil, OmittedRule.orderedRank]) func aPlainWriteThatACommandMissedWins(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted, kind: .redis)
        let (a, b, c) = play.three
        try play.write(redisCommand(.assign(ByteBuffer(string: "10"))), at: b)
        play.allowAll(never: [.store])
        let set = play.begin(redisCommand(.assign(ByteBuffer(string: "50"))), at: b)
        play.allow(a, c)
        #expect(try play.write(increment, at: a).redisText == "11")
        play.allowAll()
        play.release(.store)
        #expect(play.answer(to: set)?.isStored == true)
        #expect(play.call(orderedGet("k"), at: a)?.redisText == (omitted == nil ? "50" : "11"), play.trace)
    }

    /// Rule 14: the answer is lost with its holder, and the client tries another owner.
    @Test(arguments: [nil, OmittedRule.rememberingAnswers]) func aRetryGetsTheFirstAnswer(without omitted: OmittedRule?)
        throws
    {
        let id = OperationID(client: 1, number: 1)
        let (play, first) = try chosenUntold(without: omitted, id: id)
        let (a, b, c) = play.three
        play.cluster.kill(a)
        play.allow(b, c)
        let again = try #require(play.call(create("k", "a", id: id), at: c), play.trace)
        if omitted == nil {
            #expect(again.result == first.result && again.receipt.written == first.receipt.written)
            #expect(again.receipt.position == first.receipt.position)
        } else {
            #expect(again.isUnmet, "the winner is told that it has lost")
        }
    }

    /// Rule 14: a misses the batches that decide its own. Its next takeover finds out, so the command runs once and is answered.
    @Test(arguments: [false, true]) func aDeposedHolderLearnsWhatBecameOfItsCommand(wasAdopted: Bool) throws {
        let play = try held(without: nil, kind: .redis)
        let (a, b, c) = play.three
        play.allow(wasAdopted ? [a, b] : [a], never: [.accepted])
        let first = play.begin(increment, at: a)
        play.allow(b, c)
        for _ in 0 ..< 3 { try play.write(increment, at: c) }
        play.allowAll()
        #expect(play.answer(to: first)?.redisText == (wasAdopted ? "1" : "4"), play.trace)
        #expect(play.call(orderedGet("k"), at: a)?.redisText == "4", play.trace)
    }

    // MARK: Tombstones and expiry

    /// Rule 17: b holds a write unapplied. The key is overwritten and deleted, rounds are wanted, and then b hears "chosen".
    @Test(arguments: [nil, OmittedRule.holdingRounds]) func anUnappliedBatchKeepsTheTombstoneOfItsKey(
        without omitted: OmittedRule?
    ) throws {
        let play = try chosenUntold(without: omitted).play
        let (a, b, c) = play.three
        play.allow(a, c)
        let second = try play.write(replace("k", "second"), at: a)
        play.allowAll(never: OrderingSchedule.Kind.steps)
        try play.write(delete("k", context: second.context) { $0.w = .all }, at: a)
        play.cluster.pass(.seconds(30))
        #expect(play.cluster.held(b, "k")?.isTombstone == (omitted == nil ? true : nil))
        play.release(.chosen)
        #expect(play.cluster.held(b, "k")?.values == (omitted == nil ? [] : ["a"]), play.trace)
        guard omitted == nil else { return }
        play.heal()
        #expect(play.cluster.copies("k") == 0, play.trace)
    }

    /// Rule 18: one owner removes an expired lock, while a holder whose clock is slow renews it.
    @Test(arguments: [nil, OmittedRule.orderedExpiry]) func aLockIsRenewedOrRemovedButNotBoth(
        without omitted: OmittedRule?
    ) throws {
        let play = try held(without: omitted, kind: .redis)
        let cluster = play.cluster
        func time(in span: TimeSpan) -> WallTime {
            WallTime(milliseconds: cluster.now.wall.milliseconds + span.milliseconds)
        }
        let lock = RedisOperation.assign(ByteBuffer(string: "mine"), .until(time(in: .seconds(2))), .absent)
        try play.write(redisCommand(lock), at: play.owners[0])
        play.allowAll(never: [.store])
        func hasRemoved(_ owner: Int) -> Bool { cluster.held(owner, "k")?.siblings.isEmpty == true }
        for _ in 0 ..< 200 where !play.owners.contains(where: hasRemoved) { cluster.pass(.milliseconds(50)) }
        let remover = try #require(play.owners.first(where: hasRemoved))
        let others = play.owners.filter { $0 != remover }
        cluster.skews[MemberNumber(UInt32(others[0]))] = .seconds(-5)
        play.allow(others)
        let renewal = try #require(
            play.call(redisCommand(.setLifetime(time(in: .seconds(3_600)))), at: others[0]), play.trace)
        cluster.skews = [:]
        play.heal()
        let read = try #require(play.call(orderedGet("k"), at: remover), play.trace)
        #expect(read.object != nil && read.redisText == nil)
        #expect((renewal.receipt.written == nil) == (omitted == nil), "a lock is renewed, and is gone")
    }
}
