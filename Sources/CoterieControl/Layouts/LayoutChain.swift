// The layout chain: version v+1 of the layout is decided among the voters that version v names, by single-decree Paxos
// (Lamport, "Paxos Made Simple", 2001). Any member proposes; there is no leader.
//
// What must hold: **two layouts never share a number** (INV 21). It holds because
// 1. A version is decided when a majority of its voters has accepted one ballot, durably. Who the voters are follows
//    from the version before, of which, by induction, there is only one. A node that does not know that version answers
//    nothing; one that knows a newer one answers with that.
// 2. Before a layout is proposed in a ballot, a majority has promised to take part in no lower one, and told what it had
//    accepted before; of that, the layout of the highest ballot is proposed, not the own one. Any two majorities share a
//    voter. So once a layout is decided, every higher ballot proposes the same.
// 3. A voter's memory is never less than what it has said: promises and acceptances are durable before they are told, and
//    a version's memory is given up only when the version itself is durable. Where they rot, the voter knows it (`awaitTwice`).
//
// A voter whose store was lost does not know what it has said. It may vote again in this version when a majority of the
// *other* voters has promised a ballot b of its own. That majority shares a voter with the rest of any majority that it
// was part of. So (a) what was decided with its help was accepted by one of those it asks, and it takes over the acceptance
// of the highest ballot; (b) no ballot below b can be decided any more that was not by then; (c) a higher ballot may still
// count a promise that it gave before its store was lost. One of those that it asked promises to that ballot too, and tells
// of the restored vote; the old promise is then not counted, and the voter is asked again. If it was told of no acceptance,
// the version was undecided, it can never have spoken of a later one, and its memory is whole again.
//
// Else that version may have been decided, and the voter have spoken of later ones before its store was lost. Its restored vote
// holds for the next one too, if the same voters decide it. For of that version (d) it has accepted
// nothing that counts: a majority had to promise first, and knew then what was decided before. One of those that it asked was of
// that majority, and would have told it that newer layout instead of promising. (If that one had lost its store in between, it
// asked others itself: look at the first who did.) And (e) what it had promised is not counted, as in (c): those that it asked
// tell of the restored vote in later versions too, and who asks them learns it from them. By (d) that version was not decided when
// the store was lost, which has therefore never spoken of one behind it: from there on the voter's memory is whole. Where other
// voters decide the next version, a majority need not contain any of those that it asked, and it asks again.
//
// It is whole in an era that an operator forces, too: its vote came back with the word of some who were gone for ever before that
// era began. Else the few survivors would have to give each other their votes back, and might be too few.
//
// Only one may have heard that a voter asks for its vote, and the voter lose its store again. It gets its vote with a later ballot,
// which must be the higher one: else the one that heard of the first goes on saying that the voter's promises are out of date. A
// lost store knows no number that was used, but the wall clock: ballots start there. Where that was too low (the clock was set back,
// or another's is ahead), whoever cannot count the voter for that reason tells it. It then does as if its store were lost once more,
// and asks for its vote with a higher ballot. It must not just take the number: of two votes that it got back, the later is the higher
// only because a majority has promised each.
//
// Where a majority of the voters has lost its store at once, nobody can tell any more what was said of the next version. Its number
// is never used: the chain goes on in a new era (LayoutRecovery.swift). A voter that is told an era's number before the era
// begins has never voted in it, whatever it has forgotten.
//
// What must come about: while a majority is connected and remembers, every proposal ends. Those that have not answered are
// asked again; whoever meets a higher ballot rests, for a time that is drawn and grows, before it tries a higher one. A
// voter that has accepted a layout and hears nothing more of it sees to the end itself: its proposer may be gone.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// What the chain wants done.
enum ChainEffect: Equatable {
    case send(Message, to: MemberNumber)
    /// The record is made durable, then the message goes. `to` may be this node itself.
    case vote(record: ByteBuffer, Message, to: MemberNumber)
    /// The record is written, and nothing waits for it: without it the vote is asked back again.
    case remember(ByteBuffer)
    /// That member does not know the newest version.
    case tellLayout(MemberNumber)
    /// That member knows a newer version.
    case askForLayout(MemberNumber)
    /// The next version is decided: to be learnt, and then `adopted`.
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
        /// Some voter may have accepted it.
        var isOut = false
    }

    private let me: MemberNumber
    private let nonce: UInt64
    /// How long an answer may take before it is asked for again, and about how long the first rest is.
    private let patience: TimeSpan
    private var random: SeededGenerator
    /// The newest version that is durable here, and who decides the next one.
    private var newest: Epoch
    private var voters: [MemberNumber]
    /// Nil: this store has not served yet, and votes on nothing.
    private(set) var votes: Votes?
    private(set) var attempt: Attempt?
    /// What this node proposes. It waits while its own vote is asked back.
    private var wanted: Wanted?
    /// The highest number of a ballot that was seen.
    private var highest: UInt64 = 0
    /// How often `votes` was replaced in this process, as it is at each loss.
    private var openings: UInt64 = 0
    /// The era that a recovery is about to begin, as told since the last loss.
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

    /// Names the loss by which this voter is without its vote: each loss has another name. 0: it has a vote, or has yet to serve.
    var voteLoss: UInt64 { votes?.canVote == false ? max(1, nonce &+ openings << 40) : 0 }

    /// Whether the next version is decided, and not durable here yet.
    var hasDecided: Bool { if case .decided = attempt?.phase { true } else { false } }

    /// The number for an era that this node would begin.
    mutating func drawEra() -> Epoch { newest.nextEra(mark: UInt32(truncatingIfNeeded: random.next())) }

    /// A recovery may begin this era. The answers that the attempt has collected count no more: their voters may have lost their
    /// votes since. Not once `hasDecided`.
    mutating func expect(era: Epoch) {
        comingEra = era
        if let attempt { self.attempt = attempt.resting(until: attempt.due) }
    }

    /// This store is the member's: it may vote, on what its record remembers.
    /// - Parameter wall: above the ballots of an earlier incarnation.
    mutating func open(_ remembered: Votes, at now: Instant, wall: WallTime, _ effects: inout [ChainEffect]) {
        highest = max(highest, UInt64(clamping: wall.milliseconds))
        (openings, comingEra) = (openings + 1, nil)
        var remembered = remembered
        remembered.begin(next, voters: voters, isFollowing: false)
        // A record of later than the newest layout: this store has lost a part of what it had.
        votes = remembered.version == next ? remembered : Votes(version: next, isWhole: false)
        if case .restore = attempt?.purpose { attempt = nil }
        begin(now, &effects)
    }

    private var next: Epoch { Epoch(newest.rawValue + 1) }

    // MARK: Proposing

    /// Proposes the next version; `ended` follows, at the latest at the deadline. Not while `isProposing`.
    mutating func propose(
        _ layout: ByteBuffer, until deadline: Instant, at now: Instant, _ effects: inout [ChainEffect]
    ) {
        precondition(wanted == nil, "one proposal at a time")
        wanted = Wanted(layout: layout, deadline: deadline)
        // What was another's is found by the promises, if it is to be found.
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
        // Who reads an older record at its next start does not know who has decided since.
        if let votes, regains || !votes.isWhole && votes.isRestored { effects.append(.remember(votes.encoded())) }
        begin(now, &effects)
    }

    /// Begins what there is to do, unless something is under way: the own vote first.
    private mutating func begin(_ now: Instant, _ effects: inout [ChainEffect]) {
        guard attempt == nil else { return }
        if let votes, !votes.canVote {
            attempt = Attempt(.restore, version: next, voters: voters.filter { $0 != me }, at: now)
        } else if let wanted {
            attempt = Attempt(.propose(wanted.layout), version: next, voters: voters, at: now)
        } else if let accepted = votes?.pledge.accepted {
            // Somebody proposes it, and is given the time to.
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

    /// The proposal's time is up. What no voter has seen is withdrawn; the rest goes its way.
    private mutating func giveUp(_ now: Instant, _ effects: inout [ChainEffect]) {
        guard let wanted, wanted.deadline <= now else { return }
        self.wanted = nil
        if wanted.isOut { return effects.append(.ended(.unknown)) }
        effects.append(.ended(.notDecided(silent: attempt?.silent ?? [], voteless: attempt?.voteless.sorted() ?? [])))
        if case .propose = attempt?.purpose { attempt = nil }
        begin(now, &effects)
    }

    /// Puts the phase's question to all that have not answered it, to this node itself first.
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

    /// Goes from phase to phase where enough have answered.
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

    /// Somebody has heard an earlier store of this voter ask in that ballot, and would never count the present vote.
    private mutating func askForVoteAgain(above ballot: Ballot, _ now: Instant, _ effects: inout [ChainEffect]) {
        highest = max(highest, ballot.number)
        (openings, comingEra) = (openings + 1, nil)
        votes = Votes(version: next, isWhole: false)
        attempt = nil
        begin(now, &effects)
    }

    /// Whether this voter has something to say of that version; tells or asks for the layout where one end is behind.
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

    /// Another ballot is in the way: it gets the time to end, and each further one more.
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

    /// Of `patience`: so long at most a voter leaves a layout that it has accepted to its proposer.
    private static let doublingsOfAFirstWait = 4
    /// The rests of all voters together must leave a gap for one ballot, however slow their disks have become by all those ballots.
    private static let mostDoublingsOfARest = 7
}
