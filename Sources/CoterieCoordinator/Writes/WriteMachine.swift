// One write at the node that minted its dot: applied here, on its way to the owners, counting acknowledgements. For an
// owner that cannot be reached a fallback stands in, which keeps the write for it as a hint.
//
// An acknowledgement exists only behind a completed barrier, here and at every other owner; this machine only counts.

import CoterieCausality
import CoteriePrimitives
import CoterieWire

/// The machine of one write. A class: it is changed in place with each answer.
final class WriteMachine {
    let owners: [MemberNumber]
    /// What the write made of this owner's object.
    let object: CausalObject
    /// The event that the write is; nil of an update that was applied before.
    let event: Store.Event?
    /// In which round the object left the store.
    let round: UInt64

    /// The event's dots.
    var run: DotRun? { event?.run }
    /// What the write's client had seen before it.
    private let observed: VersionVector
    private(set) var quorum: WriteQuorum
    private(set) var responders: [Responder] = []
    /// One bit for each of the owners.
    private var answered: UInt32 = 0
    /// Whether the coordinator has lost the record that it wrote.
    private(set) var hasLostOwnCopy = false
    /// Whether it has had a quorum before, which did not count (QuorumWrites.swift).
    var isAskedAgain = false
    /// See `PreferredReplicas`.
    var countedOn: UInt32 = 0
    private(set) var underWay: SlotInHandover?
    /// Who may stand in for an owner, in order; empty where only owners may.
    private let fallbacks: [MemberNumber]
    private var nextFallback = 0
    private(set) var standIns: [StandIn] = []
    /// The owners whose hint is put off, one bit each (HintPacing.swift).
    private var putOff: UInt32 = 0

    /// A fallback that has the write for an owner.
    struct StandIn: Equatable {
        let member: MemberNumber
        let target: MemberNumber
        var hasAnswered = false
    }

    init(
        owners: [MemberNumber], underWay: SlotInHandover? = nil, fallbacks: [MemberNumber] = [], object: CausalObject,
        event: Store.Event?, round: UInt64, observed: VersionVector = VersionVector(), quorum: WriteQuorum
    ) {
        self.owners = owners
        self.underWay = underWay
        self.fallbacks = fallbacks
        self.object = object
        self.event = event
        self.round = round
        self.observed = observed
        self.quorum = quorum
        responders.reserveCapacity(owners.count)
    }

    /// Whose slot it is, whether the member owns it or takes it over.
    private func place(of member: MemberNumber) -> Int? {
        if let underWay, underWay.successor == member { return underWay.place }
        return owners.firstIndex(of: member)
    }

    /// Takes an acknowledgement or a refusal; a second one of the same member changes nothing.
    @discardableResult
    func add(_ answer: Responder.Answer, from member: MemberNumber) -> Verdict {
        if let index = place(of: member) {
            guard !hasAnswered(index) else { return quorum.verdict }
            var answer = answer
            if underWay?.place == index {
                guard let both = underWay?.add(answer, from: member) else { return quorum.verdict }
                answer = both
            }
            answered |= 1 << index
            responders.append(Responder(member: owners[index], role: .primary, answer: answer))
            return quorum.add(answer, role: .primary)
        }
        guard let index = standIns.firstIndex(where: { $0.member == member && !$0.hasAnswered }) else {
            return quorum.verdict
        }
        standIns[index].hasAnswered = true
        responders.append(Responder(member: member, role: .fallback, answer: answer))
        return quorum.add(answer, role: .fallback)
    }

    /// The coordinator has lost the record: its slot has failed, whatever it has acknowledged or is about to. The next answer
    /// brings the verdict.
    func ownCopyIsLost(by coordinator: MemberNumber) {
        hasLostOwnCopy = true
        guard let place = place(of: coordinator) else { return }
        guard let index = responders.firstIndex(where: { $0.member == owners[place] && $0.role == .primary }) else {
            _ = add(.failed, from: coordinator)
            return
        }
        quorum.withdraw(responders[index].answer)
        responders[index].answer = .failed
    }

    /// The next fallback that can be asked to stand in for this owner; nil where there is none.
    func standIn(for target: MemberNumber, where canBeAsked: (MemberNumber) -> Bool) -> MemberNumber? {
        while nextFallback < fallbacks.count {
            let member = fallbacks[nextFallback]
            nextFallback += 1
            guard canBeAsked(member) else { continue }
            standIn(member, for: target)
            return member
        }
        return nil
    }

    /// This member stands in for the owner.
    func standIn(_ member: MemberNumber, for target: MemberNumber) {
        precondition(!standIns.contains { $0.member == member }, "\(member) stands in for an owner already")
        standIns.append(StandIn(member: member, target: target))
        if let place = place(of: target) { putOff &= ~(1 << place) }
        quorum.expectFallback()
    }

    var hasPutOffHints: Bool { putOff != 0 }

    func putOffHint(at place: Int) { putOff |= 1 << place }

    /// The owners whose hint was put off, and is so no longer.
    func takePutOff() -> [MemberNumber] {
        defer { putOff = 0 }
        return owners.indices.filter { putOff & 1 << $0 != 0 }.map { owners[$0] }
    }

    /// For which owner this fallback stands in; whose slot this successor takes over.
    func target(of member: MemberNumber) -> MemberNumber? {
        place(of: member).map { owners[$0] } ?? standIns.first { $0.member == member }?.target
    }

    /// Owners that have not answered and for which nobody stands in.
    var uncovered: [MemberNumber] {
        owners.indices.compactMap { index in
            let owner = owners[index]
            return hasAnswered(index) || standIns.contains { $0.target == owner } ? nil : owner
        }
    }

    /// What the client may send back with its next write. Everything that the object's context covers was replaced, but
    /// for the live siblings; of those the client has seen only its own, and what it said to have seen. A version vector cannot leave out one event
    /// below another of the same replica: then this write is left out with it, and not the other way round.
    var contextForClient: VersionVector {
        if object.siblings.count <= 1, !object.siblings.anySatisfy({ run?.contains($0.dot) != true }) {
            return object.context.merged(with: observed)
        }
        var seen = observed
        for (replica, last) in object.context.entries {
            var unseen = object.liveDot(of: replica, after: observed[replica])
            if let run, let dot = unseen, run.contains(dot) {
                unseen = object.liveDot(of: replica, after: run.last.counter)
            }
            let counter = unseen.map { $0.counter - 1 } ?? last
            if counter > 0 { seen.observe(Dot(replica, counter)) }
        }
        return seen
    }

    func hasAnswered(_ place: Int) -> Bool { answered & 1 << place != 0 }

    func isWaiting(for member: MemberNumber) -> Bool {
        if let index = place(of: member) {
            return !hasAnswered(index) && !(underWay?.place == index && underWay?.hasAnswered(member) == true)
        }
        return standIns.contains { $0.member == member && !$0.hasAnswered }
    }
}
