// One attempt of this node to decide a version, or to get its own vote back: the proposer of Paxos.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// An attempt under one ballot after the other, until the version is decided.
struct Attempt {
    enum Purpose: Equatable {
        /// `Layout.encoded()` of the version that is wanted.
        case propose(ByteBuffer)
        /// This voter's store was lost: it asks what it may have said.
        case restore
    }

    enum Phase {
        /// Before the first ballot, or a higher one was in the way: the next begins then. Can transition to: `asking`.
        case resting(until: Instant)
        /// Can transition to: `deciding`, `resting`.
        case asking(MemberTable<Pledge>)
        /// Can transition to: `decided`, `resting`.
        case deciding(ByteBuffer, [MemberNumber])
        /// A majority has accepted it. It ends when the layout is durable here.
        case decided(ByteBuffer)
    }

    let purpose: Purpose
    let version: Epoch
    /// Whom it asks.
    let voters: [MemberNumber]
    /// When it began.
    let since: Instant
    var ballot = Ballot.none
    var phase: Phase
    /// How often another ballot was in the way.
    var refusals = 0
    /// Voters whose last answer was that they have lost their votes.
    var voteless: Set<MemberNumber> = []
    /// When those that have not answered are asked again.
    var again: Instant

    init(_ purpose: Purpose, version: Epoch, voters: [MemberNumber], at now: Instant) {
        self.purpose = purpose
        self.version = version
        self.voters = voters
        since = now
        phase = .resting(until: now)
        again = now
    }

    /// The same, which goes on with a new ballot at `instant`.
    func resting(until instant: Instant) -> Attempt {
        var resting = self
        resting.phase = .resting(until: instant)
        return resting
    }

    /// More than half of those that it asks; nobody, where there is nobody to ask.
    var needed: Int { voters.isEmpty ? 0 : voters.count / 2 + 1 }

    /// When time must pass for it to go on.
    var due: Instant {
        if case .resting(let until) = phase { return until }
        return again
    }

    /// The promises that count: not those that a voter gave before it lost its store, as another one can tell that has
    /// helped it to its vote again.
    static func counting(_ pledges: MemberTable<Pledge>) -> [(member: MemberNumber, pledge: Pledge)] {
        zip(pledges.keys, pledges.values).filter { $1.restored >= latestRestoration(of: $0, in: pledges) }
            .map { (member: $0.0, pledge: $0.1) }
    }

    /// How that voter has asked for its vote the last time, as the others tell.
    static func latestRestoration(of member: MemberNumber, in pledges: MemberTable<Pledge>) -> Restoration {
        pledges.values.flatMap(\.others).filter { $0.member == member }.map(\.restored).max() ?? .none
    }

    /// What is asked of that voter now; nil: nothing.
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

    /// Who has not answered what is asked now.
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
