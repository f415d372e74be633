// How a store learns whether its member has served before under another store, and so has lost what it should hold.
//
// What must hold: **a member that has served is known, durably, to one member of every majority of the others that vouch.** A member
// serves only after a majority of the others has recorded it. Any later majority meets that one, so a member whose store is lost
// finds somebody who tells it. But those who knew it may lose their stores too, one after the other. So a lost member takes over
// what a majority of the others knows, before it serves and before it tells anybody "you are new".
//
// If all other members have answered or are asking themselves, nobody is left who could tell, and they would wait for each other for
// ever. Such a member answers "you have served before". That is never wrong for the data: it costs a rebuild.
//
// Also: **a store that was lost serves under no older layout than it had learnt.** Other members have relied on that for the fence
// of a handover. That version was accepted by a majority of the voters, of which few may know that it is decided. So a majority of
// the other voters must say that they have accepted nothing; a voter that has accepted something sees it to the end, and tells the
// result. If voters have lost their votes, none may be able to say so. Then it is enough that all other members have answered,
// because none of them relies on the lost store's word any more.
//
// A founder whose store is lost starts with the first layout. If no member of that layout is left who knew the founder, it takes
// itself for new until it hears of a later layout. So a store that serves, and has missed the first change of the layout, asks the
// members that it has not met.
//
// A store is named by the nonce of its first start. The same store may ask again after a crash before it first served, and has lost
// nothing. Another store of a known member has.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// The answers to this incarnation's introduction.
struct IntroductionAnswers {
    var answered: Set<MemberNumber> = []
    /// Members that are sure that they have accepted no newer layout.
    var acceptedNothing: Set<MemberNumber> = []
}

/// Introduces this store to the other members, and answers their introductions.
final class Introductions: NodePart {
    let view: ClusterView
    private let log: ControlLog
    private let events: EventQueue<ControlEvent>
    private let voter: LayoutVoter
    private let rounds: RoundKeeper
    /// Members that have introduced themselves while this node could not tell whether they are new.
    private var unanswered: Set<MemberNumber> = []

    init(
        _ view: ClusterView, _ log: ControlLog, _ events: EventQueue<ControlEvent>, _ voter: LayoutVoter,
        _ rounds: RoundKeeper
    ) {
        self.view = view
        self.log = log
        self.events = events
        self.voter = voter
        self.rounds = rounds
    }

    private var service: Service { log.store.service }

    // MARK: Asking

    /// The replica has begun to introduce itself, or to rebuild.
    func begin(_ effects: inout Effects) {
        greetAll(&effects)
        concludeIfNew(&effects)
    }

    func retry(_ effects: inout Effects) {
        greetAll(&effects)
        if log.store.hasUnrecordedMark { concludeIfNew(&effects) }
    }

    /// Answers under an older layout count no more, so that a replica begins to serve with the newest layout of a majority.
    func restart(_ effects: inout Effects) {
        guard service == .introducing || service == .rebuilding else { return }
        (view.introduction, unanswered) = (IntroductionAnswers(), [])
        greetAll(&effects)
    }

    private func greetAll(_ effects: inout Effects) {
        for member in view.otherMembers { greet(member, &effects) }
    }

    /// Introduces this store to a member, if its answer is needed.
    func greet(_ member: MemberNumber, _ effects: inout Effects) {
        guard view.isConnected(member), needsAnswer(of: member), let store = log.store.number(MetadataName.store) else {
            return
        }
        effects.append(.send(.introduce(Introduce(epoch: layout.epoch, store: store)), to: member))
    }

    private func needsAnswer(of member: MemberNumber) -> Bool {
        if service == .serving { return mayBeLostUnawares && log.store.metadata(MetadataName.known(member)) == nil }
        guard service != .starting else { return false }
        guard view.introduction.answered.contains(member) else { return true }
        return service == .rebuilding && !view.introduction.acceptedNothing.contains(member)
            && layout.voters.contains(member)
            && !view.knowsNewestLayout
    }

    /// A store that has once lost its vote already knows that it is not the member's first.
    private var mayBeLostUnawares: Bool {
        view.transition.hasMissedFirstChange && voter.chain.voteLoss == 0
            && view.votes?.pledge.restored == Restoration.none
    }

    func receive(_ reply: IntroduceReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if service == .serving, mayBeLostUnawares, reply.knownBefore { return storeWasLost(now, &effects) }
        // A member under a newer layout is asked again under that layout.
        guard service == .introducing || service == .rebuilding, reply.epoch <= layout.epoch else { return }
        // These records precede the mark that the replica serves, and so are durable with it.
        let met = reply.known.filter {
            view.peers[$0.member] != nil && log.store.metadata(MetadataName.known($0.member)) == nil
        }
        let changes = met.map { MetadataChange(name: MetadataName.known($0.member), number: $0.store) }
        guard changes.isEmpty || log.store.record(changes, &effects) else { return }
        view.introduction.answered.insert(member)
        if !reply.mayHaveAccepted { view.introduction.acceptedNothing.insert(member) }
        rounds.takeIntroducedRound(reply.round, &effects)
        if service == .rebuilding {
            events.append(.introductionAnswered)
        } else if reply.knownBefore {
            storeWasLost(now, &effects)
        } else {
            concludeIfNew(&effects)
        }
    }

    private func storeWasLost(_ now: Now, _ effects: inout Effects) {
        voter.loseVotes(now, &effects)
        events.append(.storeWasLost)
    }

    private func concludeIfNew(_ effects: inout Effects) {
        guard service == .introducing, view.isAcquainted else { return }
        rounds.takeIntroducedRound(0, &effects)
        events.append(.storeIsNew)
    }

    /// For the status: which answers are missing.
    var obstacle: String? {
        guard service == .introducing || service == .rebuilding else { return nil }
        guard view.isAcquainted else {
            return
                "\(view.introduction.answered.count) of the \(view.witnesses.count / 2 + 1) other members needed have answered"
        }
        guard service == .rebuilding, !view.knowsNewestLayout else { return nil }
        let unsure = view.otherVoters.filter { !view.introduction.acceptedNothing.contains($0) }
        return "a newer layout may be decided: \(view.names(of: unsure)) cannot rule it out, or must answer"
    }

    // MARK: Answering

    /// Another member asks whether it is known. Without an answer it asks again.
    func receive(_ introduce: Introduce, from member: MemberNumber, _ effects: inout Effects) {
        let known = log.store.number(MetadataName.known(member))
        var first = known ?? introduce.store
        // A store that was lost itself does not know yet whom it knew.
        if known == nil, service == .rebuilding || service == .starting && log.store.isDoubtful, !view.isAcquainted {
            unanswered.insert(member)
            guard view.witnesses.allSatisfy({ view.introduction.answered.contains($0) || unanswered.contains($0) })
            else { return }
            first = ~introduce.store  // Any other store.
        }
        guard log.recordUnlessPresent(MetadataChange(name: MetadataName.known(member), number: first), &effects) else {
            return
        }
        log.whenDurable(.introduced(member, knownBefore: first != introduce.store))
    }

    /// The record of the member's first store is durable.
    func answer(_ member: MemberNumber, knownBefore: Bool, _ effects: inout Effects) {
        let reply = IntroduceReply(
            epoch: layout.epoch, knownBefore: knownBefore, known: knownStores, round: rounds.roundForIntroduction,
            mayHaveAccepted: view.votes?.mayHaveAccepted ?? true)
        effects.append(.send(.introduceReply(reply), to: member))
    }

    /// The members that are known here, this one included once it has served.
    private var knownStores: [KnownStore] {
        layout.members.compactMap { member in
            guard member.number != me || service == .serving || service == .rebuilding else { return nil }
            let name = member.number == me ? MetadataName.store : MetadataName.known(member.number)
            return log.store.number(name).map { KnownStore(member.number, store: $0) }
        }
    }
}
