// The checker of ordered commands accepts what is promised, and rejects each way to break it.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Testing

/// Commands of one key of three owners.
private struct Commands {
    var situation = Situation()
    var log = CommandLog()
    private var position: UInt64 = 0

    mutating func call(_ command: Command) -> RecordID {
        let id = situation.history.call(
            command.isRead ? .get : .update, key: situation.key, by: ProcessNumber(1), at: situation.now())
        log.call(id, command)
        return id
    }

    mutating func ordered(_ command: Command, _ result: CommandResult = .done(), at given: UInt64? = nil) {
        position += 1
        var receipt = Situation.receipt(a, [1, 2], isWrite: true)
        receipt.position = given ?? position
        if !command.isRead, result != .unmet { receipt.written = Dot(a, position) }
        answer(call(command), result, receipt)
    }

    mutating func plain(_ command: Command, by owners: [UInt32], _ result: CommandResult = .done()) {
        var receipt = Situation.receipt(a, owners, isWrite: !command.isRead)
        receipt.isRanked = owners.count > 1
        answer(call(command), result, receipt)
    }

    mutating func fails(_ command: Command, _ outcome: Outcome) {
        situation.history.complete(call(command), outcome, at: situation.now())
    }

    private mutating func answer(_ id: RecordID, _ result: CommandResult, _ receipt: Receipt) {
        situation.history.complete(id, result == .unmet ? .notApplied : .ok, receipt: receipt, at: situation.now())
        log.complete(id, result)
    }

    func result(end: Tokens? = nil) -> CommandChecker.Result {
        CommandChecker(situation.key, in: situation.history, log, promise: situation.promise).check(end: end)
    }

    func holds(end: Tokens? = nil) -> Bool { result(end: end).violations.isEmpty }
}

private func tokens(_ numbers: Int...) -> Tokens { Tokens(numbers.map(Tokens.init(token:))) }
private func add(_ token: Int) -> Command { Command(adds: tokens(token)) }
private func create(_ token: Int) -> Command { Command(if: .absent, removes: .all, adds: tokens(token)) }
private func set(_ token: Int) -> Command { Command(removes: .all, adds: tokens(token), isPlain: true) }

@Suite struct CommandCheckerTests {
    @Test(arguments: [CommandResult.unmet, .done()]) func aConditionHasOneWinner(_ second: CommandResult) {
        var key = Commands()
        key.ordered(create(0))
        key.ordered(create(1), second)
        #expect(key.holds() == (second == .unmet))
    }

    @Test func aConditionDoesNotFailWithoutReason() {
        var key = Commands()
        key.ordered(create(0), .unmet)
        #expect(!key.holds())
    }

    @Test func aWriteWithoutAnAnswerIsAReasonAlthoughNobodySeesIt() {
        var key = Commands()
        key.fails(add(0), .unknown)
        key.ordered(create(1), .unmet)
        key.ordered(Command(removes: .all))
        #expect(key.holds(end: []))
        key.ordered(create(2), .unmet)
        #expect(!key.holds(), "it takes effect once")
    }

    @Test(arguments: [Outcome.unknown, .notApplied]) func onlyAnUnknownWriteMayTakeEffectLate(_ outcome: Outcome) {
        var key = Commands()
        key.fails(add(0), outcome)
        key.ordered(add(1), .done(after: tokens(1)))
        #expect(key.holds(end: tokens(1)))
        #expect(key.holds(end: tokens(0, 1)) == (outcome == .unknown))
    }

    @Test func whatOneReplicaHasShownIsChosen() {
        var key = Commands()
        key.fails(add(0), .unknown)
        key.plain(.read, by: [1], .done(before: tokens(0)))
        #expect(key.holds(end: tokens(0)))
        #expect(!key.holds(end: []))
    }

    @Test(arguments: [[1], [1, 2]] as [[UInt32]]) func onlyAMajorityReadMustBeFresh(_ owners: [UInt32]) {
        var key = Commands()
        key.ordered(add(0))
        key.plain(.read, by: owners, .done(before: []))
        #expect(key.holds() == (owners.count == 1))
    }

    @Test(arguments: [[1], [1, 2]] as [[UInt32]]) func aCommandSeesThePlainWritesOfAMajority(_ owners: [UInt32]) {
        var key = Commands()
        key.plain(set(0), by: owners)
        key.ordered(create(1))
        #expect(key.holds(end: tokens(0)) == (owners.count == 1))
    }

    @Test(arguments: [4, 5, 6] as [UInt64]) func positionsGrow(_ second: UInt64) {
        var key = Commands()
        key.ordered(add(0), at: 5)
        key.ordered(add(1), at: second)
        #expect(key.holds() == (second > 5))
    }

    @Test func aConditionalWriteMustNotBePlain() {
        var key = Commands()
        key.plain(create(0), by: [1, 2])
        #expect(!key.holds())
    }

    @Test func manyUnknownWritesKeepTheSearchShort() {
        var key = Commands()
        key.situation.promise.linearizabilitySteps = 10_000
        for token in 0 ..< 30 { key.fails(add(token), .unknown) }
        key.ordered(add(30), .done(after: tokens(30)))
        key.ordered(add(31), .done(after: tokens(31)))
        #expect(!key.result().isUndecided && !key.holds())
    }
}
