// The layout chain: version v+1 of the layout is decided among the voters that version v names, by single-decree Paxos
// (Lamport, "Paxos Made Simple", 2001). Any member proposes; there is no leader.
//
// What must hold: **two layouts never share a number** (INV 21). The proof:
// 1. A version is decided when a majority of its voters has durably accepted one ballot. The previous version names the voters, and by
//    induction it is unique. A node that does not know that version does not answer. A node that knows a newer one answers with it.
// 2. Before a layout is proposed in a ballot, a majority has promised to take part in no lower ballot, and has reported what it accepted.
//    The proposer must propose the reported layout of the highest ballot, not its own. Any two majorities share a voter. So once a layout
//    is decided, every higher ballot proposes the same layout.
// 3. A voter never forgets what it has said. Promises and acceptances are durable before they are sent, and a version's votes are dropped
//    only when the version itself is durable. If they rot, the voter knows it (`ControlLog.whenDurableTwice`).
//
// A voter V whose store was lost does not know what it has said. V may vote again in this version once a majority of the *other* voters,
// its sponsors, has promised a ballot b of V's own. The sponsors share a voter with the rest of any majority that V was part of. So:
//   - (a) Whatever was decided with V's vote was accepted by a sponsor, and V takes over the acceptance of the highest ballot.
//   - (b) No ballot below b that was undecided by then can be decided any more.
//   - (c) A higher ballot might count a promise that V gave before the loss. But a sponsor promises to that ballot too, and reports the
//     restored vote. The old promise is then not counted, and V is asked again.
//
// If no sponsor reported an acceptance, the version was undecided. Then V cannot have spoken of a later version, and its memory is whole.
//
// Otherwise the version may have been decided, and V may have spoken of later versions before the loss. The restored vote also holds for
// the next version, if the same voters decide it. For that version:
//   - (d) V has accepted nothing that counts. A majority had to promise first, and so knew the previous decision. A sponsor was in that
//     majority, and would have sent V the newer layout instead of a promise. (If that sponsor had lost its store in between, it had
//     sponsors of its own: consider the first voter that asked.)
//   - (e) V's old promises are not counted, as in (c). The sponsors report the restored vote in later versions too, and a voter that they
//     help learns of it from them.
//
// By (d) the next version was undecided when the store was lost, so V has never spoken of a version behind it. From there on V's memory is
// whole. If other voters decide the next version, a majority of them need not contain a sponsor, and V asks again.
//
// V's memory is also whole in an era that an operator forces: its vote was restored with the help of voters that were gone for ever before
// that era began. Otherwise the few survivors would have to restore each other's votes, and might be too few.
//
// Suppose that only one voter hears V's request, and V loses its store again. V must regain its vote with a higher ballot, or that voter
// would go on reporting V's promises as outdated. A lost store knows no ballot that was used, so ballots start at the wall clock's time.
// That is too low if the clock was set back, or if another node's clock is ahead. A proposer that cannot count V for this reason says so. V
// then acts as if its store were lost once more, and asks with a higher ballot. V must not simply adopt the number: of two restored votes,
// the later one is higher only because a majority has promised each.
//
// If a majority of the voters has lost its stores at once, nobody can tell what was said of the next version. That number is never used,
// and the chain continues in a new era (`LayoutRecovery`). A voter that is told an era's number before the era begins has never voted in
// it, whatever it has forgotten.
//
// Liveness: while a majority is connected and has its votes, every proposal ends. Silent voters are asked again. A proposer that meets a
// higher ballot backs off for a random and growing time, and then tries a higher one. A voter that has accepted a layout and hears no more
// of it finishes the decision itself, because the proposer may be gone.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// What the chain wants done.
enum ChainEffect: Equatable {
    case send(Message, to: MemberNumber)
    /// Make the record durable, then send the message. `to` may be this node itself.
    case vote(record: ByteBuffer, Message, to: MemberNumber)
    /// Write the record without waiting for it. If it is lost, the vote is restored again.
    case remember(ByteBuffer)
    /// That member does not know the newest version.
    case tellLayout(MemberNumber)
    /// That member knows a newer version.
    case askForLayout(MemberNumber)
    /// The next version is decided. The node learns it, and then calls `adopted`.
    case decided(ByteBuffer)
    /// This node's proposal has ended.
    case ended(ProposalOutcome)
}

/// What became of a proposal.
enum ProposalOutcome: Equatable {
    case decided
    /// Another layout got the number.
    case lost
    /// Certainly not decided, and withdrawn: these voters did not answer, or had lost their votes.
    case notDecided(silent: [MemberNumber], voteless: [MemberNumber] = [])
    /// It may have been decided, or may still be.
    case unknown
}

/// One node's part in the chain: voter and proposer.
struct LayoutChain {
    private struct Wanted {
        let layout: ByteBuffer
        let deadline: Instant
        /// Some voter may have accepted the layout.
        var isOut = false
    }

    private let me: MemberNumber
    private let nonce: UInt64
    /// The retry interval for unanswered messages, and about the length of the first backoff.
    private let patience: TimeSpan
    private var random: SeededGenerator
    /// The newest version that is durable here, and who decides the next one.
    private var newest: Epoch
    private var voters: [MemberNumber]
    /// Nil until this store has served; it does not vote before.
    private(set) var votes: Votes?
    private(set) var attempt: Attempt?
    /// This node's proposal. It waits while the node's own vote is being restored.
    private var wanted: Wanted?
    /// The highest ballot number seen.
    private var highest: UInt64 = 0
    /// How often this process has replaced `votes`, as it does at each loss.
    private var openings: UInt64 = 0
    /// The era that a recovery has announced since the last loss.
    private var comingEra: Epoch?

    /// - Parameter nonce: never used before, so that ballots of an earlier incarnation are not used again.
    init(
        me: MemberNumber, nonce: UInt64, patience: TimeSpan, newest: Epoch, voters: [MemberNumber]
    ) {
        self.me = me
        self.nonce = nonce
        self.patience = patience
        self.newest = newest
        self.voters = voters
        random = SeededGenerator(seed: nonce ^ 0x6c61_796f_7574)
    }

    /// When `timePassed` is to be called; nil: nothing waits.
    var due: Instant? {
        guard let attempt else { return wanted?.deadline }
        return wanted.map { min($0.deadline, attempt.due) } ?? attempt.due
    }

    /// Whether a proposal of this node is under way.
    var isProposing: Bool { wanted != nil }

    /// A unique name for the loss that took this voter's vote. 0: the voter has its vote, or has yet to serve.
    var voteLoss: UInt64 { votes?.canVote == false ? max(1, nonce &+ openings << 40) : 0 }

    /// Whether the next version is decided, and not durable here yet.
    var hasDecided: Bool { if case .decided = attempt?.phase { true } else { false } }

    /// The number for an era that this node would begin.
    mutating func drawEra() -> Epoch { newest.nextEra(mark: UInt32(truncatingIfNeeded: random.next())) }

    /// A recovery may begin this era. The answers that the attempt has collected are void, because their voters may have lost their votes
    /// since. Must not be called once `hasDecided`.
    mutating func expect(era: Epoch) {
        comingEra = era
        if let attempt { self.attempt = attempt.resting(until: attempt.due) }
    }

    /// The store is known to be this member's, so it may vote, starting from the recorded votes.
    /// - Parameter wall: puts new ballots above those of earlier incarnations.
    mutating func open(_ remembered: Votes, at now: Instant, wall: WallTime, _ effects: inout [ChainEffect]) {
        highest = max(highest, UInt64(clamping: wall.milliseconds))
        (openings, comingEra) = (openings + 1, nil)
        var remembered = remembered
        remembered.begin(next, voters: voters, isFollowing: false)
        // Votes on a later version than the next prove that this store has lost a layout.
        votes = remembered.version == next ? remembered : Votes(version: next, isWhole: false)
        if case .restore = attempt?.purpose { attempt = nil }
        begin(now, &effects)
    }

    private var next: Epoch { Epoch(newest.rawValue + 1) }

    // MARK: Proposing

    /// Proposes the next version. `ended` follows, by the deadline at the latest. Must not be called while `isProposing`.
    mutating func propose(
        _ layout: ByteBuffer, until deadline: Instant, at now: Instant, _ effects: inout [ChainEffect]
    ) {
        precondition(wanted == nil, "one proposal at a time")
        wanted = Wanted(layout: layout, deadline: deadline)
        // If another node's proposal has to be finished, the promises will report it.
        if case .propose = attempt?.purpose { attempt = nil }
        begin(now, &effects)
    }

    /// The newest version is durable here.
    mutating func adopted(
        _ layout: ByteBuffer, epoch: Epoch, voters: [MemberNumber], at now: Instant, _ effects: inout [ChainEffect]
    ) {
        guard epoch > newest else { return }
        if let wanted {
            var winner = epoch == next ? layout : nil
            if case .decided(let decided) = attempt?.phase { winner = decided }
            let missed = wanted.isOut ? ProposalOutcome.unknown : .lost
            effects.append(.ended(winner.map { $0 == wanted.layout ? .decided : .lost } ?? missed))
        }
        let isFollowing = epoch == next && voters == self.voters
        newest = epoch
        self.voters = voters
        attempt = nil
        wanted = nil
        let next = next
        votes?.begin(next, voters: voters, isFollowing: isFollowing)
        let regains = votes?.canVote == false && comingEra == epoch.eraStart
        if regains { votes = Votes(regainedAt: next) }
        comingEra = nil
        // After a restart, an older record would not tell which voters have decided the versions since.
        if let votes, regains || !votes.isWhole && votes.isRestored { effects.append(.remember(votes.encoded())) }
        begin(now, &effects)
    }

    /// Begins the next attempt, unless one is in progress. Restoring the own vote comes first.
    private mutating func begin(_ now: Instant, _ effects: inout [ChainEffect]) {
        guard attempt == nil else { return }
        if let votes, !votes.canVote {
            attempt = Attempt(.restore, version: next, voters: voters.filter { $0 != me }, at: now)
        } else if let wanted {
            attempt = Attempt(.propose(wanted.layout), version: next, voters: voters, at: now)
        } else if let accepted = votes?.pledge.accepted {
            // Another node is proposing this layout, and gets time to finish.
            let others = Attempt(.propose(accepted.layout), version: next, voters: voters, at: now)
            attempt = others.resting(until: now + patience + drawn(patience.nanoseconds << Self.doublingsOfAFirstWait))
        }
        timePassed(now, &effects)
    }

    /// Goes on with what waited for `due`.
    mutating func timePassed(_ now: Instant, _ effects: inout [ChainEffect]) {
        giveUp(now, &effects)
        guard var attempt, attempt.due <= now else { return }
        if case .resting = attempt.phase {
            highest += 1
            attempt.ballot = Ballot(number: highest, nonce: nonce)
            attempt.phase = .asking(MemberTable())
        }
        if case .decided(let layout) = attempt.phase { effects.append(.decided(layout)) }
        self.attempt = attempt
        askMissing(now, &effects)
        conclude(now, &effects)
    }

    /// At its deadline, a proposal that no voter can have accepted is withdrawn. Any other proposal may still be decided.
    private mutating func giveUp(_ now: Instant, _ effects: inout [ChainEffect]) {
        guard let wanted, wanted.deadline <= now else { return }
        self.wanted = nil
        if wanted.isOut { return effects.append(.ended(.unknown)) }
        effects.append(.ended(.notDecided(silent: attempt?.silent ?? [], voteless: attempt?.voteless.sorted() ?? [])))
        if case .propose = attempt?.purpose { attempt = nil }
        begin(now, &effects)
    }

    /// Sends the phase's message to all voters that have not answered it, to this node first.
    private mutating func askMissing(_ now: Instant, _ effects: inout [ChainEffect]) {
        guard let attempt else { return }
        self.attempt?.again = now + patience
        if case .deciding(let layout, _) = attempt.phase, layout == wanted?.layout { wanted?.isOut = true }
        let missing = attempt.missing
        if missing.contains(me), let question = attempt.question(to: me) {
            receive(question, from: me, at: now, &effects)
        }
        if case .resting = self.attempt?.phase { return }
        for voter in missing where voter != me {
            if let question = attempt.question(to: voter) { effects.append(.send(question, to: voter)) }
        }
    }

    /// Moves to the next phase if enough voters have answered.
    private mutating func conclude(_ now: Instant, _ effects: inout [ChainEffect]) {
        guard var attempt else { return }
        switch attempt.phase {
        case .asking(let pledges):
            let counting = Attempt.counting(pledges)
            guard counting.count >= attempt.needed else { return }
            guard case .propose(let own) = attempt.purpose else {
                votes?.restore(by: attempt.ballot, from: counting)
                if let votes { effects.append(.remember(votes.encoded())) }
                self.attempt = nil
                return begin(now, &effects)
            }
            let accepted = counting.compactMap(\.pledge.accepted).max { $0.ballot < $1.ballot }
            attempt.phase = .deciding(accepted?.layout ?? own, [])
            self.attempt = attempt
            askMissing(now, &effects)
        case .deciding(let layout, let accepted):
            guard accepted.count >= attempt.needed else { return }
            attempt.phase = .decided(layout)
            self.attempt = attempt
            effects.append(.decided(layout))
        case .resting, .decided: break
        }
    }

    // MARK: Messages

    /// Takes a message of the chain, or this node's own answer once it is durable.
    mutating func receive(
        _ message: Message, from member: MemberNumber, at now: Instant, _ effects: inout [ChainEffect]
    ) {
        switch message {
        case .prepare(let prepare):
            highest = max(highest, prepare.ballot.number)
            guard mayAnswer(prepare.epoch, of: member, &effects), var votes else { return }
            guard votes.pledge.restored >= prepare.demanded else {
                return askForVoteAgain(above: prepare.demanded.ballot, now, &effects)
            }
            let outcome = votes.answer(prepare, from: member)
            self.votes = votes
            let reply = Message.promised(Promised(epoch: prepare.epoch, ballot: prepare.ballot, outcome: outcome))
            if case .refused = outcome { return answer(reply, member, now, &effects) }
            effects.append(.vote(record: votes.encoded(), reply, to: member))
        case .accept(let accept):
            highest = max(highest, accept.ballot.number)
            guard mayAnswer(accept.epoch, of: member, &effects), var votes else { return }
            let refused = votes.answer(accept)
            self.votes = votes
            let reply = Message.accepted(Accepted(epoch: accept.epoch, ballot: accept.ballot, refused: refused))
            if refused != nil { return answer(reply, member, now, &effects) }
            effects.append(.vote(record: votes.encoded(), reply, to: member))
            begin(now, &effects)
        case .promised(let promise): receive(promise, from: member, now, &effects)
        case .accepted(let accepted): receive(accepted, from: member, now, &effects)
        default: preconditionFailure("\(message.kind) is no message of the chain")
        }
    }

    /// Another voter has heard an earlier store of this voter ask in that ballot, so the present vote would never be counted.
    private mutating func askForVoteAgain(above ballot: Ballot, _ now: Instant, _ effects: inout [ChainEffect]) {
        highest = max(highest, ballot.number)
        (openings, comingEra) = (openings + 1, nil)
        votes = Votes(version: next, isWhole: false)
        attempt = nil
        begin(now, &effects)
    }

    /// Whether this voter may answer for that version. If either end is behind, the layout is sent or requested.
    private func mayAnswer(_ version: Epoch, of member: MemberNumber, _ effects: inout [ChainEffect]) -> Bool {
        if version < next { effects.append(.tellLayout(member)) }
        if version > next { effects.append(.askForLayout(member)) }
        return version == next && voters.contains(me) && votes?.canVote == true
    }

    /// A refusal needs nothing durable.
    private mutating func answer(
        _ reply: Message, _ member: MemberNumber, _ now: Instant, _ effects: inout [ChainEffect]
    ) {
        if member == me {
            receive(reply, from: me, at: now, &effects)
        } else {
            effects.append(.send(reply, to: member))
        }
    }

    private mutating func receive(
        _ promise: Promised, from member: MemberNumber, _ now: Instant, _ effects: inout [ChainEffect]
    ) {
        guard attempt?.version == promise.epoch else { return }
        if promise.outcome == .voteless { attempt?.voteless.insert(member) } else { attempt?.voteless.remove(member) }
        guard var attempt, attempt.ballot == promise.ballot, case .asking(var pledges) = attempt.phase else { return }
        switch promise.outcome {
        case .voteless: break
        case .refused(let ballot): rest(behind: ballot, now)
        case .promised(let pledge):
            if let later = pledges[member], later.restored > pledge.restored { return }
            pledges[member] = pledge
            attempt.phase = .asking(pledges)
            self.attempt = attempt
            conclude(now, &effects)
        }
    }

    private mutating func receive(
        _ accepted: Accepted, from member: MemberNumber, _ now: Instant, _ effects: inout [ChainEffect]
    ) {
        guard var attempt, attempt.ballot == accepted.ballot, attempt.version == accepted.epoch,
            case .deciding(let layout, var voters) = attempt.phase
        else { return }
        if let refused = accepted.refused { return rest(behind: refused, now) }
        if !voters.contains(member) { voters.append(member) }
        attempt.phase = .deciding(layout, voters)
        self.attempt = attempt
        conclude(now, &effects)
    }

    /// Backs off so that a higher ballot can finish. Each further refusal doubles the longest backoff.
    private mutating func rest(behind ballot: Ballot, _ now: Instant) {
        highest = max(highest, ballot.number)
        guard let attempt else { return }
        self.attempt = attempt.resting(
            until: now + drawn(patience.nanoseconds << min(attempt.refusals, Self.mostDoublingsOfARest)))
        self.attempt?.refusals += 1
    }

    private mutating func drawn(_ longest: Int64) -> TimeSpan {
        TimeSpan(nanoseconds: 1 + Int64(random.below(Int(longest))))
    }

    /// `patience` doubled this often bounds the random time for which a voter leaves an accepted layout to its proposer.
    private static let doublingsOfAFirstWait = 4
    /// The backoffs of all voters must leave a gap for one ballot, even if those ballots have slowed their disks.
    private static let mostDoublingsOfARest = 7
}
