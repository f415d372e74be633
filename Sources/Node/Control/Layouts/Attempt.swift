// The Paxos proposer: one attempt of this node to decide a version, or to regain its own vote.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// An attempt tries one ballot after another, until the version is decided.
struct Attempt {
    enum Purpose: Equatable {
        /// `Layout.encoded()` of the version that is wanted.
        case propose(ByteBuffer)
        /// This voter's store was lost, so it asks the other voters what it may have said.
        case restore
    }

    enum Phase {
        /// Backing off before the first ballot, or behind a higher one. Can transition to: `asking`.
        case resting(until: Instant)
        /// Can transition to: `deciding`, `resting`.
        case asking(MemberTable<Pledge>)
        /// Can transition to: `decided`, `resting`.
        case deciding(ByteBuffer, [MemberNumber])
        /// A majority has accepted the layout. The attempt ends when the layout is durable here.
        case decided(ByteBuffer)
    }

    let purpose: Purpose
    let version: Epoch
    /// The voters that are asked.
    let voters: [MemberNumber]
    /// When the attempt began.
    let since: Instant
    var ballot = Ballot.none
    var phase: Phase
    /// How often a higher ballot has refused the attempt.
    var refusals = 0
    /// Voters whose last answer was that they have lost their votes.
    var voteless: Set<MemberNumber> = []
    /// When the voters that have not answered are asked again.
    var again: Instant

    init(_ purpose: Purpose, version: Epoch, voters: [MemberNumber], at now: Instant) {
        self.purpose = purpose
        self.version = version
        self.voters = voters
        since = now
        phase = .resting(until: now)
        again = now
    }

    /// A copy that continues with a new ballot at `instant`.
    func resting(until instant: Instant) -> Attempt {
        var resting = self
        resting.phase = .resting(until: instant)
        return resting
    }

    /// A majority of the voters that are asked; 0 if there are none.
    var needed: Int { voters.isEmpty ? 0 : voters.count / 2 + 1 }

    /// When the attempt next needs the timer.
    var due: Instant {
        if case .resting(let until) = phase { return until }
        return again
    }

    /// The promises that count. A promise from before a voter lost its store does not count; a voter that helped to restore the vote
    /// reports that loss.
    static func counting(_ pledges: MemberTable<Pledge>) -> [(member: MemberNumber, pledge: Pledge)] {
        zip(pledges.keys, pledges.values).filter { $1.restored >= latestRestoration(of: $0, in: pledges) }
            .map { (member: $0.0, pledge: $0.1) }
    }

    /// The member's latest request to regain its vote, as the other voters report it.
    static func latestRestoration(of member: MemberNumber, in pledges: MemberTable<Pledge>) -> Restoration {
        pledges.values.flatMap(\.others).filter { $0.member == member }.map(\.restored).max() ?? .none
    }

    /// The present phase's message for that voter, if there is one.
    func question(to voter: MemberNumber) -> Message? {
        switch phase {
        case .resting, .decided: nil
        case .asking(let pledges):
            .prepare(
                Prepare(
                    epoch: version, ballot: ballot, restores: purpose == .restore,
                    demanded: Self.latestRestoration(of: voter, in: pledges)))
        case .deciding(let layout, _): .accept(Accept(epoch: version, ballot: ballot, layout: layout))
        }
    }

    /// Voters that have neither answered, nor said that they have lost their votes.
    var silent: [MemberNumber] { missing.filter { !voteless.contains($0) } }

    /// The voters whose answer the present phase still lacks.
    var missing: [MemberNumber] {
        switch phase {
        case .resting, .decided: return []
        case .asking(let pledges):
            let counting = Self.counting(pledges).map(\.member)
            return voters.filter { !counting.contains($0) }
        case .deciding(_, let accepted): return voters.filter { !accepted.contains($0) }
        }
    }
}
